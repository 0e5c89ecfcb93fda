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

// A program can demand a proof that its seat comes from its vendor. The proof is a chain of signed documents
// (ProofChain). It includes the binding, with which the vendor ties a contract to this cluster. ProofChain is nil for a
// contract that isn't bound. This file chooses the contract whose proof goes into a response.
//
// Vendors rotate their keys, and sign each new key with an older one. A key "vouches for" the contracts that it has
// signed, and for those of its successors.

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
	// The outcome has either a lease or a project. Its charge lists the contracts that its seats are charged to.
	pool := cmp.Or(lease.GetPool(), project.GetPool())
	charge := cmp.Or(lease.GetCharge(), project.GetCharge())
	if c := t.provingContractOf(t.findContractsOfCharge(pool, charge)); c != nil {
		return c.Key()
	}
	return ""
}

// provingContractOfTicket returns the contract that proves a ticket in a pool's queue, or "". A ticket grants nothing,
// so any bound contract of the pool will do.
func (t *Tables) provingContractOfTicket(pool string) string {
	p, refusal := t.findPool(pool)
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

// provingContractOf chooses the contract for the proof of seats that are charged to several contracts, because a
// response has only one proof. A contract qualifies if all the others are bound, and the key that signed it vouches for
// them too. Without this check, one genuine seat would prove any number of seats that the vendor never sold. The
// result is the qualifying contract that ends first, or nil.
func (t *Tables) provingContractOf(list []*contracts.Contract) (chosen *contracts.Contract) {
	for _, c := range list {
		unproven := func(other *contracts.Contract) bool {
			return other != c && (t.ProofChain(other) == nil || !t.keyVouchesFor(c.Signer, other))
		}
		endsFirst := chosen == nil || c.EndsMs() < chosen.EndsMs()
		if endsFirst && !slices.ContainsFunc(list, unproven) {
			chosen = c
		}
	}
	return chosen
}

// keyVouchesFor reports whether a key has signed a contract, or key rotation records lead from it to the key that has.
func (t *Tables) keyVouchesFor(key string, c *contracts.Contract) bool {
	const forOlderProgram = false // older programs follow only one record of the chain
	signedByKey := func(record string) bool { return signed.SignerOf(record) == key }
	return c.Signer == key ||
		slices.ContainsFunc(t.VendorKeysOf(c.Vendor).RotationChain(c.Signer, forOlderProgram), signedByKey)
}

// provesFor reports whether a request needs a proof, and a contract can give one that the program accepts.
func (t *Tables) provesFor(c *contracts.Contract, ask *fsmpb.Checkout) bool {
	if !ask.Proof || t.ProofChain(c) == nil {
		return false
	}
	acceptsAnyKey := len(ask.TrustedKeys) == 0
	vouches := func(key string) bool { return t.keyVouchesFor(key, c) }
	return acceptsAnyKey || slices.ContainsFunc(ask.TrustedKeys, vouches)
}

// knownVendorKeys returns the ids that belong to a known vendor key, without duplicates, and at most
// base.MaxVendorKeys.
func (t *Tables) knownVendorKeys(ids []string) (list []string) {
	for _, id := range ids {
		if _, known := t.VendorOfKey(id); known && len(list) < base.MaxVendorKeys {
			lists.AddOnce(&list, strings.Clone(id))
		}
	}
	return list
}
