package fsm

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
)

// A replacement can name the revision that it is based on (rule E4). A pool stores its revision.
// All other revisions are checksums of what operators can change, so they take no room in the
// state. Nodes decide by them: a change to what goes into one needs a new revision of the rules.

// AbsentRevision is the revision of a group, share or webhook that does not exist.
const AbsentRevision = 1

// asRevision turns a hash into a number of 12 digits, which JSON keeps exact and people can copy.
func asRevision(hash uint64) uint64 {
	const least = 100_000_000_000
	return least + hash%(9*least)
}

func revisionOf(m message) uint64 {
	sum := sha256.Sum256(appendRecord(nil, 1, m))
	return asRevision(binary.LittleEndian.Uint64(sum[:]))
}

// Revision changes with the instance's allocation, site, note and rule for dormant accounts.
func (i *Instance) Revision() uint64 {
	return revisionOf(&fsmpb.InstanceRecord{Serial: i.Serial, Allocation: i.Allocation.proto(), Site: i.Site, Note: i.Note, DormantDays: i.DormantDays})
}

// Revision changes with the account's name, area, state and exemption, but not with its logins.
func (a *Account) Revision() uint64 {
	return revisionOf(&fsmpb.AccountRecord{Serial: a.Serial, Name: a.Name, Area: a.Area, Blocked: a.Blocked, ExemptUntilMs: a.ExemptMs})
}

// Revision changes with every setting.
func (x Settings) Revision() uint64 { return revisionOf(x.proto()) }

// Revision changes with the token's limits and pools.
func (x *Token) Revision() uint64 {
	return revisionOf(&fsmpb.TokenRecord{
		Id: x.ID, MaxLeases: x.MaxLeases, MaxTickets: x.MaxTickets, MaxHeadStart: x.MaxHeadStart, PoolChanges: x.poolChanges,
	})
}

// Revision changes with the group's members. A nil group has AbsentRevision.
func (g *Group) Revision() uint64 {
	if g == nil {
		return AbsentRevision
	}
	return asRevision(g.sum()[0])
}

// Revision changes with the share's lines. A nil share has AbsentRevision.
func (x *Share) Revision() uint64 {
	if x == nil {
		return AbsentRevision
	}
	return revisionOf(x.proto())
}

// Revision changes whenever the webhook is replaced. A nil webhook has AbsentRevision. The time
// stands in for the URL's path, which auditors could otherwise guess by trying.
func (w *Webhook) Revision() uint64 {
	if w == nil {
		return AbsentRevision
	}
	r := w.proto()
	r.Url, r.EndedMs = HostsOnly(w.URL), 0
	return revisionOf(r)
}

// AddressRevision returns the revision of a contract's responsible address.
func AddressRevision(address string) uint64 {
	return revisionOf(&fsmpb.ResponsibleStatus{Address: address})
}

// VendorRevision returns the revision of a vendor that has this name.
func VendorRevision(name string) uint64 { return revisionOf(&fsmpb.VendorStatus{Name: name}) }

// AccountsRevision returns the revision of an instance's list of accounts. It reads all of them.
func (t *tables) AccountsRevision(serial uint64) uint64 {
	sum := serial
	for a := range t.accountsOf(serial) {
		sum += a.Revision()
	}
	return asRevision(sum)
}

// Outdated refuses a command unless what it replaces has the expected revision (rule E4). If the
// command names nothing that exists, its own rule refuses it.
func (t *tables) Outdated(body *fsmpb.Body, expected uint64) *fsmpb.Refusal {
	replaced := kindFor(body).replaced
	if replaced == nil {
		return nil
	}
	switch what, revision := replaced(t, body); {
	case revision == 0, revision == expected:
		return nil
	case expected == AbsentRevision:
		return refuse(ChangedMeanwhile, "what", what, "how", "created", "revision", revision, "expected", expected)
	case revision == AbsentRevision:
		return refuse(ChangedMeanwhile, "what", what, "how", "deleted", "revision", revision, "expected", expected)
	default:
		return refuse(ChangedMeanwhile, "what", what, "how", "changed", "revision", revision, "expected", expected)
	}
}

func replacedInstance[C interface{ GetSerial() uint64 }](t *tables, cmd C) (what string, revision uint64) {
	if i, ok := t.instances.get(cmd.GetSerial()); ok {
		revision = i.Revision()
	}
	return fmt.Sprint("instance ", cmd.GetSerial()), revision
}

type accountCommand interface {
	GetSerial() uint64
	GetName() string
}

func replacedAccount[C accountCommand](t *tables, cmd C) (what string, revision uint64) {
	if a, ok := t.accounts.get(accountKey(cmd.GetSerial(), cmd.GetName())); ok {
		revision = a.Revision()
	}
	return "the account", revision
}

func replacedAccounts(t *tables, cmd *fsmpb.SyncAccounts) (what string, revision uint64) {
	if i, ok := t.instances.get(cmd.GetSerial()); ok {
		return fmt.Sprint("the accounts of instance ", i.Serial), t.AccountsRevision(i.Serial)
	}
	return "", 0
}

func replacedSettings(t *tables, _ *fsmpb.PutSettings) (what string, revision uint64) {
	return "the settings", t.meta.Settings.Revision()
}

func replacedResponsible(t *tables, cmd *fsmpb.SetResponsible) (what string, revision uint64) {
	if c, ok := t.contracts.get(cmd.GetContract()); ok {
		return "the responsible address of contract " + c.Key(), AddressRevision(t.responsible(c.Key()))
	}
	return "", 0
}

func replacedToken(t *tables, cmd *fsmpb.LimitToken) (what string, revision uint64) {
	if x, ok := t.tokens.get(cmd.GetToken()); ok {
		return fmt.Sprint("the limits of token ", x.ID), x.Revision()
	}
	return "", 0
}

func replacedVendor(t *tables, cmd *fsmpb.RenameVendor) (what string, revision uint64) {
	if x, ok := t.vendorNamed(cmd.GetName()); ok {
		return "the name of vendor " + x.name, VendorRevision(x.name)
	}
	return "", 0
}

func replacedGroup(t *tables, cmd *fsmpb.ChangeGroup) (what string, revision uint64) {
	g := t.findGroup(cmd.GetCustomer(), cmd.GetGroup())
	return fmt.Sprintf("group %.64s", cmd.GetGroup()), g.Revision()
}

func replacedShare(t *tables, cmd *fsmpb.PutShare) (what string, revision uint64) {
	of := cmd.GetShare()
	x, _ := t.shares.get(nameKey(of.GetContract(), of.GetSite()))
	return fmt.Sprintf("the share of site %.64s", of.GetSite()), x.Revision()
}

func replacedWebhook[C interface{ GetName() string }](t *tables, cmd C) (what string, revision uint64) {
	w, _ := t.webhooks.get(cmd.GetName())
	return fmt.Sprintf("webhook %.64s", cmd.GetName()), w.Revision()
}
