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
	// permitEvery is how often a permit is renewed, permitRetry how often that is tried after a failure.
	permitEvery = 5 * time.Minute
	permitRetry = 30 * time.Second
)

// permitRenewal is how the last renewal ended, and when.
type permitRenewal struct {
	at  time.Time
	err error
}

// age is how long ago the last renewal was. A clock that was set back makes it old, too.
func (x *Installation) age() time.Duration { return x.verifier.Now().Sub(x.renewal.Load().at).Abs() }

func (x *Installation) keepRenewing(ctx context.Context) {
	for sleep(ctx, permitRetry) {
		if x.offline.Load() || x.renewal.Load().err != nil || x.age() >= permitEvery {
			_ = x.Renew(ctx) // Status has it
		}
	}
}

// Renew fetches a new permit at once; a Headcount also reports what has changed. Call it after you blocked or deleted accounts. If it fails, the
// last permit stays.
func (x *Installation) Renew(ctx context.Context) error { return x.renew(ctx, false) }

// renew sends a report even if it says nothing new, if that is wanted.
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
		gone.Denial, gone.Areas = signed.DeniedRemoved, nil
		x.permit.Store(&permit{Permit: &gone, saved: savedPermit{Key: before.saved.Key}})
	}
	// A first start that failed leaves no permit, so that the next one fails alike.
	if p := x.permit.Load(); p != before && (before != nil || err == nil) {
		err = errors.Join(err, x.store(p))
	}
	x.renewal.Store(&permitRenewal{x.verifier.Now(), err})
	return err
}

// exchange fetches a permit. If the cluster should hear of a new key or new counts, it tells them and fetches another.
func (x *Installation) exchange(ctx context.Context, report bool) error {
	licensee := x.licensee()
	p, activate, err := x.fetch(ctx, licensee.token)
	if err != nil || p.Denial == signed.DeniedEnded || p.Denial == signed.DeniedNotStarted {
		return err
	}
	counts, changed, err := x.counts(ctx, p)
	if err != nil {
		return err
	}
	// The key of a former signer stops working when that one is retired.
	if _, signer, _ := signed.ReadLicenseKey(licensee.token); !activate && !changed && !report && signer == p.signer {
		return nil
	}
	current, err := licensee.InstanceKey(ctx, p.Serial)
	if err != nil {
		return err
	}
	if _, err := licensee.Activate(ctx, current.Value.Key, counts); err != nil {
		return err
	}
	_, _, err = x.fetch(ctx, current.Value.Key)
	return err
}

// fetch puts a new permit in force, together with a license key. It reports whether the instance has to present the key in force.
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

// verify is verifyPermit with the successors that earlier permits brought.
func (x *Installation) verify(saved savedPermit) (*permit, error) {
	if before := x.permit.Load(); before != nil {
		saved.Successors += " " + before.saved.Successors
	}
	p, err := verifyPermit(saved, x.verifier.Keys, x.instance)
	if err != nil {
		return nil, fmt.Errorf("the license server's permit does not fit this application's public keys or license key: %w", err)
	}
	return p, nil
}

// counts are what to report, nil if the cluster keeps the accounts, and whether the cluster has other numbers.
func (x *Installation) counts(ctx context.Context, p *permit) (counts apiv1.Quantities, changed bool, err error) {
	if x.count == nil {
		if p.Reports {
			err = fmt.Errorf("instance %d reports its own accounts, so the license server keeps none for it; have the report undone, or use another license key", p.Serial)
		}
		return nil, false, err
	}
	own, err := x.count(ctx)
	if err != nil {
		return nil, false, fmt.Errorf("counting accounts: %w", err)
	}
	counts = apiv1.Quantities{}
	for area := range p.Areas {
		counts[area] = 0 // an area that is left out would keep its last count
	}
	maps.Copy(counts, own)
	for area, n := range counts {
		changed = changed || n != p.Areas[area].Active
	}
	return counts, changed || !p.Reports, nil
}

// store keeps a permit for the next start. As the cluster has just answered, the clock is trusted again, too.
func (x *Installation) store(p *permit) error {
	content, err := json.Marshal(p.saved)
	if err == nil {
		err = fileMark(x.file).Store(content)
	}
	return errors.Join(err, x.verifier.Trust(x.verifier.Now()))
}
