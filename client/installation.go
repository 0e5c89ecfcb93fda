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
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/text"
)

// askWithin is how long somebody waits for the cluster when there is a permit to fall back on.
const askWithin = 2 * time.Second

// InstallationOptions say which instance an application is.
type InstallationOptions struct {
	// LicenseKey is the instance's, of any revision, also as a mail had it.
	LicenseKey []byte
	// Keys is PEM with the public keys that the application trusts: the cluster's, whose successors it then trusts too, or its vendor's (rule C6).
	// Nil means Options.VendorKeys.
	Keys []byte
	// Dir keeps the permit and the latest time that was seen. It is made if it is missing. Processes of one instance may share it.
	Dir string
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// Installation is what a Roster and a Headcount share. It activates the instance, and keeps a permit with which the application works while the
// cluster can't be reached (rule I7). It renews that every five minutes until it is closed. Safe for concurrent use.
type Installation struct {
	client *Client
	// count is nil if the cluster keeps the accounts.
	count    func(context.Context) (apiv1.Quantities, error)
	given    string
	instance *signed.LicenseKey
	file     string
	verifier *Verifier

	permit  atomic.Pointer[permit]
	renewal atomic.Pointer[permitRenewal]
	// offline: the last request failed, so no login waits for another one.
	offline atomic.Bool
	// renewing holds a value during a renewal, so that an older answer never replaces a newer one. Logins don't wait for it.
	renewing chan struct{}
	stop     context.CancelFunc
	running  sync.WaitGroup
}

// open reads the stored permit and renews it. One of the two must succeed.
func (x *Installation) open(ctx context.Context, o InstallationOptions) error {
	if err := x.configure(o); err != nil {
		return err
	}
	unread := x.load()
	if x.permit.Load() != nil {
		ctx, cancel := context.WithTimeout(ctx, askWithin)
		defer cancel()
		_ = x.Renew(ctx) // Status has it
		return nil
	}
	if err := x.Renew(ctx); err != nil {
		return errors.Join(err, unread)
	}
	return nil
}

func (x *Installation) configure(o InstallationOptions) (err error) {
	if x.given, err = signed.Received(string(text.Decode(o.LicenseKey)), signed.LicenseKeyKind); err == nil {
		x.instance, _, err = signed.ReadLicenseKey(x.given)
	}
	if err != nil {
		return fmt.Errorf("license key: %w", err)
	}
	x.verifier = &Verifier{Keys: x.client.vendors, Mark: FileMark(filepath.Join(o.Dir, "clock")), Now: o.Now}
	if o.Now == nil {
		// Without the monotonic reading, which would hide a clock that is turned back.
		x.verifier.Now = func() time.Time { return time.Now().Round(0) }
	}
	if o.Keys != nil || x.verifier.Keys == nil {
		if x.verifier.Keys, err = ParsePublicKeys(o.Keys); err != nil {
			return err
		}
	}
	if o.Dir == "" {
		return errors.New("dir: it is missing; the permit needs a place")
	}
	x.file, x.renewing = filepath.Join(o.Dir, "permit.json"), make(chan struct{}, 1)
	x.renewal.Store(new(permitRenewal))
	return os.MkdirAll(o.Dir, 0o700)
}

// load takes the permit of an earlier run, if there is one.
func (x *Installation) load() error {
	content, err := os.ReadFile(x.file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var saved savedPermit
	if err == nil {
		err = json.Unmarshal(content, &saved)
	}
	if saved.Given != x.given {
		saved.Given, saved.Key = x.given, x.given
	}
	var p *permit
	if err == nil && saved.Document != "" { // a removed instance has none
		p, err = verifyPermit(saved, x.verifier.Keys, x.instance)
	}
	if err != nil {
		return fmt.Errorf("the permit in %s can't be used: %w", x.file, err)
	}
	x.permit.Store(p)
	return nil
}

// start runs jobs until Close.
func (x *Installation) start(jobs ...func(context.Context)) {
	var ctx context.Context
	ctx, x.stop = context.WithCancel(context.Background())
	for _, job := range jobs {
		x.running.Go(func() { job(ctx) })
	}
}

// Close ends the renewals. The stored permit stays for the next start.
func (x *Installation) Close() {
	x.stop()
	x.running.Wait()
}

// Serial is the instance's serial number, which the account methods of Client take.
func (x *Installation) Serial() uint64 { return x.instance.Serial }

// denies says why a permit lets nobody in at this moment; empty if it holds. A full disk locks nobody out.
func (x *Installation) denies(p *permit) signed.Denial {
	now, err := x.verifier.observe(time.Time{})
	if errors.Is(err, ErrClockTurnedBack) || errors.Is(err, ErrMarkUnreadable) {
		return signed.DeniedClock
	}
	if denial := p.Denies(now); denial != "" || p.Reports == (x.count != nil) {
		return denial
	}
	return signed.DeniedNotActivated // it was, but for the other kind of application
}

// InstallationStatus is what an application shows its administrator.
type InstallationStatus struct {
	// Permit has the numbers and dates. Its Denial says why nobody may log in at this moment.
	signed.Permit
	// Text says them in sentences, such as "primary: 3 of 30 left.", the most urgent first.
	Text []string
	// Problem is why the last renewal failed; nil if it did not.
	Problem error
}

// Status never waits for the cluster.
func (x *Installation) Status() InstallationStatus {
	p := x.permit.Load()
	s := InstallationStatus{Permit: *p.Permit, Problem: x.renewal.Load().err}
	s.Areas, s.Denial = maps.Clone(s.Areas), x.denies(p)
	if s.Problem != nil && s.Denial == "" {
		s.Text = []string{"The license could not be renewed. Logins work until " + s.Until.Format("2006-01-02 15:04 UTC") + "."}
	}
	s.Text = append(s.Text, s.Messages(x.verifier.Now())...)
	return s
}

// RequestSeats asks the vendor for more seats in an area, at least five (rule A7).
func (x *Installation) RequestSeats(ctx context.Context, area string, seats uint64, note string) (*Answer[apiv1.LicenseRequest], error) {
	return x.licensee().OpenRequest(ctx, apiv1.LicenseRequestOpening{Contract: x.instance.Contract, Area: area, Seats: seats, Note: note})
}

// Requests lists the license requests of the instance's contract, with the vendor's answers.
func (x *Installation) Requests(ctx context.Context) (*Answer[apiv1.LicenseRequestList], error) {
	return x.licensee().LicenseRequests(ctx, x.instance.Contract, NumberPage{Limit: 1000}) // a contract keeps far fewer
}

// licensee is the client with the newest license key as its token. It demands no proofs: permits alone grant something, and are verified here.
func (x *Installation) licensee() *Client {
	c := *x.client
	c.token, c.vendors = x.given, nil
	if p := x.permit.Load(); p != nil {
		c.token = p.saved.Key
	}
	return &c
}
