package seats_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func backUp(r *Replica) []byte { return SnapshotBytes(r.T, r.State.View()) }

// recoverFrom continues from a node that has missed everything since its snapshot.
func recoverFrom(r *Replica, snapshot []byte) {
	r.State = MustRestore(r.T, snapshot)
	r.State.PrepareRecovery(r.Now.UnixMilli())
}

func deletePool(name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: name, Force: true}}}
}

func lyonIsIsolated(node string) bool { return node == AtLyon }

func describeRisks(risks []leases.Risk) (list []string) {
	for _, risk := range risks {
		list = append(list, fmt.Sprintf("%d:%d@%s", risk.Lease, risk.Seats, risk.Site))
	}
	return list
}

// restoreRisking restores a backup while Lyon is isolated, and checks the leases at risk, written as ID:SEATS@SITE.
func restoreRisking(r *Replica, backup []byte, want ...string) {
	r.T.Helper()
	r.Must(ExpireBody())
	before := r.State.View()
	r.RestoreBackup(backup)
	Equal(r.T, "the risks", describeRisks(before.RisksOfRestoring(r.State.LeaseTables(), lyonIsIsolated)), want)
}

// K14, S3: the seats of an isolated site stay taken, whether the backup has their leases or not.
func TestRestoreKeepsAnIsolatedSitesSeats(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	earlier, finished := takeVia(r, AtLyon, 1, 1), takeVia(r, AtLyon, 2, 1)
	backup := backUp(r)
	r.Must(CheckInBody(finished, Holder(2)))
	advance(r, 20*time.Minute)
	later, revoked := takeVia(r, AtLyon, 3, 2), takeVia(r, AtLyon, 4, 2)
	confirmedIndex := r.State.LastIndex
	r.Revoke(revoked, "")
	ticket := r.Take("p", 5, 1).GetTicket().Ticket.Id
	for range 2 {
		clock := r.State.Now.LeaseMs()
		restoreRisking(r, backup)
		Equal(t, "the lease clock", r.State.Now.LeaseMs(), clock)
		r.WantOffered(ticket, false)
	}
	r.Must(ConfirmBody(AtLyon, 0, confirmedIndex))
	advance(r, 30*time.Minute)
	wantUsed(r, 5)

	r.MustVia(AtLyon, RenewalBody(earlier, Holder(1)))
	r.MustVia(AtLyon, RenewalBody(later, Holder(3)))
	wantCause(r, finished, 2, "")
	wantCause(r, revoked, 4, "revoked")
	confirmAll(r, AtLyon)
	wantUsed(r, 3)
	r.Must(CheckInBody(later, Holder(3)))
	wantCause(r, later, 3, "")
}

// K14, S8: an isolated node may be granting its standby seats, and reports them after the restore.
func TestRestoreKeepsStandbySeats(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	backup := backUp(r)
	editPool(r, func(p *fsmpb.Pool) { p.Products[0].Standby = []*fsmpb.Quantity{{Name: "lyon", N: 3}} })
	wantStandby(r, AtLyon, 3)
	granted := r.State.StandbyAt(AtLyon)[0]
	advance(r, time.Minute)
	restoreRisking(r, backup)
	advance(r, time.Minute)
	wantUsed(r, 3)
	r.Must(OutageBody(r.OutageGrant(granted, "ann")))
	r.MustVia(AtLyon, RenewalBody(granted.ID, granted.HandleHash[:]))
	wantStandby(r, AtLyon, 0)
	wantUsed(r, 1)
}

// K14, H1: sessions keep their shared seats, even in a pool that the restore makes too small for them.
func TestRestoreKeepsSharedSeats(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 3, Terms: signed.Terms{Seat: signed.SeatPerson, Sessions: 2}})
	m.Open(&fsmpb.Pool{Size: 1, RideOut: 3600}, "a")
	m.WantLease("ann", nil)
	backup := backUp(m.Replica)
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Size = 3 }))
	for _, user := range []string{"ann", "ann", "bob"} {
		m.WantLease(user, nil)
	}
	restoreRisking(m.Replica, backup)
	m.WantUse("cad", 3)
	for id := range uint64(4) {
		m.Must(CheckInBody(id+1, Holder(1)))
	}
	m.WantUse("cad", 0)
}

