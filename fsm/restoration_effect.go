package fsm

import (
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/queue"
)

// RestoreEffects is what the preview of a restore says besides its changes (rule B6). It comes from a comparison of the
// states, so it is right under all revisions of the rules.
type RestoreEffects struct {
	// IsNews is true if the cluster doesn't descend from the backup, and so can't know what followed it.
	IsNews bool
	// Readmitted names the blocked and deleted users who get their access back, as in "ann (hq)".
	Readmitted []string
	// ReturnBlocked counts the deleted users who return as blocked.
	ReturnBlocked int
	// RemovedInstances and RevivedInstances name the instances that were removed since, and stay so or return.
	RemovedInstances, RevivedInstances []string
	// RemovedOwners and RevivedOwners do the same for the data of customers and vendors, as in "customer Acme".
	RemovedOwners, RevivedOwners []string
	// AddedTokens counts the backup's tokens that begin to work.
	AddedTokens int
	// DroppedTickets has the tickets that lose their place in a queue.
	DroppedTickets []*queue.Ticket
	// LostLoginDomain is the backup's login domain, if the cluster keeps another. Either may be empty.
	LostLoginDomain *string
}

// EffectsOfRestoring compares v with a backup, and with what restoring that backup makes of v.
func (v *View) EffectsOfRestoring(backup, restored *View) *RestoreEffects {
	r := &restoration{present: v, backup: backup}
	e := &RestoreEffects{IsNews: !r.isAncestor()}
	for _, i := range backup.InstanceTable.Scan {
		e.compareInstance(r, restored, i)
	}
	e.compareOwners(r, restored)

	for id, token := range restored.TokenTable.Scan {
		if old := v.Token(id); old == nil || old.Hash != token.Hash {
			e.AddedTokens++
		}
	}
	for id, ticket := range v.TicketTable().Scan {
		if kept, ok := restored.TicketTable().Get(id); !ok || kept.SinceMs != ticket.SinceMs {
			e.DroppedTickets = append(e.DroppedTickets, ticket)
		}
	}
	if domain := backup.Settings().LoginDomain; domain != restored.Settings().LoginDomain {
		e.LostLoginDomain = &domain
	}
	return e
}

func (e *RestoreEffects) compareInstance(r *restoration, restored *View, i *accounts.Instance) {
	customer := r.backup.CustomerOf(i.Contract)
	name := r.backup.customerObject("", customer, i.Name).Name
	switch removed := r.wasRemoved(i); {
	case removed && restored.SameInstance(i) != nil:
		e.RevivedInstances = append(e.RevivedInstances, name)
	case removed && !restored.isRemovedCustomer(customer) && restored.ContractNamed(i.Contract) != nil:
		e.RemovedInstances = append(e.RemovedInstances, name)
	case r.present.SameInstance(i) == nil:
		return
	}

	for a := range restored.InstanceAccounts(i.Serial) {
		switch old, exists := r.present.AccountTable.Get(accounts.AccountKey(a.Serial, a.Name)); {
		case a.Enabled() && (!exists || !old.Enabled()):
			e.Readmitted = append(e.Readmitted, a.Name+" ("+name+")")
		case !exists:
			e.ReturnBlocked++
		}
	}
}

func (e *RestoreEffects) compareOwners(r *restoration, restored *View) {
	add := func(name string, returns bool) {
		if returns {
			e.RevivedOwners = append(e.RevivedOwners, name)
		} else {
			e.RemovedOwners = append(e.RemovedOwners, name)
		}
	}
	for id, customer := range r.backup.CustomerTable.Scan {
		if customer.State != contracts.Removed && r.present.isRemovedCustomer(id) {
			add("customer "+customer.Name, len(restored.CustomerPools(id)) > len(r.present.CustomerPools(id)))
		}
	}
	for _, vendor := range r.backup.AllVendors() {
		if vendor.RemovedMs == 0 && r.isRemovedVendor(vendor.ID) {
			add("vendor "+vendor.Name, restored.VendorRemovedRefusal(vendor.ID) == nil)
		}
	}
}
