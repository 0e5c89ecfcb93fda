package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/roundtrip"
)

// onlineCheckTimeout is how long to wait for the cluster when there is a permit to fall back on.
const onlineCheckTimeout = 2 * time.Second

// InstallationOptions configures a Roster or a Headcount.
type InstallationOptions struct {
	// LicenseKey is the instance's license key, in any revision. It may be pasted from an e-mail.
	// Leave it nil if the client has a token for the instance that isn't read-only. The installation then needs
	// nothing but that token (rule I12).
	LicenseKey []byte
	// Keys holds the trusted public keys as PEM: either the vendor's (rule C6) or the cluster's. A
	// cluster key stays usable after a key rotation, because the keys that succeed it are trusted
	// too. Nil means Options.VendorKeys.
	Keys []byte
	// Dir is the directory for the offline permit and the clock mark (see ClockMark). It is created
	// if needed. Processes of the same instance may share it.
	Dir string
	// Now returns the current time. Nil means time.Now.
	Now func() time.Time
	// OnProblem, if set, is called with the error when renewals of the permit start to fail, and with nil when they
	// work again. The next renewal waits until it returns.
	OnProblem func(error)
}

// Installation licenses one installed application with named users, which the cluster calls an instance. It is the
// common part of Roster, where the cluster manages the users, and Headcount, where the application only reports their
// number.
//
// It activates the instance and stores an offline permit, a signed document that lets the application work while the
// cluster is unreachable (rule I7). It renews the permit every five minutes until it is closed. It is safe for
// concurrent use.
type Installation struct {
	client *Client
	// countActive is nil for a Roster, whose accounts the cluster manages.
	countActive func(context.Context) (apiv1.Quantities, error)
	// senderID names this copy of a Headcount in its reports.
	senderID     string
	hasOnlyToken bool
	// givenLicenseKey is the license key with which the installation was opened, and parsedKey is its content.
	givenLicenseKey string
	parsedKey       *signed.LicenseKey
	permitFile      string
	verifier        *Verifier
	onProblem       func(error)

	permit      atomic.Pointer[permit]
	lastRenewal atomic.Pointer[permitRenewal]
	// offline is true if the last request failed. Logins then don't wait for the cluster.
	offline atomic.Bool
	// renewalLock serialises renewals, so that an older answer never replaces a newer one. Logins
	// don't wait for it.
	renewalLock chan struct{}
	// renewalRequests asks for an early renewal.
	renewalRequests chan struct{}
	stopBackground  context.CancelFunc
	background      sync.WaitGroup
}

// open loads the stored permit and tries to renew it. It fails only if neither yields a permit.
func (inst *Installation) open(ctx context.Context, options InstallationOptions) error {
	if err := inst.configure(options); err != nil {
		return err
	}
	loadErr := inst.loadPermit()
	if inst.hasPermit() {
		// The application can start with the stored permit, so don't wait long for the cluster.
		var cancel context.CancelFunc
		ctx, cancel = roundtrip.WithBriefTimeout(ctx, onlineCheckTimeout)
		defer cancel()
	}
	if err := inst.fetchLicenseKey(ctx); err != nil && !inst.hasPermit() {
		return errors.Join(err, loadErr)
	}
	canFallBack := inst.hasPermit() // check again, because fetchLicenseKey drops the permit of another instance
	// If there is a permit to fall back on, a failed renewal only shows in Status.
	if err := inst.Renew(ctx); err != nil && !canFallBack {
		return errors.Join(err, loadErr)
	}
	return nil
}

func (inst *Installation) hasPermit() bool { return inst.permit.Load() != nil }

