package client

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/roundtrip"
)

// maxUnreportedLogins is the size of the queue of logins to report. If it is full, an account is reported at
// its next login.
const maxUnreportedLogins = 1000

// Roster decides who may log in to an application whose named users the cluster manages (rule A8).
// It keeps an offline permit, a signed list of those users, so that logins also work while the cluster is unreachable.
// It is safe for concurrent use.
type Roster struct {
	Installation
	// unreportedLogins queues the users whom the permit has let in, until the cluster is told of their login. Here and
	// in the rest of the file, a user is identified by a key, which is their normalised name (names.Key).
	unreportedLogins chan string

	mu sync.Mutex
	// reportedUsers holds the accounts whose login on reportedDay has been reported or queued.
	reportedUsers map[string]bool
	reportedDay   time.Time
}

// OpenRoster activates an instance and fetches its offline permit. The client needs a token for
// that instance, which may be read-only if o has the license key. If an offline permit is stored, the call also
// succeeds while the cluster is unreachable. Close the Roster when the application exits.
func (c *Client) OpenRoster(ctx context.Context, o InstallationOptions) (*Roster, error) {
	r := &Roster{Installation: Installation{client: c}, unreportedLogins: make(chan string, maxUnreportedLogins)}
	if err := r.open(ctx, o); err != nil {
		return nil, err
	}
	r.startBackground(r.keepRenewing, r.keepReporting)
	return r, nil
}

// MayLogIn returns nil if the user with this name may log in. The application must have
// authenticated the user first. Any error is a signed.Denial with a message for the user.
//
// MayLogIn returns immediately for a user who is listed in a recent offline permit, and for
// everybody during an outage. Otherwise it asks the cluster and waits for up to two seconds.
func (r *Roster) MayLogIn(ctx context.Context, name string) error {
	_, err := r.LogIn(ctx, name)
	return err
}

// LogIn is like MayLogIn, and also returns the user's area (their class of license).
func (r *Roster) LogIn(ctx context.Context, name string) (area string, err error) {
	key := names.Key(name)
	login := r.decideOffline(r.permit.Load(), key)
	switch {
	case r.offline.Load():
		// The cluster is unreachable, so the permit decides.
	case login.denial == "" && r.renewalAge() < 2*permitRenewalInterval:
		// A recent permit allows the login, so the user needn't wait for the cluster.
		r.reportLogin(key)
	default:
		// The permit is old or denies the login. Its decision stands only if the cluster gives no answer.
		if answer, err := r.askCluster(ctx, key); err == nil {
			login = answer
		}
	}
	if login.denial != "" {
		return "", login.denial
	}
	return login.area, nil
}

// loginResult has either the area of a user who may log in, or a denial.
type loginResult struct {
	area   string
	denial signed.Denial
}

// decideOffline answers a login from a permit alone.
func (r *Roster) decideOffline(p *permit, key string) loginResult {
	area := p.areaOf(key)
	switch denial := r.currentDenial(p); {
	case denial != "": // the permit lets nobody log in
		return loginResult{denial: denial}
	case area == nil: // the permit doesn't list the user
		return loginResult{denial: signed.DeniedUnconfirmed}
	case !r.verifier.Now().Before(area.Ends):
		return loginResult{denial: signed.DeniedEnded}
	}
	return loginResult{area: area.Area}
}

// askCluster asks the cluster about a login, and caches the answer until the next permit. If the answer disagrees
// with the current permit, it also schedules a renewal of the permit. A failed request marks the cluster as offline.
func (r *Roster) askCluster(ctx context.Context, key string) (loginResult, error) {
	p := r.permit.Load()
	requestCtx, cancel := roundtrip.WithBriefTimeout(ctx, onlineCheckTimeout)
	defer cancel()
	answer, err := r.client.LogIn(requestCtx, r.Serial(), key)
	switch code := CodeOf(err); {
	case code == apiv1.CodeBadRequest, code == apiv1.CodeBodyTooLarge:
		return loginResult{denial: signed.DeniedNoAccount}, nil // no account can have that name
	case err != nil:
		if ctx.Err() == nil { // a caller who gave up is no sign of an outage
			r.offline.Store(true)
		}
		return loginResult{}, err
	case !answer.Value.Allowed:
		if r.decideOffline(p, key).denial == "" {
			r.renewSoon()
		}
		p.areaByUser.Delete(key)
		return loginResult{denial: cmp.Or(signed.Denial(answer.Value.Reason), signed.DeniedUnconfirmed)}, nil
	case answer.Value.Permit == nil || names.Key(answer.Value.Account) != key:
		return loginResult{}, errors.New("the license server allowed the login, but sent no offline permit for it")
	}
	received := savedPermit{SignedPermit: *answer.Value.Permit, Accounts: []string{answer.Value.Account}}
	return r.acceptUserPermit(p, received, key)
}

