package fsm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// ProvingContract returns the contract whose binding proves the lease, project or ticket of an
// outcome, or "" (rule C6).
func (v *View) ProvingContract(o *fsmpb.Outcome) string {
	if ask := o.GetTicket().GetTicket().GetAsk(); ask != nil {
		// A ticket grants nothing, so any bound contract of its pool will do.
		if p, refusal := v.pool(ask.Pool); refusal == nil {
			for _, c := range v.contractsIn(p) {
				if v.origin(c) != nil && !c.ended(v.clock) {
					return c.Key()
				}
			}
		}
		return ""
	}
	lease, project := o.GetLease().GetLease(), o.GetProject().GetProject()
	if lease != nil && lease.Pool == "" {
		// The outcome of a renewal has little but the id.
		now, _ := v.Lease(lease.Id)
		lease = now.GetLease()
	}
	if c := v.prover(v.bearers(cmp.Or(lease.GetPool(), project.GetPool()), cmp.Or(lease.GetCharge(), project.GetCharge()))); c != nil {
		return c.Key()
	}
	return ""
}

// prover returns the contract whose binding proves seats of all the given ones, or nil. All must be bound, and
// whoever trusts its signer must trust theirs: otherwise one seat that a vendor sold would vouch for any number
// of others. Of several such contracts, it is the one that ends first.
func (t *tables) prover(list []*Contract) (first *Contract) {
	for _, c := range list {
		unproven := func(other *Contract) bool {
			return other != c && (t.origin(other) == nil || !t.endorses(c.Signer, other))
		}
		if (first == nil || c.endsMs() < first.endsMs()) && !slices.ContainsFunc(list, unproven) {
			first = c
		}
	}
	return first
}

// endorses reports whether a key has signed a contract, or statements lead from it to the key that has.
func (t *tables) endorses(key string, c *Contract) bool {
	signs := func(statement string) bool { return signed.SignerOf(statement) == key }
	return c.Signer == key || slices.ContainsFunc(t.keysOf(c.Vendor).statementsFor(c.Signer, false), signs)
}

// provesFor reports whether a request needs a proof, and a contract can give one that the program accepts.
func (t *tables) provesFor(c *Contract, ask *fsmpb.Checkout) bool {
	return ask.Proof && t.origin(c) != nil &&
		(len(ask.TrustedKeys) == 0 || slices.ContainsFunc(ask.TrustedKeys, func(key string) bool { return t.endorses(key, c) }))
}

// knownKeys returns those of some vendor keys that the cluster knows, at most MaxVendorKeys.
func (t *tables) knownKeys(ids []string) (list []string) {
	for _, id := range ids {
		if _, known := t.VendorOfKey(id); known && len(list) < MaxVendorKeys {
			addOnce(&list, strings.Clone(id))
		}
	}
	return list
}