func (inst *Installation) configure(options InstallationOptions) (err error) {
	inst.hasOnlyToken = options.LicenseKey == nil
	inst.onProblem = options.OnProblem
	if !inst.hasOnlyToken {
		key := text.Decode(options.LicenseKey)
		if err := text.Check(key); err != nil {
			return fmt.Errorf("license key: %w", err)
		}
		if err := inst.setLicenseKey(string(key)); err != nil {
			return err
		}
	}
	inst.verifier = &Verifier{
		Keys: inst.client.vendorKeys,
		Mark: FileMark(filepath.Join(options.Dir, "clock")),
		Now:  options.Now,
	}
	if options.Now == nil {
		// Strip the monotonic reading, which would hide a clock that was turned back.
		inst.verifier.Now = func() time.Time { return time.Now().Round(0) }
	}
	// options.Keys overrides the client's keys. If both are missing, ParsePublicKeys reports the error.
	if options.Keys != nil || inst.verifier.Keys == nil {
		if inst.verifier.Keys, err = ParsePublicKeys(options.Keys); err != nil {
			return err
		}
	}
	if options.Dir == "" {
		return errors.New("dir: the value is missing; set a directory for the offline permit")
	}
	inst.permitFile = filepath.Join(options.Dir, "permit.json")
	inst.renewalLock = make(chan struct{}, 1)
	inst.renewalRequests = make(chan struct{}, 1)
	inst.lastRenewal.Store(new(permitRenewal))
	return os.MkdirAll(options.Dir, 0o700)
}

// loadPermit reads and verifies the permit from an earlier run, if there is one.
func (inst *Installation) loadPermit() error {
	content, err := text.ReadFile(inst.permitFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var p *permit
	if err == nil {
		p, err = inst.decodePermitFile(content)
	}
	if err != nil {
		return fmt.Errorf("the offline permit in %s can't be used: %w", inst.permitFile, err)
	}
	inst.permit.Store(p)
	return nil
}

// decodePermitFile returns the verified permit in a file's content, or nil if the instance was removed. An installation
// that has only a token also adopts the file's license key.
func (inst *Installation) decodePermitFile(content []byte) (*permit, error) {
	var saved savedPermit
	if err := json.Unmarshal(content, &saved); err != nil {
		return nil, err
	}
	if inst.hasOnlyToken {
		if err := inst.setLicenseKey(saved.NewestLicenseKey); err != nil {
			return nil, err
		}
	}
	// If the application supplies another key than last time, that key replaces both saved ones.
	if saved.GivenLicenseKey != inst.givenLicenseKey {
		saved.GivenLicenseKey = inst.givenLicenseKey
		saved.NewestLicenseKey = inst.givenLicenseKey
	}
	if saved.Document == "" {
		return nil, nil
	}
	return verifyPermit(saved, inst.verifier.Keys, inst.parsedKey)
}

// startBackground runs each job in its own goroutine until Close.
func (inst *Installation) startBackground(jobs ...func(context.Context)) {
	var ctx context.Context
	ctx, inst.stopBackground = context.WithCancel(context.Background())
	for _, job := range jobs {
		inst.background.Go(func() { job(ctx) })
	}
}

// Close stops the renewals. The offline permit stays on disk for the next start.
func (inst *Installation) Close() {
	inst.stopBackground()
	inst.background.Wait()
}

// Serial returns the instance's serial number, for use with Client.Accounts and related methods.
func (inst *Installation) Serial() uint64 { return inst.parsedKey.Serial }

// RequestSeats asks the vendor for more seats in an area. The minimum is five (rule A7).
func (inst *Installation) RequestSeats(
	ctx context.Context, area string, seats uint64, note string,
) (*Answer[apiv1.LicenseRequest], error) {
	opening := apiv1.LicenseRequestOpening{Contract: inst.parsedKey.Contract, Area: area, Seats: seats, Note: note}
	return inst.instanceClient().OpenRequest(ctx, opening)
}

// Requests lists the license requests of the instance's contract, with the vendor's replies.
func (inst *Installation) Requests(ctx context.Context) (*Answer[apiv1.LicenseRequestList], error) {
	page := NumberPage{Limit: 1000} // one page is always enough
	return inst.instanceClient().LicenseRequests(ctx, inst.parsedKey.Contract, page)
}

// setLicenseKey parses the license key that identifies the instance.
func (inst *Installation) setLicenseKey(key string) (err error) {
	if inst.givenLicenseKey, err = signed.Received(key, signed.LicenseKeyKind); err == nil {
		inst.parsedKey, _, err = signed.ReadLicenseKey(inst.givenLicenseKey)
	}
	if err != nil {
		return fmt.Errorf("license key: %w", err)
	}
	return nil
}

// fetchLicenseKey fetches the license key if a token is the only credential (rule I12). It drops a stored permit that
// belongs to another instance.
func (inst *Installation) fetchLicenseKey(ctx context.Context) error {
	if !inst.hasOnlyToken {
		return nil
	}
	self, err := inst.client.Principal(ctx)
	if err != nil {
		return err
	}
	readOnly := self.Value.Token != nil && self.Value.Token.ReadOnly
	if self.Value.Instance == 0 || readOnly {
		return &Error{
			Code:   apiv1.CodeForbidden,
			Detail: "The installation needs a token that has the role instance and isn't read-only.",
			Next: "Ask your license administrator to run " +
				"`licet token create NAME --role instance --instance INSTANCE --connection FILE`.",
		}
	}
	current, err := inst.instanceClient().InstanceKey(ctx, self.Value.Instance)
	if err != nil {
		return err
	}
	previous := inst.parsedKey
	if err := inst.setLicenseKey(current.Value.Key); err != nil {
		inst.permit.Store(nil)
		return err
	}
	if previous == nil || previous.Serial != inst.Serial() || previous.Cluster != inst.parsedKey.Cluster {
		inst.permit.Store(nil)
	}
	return nil
}

func (inst *Installation) newestLicenseKey() string {
	if p := inst.permit.Load(); p != nil {
		return p.saved.NewestLicenseKey
	}
	return inst.givenLicenseKey
}

// instanceClient returns a client that may activate the instance and report its counts. The client has no vendor keys,
// so it doesn't ask for signed responses. Only permits grant anything, and Installation verifies those itself.
func (inst *Installation) instanceClient() *Client {
	c := *inst.client
	c.vendorKeys = nil
	if !inst.hasOnlyToken {
		c.token = inst.newestLicenseKey()
	}
	return &c
}

const (
	// permitRenewalInterval is the time between permit renewals. permitRetryInterval is the time between attempts
	// after a failure.
	permitRenewalInterval = 5 * time.Minute
	permitRetryInterval   = 30 * time.Second
	minPermitRenewalGap   = time.Second
)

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
			failing := inst.offline.Load() || inst.lastRenewal.Load().err != nil
			if !failing && inst.renewalAge() < permitRenewalInterval {
				continue
			}
		case <-ctx.Done():
			return
		}
		_ = inst.Renew(ctx) // Status reports the error
	}
}