// acceptUserPermit verifies the permit for one user that came with the cluster's answer, and decides the login from it.
// If the user may log in, it adds them to the current permit.
func (r *Roster) acceptUserPermit(current *permit, received savedPermit, key string) (loginResult, error) {
	userPermit, err := r.verifyNewPermit(received)
	if err != nil {
		return loginResult{}, err
	}
	login := r.decideOffline(userPermit, key)
	if login.denial != "" {
		return login, nil //nolint:nilerr // a denial is a valid result
	}
	if login != r.decideOffline(current, key) {
		r.renewSoon()
	}
	current.areaByUser.Store(key, userPermit.areaOf(key))
	r.swapReported(key, true)
	return login, nil
}

// Add creates an active user, or fails with apiv1.CodeSeatLimitReached if the area is full (rule A2). It succeeds if
// the user is already active in that area, so it can be repeated. It needs the cluster, and a token that isn't
// read-only.
func (r *Roster) Add(ctx context.Context, name, area string) error {
	_, err := r.client.CreateAccount(ctx, r.Serial(), apiv1.AccountCreation{Name: name, Area: area})
	if e, ok := errors.AsType[*Error](err); ok && e.Code == apiv1.CodeAccountExists {
		err = r.checkExisting(ctx, name, area, e)
	}
	if err == nil {
		_ = r.Renew(ctx) // Status reports the error
	}
	return err
}

// checkExisting returns nil if an existing user is active in the area. Otherwise it returns existsErr, extended with
// the user's state and what to do about it.
func (r *Roster) checkExisting(ctx context.Context, name, area string, existsErr *Error) error {
	answer, err := r.client.Account(ctx, r.Serial(), name)
	switch {
	case err != nil:
		return err
	case answer.Value.Reason == "limit":
		existsErr.Detail += " They are waiting for a free license."
		existsErr.Next = "Remove another user, or ask your license administrator for more licenses."
	case answer.Value.State != apiv1.AccountStateActive:
		existsErr.Detail += " They are blocked."
		existsErr.Next = "Ask your license administrator to unblock them."
	case !strings.EqualFold(answer.Value.Area, area):
		existsErr.Detail += " They are in area " + answer.Value.Area + "."
		existsErr.Next = "Ask your license administrator to move them."
	default:
		return nil
	}
	return existsErr
}

// Remove removes a user, if there is one, and frees their license. For 30 days, Add or an administrator can undo that
// (rule A4). Like Add, it needs the cluster and a token that isn't read-only.
func (r *Roster) Remove(ctx context.Context, name string) error {
	_, err := r.client.DeleteAccount(ctx, r.Serial(), name)
	if err != nil && CodeOf(err) != apiv1.CodeAccountNotFound {
		return err
	}
	r.permit.Load().areaByUser.Delete(names.Key(name))
	_ = r.Renew(ctx) // Status reports the error
	return nil
}

// reportLogin reports an account's first login of the day to the cluster, in the background.
func (r *Roster) reportLogin(key string) {
	if r.swapReported(key, true) {
		return
	}
	select {
	case r.unreportedLogins <- key:
	default:
		r.swapReported(key, false) // the queue is full, so try again at the user's next login
	}
}

// keepReporting reports the queued logins until ctx ends. Asking the cluster about a login is what reports it.
func (r *Roster) keepReporting(ctx context.Context) {
	for {
		select {
		case key := <-r.unreportedLogins:
			if _, err := r.askCluster(ctx, key); err != nil {
				r.swapReported(key, false)
			}
		case <-ctx.Done():
			return
		}
	}
}

// swapReported records whether today's login of a user has been reported, and returns the previous value.
func (r *Roster) swapReported(key string, reported bool) (before bool) {
	today := r.verifier.Now().Truncate(24 * time.Hour)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reportedUsers == nil || !today.Equal(r.reportedDay) {
		r.reportedUsers = map[string]bool{}
		r.reportedDay = today
	}
	before = r.reportedUsers[key]
	r.reportedUsers[key] = reported
	return before
}

