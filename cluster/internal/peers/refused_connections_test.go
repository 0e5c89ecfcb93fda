package peers

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster/internal/logfilter"
)

// expiredAt returns crypto/x509's error for an expired certificate at the given time.
func expiredAt(clock string) error {
	return fmt.Errorf("certificate has expired: x509: certificate has expired or is not yet valid: current time 2026-01-02T%sZ is after 2026-01-01T00:00:00Z", clock)
}

func TestRefusals(t *testing.T) {
	var out bytes.Buffer
	now := time.Now()
	r := NewRefusals(hclog.New(&hclog.LoggerOptions{Level: hclog.Info, Output: &out, DisableTime: true}))
	r.Filter = logfilter.NewFilter(func() time.Time { return now })
	at := func(host byte, port int) net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, host), Port: port} }
	foreign := errors.New("certificate is not signed by the cluster's CA")
	for _, c := range []struct {
		name   string
		after  time.Duration
		remote net.Addr
		reason error
		told   bool
	}{
		{"the first", 0, at(1, 1), foreign, true},
		{"the same host from another port", 50 * time.Second, at(1, 2), foreign, false},
		{"a repeat counts from the last", 50 * time.Second, at(1, 3), foreign, false},
		{"another host", 0, at(2, 1), foreign, true},
		{"another reason", 0, at(1, 4), errors.New("certificate has expired"), true},
		{"a certificate that has expired", 0, at(1, 5), expiredAt("15:04:05"), true},
		{"the same, a second later", time.Second, at(1, 6), expiredAt("15:04:06"), false},
		{"after a pause", 2 * time.Minute, at(2, 2), foreign, true},
		{"accepting itself", 0, nil, errors.New("too many open files"), true},
		{"the node stops", 0, at(3, 1), fmt.Errorf("hand on: %w", net.ErrClosed), false},
		{"the other node stops", 0, at(4, 1), fmt.Errorf("TLS handshake: %w", io.EOF), false},
		{"accepting itself, again", 0, nil, errors.New("too many open files"), false},
	} {
		now = now.Add(c.after)
		out.Reset()
		r.LogIncoming(c.remote, c.reason)
		if got := out.String(); strings.HasPrefix(got, "[WARN]") != c.told || !c.told && got != "" {
			t.Errorf("%s: %q, told is %v", c.name, got, c.told)
		}
	}
}
