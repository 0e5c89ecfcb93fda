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

// This file renews an Installation's offline permit, the signed document that lets the application work while the
// cluster is unreachable. An Installation is either a Headcount, which counts its own users and reports the counts by
// activating its instance again, or a Roster, whose users the cluster manages.

const (
	// permitRenewalInterval is the time between permit renewals. permitRetryInterval is the time between attempts
	// after a failure.
	permitRenewalInterval = 5 * time.Minute
	permitRetryInterval   = 30 * time.Second
	minPermitRenewalGap   = time.Second
)

// permitRenewal holds the time and the error of the last renewal.
type permitRenewal struct {
	at  time.Time
	err error
}

func (inst *Installation) isHeadcount() bool { return inst.countActive != nil }

// renewalAge returns the time since the last renewal. It takes the absolute value, so that a clock that
// was turned back triggers a renewal too.
func (inst *Installation) renewalAge() time.Duration {
	return inst.verifier.Now().Sub(inst.lastRenewal.Load().at).Abs()
}

// keepRenewing renews the offline permit whenever that is due, until ctx is done.
func (inst *Installation) keepRenewing(ctx context.Context) {
	// All calls of renewSoon during the pause lead to a single renewal.
	for sleep(ctx, minPermitRenewalGap) {
		select {
		case <-inst.renewalRequests:
		case <-time.After(permitRetryInterval - minPermitRenewalGap):
			if !inst.isPermitRenewalDue() {
				continue
			}
		case <-ctx.Done():
			return
		}
		_ = inst.Renew(ctx) // Status reports the error
	}
}

// isPermitRenewalDue reports whether the last contact with the cluster has failed, or the regular interval has passed.
func (inst *Installation) isPermitRenewalDue() bool {
	return inst.offline.Load() || inst.lastRenewal.Load().err != nil || inst.renewalAge() >= permitRenewalInterval
}

// renewSoon asks keepRenewing for an early renewal. Call it when a response shows that the stored permit is out of
// date, so that the application doesn't go back to that permit after a restart.
func (inst *Installation) renewSoon() {
	select {
	case inst.renewalRequests <- struct{}{}:
	default:
	}
}

// Renew fetches a new offline permit now. A Headcount also reports any changed counts, so call
// Renew after you have blocked or deleted users. If Renew fails, the last permit stays in use.
func (inst *Installation) Renew(ctx context.Context) error {
	const forceReport = false
	return inst.renew(ctx, forceReport)
}

