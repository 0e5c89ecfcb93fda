package client

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/names"
)

// savedPermit is what an installation keeps in its file. It is verified again whenever it is read.
type savedPermit struct {
	apiv1.SignedPermit
	Accounts []string `json:"accounts,omitempty"`
	// Key is the newest license key, which took the place of the one that the application was Given.
	Given string `json:"given"`
	Key   string `json:"key"`
}

// permit is one that was verified. Only its accounts change.
type permit struct {
	*signed.Permit
	saved  savedPermit
	signer string
	// accounts has the names.Key of those who may log in.
	accounts sync.Map
}

// verifyPermit accepts the permit of a license key's instance, with its accounts. It does not look at the clock.
func verifyPermit(saved savedPermit, keys []ed25519.PublicKey, of *signed.LicenseKey) (*permit, error) {
	keys, saved.Successors = succeeded(keys, saved.Successors)
	from, err := (&Verifier{Keys: keys}).origin(saved.Proof, saved.Document)
	if err != nil {
		return nil, err
	}
	p := &permit{saved: saved}
	switch p.Permit, p.signer, err = signed.VerifyPermit(saved.Document, from.keys); {
	case err != nil:
		return nil, err
	case p.Serial != of.Serial || p.Contract != of.Contract:
		return nil, fmt.Errorf("it is for instance %d of contract %s, the license key for instance %d of %s", p.Serial, p.Contract, of.Serial, of.Contract)
	case from.proof != nil && from.proof.Contract != p.Contract:
		return nil, fmt.Errorf("%w: the proof is for contract %s, the permit for %s", signed.ErrUnproven, from.proof.Contract, p.Contract)
	case p.Accounts != signed.AccountsSum(saved.Accounts):
		return nil, fmt.Errorf("%w: the list of accounts was altered", signed.ErrSignature)
	}
	if from.proof != nil {
		// The vendor's word counts more than the cluster's.
		p.Until = slices.MinFunc([]time.Time{p.Until, from.proof.Expiry}, time.Time.Compare)
	}
	for _, name := range saved.Accounts {
		p.accounts.Store(names.Key(name), true)
	}
	return p, nil
}

// succeeded adds to some keys all that came after them, and returns the documents which showed that. These are worth keeping: a cluster forgets
// what a retired key said.
func succeeded(keys []ed25519.PublicKey, successors string) (all []ed25519.PublicKey, used string) {
	all = slices.Clone(keys)
	var kept []string
	for i := 0; i < len(all); i++ {
		for document := range strings.FieldsSeq(successors) {
			next, _, err := signed.VerifySuccessor(document, all[i:i+1])
			if err == nil && !slices.ContainsFunc(all, func(k ed25519.PublicKey) bool { return k.Equal(next.PublicKey()) }) {
				all, kept = append(all, next.PublicKey()), append(kept, document)
			}
		}
	}
	return all, strings.Join(kept, " ")
}
