package seats

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/signed"
)

// A program can demand a proof that its seat comes from its vendor. Only a bound contract, which the vendor has signed
// for this cluster, can give such a proof. ProofChain returns nil for any other contract.

// ProvingContract returns the contract whose binding proves the lease, project or ticket of an
// outcome, or "" (rule C6).
func (t *Tables) ProvingContract(o *fsmpb.Outcome) string {
	if ask := o.GetTicket().GetTicket().GetAsk(); ask != nil {
		return t.provingContractOfTicket(ask.Pool)
	}
	lease := o.GetLease().GetLease()
	project := o.GetProject().GetProject()
	if lease != nil && lease.Pool == "" {
		// The outcome of a renewal omits the lease's pool, so read the whole lease from the state.
		status, _ := t.Lease(lease.Id)
		lease = status.GetLease()
	}
	pool := cmp.Or(lease.GetPool(), project.GetPool())
	charge := cmp.Or(lease.GetCharge(), project.GetCharge())
	if c := t.provingContractOf(t.chargedContracts(pool, charge)); c != nil {
		return c.Key()
	}
	return ""
}

// provingContractOfTicket returns the contract that proves a ticket in a pool's queue, or "". A ticket grants nothing,
// so any bound contract of the pool will do.
func (t *Tables) provingContractOfTicket(pool string) string {
	p, refusal := t.pool(pool)
	if refusal != nil {
		return ""
	}
	for _, c := range t.ContractsOfPool(p) {
		if t.ProofChain(c) != nil && !c.HasEnded(t.Now) {
			return c.Key()
		}
	}
	return ""
}

// provingContractOf returns a contract of the list whose proof can stand for all the others, or nil. The others must
// be bound, and its signing key must vouch for each of them. Otherwise one seat that a vendor sold would prove any
// number of other seats. If several contracts qualify, the one that ends first is returned.
func (t *Tables) provingContractOf(list []*contracts.Contract) (first *contracts.Contract) {
	for _, c := range list {
		unproven := func(other *contracts.Contract) bool {
			return other != c && (t.ProofChain(other) == nil || !t.keyVouchesFor(c.Signer, other))
		}
		endsFirst := first == nil || c.EndsMs() < first.EndsMs()
		if endsFirst && !slices.ContainsFunc(list, unproven) {
			first = c
		}
	}
	return first
}

// keyVouchesFor reports whether a key has signed a contract, or key rotation records lead from it to the key that has.
func (t *Tables) keyVouchesFor(key string, c *contracts.Contract) bool {
	const wholeChain = false // get the whole chain, not only the one record that older programs follow
	signedByKey := func(record string) bool { return signed.SignerOf(record) == key }
	return c.Signer == key ||
		slices.ContainsFunc(t.VendorKeysOf(c.Vendor).RotationChain(c.Signer, wholeChain), signedByKey)
}

// provesFor reports whether a request needs a proof, and a contract can give one that the program accepts.
func (t *Tables) provesFor(c *contracts.Contract, ask *fsmpb.Checkout) bool {
	vouches := func(key string) bool { return t.keyVouchesFor(key, c) }
	return ask.Proof && t.ProofChain(c) != nil &&
		(len(ask.TrustedKeys) == 0 || slices.ContainsFunc(ask.TrustedKeys, vouches))
}

// knownKeys returns the ids that belong to a known vendor key, without duplicates, and at most base.MaxVendorKeys.
func (t *Tables) knownKeys(ids []string) (list []string) {
	for _, id := range ids {
		if _, known := t.VendorOfKey(id); known && len(list) < base.MaxVendorKeys {
			lists.AddOnce(&list, strings.Clone(id))
		}
	}
	return list
}