// renew renews the permit. With forceReport, it sends the user counts even if they have not changed.
func (inst *Installation) renew(ctx context.Context, forceReport bool) error {
	select {
	case inst.renewalLock <- struct{}{}:
		defer func() { <-inst.renewalLock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	before := inst.permit.Load()
	isFirstStart := before == nil
	err := inst.syncWithCluster(withoutWriteOptions(ctx), forceReport)
	if !isFirstStart && CodeOf(err) == apiv1.CodeInstanceRemoved {
		// The cluster issues no permit for a removed instance, so install one that denies every login.
		denyAll := *before.Permit
		denyAll.Denial = signed.DeniedRemoved
		denyAll.Areas = nil
		saved := savedPermit{NewestLicenseKey: before.saved.NewestLicenseKey}
		inst.permit.Store(&permit{Permit: &denyAll, saved: saved})
	}
	// Don't store the permit after a failed first start, so that the next start fails in the same
	// way.
	firstStartFailed := isFirstStart && err != nil
	after := inst.permit.Load()
	if after != before && !firstStartFailed {
		err = errors.Join(err, inst.storePermit(after))
	}
	inst.recordRenewal(err, isFirstStart)
	return err
}

// recordRenewal stores the result of a renewal. After the first start, it calls onProblem when renewals begin to fail,
// and again, with nil, when they recover.
func (inst *Installation) recordRenewal(err error, isFirstStart bool) {
	last := inst.lastRenewal.Swap(&permitRenewal{inst.verifier.Now(), err})
	failing := err != nil
	wasFailing := last.err != nil
	if failing != wasFailing && !isFirstStart && inst.onProblem != nil {
		inst.onProblem(err)
	}
}

// syncWithCluster fetches a permit. If the license key or the counts have changed, it activates the
// instance again and fetches another permit.
func (inst *Installation) syncWithCluster(ctx context.Context, forceReport bool) error {
	licensee := inst.instanceClient() // has the credentials that may activate the instance
	p, mustActivate, err := inst.fetchPermit(ctx, inst.newestLicenseKey())
	if err != nil {
		return err
	}
	if p.Denial == signed.DeniedEnded || p.Denial == signed.DeniedNotStarted {
		return nil // there is nothing to activate while the contract is not in force
	}
	counts, changed, err := inst.countUsers(ctx, p)
	if err != nil {
		return err
	}
	// Also fetch a new license key if the signing key has changed, because the old signing key may
	// be retired.
	_, licenseKeySigner, _ := signed.ReadLicenseKey(inst.newestLicenseKey())
	signingKeyChanged := licenseKeySigner != p.signingKeyID
	needsActivation := mustActivate || changed || forceReport || signingKeyChanged
	if !needsActivation {
		return nil
	}
	current, err := licensee.InstanceKey(ctx, p.Serial)
	if err != nil {
		return err
	}
	if _, err := licensee.activate(ctx, current.Value.Key, counts, inst.senderID); err != nil {
		return err
	}
	_, _, err = inst.fetchPermit(ctx, current.Value.Key)
	return err
}

// fetchPermit gets a new permit and installs it together with the license key. It reports whether the
// instance must activate with its current key.
func (inst *Installation) fetchPermit(ctx context.Context, key string) (p *permit, mustActivate bool, err error) {
	defer func() { inst.offline.Store(err != nil) }()
	c := inst.client
	if inst.isHeadcount() {
		c = inst.instanceClient()
	}
	answer, err := c.Permit(ctx, inst.Serial())
	if err != nil {
		return nil, false, err
	}
	received := savedPermit{
		SignedPermit: answer.Value.Permit, Accounts: answer.Value.Accounts,
		GivenLicenseKey: inst.givenLicenseKey, NewestLicenseKey: key,
	}
	if p, err = inst.verifyNewPermit(received); err != nil {
		return nil, false, err
	}
	inst.permit.Store(p)
	return p, answer.Value.Activate, nil
}

// verifyNewPermit calls verifyPermit. It first adds the previous permit's key rotation records (Successors), which link
// the application's trusted keys to the cluster's current signing key.
func (inst *Installation) verifyNewPermit(saved savedPermit) (*permit, error) {
	if before := inst.permit.Load(); before != nil {
		saved.Successors += " " + before.saved.Successors
	}
	p, err := verifyPermit(saved, inst.verifier.Keys, inst.parsedKey)
	if err != nil {
		return nil, fmt.Errorf("the license server's offline permit does not match this application's public keys or "+
			"license key: %w", err)
	}
	return p, nil
}

// countUsers returns the active users in each area, and whether the cluster needs a report of these counts. A Roster
// has no counts.
func (inst *Installation) countUsers(
	ctx context.Context, p *permit,
) (counts apiv1.Quantities, changed bool, err error) {
	hasReported := p.Reports
	if !inst.isHeadcount() {
		if hasReported {
			err = fmt.Errorf("instance %d reports its own user counts, so the license server stores no users for it; "+
				"ask an operator to run `licet instance forget-report`, or use another license key", p.Serial)
		}
		return nil, false, err
	}
	active, err := inst.countActive(ctx)
	if errors.Is(err, ErrCountUnknown) {
		if hasReported {
			return nil, false, nil // the previous report stays valid
		}
		// The first report is sent even if the application doesn't know its counts yet.
	} else if err != nil {
		return nil, false, fmt.Errorf("counting users: %w", err)
	}
	counts = apiv1.Quantities{}
	for area := range p.Areas {
		counts[area] = 0 // an omitted area would keep its old count
	}
	maps.Copy(counts, active)
	for area, n := range counts {
		changed = changed || n != p.Areas[area].Active
	}
	return counts, changed || !hasReported, nil
}

// storePermit saves a permit for the next start. The cluster has just answered, so it also resets the verifier's record
// of the latest time seen, which serves to detect a clock that was turned back.
func (inst *Installation) storePermit(p *permit) error {
	content, err := json.Marshal(p.saved)
	if err == nil {
		// A permit is not a clock mark, but fileMark.Store can replace any file.
		err = fileMark(inst.permitFile).Store(content)
	}
	return errors.Join(err, inst.verifier.Trust(inst.verifier.Now()))
}