// K14, P1: seats move off a contract that the backup's pool lacks, and are lost only if there is no room.
func TestRestoreMovesSeatsToTheBackupsContracts(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2}, Sale{Quantity: 3})
	m.Open(&fsmpb.Pool{Size: 2}, "a")
	backup := backUp(m.Replica)
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Contract, p.Size = "b", 3 }))
	for _, user := range []string{"ann", "bob", "cid"} {
		m.WantLease(user, nil)
	}
	restoreRisking(m.Replica, backup, "3:1@")
	m.WantUse("cad", 2, 0)
	m.Must(RenewalBody(2, Holder(1)))
	wantCause(m.Replica, 3, 1, "forgotten")
}

// K14: a lease whose pool the backup lacks is at risk, and its holder checks out again.
func TestRestoreForgetsLeasesWithoutAPool(t *testing.T) {
	r := SmallReplica(t, ridingPool("q"))
	backup := backUp(r)
	r.Must(PoolBody(ridingPool("p"), true))
	r.Must(ActivatePoolBody("p", true))
	atLyon, kept, atParis := takeVia(r, AtLyon, 1, 2), r.Take("q", 2, 1).GetLease().Lease.Id, takeVia(r, AtParis, 3, 1)
	restoreRisking(r, backup, "1:2@lyon", "3:1@")
	restoreRisking(r, backup)
	wantCause(r, atLyon, 1, "forgotten")
	wantCause(r, atParis, 3, "forgotten")
	r.Must(CheckInBody(kept, Holder(2)))
	wantCause(r, kept, 2, "")
}

// K14: restoring a deleted pool brings its leases back, unless their seats were granted again.
func TestRestoreUndoesTheDeletionOfAPool(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"), ridingPool("q"))
	atLyon := takeVia(r, AtLyon, 1, 1)
	overtaken, spared := r.Take("p", 2, 2).GetLease().Lease.Id, r.Take("p", 3, 1).GetLease().Lease.Id
	backup := backUp(r)
	r.Must(deletePool("p"))
	r.Take("q", 4, 3)
	restoreRisking(r, backup)
	wantUsed(r, 5)
	wantCause(r, overtaken, 2, "forgotten")
	r.Must(RenewalBody(spared, Holder(3)))
	advance(r, 10*time.Minute)
	r.MustVia(AtLyon, RenewalBody(atLyon, Holder(1)))
}

// K14, V12: a job keeps its rig, even if the backup has that rig under another number.
func TestRestoreKeepsResources(t *testing.T) {
	r := NewReplica(t)
	rigs := func(create bool, names ...string) {
		var list []*fsmpb.OwnSeat
		for i, name := range names {
			list = append(list, &fsmpb.OwnSeat{Number: uint32(i + 1), Name: name})
		}
		r.Must(LabPoolBody(uint64(len(names)), create, list...))
	}
	rigs(true, "a", "b", "c")
	r.Must(ActivatePoolBody("lab", true))
	backup := backUp(r)
	rigs(false, "a", "c")
	r.Must(LabCheckout("a", ""))
	r.Must(LabCheckout("c", ""))
	restoreRisking(r, backup)
	for name, taken := range map[string]bool{"a": true, "b": false, "c": true} {
		Equal(t, "a second job waits for "+name, r.Must(LabCheckout(name, "")).GetTicket() != nil, taken)
	}
}

// K14: after a recovery, a newer backup brings its leases and their ends, beside the leases granted since.
func TestRestoreOfANewerBackup(t *testing.T) {
	r := rigReplica(t, 4)
	finished := takeRig(r, 1)
	survivor := backUp(r)
	r.Now = r.Now.Add(time.Minute)
	displaced, running := takeRig(r, 2), takeRig(r, 3)
	r.Must(CheckInBody(finished, Holder(1)))
	backup := backUp(r)
	recoverFrom(r, survivor)
	afterRecovery := takeRig(r, 4)
	r.RestoreBackup(backup)
	wantCause(r, finished, 1, "")
	wantCause(r, displaced, 2, "forgotten")
	r.Must(RenewalBody(running, Holder(3)))
	r.Must(RenewalBody(afterRecovery, Holder(4)))
}

