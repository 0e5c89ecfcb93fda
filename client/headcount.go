package client

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// ErrCountUnknown is what a Headcount's count function returns to renew the permit without a new report.
var ErrCountUnknown = errors.New("the number of users is unknown")

// Headcount licenses a named-user application that manages its own users and reports how many are
// active (rules I5, I6). It is safe for concurrent use.
type Headcount struct{ Installation }

// OpenHeadcount activates an instance, reports its user counts and fetches its offline permit. It
// needs either the license key or a client with a token for the instance. If an offline permit is
// stored, the call also succeeds while the cluster is unreachable. Close the Headcount when the
// application exits.
//
// count must return the number of active users in the whole instance, by area. Every renewal calls
// it, but never concurrently.
func (c *Client) OpenHeadcount(
	ctx context.Context, options InstallationOptions, count func(context.Context) (apiv1.Quantities, error),
) (*Headcount, error) {
	if count == nil {
		return nil, errors.New("count: the value is missing")
	}
	h := &Headcount{Installation{client: c, countActive: count, senderID: senderName(options.Dir)}}
	if err := h.open(ctx, options); err != nil {
		return nil, err
	}
	h.startBackground(h.keepRenewing)
	return h, nil
}

// MayLogIn returns nil if the application's active users may log in. Any error is a signed.Denial
// with a message for the user. MayLogIn never contacts the cluster.
func (h *Headcount) MayLogIn() error {
	if denial := h.currentDenial(h.permit.Load()); denial != "" {
		return denial
	}
	return nil
}

// Add claims a seat in an area and then calls create, which must create or unblock one user within
// a minute. Add needs a connection to the cluster. If several processes request the last seat, one
// gets it and the others get an *Error with apiv1.CodeSeatLimitReached. If create fails, Add
// returns its error and the seat is free again after a minute.
func (h *Headcount) Add(ctx context.Context, area string, create func() error) error {
	answer, err := h.instanceClient().AddReported(ctx, h.Serial(), area)
	if err != nil || answer.DryRun {
		return err
	}
	err = create()
	const forceReport = true
	_ = h.renew(ctx, forceReport) // if this fails, the next renewal reports the new user
	return err
}

// senderName names a copy of an application by its host and directory. The name is never stored, because a staging
// copy would then inherit it.
func senderName(dir string) string {
	// Whatever is missing here only makes the name less distinctive.
	host, _ := os.Hostname()
	machine, _ := os.ReadFile("/etc/machine-id")
	dir, _ = filepath.Abs(dir)
	identity := fmt.Appendln(machine, host, dir) // the machine's id, followed by the host and the directory
	sum := signed.Sum(identity)
	label, _, _ := strings.Cut(host, ".")
	if signed.CheckName("host", label) != nil {
		label = "host"
	}
	return fmt.Sprintf("%.50s-%.8s", label, sum)
}