// savedPermit is the content of an installation's permit file. It is verified again on every load.
type savedPermit struct {
	apiv1.SignedPermit
	Accounts []string `json:"accounts,omitempty"`
	// Warnings are only shown, so they need no signature.
	Warnings []string `json:"warnings,omitempty"`
	// GivenLicenseKey came from the application. The cluster may have replaced it with NewestLicenseKey.
	GivenLicenseKey  string `json:"given"`
	NewestLicenseKey string `json:"key"`
}

// permit is a verified offline permit. Only its areaByUser field changes.
type permit struct {
	*signed.Permit
	saved        savedPermit
	signingKeyID string
	// areaByUser maps the names.Key of each account that may log in to its *signed.PermitUsers.
	areaByUser sync.Map
}

// verifyPermit verifies a permit and its account list, and checks that it belongs to the license
// key's instance. It does not check the time.
func verifyPermit(saved savedPermit, keys []ed25519.PublicKey, licenseKey *signed.LicenseKey) (*permit, error) {
	keys, saved.Successors = withSuccessors(keys, saved.Successors)
	trusted, err := findSigners(keys, saved.Proof, saved.Document)
	if err != nil {
		return nil, err
	}
	p := &permit{saved: saved}
	p.Permit, p.signingKeyID, err = signed.VerifyPermit(saved.Document, trusted.keys)
	switch {
	case err != nil:
		return nil, err
	case p.Serial != licenseKey.Serial || p.Contract != licenseKey.Contract:
		return nil, fmt.Errorf("the permit is for instance %d of contract %s, "+
			"but the license key is for instance %d of %s",
			p.Serial, p.Contract, licenseKey.Serial, licenseKey.Contract)
	case p.Accounts != signed.AccountsSum(saved.Accounts):
		return nil, fmt.Errorf("%w: the list of users was altered", signed.ErrSignature)
	}
	// The permit must not outlast the vendor's contract in its proof. That contract may be a later purchase, because an
	// instance outlives its first contract (rule I8).
	if trusted.proof != nil && trusted.proof.Expiry.Before(p.Until) {
		p.Until = trusted.proof.Expiry
	}
	return p, p.indexAccounts(saved.Accounts)
}

// indexAccounts fills p.areaByUser. The list is grouped by area, and the permit says how many accounts each area has.
func (p *permit) indexAccounts(accounts []string) error {
	// A stored permit may have no terms, and then doesn't say who is in which area.
	areas := []signed.PermitUsers{{Count: uint64(len(accounts)), Ends: p.Ends}}
	if p.Terms != nil {
		areas = p.Terms.Users
	}
	for _, area := range areas {
		// The checksum misses one alteration: two names that were joined by a line feed. The count detects it.
		if area.Count > uint64(len(accounts)) {
			return fmt.Errorf("%w: the list of users was altered", signed.ErrSignature)
		}
		for _, name := range accounts[:area.Count] {
			p.areaByUser.Store(names.Key(name), &area)
		}
		accounts = accounts[area.Count:]
	}
	return nil
}

// areaOf returns the area of the account with this names.Key, or nil if the permit doesn't list the account.
func (p *permit) areaOf(key string) *signed.PermitUsers {
	entry, _ := p.areaByUser.Load(key)
	area, _ := entry.(*signed.PermitUsers)
	return area
}

// withSuccessors returns the trusted keys together with all keys that have replaced them. successors holds key
// rotation records, separated by spaces, in each of which an old key signs a new one. used holds the records that
// were needed. The caller should keep them, because a cluster drops a record when it retires the old key.
func withSuccessors(keys []ed25519.PublicKey, successors string) (all []ed25519.PublicKey, used string) {
	all = slices.Clone(keys)
	var kept []string
	// The list grows during the loop, so the successors of each new key are found too.
	for i := 0; i < len(all); i++ {
		for document := range strings.FieldsSeq(successors) {
			next, _, err := signed.VerifySuccessor(document, all[i:i+1])
			if err != nil {
				continue // the record is invalid, or another key signed it
			}
			isNext := func(k ed25519.PublicKey) bool { return k.Equal(next.PublicKey()) }
			if !slices.ContainsFunc(all, isNext) {
				all = append(all, next.PublicKey())
				kept = append(kept, document)
			}
		}
	}
	return all, strings.Join(kept, " ")
}
