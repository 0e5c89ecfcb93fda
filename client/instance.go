package client

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// CreateInstance creates an instance (rules I1, I4). The response has the serial number and the
// license key.
func (c *Client) CreateInstance(
	ctx context.Context, contract, name string, allocation apiv1.Quantities,
) (*Answer[apiv1.Instance], error) {
	return c.CreateInstanceFor(ctx, apiv1.InstanceCreation{Contract: contract, Name: name, Allocation: allocation})
}

// ResizeInstance changes the allocation of the listed areas (rules I1, I2). The response has the
// new license key, which supersedes the old one.
func (c *Client) ResizeInstance(
	ctx context.Context, serial uint64, allocation apiv1.Quantities,
) (*Answer[apiv1.Instance], error) {
	return c.ChangeInstance(ctx, serial, apiv1.InstanceChange{Allocation: allocation})
}

// Activate activates an instance with its license key (rules I4, I5, I6). active reports the number
// of active users by area, and areas that it omits keep their last reported count. If active is
// nil, no counts are reported. The response says how many users must be blocked in each area.
func (c *Client) Activate(ctx context.Context, key string, active apiv1.Quantities) (*Answer[apiv1.Instance], error) {
	return c.activate(ctx, key, active, "")
}

func (c *Client) activate(
	ctx context.Context, key string, active apiv1.Quantities, sender string,
) (*Answer[apiv1.Instance], error) {
	body := apiv1.Activation{Key: key}
	if active != nil {
		body.Active = &active
	}
	r := routeActivate.write(ctx).with(body)
	r.sender = sender
	return call[apiv1.Instance](ctx, c, r)
}

// InstanceKey returns an instance's current license key (rule I4).
func (c *Client) InstanceKey(
	ctx context.Context, serial uint64, options ...ReadOption,
) (*Answer[apiv1.LicenseKey], error) {
	answer, err := call[apiv1.LicenseKey](ctx, c, routeGetInstanceKey.read(options, serial))
	if err != nil || len(c.vendorKeys) == 0 {
		return answer, err
	}
	err = verifyVendorProof(c.vendorKeys, answer.Value.Proof, "", []byte(answer.Value.Key), time.Now())
	if err != nil {
		return nil, unprovenError("", answer.Meta, nil, err)
	}
	return answer, nil
}

// RotateSigningKey switches the cluster to a new signing key. Documents signed by earlier keys stay
// valid. An attempt with an unknown outcome is not retried, because that could create a second key.
func (c *Client) RotateSigningKey(ctx context.Context) (*Answer[apiv1.SigningKeyRotation], error) {
	return call[apiv1.SigningKeyRotation](ctx, c, routeRotateSigningKey.changeOnce(ctx))
}

// WithSigningKey includes the current private signing key in a backup. Only an operator may use it.
func WithSigningKey() ReadOption { return func(q url.Values) { q.Set("signing_key", "true") } }

// WithHistory includes the audit trail and the statistics in a backup.
func WithHistory() ReadOption { return func(q url.Values) { q.Set("history", "true") } }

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
	_ = h.renew(ctx, true) // if this fails, the next renewal reports the new user
	return err
}

// senderName names a copy of an application by its host and directory. The name is never stored, because a staging
// copy would then inherit it.
func senderName(dir string) string {
	// Whatever is missing here only makes the name less distinctive.
	host, _ := os.Hostname()
	machine, _ := os.ReadFile("/etc/machine-id")
	dir, _ = filepath.Abs(dir)
	sum := signed.Sum(fmt.Appendln(machine, host, dir))
	label, _, _ := strings.Cut(host, ".")
	if signed.CheckName("host", label) != nil {
		label = "host"
	}
	return fmt.Sprintf("%.50s-%.8s", label, sum)
}
