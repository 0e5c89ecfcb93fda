package accounts

import (
	"encoding/binary"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// Instance is one installation of an application with named users (rules I1 to I6). Its allocation says how many of a
// contract's licenses it gets in each area, which is a category of users. It is immutable.
type Instance struct {
	Serial     uint64
	Contract   string
	Name       string
	Allocation base.Quantities
	// KeyRevisionOffset plus the contract's DateChanges is the revision of the instance's license key.
	// KeyRevisionOffset grows with each new allocation, and when the key is replaced.
	KeyRevisionOffset int64
	// CreatedMs and ActivatedMs are wall clock milliseconds; ActivatedMs is 0 until the first activation.
	CreatedMs, ActivatedMs int64
	// ActivatedRevision is the revision of the license key used in the last activation.
	ActivatedRevision uint64
	// KeepsOwnAccounts is true for a "reporting" instance, which manages its accounts itself and only reports how many
	// are active. Active then holds its last reported counts (rule I5).
	KeepsOwnAccounts bool
	Active           base.Quantities
	// Site is the site whose site-operators may change the instance. It may be empty.
	Site string
	// Note is one line of free text.
	Note string
	// A reporting instance asks for permission before it adds users. promisedTotals holds the counts that it will have
	// once it has added them, and PromisedMs is the time of the last permission (rule I6).
	promisedTotals base.Quantities
	PromisedMs     int64
	// DormantDays is the number of days without a login after which an account is blocked, or 0 for never (rule A9).
	DormantDays uint32
	// SweepCutoffMs is set while dormant accounts are being blocked in several steps. Accounts that were
	// idle by this time are due.
	SweepCutoffMs int64
	// FirstLoginMs is the day of the instance's first login. It is set only if DormantDays was set before that login.
	FirstLoginMs int64
	// Senders holds the last report of each running copy of the application, oldest first. It is empty until a report
	// names its sender. Disputed is true if the administrator has been notified that the senders' counts differ, and
	// they still do (rule I13).
	Senders  []*fsmpb.SenderReport
	Disputed bool
	// minKeyRevision is the revision of the oldest license key that hasn't been replaced (rule I14).
	minKeyRevision uint64
	// nextReviewMs is the wall time of the instance's next review, or 0. A review gives free licenses to waiting
	// accounts, and forgets the senders that have stopped reporting.
	nextReviewMs int64
	store.Hashed
}

// Message implements store.Row.
func (i *Instance) Message(e *store.Encoder) (store.RecordKind, store.Message) {
	return store.KindInstance, i.fillRecord(&e.InstanceRecord, i.Allocation.ProtoIn(e), i.Active.ProtoIn(e))
}

// fillRecord writes the instance to dst, and returns dst. The caller supplies the memory, to save allocations.
func (i *Instance) fillRecord(dst *fsmpb.InstanceRecord, allocation, active []*fsmpb.Quantity) *fsmpb.InstanceRecord {
	*dst = fsmpb.InstanceRecord{
		Serial:            i.Serial,
		Contract:          i.Contract,
		Name:              i.Name,
		Allocation:        allocation,
		KeyBase:           i.KeyRevisionOffset,
		CreatedMs:         i.CreatedMs,
		ActivatedMs:       i.ActivatedMs,
		ActivatedRevision: i.ActivatedRevision,
		Reports:           i.KeepsOwnAccounts,
		Active:            active,
		Site:              i.Site,
		Note:              i.Note,
		DormantDays:       i.DormantDays,
		IdleByMs:          i.SweepCutoffMs,
		FirstLoginMs:      i.FirstLoginMs,
		Senders:           i.Senders,
		Disputed:          i.Disputed,
		MinKeyRevision:    i.minKeyRevision,
		ReviewMs:          i.nextReviewMs,
	}
	if len(i.promisedTotals) > 0 {
		dst.Promised = i.promisedTotals.Proto()
		dst.PromisedMs = i.PromisedMs
	}
	return dst
}

func instanceFromProto(r *fsmpb.InstanceRecord) *Instance {
	return &Instance{
		Serial:            r.GetSerial(),
		Contract:          r.GetContract(),
		Name:              r.GetName(),
		Allocation:        base.QuantitiesFromProto(r.GetAllocation()),
		KeyRevisionOffset: r.GetKeyBase(),
		CreatedMs:         r.GetCreatedMs(),
		ActivatedMs:       r.GetActivatedMs(),
		ActivatedRevision: r.GetActivatedRevision(),
		KeepsOwnAccounts:  r.GetReports(),
		Active:            base.QuantitiesFromProto(r.GetActive()),
		Site:              r.GetSite(),
		Note:              r.GetNote(),
		promisedTotals:    base.QuantitiesFromProto(r.GetPromised()),
		PromisedMs:        r.GetPromisedMs(),
		DormantDays:       r.GetDormantDays(),
		SweepCutoffMs:     r.GetIdleByMs(),
		FirstLoginMs:      r.GetFirstLoginMs(),
		Senders:           r.GetSenders(),
		Disputed:          r.GetDisputed(),
		minKeyRevision:    r.GetMinKeyRevision(),
		nextReviewMs:      r.GetReviewMs(),
	}
}

// Revision returns a number that changes with the instance's allocation, site, note and rule for dormant accounts.
// It identifies a version of these settings, and has nothing to do with the license key's revision.
func (i *Instance) Revision() uint64 {
	return store.RevisionOf(&fsmpb.InstanceRecord{
		Serial:      i.Serial,
		Allocation:  i.Allocation.Proto(),
		Site:        i.Site,
		Note:        i.Note,
		DormantDays: i.DormantDays,
	})
}

// keyRevision returns the license key's revision. It grows with every change of the instance's allocation, and of the
// contract's expiry or grace period.
func (i *Instance) keyRevision(c *contracts.Contract) uint64 {
	return uint64(i.KeyRevisionOffset + int64(c.DateChanges)) //nolint:gosec // G115: positive, and far below 2^63
}

// InstanceKey returns the key of something that has a name within an instance.
func InstanceKey(serial uint64, name string) string {
	return string(binary.BigEndian.AppendUint64(nil, serial)) + name
}

// IndexInstance adds a new instance to the indexes and to its contract's totals.
func (t *Tables) IndexInstance(i *Instance) {
	t.updateAllocatedTotals(i.Contract, nil, i.Allocation)
	t.InstancesByContract.Keys.Set(store.OwnedID{Owner: i.Contract, ID: i.Serial})
	t.InstancesByName.Set(store.NameKey(i.Contract, i.Name), i.Serial)
	t.indexPromises(i)
	t.indexReview(i)
	if len(i.Active) > 0 {
		t.addAccountCounts(i, Counts{Active: i.Active})
	}
	t.ScheduleDormancy(i.Serial)
}

func (t *Tables) unindexInstance(i *Instance) {
	t.updateAllocatedTotals(i.Contract, i.Allocation, nil)
	t.InstancesByContract.Keys.Delete(store.OwnedID{Owner: i.Contract, ID: i.Serial})
	t.withPromises.Keys.Delete(store.OwnedID{Owner: i.Contract, ID: i.Serial})
	t.reviewCandidates.Keys.Delete(store.OwnedID{Owner: i.Contract, ID: i.Serial})
	t.reviewsDue.Keys.Delete(i.reviewDeadline())
	t.InstancesByName.Delete(store.NameKey(i.Contract, i.Name))
	t.ScheduleDormancy(i.Serial) // for a removed instance, this only cancels the deadline
}

// updateAllocatedTotals updates a contract's allocated totals when the allocation of an instance changes.
func (t *Tables) updateAllocatedTotals(contract string, from, to base.Quantities) {
	allocated, _ := t.Allocated.Get(contract)
	// This computes allocated - from + to. combine saves a copy if its second argument is empty.
	allocated = combine(allocated, from, base.Quantities.Minus)
	allocated = combine(allocated, to, base.Quantities.Plus)
	store.SetOrDelete(len(allocated) > 0, t.Allocated, contract, allocated)
}

// FindInstance returns an instance, or a refusal if there is none. Serial numbers are never reused, so a
// missing instance with an issued number must have been removed (rule I3).
func (t *Tables) FindInstance(serial uint64) (*Instance, *fsmpb.Refusal) {
	if i, ok := t.InstanceTable.Get(serial); ok {
		return i, nil
	}
	if serial != 0 && serial <= t.Counters.LastSerial {
		return nil, refusals.New(refusals.InstanceRemoved, "serial", serial)
	}
	return nil, refusals.New(refusals.InstanceNotFound, "serial", serial)
}
