package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

const (
	// permitEvery is the time between permit renewals. permitRetry is the time between attempts
	// after a failure.
	permitEvery = 5 * time.Minute
	permitRetry = 30 * time.Second
	// permitPause is the least time between two renewals in the background.
	permitPause = time.Second
)

// permitRenewal holds the time and the error of the last renewal.
type permitRenewal struct {
	at  time.Time
	err error
}

// age returns the time since the last renewal. It takes the absolute value, so that a clock that
// was turned back triggers a renewal too.
func (x *Installation) age() time.Duration { return x.verifier.Now().Sub(x.renewal.Load().at).Abs() }

func (x *Installation) keepRenewing(ctx context.Context) {
	// The pause lets many early renewals share one request.
	for sleep(ctx, permitPause) {
		due := true
		select {
		case <-x.outdated:
		case <-time.After(permitRetry - permitPause):
			due = x.offline.Load() || x.renewal.Load().err != nil || x.age() >= permitEvery
		case <-ctx.Done():
			return
		}
		if due {
			_ = x.Renew(ctx) // Status reports the error
		}
	}
}

// renewSoon renews the permit in the background, so that what the cluster has just said survives a restart.
func (x *Installation) renewSoon() {
	select {
	case x.outdated <- struct{}{}:
	default:
	}
}

// Renew fetches a new offline permit now. A Headcount also reports any changed counts, so call
// Renew after you have blocked or deleted users. If Renew fails, the last permit stays in use.
func (x *Installation) Renew(ctx context.Context) error { return x.renew(ctx, false) }

// renew renews the permit. With report, it sends the counts even if they have not changed.
func (x *Installation) renew(ctx context.Context, report bool) error {
	select {
	case x.renewing <- struct{}{}:
		defer func() { <-x.renewing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	before := x.permit.Load()
	err := x.exchange(forReal(ctx), report)
	if before != nil && CodeOf(err) == apiv1.CodeInstanceRemoved {
		gone := *before.Permit
		gone.Denial = signed.DeniedRemoved
		gone.Areas = nil
		x.permit.Store(&permit{Permit: &gone, saved: savedPermit{Key: before.saved.Key}})
	}
	// Don't store the permit after a failed first start, so that the next start fails in the same
	// way.
	if p := x.permit.Load(); p != before && (before != nil || err == nil) {
		err = errors.Join(err, x.store(p))
	}
	last := x.renewal.Swap(&permitRenewal{x.verifier.Now(), err})
	changed := (err == nil) != (last.err == nil)
	if changed && before != nil && x.onProblem != nil {
		x.onProblem(err)
	}
	return err
}

// exchange fetches a permit. If the license key or the counts have changed, it activates the
// instance again and fetches another permit.
func (x *Installation) exchange(ctx context.Context, report bool) error {
	licensee := x.licensee()
	p, activate, err := x.fetch(ctx, x.key())
	if err != nil || p.Denial == signed.DeniedEnded || p.Denial == signed.DeniedNotStarted {
		return err
	}
	counts, changed, err := x.counts(ctx, p)
	if err != nil {
		return err
	}
	// Also fetch a new license key if the signing key has changed, because the old signing key may
	// be retired.
	if _, signer, _ := signed.ReadLicenseKey(x.key()); !activate && !changed && !report && signer == p.signer {
		return nil
	}
	current, err := licensee.InstanceKey(ctx, p.Serial)
	if err != nil {
		return err
	}
	if _, err := licensee.activate(ctx, current.Value.Key, counts, x.sender); err != nil {
		return err
	}
	_, _, err = x.fetch(ctx, current.Value.Key)
	return err
}

// fetch gets a new permit and installs it together with the license key. It reports whether the
// instance must activate with its current key.
func (x *Installation) fetch(ctx context.Context, key string) (p *permit, activate bool, err error) {
	defer func() { x.offline.Store(err != nil) }()
	c := x.client
	if x.count != nil {
		c = x.licensee()
	}
	a, err := c.Permit(ctx, x.Serial())
	if err != nil {
		return nil, false, err
	}
	if p, err = x.verify(savedPermit{a.Value.Permit, a.Value.Accounts, x.given, key}); err != nil {
		return nil, false, err
	}
	x.permit.Store(p)
	return p, a.Value.Activate, nil
}

// verify calls verifyPermit, and adds the successor documents from earlier permits.
func (x *Installation) verify(saved savedPermit) (*permit, error) {
	if before := x.permit.Load(); before != nil {
		saved.Successors += " " + before.saved.Successors
	}
	p, err := verifyPermit(saved, x.verifier.Keys, x.instance)
	if err != nil {
		return nil, fmt.Errorf("the license server's offline permit does not match this application's public keys or "+
			"license key: %w", err)
	}
	return p, nil
}

// counts returns the counts to report, and whether they differ from the permit's. It returns nil if
// the cluster manages the accounts, or if the counts are unknown.
func (x *Installation) counts(ctx context.Context, p *permit) (counts apiv1.Quantities, changed bool, err error) {
	if x.count == nil {
		if p.Reports {
			err = fmt.Errorf("instance %d reports its own user counts, so the license server stores no users for it; "+
				"ask an operator to run `licet instance forget-report`, or use another license key", p.Serial)
		}
		return nil, false, err
	}
	own, err := x.count(ctx)
	switch unknown := errors.Is(err, ErrCountUnknown); {
	case unknown && p.Reports:
		return nil, false, nil
	case err != nil && !unknown:
		return nil, false, fmt.Errorf("counting users: %w", err)
	}
	counts = apiv1.Quantities{}
	for area := range p.Areas {
		counts[area] = 0 // an omitted area would keep its old count
	}
	maps.Copy(counts, own)
	for area, n := range counts {
		changed = changed || n != p.Areas[area].Active
	}
	return counts, changed || !p.Reports, nil
}

// store saves a permit for the next start. The cluster has just answered, so it also resets the
// clock mark to the current time.
func (x *Installation) store(p *permit) error {
	content, err := json.Marshal(p.saved)
	if err == nil {
		err = fileMark(x.file).Store(content)
	}
	return errors.Join(err, x.verifier.Trust(x.verifier.Now()))
}
