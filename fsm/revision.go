package fsm

import (
	"fmt"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// In this file, a revision is a hash of an object's editable values, like an HTTP ETag. A caller sends the revision
// that they last saw, and their command is refused if somebody has changed the object since (rule E4).
//
// Two values are special. An object that the command could create, such as a group, has store.AbsentRevision while it
// doesn't exist. Any other object that doesn't exist has the revision 0.

// AddressRevision returns the revision of a contract's contact address.
func AddressRevision(address string) uint64 {
	return store.RevisionOf(&fsmpb.ResponsibleStatus{Address: address})
}

// VendorRevision returns the revision of a vendor that has this name.
func VendorRevision(name string) uint64 { return store.RevisionOf(&fsmpb.VendorStatus{Name: name}) }

// AccountsRevision returns the revision of an instance's list of accounts. It has to read them all.
func (t *tables) AccountsRevision(serial uint64) uint64 {
	sum := serial
	for a := range t.InstanceAccounts(serial) {
		sum += a.Revision()
	}
	return store.AsRevision(sum)
}

// RecommendationInputsHash shows whether the recommendations need computing again. It covers all their inputs apart
// from the usage history: the company's own pools and contracts, settings and prices. It is never 0.
func (v *View) RecommendationInputsHash() uint64 {
	const prime = 1099511628211 // the 64-bit FNV prime
	hash := store.RevisionOf(&fsmpb.Settings{Prices: v.Meta.Prices.Proto()}) + v.Meta.Settings.Revision()
	own := v.OwnCustomers()
	for _, p := range v.PoolsOfCustomers(own) {
		hash = (hash+p.Revision)*prime + p.Size
	}
	for _, c := range v.ContractsOfCustomers(own) {
		hash = hash*prime + c.Doc.Revision
		if v.ForbidsFewerSeats(c.Key()) {
			hash++ // this setting is an input too, so it must change the hash
		}
	}
	return max(hash, 1)
}

// OutdatedRefusal returns a refusal if the object that a command replaces doesn't have the expected revision (rule E4).
// It returns nil for an unknown object (revision 0), which the command's handler then refuses.
func (t *tables) OutdatedRefusal(body *fsmpb.Body, expected uint64) *fsmpb.Refusal {
	findReplaced := kindFor(body).describeReplaced
	if findReplaced == nil {
		return nil // this kind of command checks no revision
	}
	what, revision := findReplaced(t, body)
	if revision == 0 || revision == expected {
		return nil
	}
	how := "changed"
	switch {
	case expected == store.AbsentRevision:
		how = "created"
	case revision == store.AbsentRevision:
		how = "deleted"
	}
	return refusals.New(refusals.ChangedMeanwhile, "what", what, "how", how, "revision", revision, "expected", expected)
}

// The functions below describe the object that a command would replace, and return its revision (see checksRevision).
// A missing group, site quota or webhook is nil, and its Revision method then returns store.AbsentRevision.

func replacedInstance[C interface{ GetSerial() uint64 }](t *tables, cmd C) (what string, revision uint64) {
	if i, ok := t.InstanceTable.Get(cmd.GetSerial()); ok {
		revision = i.Revision()
	}
	return fmt.Sprint("instance ", cmd.GetSerial()), revision
}

type accountCommand interface {
	GetSerial() uint64
	GetName() string
}

func replacedAccount[C accountCommand](t *tables, cmd C) (what string, revision uint64) {
	if a, ok := t.AccountTable.Get(accounts.AccountKey(cmd.GetSerial(), cmd.GetName())); ok {
		revision = a.Revision()
	}
	return "the account", revision
}

func replacedAccounts(t *tables, cmd *fsmpb.SyncAccounts) (what string, revision uint64) {
	if i, ok := t.InstanceTable.Get(cmd.GetSerial()); ok {
		return fmt.Sprint("the accounts of instance ", i.Serial), t.AccountsRevision(i.Serial)
	}
	return "", 0
}

func replacedSettings(t *tables, _ *fsmpb.PutSettings) (what string, revision uint64) {
	return "the settings", t.Meta.Settings.Revision()
}

func replacedContact(t *tables, cmd *fsmpb.SetResponsible) (what string, revision uint64) {
	if c, ok := t.ContractTable.Get(cmd.GetContract()); ok {
		return "the responsible address of contract " + c.Key(), AddressRevision(t.ContractContact(c.Key()))
	}
	return "", 0
}

func replacedToken(t *tables, cmd *fsmpb.LimitToken) (what string, revision uint64) {
	if x, ok := t.TokenTable.Get(cmd.GetToken()); ok {
		return fmt.Sprint("the limits of token ", x.ID), x.Revision()
	}
	return "", 0
}

func replacedVendor(t *tables, cmd *fsmpb.RenameVendor) (what string, revision uint64) {
	if x, ok := t.FindVendor(cmd.GetName()); ok {
		return "the name of vendor " + x.Name, VendorRevision(x.Name)
	}
	return "", 0
}

func replacedGroup(t *tables, cmd *fsmpb.ChangeGroup) (what string, revision uint64) {
	g := t.FindGroup(cmd.GetCustomer(), cmd.GetGroup())
	return fmt.Sprintf("group %.64s", cmd.GetGroup()), g.Revision()
}

func replacedSiteQuota(t *tables, cmd *fsmpb.PutShare) (what string, revision uint64) {
	share := cmd.GetShare()
	x := t.SiteQuotaTable.Row(store.NameKey(share.GetContract(), share.GetSite()))
	return fmt.Sprintf("the share of site %.64s", share.GetSite()), x.Revision()
}

func replacedWebhook[C interface{ GetName() string }](t *tables, cmd C) (what string, revision uint64) {
	w := t.WebhookTable.Row(cmd.GetName())
	return fmt.Sprintf("webhook %.64s", cmd.GetName()), w.Revision()
}

func replacedCustomer(t *tables, cmd *fsmpb.ChangeCustomer) (what string, revision uint64) {
	if x, refusal := t.FindCustomer(cmd.GetCustomer()); refusal == nil {
		return "the customer", x.Revision()
	}
	return "", 0
}
