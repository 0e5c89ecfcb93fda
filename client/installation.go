package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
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
	// givenLicenseKey is the license key with which the installation was opened, and parsedKey is that key's
	// content.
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
		ctx, cancel = context.WithTimeout(ctx, onlineCheckTimeout)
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
		if err := inst.setLicenseKey(string(text.Decode(options.LicenseKey))); err != nil {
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