// K14: another cluster's backup loses all leases, even one whose id it also has.
func TestForeignBackupForgetsThePresentLeases(t *testing.T) {
	other := SmallReplica(t, ridingPool("p"))
	meta := store.Edit(other.State.Meta)
	meta.ClusterID = "other"
	other.State.SetMetaAndRules(meta)
	takeVia(other, AtParis, 9, 1)
	other.Must(CheckInBody(takeVia(other, AtParis, 8, 1), Holder(8)))

	r := SmallReplica(t, ridingPool("p"))
	first, second := takeVia(r, AtLyon, 1, 1), takeVia(r, AtLyon, 2, 1)
	restoreRisking(r, backUp(other), "1:1@lyon", "2:1@lyon")
	wantCause(r, first, 1, "forgotten")
	wantCause(r, second, 2, "forgotten")
	r.Must(RenewalBody(first, Holder(9)))
}

// S5: until the upgrade is finalised, a restore drops home nodes, which puts only an isolated site's seats at risk.
func TestEarlierRestoreRisksIsolatedSeats(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	r.SetRules(rules.Revision7)
	takeVia(r, AtLyon, 1, 1)
	takeVia(r, AtParis, 2, 1)
	restoreRisking(r, backUp(r), "1:1@lyon")
}

// K14, S5: a program that only its home node has kept running checks out again after a recovery.
func TestRecoveryForgetsExtendedLeases(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	id := takeVia(r, AtLyon, 1, 1)
	advance(r, 10*time.Minute)
	risks := leases.Risks(r.State.RisksOfDropping(lyonIsIsolated), lyonIsIsolated)
	Equal(t, "the risks", describeRisks(risks), []string{"1:1@lyon"})
	recoverFrom(r, backUp(r))
	advance(r, 0)
	wantCause(r, id, 1, "forgotten")
}

// R4: a restore repeats an erasure, but spares the lease that the person has got since.
func TestRestoreSparesTheLeaseOfSomebodyWhoHasReturned(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	backup := backUp(r)
	r.Must(ForgetBody("b"))
	r.FinishErasure()
	id := takeVia(r, AtLyon, 1, 1)
	restoreRisking(r, backup)
	r.Must(RenewalBody(id, Holder(1)))
}

// S4, R7: a lease that the restore itself revokes waits for a new confirmation by its home node.
func TestLeaseThatARestoreRevokesAwaitsItsHomeNode(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	editPool(r, func(p *fsmpb.Pool) { p.LoginDomain = "x.org" })
	backup := backUp(r)
	editPool(r, func(p *fsmpb.Pool) { p.LoginDomain = "y.org" })
	r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "b@x.org"}))
	id := takeVia(r, AtLyon, 1, 1)
	confirmedIndex := r.State.LastIndex
	restoreRisking(r, backup)
	wantCause(r, id, 1, "revoked")
	r.Must(ConfirmBody(AtLyon, 0, confirmedIndex))
	advance(r, time.Second)
	wantUsed(r, 1)
}

// K14: a ticket survives a restore in the pools that the backup has, and is forgotten if it has none.
func TestRestoreKeepsTicketsWithAPool(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1})
	backup := backUp(r)
	changePool(r, byOperator, "p", func(p *fsmpb.Pool) { p.Name = "q" })
	r.Must(ActivatePoolBody("q", true))
	for _, x := range []*fsmpb.Checkout{{}, {Pool: "q"}, {Pool: "q"}, {Choice: new(fsmpb.Choice)}} {
		r.Must(ask("ann", x))
	}
	r.RestoreBackup(backup)

	_, refusal := r.State.FindTicket(1)
	ExpectRefusal(t, "the ticket of the lost pool", refusal, refusals.TicketGone, "cause", "forgotten")
	kept, refusal := r.State.FindTicket(2)
	ExpectRefusal(t, "the ticket of both", refusal, "")
	Expect(t, "its pools", kept.PoolIDs(), []uint64{r.State.PoolDefinition("p").ID})
	r.Must(CheckInBody(1, Holder(1)))
	r.WantOffered(2, true)
}

