package api

import (
	"bytes"
	"context"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
)

const (
	// cpuProfile is pprof's name for the CPU profile, the only one that has a duration.
	cpuProfile            = "profile"
	defaultProfileSeconds = 30
)

// profileNames lists the available profiles. Mutex and block profiles are left out because recording
// them has a permanent cost. The command line is left out because it reveals file paths.
var profileNames = []string{cpuProfile, "allocs", "goroutine", "heap"}

// getProfile returns a profile of the process in pprof format.
func (s *service) getProfile(c *call) (*response, error) {
	if !s.Profiling {
		p := problems.Newf(apiv1.CodeProfilingOff, "Profiling is turned off on node %s.", s.Node.ID())
		return nil, p
	}
	name := c.PathValue("profile")
	if !slices.Contains(profileNames, name) {
		quoted := strconv.QuoteToASCII(request.ClipInput(name))
		c.query.Reject("profile", "profile: "+quoted+" is not one of "+strings.Join(profileNames, ", "))
	}
	if name != cpuProfile && c.query.Values.Has("seconds") {
		c.query.Reject("seconds", "seconds: only the CPU profile ("+cpuProfile+") has a duration")
	}
	length := c.query.Seconds("seconds", 1, defaultProfileSeconds)
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	select {
	case s.profileSlots <- struct{}{}:
		defer func() { <-s.profileSlots }()
	default:
		return nil, s.profileBusyProblem()
	}
	var text bytes.Buffer
	if name == cpuProfile {
		if err := s.profileCPU(c, &text, length); err != nil {
			return nil, err
		}
	} else if err := pprof.Lookup(name).WriteTo(&text, 0); err != nil {
		return nil, err
	}
	return okResponse(encodedBody{"application/octet-stream", text.Bytes()}), nil
}

// profileBusyProblem returns the problem for a second concurrent profile. A process can take only one at a
// time.
func (s *service) profileBusyProblem() *problems.Problem {
	p := problems.Newf(apiv1.CodeOverloaded,
		"Node %s is already recording a profile, and can record only one at a time.", s.Node.ID())
	p.Next = "Try again when that profile has finished."
	p.RetryAfter = time.Second
	return p
}

// profileCPU records a CPU profile of the given length. It stops early if the request is about to
// time out or the node is draining. It counts towards MaxWaits.
func (s *service) profileCPU(c *call, text *bytes.Buffer, length time.Duration) error {
	release, err := s.beginLongRequest(c)
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := context.WithTimeout(c.ctx, request.ShortenToDeadline(c.ctx, length))
	defer cancel()
	if err := c.extendWriteDeadline(length + s.RequestTimeout); err != nil {
		return err
	}
	if err := pprof.StartCPUProfile(text); err != nil {
		return s.profileBusyProblem()
	}
	select {
	case <-ctx.Done():
	case <-s.drainStarted:
	}
	pprof.StopCPUProfile()
	// If the context has ended, nobody is waiting for the profile.
	return c.ctx.Err()
}
