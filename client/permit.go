package client

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// savedPermit is the content of an installation's permit file. It is verified again on every load.
type savedPermit struct {
	apiv1.SignedPermit
	Accounts []string `json:"accounts,omitempty"`
	// GivenLicenseKey came from the application. The cluster may have replaced it with NewestLicenseKey.
	GivenLicenseKey  string `json:"given"`
	NewestLicenseKey string `json:"key"`
}

// permit is a verified offline permit: a signed document that says who may log in while the cluster is
// unreachable. Only its areaByUser field changes.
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
	trusted, err := (&Verifier{Keys: keys}).findSigners(saved.Proof, saved.Document)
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
	if trusted.proof != nil {
		// The permit must not outlast the vendor's contract in its proof. That contract may be a later purchase,
		// because an instance outlives its first contract (rule I8).
		if trusted.proof.Expiry.Before(p.Until) {
			p.Until = trusted.proof.Expiry
		}
	}
	return p, p.indexAccounts(saved.Accounts)
}

// indexAccounts fills p.areaByUser. The list is grouped by area, and the permit says how many accounts each area has.
func (p *permit) indexAccounts(accounts []string) error {
	// An older node's permit doesn't say who is in which area.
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