// K14: a lease that the present state has lost comes back, unless its resource has been granted again.
func TestRevivedLeaseYieldsItsResource(t *testing.T) {
	r := NewReplica(t)
	r.Must(LabPoolBody(2, true, &fsmpb.OwnSeat{Name: "a"}, &fsmpb.OwnSeat{Name: "b"}))
	empty := backUp(r)
	r.Must(LabCheckout("a", "first"))
	r.Must(LabCheckout("b", "second"))
	backup := backUp(r)
	r.Now = r.Now.Add(time.Second)
	recoverFrom(r, empty)
	later := r.Must(LabCheckout("a", "third")).GetLease().Lease.Id

	r.RestoreBackup(backup)
	Expect(t, "the leases", r.State.LeaseTable().Rows.Keys(), []uint64{2, later})
	wantCause(r, 1, 1, "forgotten")
}

// K14: a lease that a restore brings back keeps the time that it had left.
func TestRevivedLeaseKeepsItsRemainingTime(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5, TtlDefault: 600})
	before := backUp(r)
	lease := r.Take("p", 0, 1).GetLease().Lease.Id
	advance(r, 100*time.Second)
	backup := backUp(r)
	recoverFrom(r, before)
	advance(r, time.Hour)

	r.RestoreBackup(backup)
	status, _ := r.State.View().Lease(lease)
	Equal(t, "the remaining time", status.GetEndsMs()-r.Now.UnixMilli(), 500_000)
}

// K14: after a recovery, a backup knows ends that the present state has missed.
func TestRestoreRepeatsTheEndsOfANewerBackup(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5, TtlDefault: 3600, RideOut: 3600})
	revoked, returned, running := takeVia(r, AtLyon, 1, 1), takeVia(r, AtLyon, 2, 1), takeVia(r, AtLyon, 3, 1)
	older := backUp(r)
	advance(r, time.Minute)
	r.Revoke(revoked, "")
	r.Must(CheckInBody(returned, Holder(2)))
	backup := backUp(r)
	recoverFrom(r, older)

	r.RestoreBackup(backup)
	Equal(t, "the leases", r.State.LeaseTable().Rows.Keys(), []uint64{running})
	wantCause(r, revoked, 1, "revoked")
}

// K14, H1: a revived lease doesn't join the seat that its user has got since.
func TestRevivedLeaseYieldsToAPresentHolding(t *testing.T) {
	r := NewReplica(t)
	sellTo(r, "acme", "acme")
	r.Must(PoolBody(ridingPool("p"), true))
	r.Must(ActivatePoolBody("p", true))
	before := backUp(r)
	r.Must(askFor("p", "ann"))
	bobs := r.Must(askFor("p", "bob")).GetLease().Lease.Id
	backup := backUp(r)
	recoverFrom(r, before)
	anns := r.Must(askFor("p", "ann")).GetLease().Lease.Id

	r.RestoreBackup(backup)
	Equal(t, "the leases", r.State.LeaseTable().Rows.Keys(), []uint64{bobs, anns})
	wantUsed(r, 2)
}

// K14, C4: a restore keeps the higher figures of a month, whichever state has them.
func TestRestoreKeepsTheLargerMeter(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5, TtlDefault: 3600})
	use := func(count uint64, d time.Duration) {
		lease := r.Take("p", 0, count).GetLease().Lease.Id
		advance(r, d)
		r.Must(CheckInBody(lease, Holder(0)))
	}
	use(1, 10*time.Second)
	older := backUp(r)
	use(3, 20*time.Second)
	backup := backUp(r)
	recoverFrom(r, older)

	r.RestoreBackup(backup)
	meter := MeterOf(r.State.View(), r.State.ContractNamed("acme"), "f", r.Now)
	Equal(t, "the peak and the seat time", []uint64{meter.Peak, meter.SeatMs}, []uint64{3, 70_000})
}

