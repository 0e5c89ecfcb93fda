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
)

// askWithin is how long to wait for the cluster when there is a permit to fall back on.
const askWithin = 2 * time.Second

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

// Installation is the common part of Roster and Headcount. It activates the instance and stores an
// offline permit, a signed document that lets the application work while the cluster is unreachable
// (rule I7). It renews the permit every five minutes until it is closed. It is safe for concurrent
// use.
type Installation struct {
	client *Client
	// count is nil for a Roster, whose accounts the cluster manages.
	count func(context.Context) (apiv1.Quantities, error)
	// sender names this copy of a Headcount in its reports.
	sender string
	// byToken is true if the client's token is the only credential.
	byToken   bool
	given     string
	instance  *signed.LicenseKey
	file      string
	verifier  *Verifier
	onProblem func(error)

	permit  atomic.Pointer[permit]
	renewal atomic.Pointer[permitRenewal]
	// offline is true if the last request failed. Logins then don't wait for the cluster.
	offline atomic.Bool
	// renewing serialises renewals, so that an older answer never replaces a newer one. Logins
	// don't wait for it.
	renewing chan struct{}
	// outdated asks for an early renewal.
	outdated chan struct{}
	stop     context.CancelFunc
	running  sync.WaitGroup
}

// open loads the stored permit and tries to renew it. It fails only if neither yields a permit.
func (x *Installation) open(ctx context.Context, o InstallationOptions) error {
	if err := x.configure(o); err != nil {
		return err
	}
	unread := x.load()
	if x.permit.Load() != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, askWithin)
		defer cancel()
	}
	if err := x.identify(ctx); err != nil && x.permit.Load() == nil {
		return errors.Join(err, unread)
	}
	stored := x.permit.Load() != nil
	// With a stored permit, Status reports the error.
	if err := x.Renew(ctx); err != nil && !stored {
		return errors.Join(err, unread)
	}
	return nil
}

func (x *Installation) configure(o InstallationOptions) (err error) {
	x.byToken = o.LicenseKey == nil
	x.onProblem = o.OnProblem
	if !x.byToken {
		if err := x.useKey(string(text.Decode(o.LicenseKey))); err != nil {
			return err
		}
	}
	x.verifier = &Verifier{Keys: x.client.vendors, Mark: FileMark(filepath.Join(o.Dir, "clock")), Now: o.Now}
	if o.Now == nil {
		// Strip the monotonic reading, which would hide a clock that was turned back.
		x.verifier.Now = func() time.Time { return time.Now().Round(0) }
	}
	if o.Keys != nil || x.verifier.Keys == nil {
		if x.verifier.Keys, err = ParsePublicKeys(o.Keys); err != nil {
			return err
		}
	}
	if o.Dir == "" {
		return errors.New("dir: the value is missing; set a directory for the offline permit")
	}
	x.file = filepath.Join(o.Dir, "permit.json")
	x.renewing = make(chan struct{}, 1)
	x.outdated = make(chan struct{}, 1)
	x.renewal.Store(new(permitRenewal))
	return os.MkdirAll(o.Dir, 0o700)
}