// renewSoon asks keepRenewing for an early renewal. Call it when a response shows that the stored permit is out of
// date, so that the application doesn't go back to that permit after a restart.
func (inst *Installation) renewSoon() { signal(inst.renewalRequests) }

// Renew fetches a new offline permit now. A Headcount also reports any changed counts, so call
// Renew after you have blocked or deleted users. If Renew fails, the last permit stays in use.
func (inst *Installation) Renew(ctx context.Context) error { return inst.renew(ctx, false) }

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
	// Don't store the permit after a failed first start, so that the next start fails in the same way.
	if after := inst.permit.Load(); after != before && (!isFirstStart || err == nil) {
		err = errors.Join(err, inst.storePermit(after))
	}
	last := inst.lastRenewal.Swap(&permitRenewal{inst.verifier.Now(), err})
	if (err == nil) != (last.err == nil) && !isFirstStart && inst.onProblem != nil {
		inst.onProblem(err)
	}
	return err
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
	// Also fetch a new license key if the signing key has changed, because the old signing key may be retired.
	_, licenseKeySigner, _ := signed.ReadLicenseKey(inst.newestLicenseKey())
	if !mustActivate && !changed && !forceReport && licenseKeySigner == p.signingKeyID {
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
	defer func() {
		if !errors.Is(ctx.Err(), context.Canceled) { // a caller who gives up says nothing about the cluster
			inst.offline.Store(err != nil)
		}
	}()
	c := inst.client
	if inst.isHeadcount() {
		c = inst.instanceClient()
	}
	answer, err := c.Permit(ctx, inst.Serial())
	if err != nil {
		return nil, false, err
	}
	received := savedPermit{
		SignedPermit: answer.Value.Permit, Accounts: answer.Value.Accounts, Warnings: answer.Value.Warnings,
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
	if !inst.isHeadcount() {
		if p.Reports {
			err = fmt.Errorf("instance %d reports its own user counts, so the license server stores no users for it; "+
				"ask an operator to run `licet instance forget-report`, or use another license key", p.Serial)
		}
		return nil, false, err
	}
	active, err := inst.countActive(ctx)
	switch unknown := errors.Is(err, ErrCountUnknown); {
	case unknown && p.Reports:
		return nil, false, nil // the previous report stays valid, whereas the first is sent even without counts
	case err != nil && !unknown:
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
	return counts, changed || !p.Reports, nil
}

// storePermit saves a permit for the next start. The cluster has just answered, so it also resets the clock mark.
func (inst *Installation) storePermit(p *permit) error {
	content, err := json.Marshal(p.saved)
	if err == nil {
		// A permit is not a clock mark, but fileMark.Store can replace any file.
		err = fileMark(inst.permitFile).Store(content)
	}
	return errors.Join(err, inst.verifier.Trust(inst.verifier.Now()))
}

// Purchase says whether the license is a trial, and has the vendor's custom values, such as the edition (rule I11).
// It comes from the offline permit.
func (inst *Installation) Purchase() (purchase signed.Purchase) {
	if terms := inst.permit.Load().Terms; terms != nil {
		purchase = terms.Purchase
		purchase.Values = maps.Clone(terms.Values)
	}
	return purchase
}

// InstallationStatus is the license status that an application shows to its administrator.
type InstallationStatus struct {
	// Permit holds the user counts and dates. If nobody may log in right now, its Denial says why.
	signed.Permit
	// Text gives the status in sentences, most urgent first, such as "primary: 3 of 30 left."
	Text []string
	// Problem is the error of the last renewal, or nil if it succeeded.
	Problem error
}

// Status returns the current license status without contacting the cluster.
func (inst *Installation) Status() InstallationStatus {
	p := inst.permit.Load()
	s := InstallationStatus{Permit: *p.Permit, Problem: inst.lastRenewal.Load().err}
	// Copy the maps and slices, so that the caller can't change the permit.
	s.Areas = maps.Clone(s.Areas)
	s.Denial = inst.currentDenial(p)
	if s.Terms != nil {
		s.Terms = &signed.PermitTerms{
			Purchase: inst.Purchase(), Users: slices.Clone(s.Terms.Users),
			Overdraft: maps.Clone(s.Terms.Overdraft), Contact: s.Terms.Contact,
		}
	}
	if s.Problem != nil && s.Denial == "" {
		until := s.Until.Format("2006-01-02 15:04 UTC")
		s.Text = []string{"The license could not be renewed. Logins work until " + until + "."}
	}
	if s.Denial == "" {
		s.Text = append(s.Text, p.saved.Warnings...)
	}
	s.Text = append(s.Text, s.Messages(inst.verifier.Now())...)
	return s
}

// currentDenial returns why a permit lets nobody log in right now, or "" if it is valid. Checking the clock also saves
// the latest known time (the clock mark). A failure to save it is ignored, so that a full disk locks nobody out.
func (inst *Installation) currentDenial(p *permit) signed.Denial {
	now, err := inst.verifier.advanceClockMark(time.Time{})
	if errors.Is(err, ErrClockTurnedBack) || errors.Is(err, ErrMarkUnreadable) {
		return signed.DeniedClock
	}
	if denial := p.Denies(now); denial != "" {
		return denial
	}
	// A permit is valid either for a Headcount or for a Roster, depending on how the instance was activated.
	if p.Reports != inst.isHeadcount() {
		return signed.DeniedNotActivated
	}
	return ""
}