// K14: the seats that a restore keeps count in the hour's statistics of each product, and of the whole pool.
func TestRestoreRecordsTheKeptSeats(t *testing.T) {
	r := SeatReplica(t)
	backup := backUp(r)
	r.Must(ask("ann", &fsmpb.Checkout{Pool: "design", Product: "a", Count: 2}))
	r.Must(ask("bob", &fsmpb.Checkout{Pool: "design", Product: "b", Count: 3}))

	r.RestoreBackup(backup)
	for product, want := range map[string]uint64{"a": 2, "b": 3, "": 5} {
		hours := r.State.View().Usage("design", product, 0, 1<<40, 9)
		peaks := Pluck(hours, func(x *usage.Usage) uint64 { return x.HighWater })
		Expect(t, "the peaks of "+product, peaks, []uint64{want})
	}
}

// K14, K8: a ticket keeps waiting in those of its pools that the backup has.
func TestRestoreKeepsATicketsOtherPools(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1}, &fsmpb.Pool{Name: "q", Size: 1})
	backup := backUp(r)
	r.OpenPoolOfOne("acme", "r")
	for user, pool := range []string{"p", "q", "r"} {
		r.Take(pool, byte(user), 1)
	}
	ticket := r.Must(ask("zoe", &fsmpb.Checkout{Choice: new(fsmpb.Choice)})).GetTicket().Ticket.Id

	r.RestoreBackup(backup)
	x := r.State.TicketTable().Row(ticket)
	Equal(t, "the ticket's pools", x.PoolIDs(), []uint64{1, 2})
}

// K14: a restore drops the tickets of a pool that the backup lacks, and has their jobs ask again.
func TestRestoreLosesTheTicketsOfALaterPool(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1})
	backup := backUp(r)
	r.OpenPoolOfOne("acme", "later")
	for _, pool := range []string{"later", "later", "p", "p"} {
		r.Must(SeatOrTicket(pool, "ann"))
	}

	r.RestoreBackup(backup)
	Equal(t, "the tickets", r.State.TicketTable().Rows.Keys(), []uint64{2})
	Equal(t, "the last lost ticket", r.State.Meta.LostLeases.LastTicket, 1)
}

// K14: the last lease before a backup stays ended, like any other.
func TestRestoreRevivesNoLeaseThatWasReturned(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5})
	lease := r.Take("p", 0, 1).GetLease().Lease.Id
	backup := backUp(r)
	r.Must(CheckInBody(lease, Holder(0)))

	r.RestoreBackup(backup)
	wantUsed(r, 0)
}

// K14: beyond the limit for ranges of lost leases, the oldest are joined, so that no holder is told that theirs ended.
func TestManyLostLeasesStayForgotten(t *testing.T) {
	r := ChoiceReplica(t)
	r.OpenPool(&fsmpb.Pool{Name: "p", Size: 1000, Shared: true}, "a")
	backup := backUp(r)
	r.OpenPool(&fsmpb.Pool{Name: "later", Size: 1000, Shared: true}, "a")
	changePool(r, byOperator, "later", func(p *fsmpb.Pool) {
		p.Size, p.Products = 2000, []*fsmpb.PoolProduct{{Name: "a"}, {Name: "b"}}
	})
	const lost = 1003
	for i := range lost { // a returned lease keeps each apart from the next
		r.Must(ask("ann", &fsmpb.Checkout{Pool: "later", Product: []string{"a", "b"}[i%2]}))
		r.Must(CheckInBody(r.Must(ask("bob", &fsmpb.Checkout{Product: "a"})).GetLease().Lease.Id, Holder(1)))
	}

	r.RestoreBackup(backup)
	ranges := r.State.Meta.LostLeases.Leases
	Equal(t, "the number of ranges", len(ranges), 1000)
	Equal(t, "the oldest", []uint64{ranges[0].After, ranges[0].Last, ranges[1].After}, []uint64{0, 7, 8})
}