// load reads and verifies the permit from an earlier run, if there is one.
func (x *Installation) load() error {
	content, err := text.ReadFile(x.file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var saved savedPermit
	if err == nil {
		err = json.Unmarshal(content, &saved)
	}
	if err == nil && x.byToken {
		err = x.useKey(saved.Key)
	}
	if saved.Given != x.given {
		saved.Given, saved.Key = x.given, x.given
	}
	var p *permit
	if err == nil && saved.Document != "" { // a removed instance has no permit
		p, err = verifyPermit(saved, x.verifier.Keys, x.instance)
	}
	if err != nil {
		return fmt.Errorf("the offline permit in %s can't be used: %w", x.file, err)
	}
	x.permit.Store(p)
	return nil
}

// start runs each job in its own goroutine until Close.
func (x *Installation) start(jobs ...func(context.Context)) {
	var ctx context.Context
	ctx, x.stop = context.WithCancel(context.Background())
	for _, job := range jobs {
		x.running.Go(func() { job(ctx) })
	}
}

// Close stops the renewals. The offline permit stays on disk for the next start.
func (x *Installation) Close() {
	x.stop()
	x.running.Wait()
}

// Serial returns the instance's serial number, for use with Client.Accounts and related methods.
func (x *Installation) Serial() uint64 { return x.instance.Serial }

// denies returns why a permit lets nobody log in right now, or "" if it is valid. It ignores a
// failure to store the clock mark, so that a full disk locks nobody out.
func (x *Installation) denies(p *permit) signed.Denial {
	now, err := x.verifier.observe(time.Time{})
	if errors.Is(err, ErrClockTurnedBack) || errors.Is(err, ErrMarkUnreadable) {
		return signed.DeniedClock
	}
	if denial := p.Denies(now); denial != "" || p.Reports == (x.count != nil) {
		return denial
	}
	return signed.DeniedNotActivated // activated with the other way of counting
}

// Purchase says whether the license is a trial, and has the vendor's custom values, such as the edition (rule I11).
// It comes from the offline permit, and is empty while the nodes run licet 0.5.0 or earlier.
func (x *Installation) Purchase() (purchase signed.Purchase) {
	if terms := x.permit.Load().Terms; terms != nil {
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
func (x *Installation) Status() InstallationStatus {
	p := x.permit.Load()
	s := InstallationStatus{Permit: *p.Permit, Problem: x.renewal.Load().err}
	s.Areas, s.Denial = maps.Clone(s.Areas), x.denies(p)
	if s.Terms != nil {
		s.Terms = &signed.PermitTerms{
			Purchase: x.Purchase(), Users: slices.Clone(s.Terms.Users),
			Overdraft: maps.Clone(s.Terms.Overdraft), Contact: s.Terms.Contact,
		}
	}
	if s.Problem != nil && s.Denial == "" {
		s.Text = []string{"The license could not be renewed. Logins work until " + s.Until.Format("2006-01-02 15:04 UTC") + "."}
	}
	s.Text = append(s.Text, s.Messages(x.verifier.Now())...)
	return s
}

// RequestSeats asks the vendor for more seats in an area. The minimum is five (rule A7).
func (x *Installation) RequestSeats(ctx context.Context, area string, seats uint64, note string) (*Answer[apiv1.LicenseRequest], error) {
	return x.licensee().OpenRequest(ctx, apiv1.LicenseRequestOpening{Contract: x.instance.Contract, Area: area, Seats: seats, Note: note})
}

// Requests lists the license requests of the instance's contract, with the vendor's replies.
func (x *Installation) Requests(ctx context.Context) (*Answer[apiv1.LicenseRequestList], error) {
	return x.licensee().LicenseRequests(ctx, x.instance.Contract, NumberPage{Limit: 1000}) // one page is always enough
}

// useKey makes a license key say which instance this is.
func (x *Installation) useKey(key string) (err error) {
	if x.given, err = signed.Received(key, signed.LicenseKeyKind); err == nil {
		x.instance, _, err = signed.ReadLicenseKey(x.given)
	}
	if err != nil {
		return fmt.Errorf("license key: %w", err)
	}
	return nil
}

// identify fetches the license key if a token is the only credential (rule I12). It drops a stored permit that
// belongs to another instance.
func (x *Installation) identify(ctx context.Context) error {
	if !x.byToken {
		return nil
	}
	self, err := x.client.Principal(ctx)
	if err != nil {
		return err
	}
	if token := self.Value.Token; self.Value.Instance == 0 || token != nil && token.ReadOnly {
		return &Error{
			Code:   apiv1.CodeForbidden,
			Detail: "The installation needs a token that has the role instance and isn't read-only.",
			Next: "Ask your license administrator to run " +
				"`licet token create NAME --role instance --instance INSTANCE --connection FILE`.",
		}
	}
	current, err := x.licensee().InstanceKey(ctx, self.Value.Instance)
	if err != nil {
		return err
	}
	before := x.instance
	err = x.useKey(current.Value.Key)
	if err != nil || before == nil || before.Serial != x.Serial() || before.Cluster != x.instance.Cluster {
		x.permit.Store(nil)
	}
	return err
}

// key returns the newest license key that the installation knows.
func (x *Installation) key() string {
	if p := x.permit.Load(); p != nil {
		return p.saved.Key
	}
	return x.given
}

// licensee returns a client that may activate the instance and report its counts. It does not ask for proofs,
// because only permits grant anything and Installation verifies those itself.
func (x *Installation) licensee() *Client {
	c := *x.client
	c.vendors = nil
	if !x.byToken {
		c.token = x.key()
	}
	return &c
}
