package seats_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func maintenance(pool, where string, from, until time.Time) *fsmpb.Body {
	return fsm.BodyOf(&fsmpb.PlanMaintenance{Pool: pool, Window: &fsmpb.Maintenance{
		FromMs: from.UnixMilli(), UntilMs: until.UnixMilli(), Where: where, Reason: "new firmware",
	}})
}

func (l *lab) rig(name string) *fsmpb.OwnSeat {
	return l.State.PoolDefinition("lab").FindResource(name)
}

func (l *lab) setRigs(rigs ...*fsmpb.OwnSeat) {
	l.pool.Seats, l.pool.Size = rigs, uint64(len(rigs))
	l.save()
}

func (l *lab) denial(code refusals.Code, body *fsmpb.Body) string {
	l.T.Helper()
	body.GetCheckout().Queue = false
	return refusals.Detail(l.MustFail(code, body))
}

// V5.
func TestRigsTakeTurns(t *testing.T) {
	l := newLab(t, "can", "can", "can", "can")
	l.pool.Seats[0].Values = append(SeatValues("address"), l.pool.Seats[0].Values...) // nobody selects by that
	l.save()
	for _, want := range []uint32{1, 2, 3, 4, 1, 2} {
		l.giveBack(l.take("bus=can", want))
		l.Restart()
	}
	long := l.take("", 3)
	l.giveBack(l.take("", 4))
	l.giveBack(long)
	l.RestoreBackup(SnapshotBytes(t, l.State.View()))
	l.take("", 1, 2, 4)
}

// V9, V13, D1.
func TestSelectionsOfRevision11(t *testing.T) {
	l := newLab(t, "can", "wifi", "", "can,usb")
	l.giveBack(l.take("bus!=can", 2, 3))
	l.giveBack(l.take("bus~=wifi,usb", 2, 4))
	l.giveBack(l.take("bus!=usb, name!=b, name~=a,b,d", 1))
	Equal(t, "a part without a rig", l.denial(refusals.SeatNotFound, selecting("bus=can, plus bus=lin", 2)),
		"Pool lab has no seat with bus=lin.")
	l.MustFail(refusals.CountAboveLimit, selecting("bus=usb, plus seat d", 2))
	l.MustFail(refusals.Invalid, selecting("bus=can, plus bus=wifi", 3))
	status := l.Must(selecting("bus=can, plus seat 2, plus bus=usb", 3)).GetLease()
	Expect(t, "the rigs of the parts", status.PartNumbers, []uint32{1, 2, 4})

	r := NewReplica(t)
	r.SetRules(rules.Revision10)
	r.Must(LabPoolBody(2, true, &fsmpb.OwnSeat{Name: "a"}, &fsmpb.OwnSeat{Name: "b"}))
	r.MustFail(refusals.Invalid, selecting("bus!=can", 1))
	r.MustFail(refusals.Invalid, selecting("any, plus any", 2))
}

// V13: a job that waits for one part keeps only what its other parts need.
func TestPartsHoldBackNoMoreThanTheyNeed(t *testing.T) {
	l := newLab(t, "can", "can", "can", "wifi")
	radio := l.take("bus=wifi", 4)
	both := l.wait("bus=can, plus bus=wifi", 2)
	status, _ := l.State.Pool("lab")
	Expect(t, "held back", slices.Collect(status.HeldBack.Numbers), []uint32{1})
	l.take("bus=can", 2)
	l.take("", 3)
	later := l.wait("bus=can", 1)
	l.giveBack(radio)
	l.wantOffer(both, 1, 4)
	l.wantOffer(later)
}

// V12.
func TestRigKeepsItsIdentity(t *testing.T) {
	l := newLab(t, "can", "wifi")
	a, b := l.rig("a").Id, l.rig("b").Id
	l.setRigs(&fsmpb.OwnSeat{Name: "a", OutOfService: new("broken")}, &fsmpb.OwnSeat{Name: "b"})
	l.setRigs(&fsmpb.OwnSeat{Name: "c", Id: a}, &fsmpb.OwnSeat{Name: "a"})
	Equal(t, "the renamed rig", fmt.Sprint(l.rig("c").Id, l.rig("c").Number, l.rig("c").GetOutOfService()),
		fmt.Sprint(a, 1, "broken"))
	Equal(t, "the new rig", fmt.Sprint(l.rig("a").Number, l.rig("a").GetOutOfService()), "2")
	Equal(t, "it has an old id", slices.Contains([]uint64{0, a, b}, l.rig("a").Id), false)
}

// V12, D1: the rigs of earlier rules get their ids at the upgrade, and again in an old backup.
func TestOldRigsGetIDs(t *testing.T) {
	l := &lab{Replica: NewReplica(t)}
	l.SetRules(rules.Revision10)
	l.pool = l.Must(LabPoolBody(1, true, &fsmpb.OwnSeat{Name: "a"})).GetPool().Pool.Pool
	Equal(t, "before the upgrade", l.rig("a").Id, 0)
	backup := SnapshotBytes(t, l.State.View())
	l.SetRules(rules.Newest)

	l.pool = store.Clone(l.pool)
	l.setRigs(&fsmpb.OwnSeat{Name: "b", Id: l.rig("a").Id, OutOfService: new("broken")})
	l.RestoreBackup(backup)
	Equal(t, "the rig under its old name", l.rig("a").GetOutOfService(), "broken")
}

// V12: a pool that the backup lacks lasts until its job has ended, under any name.
func TestRestoreWithoutThePool(t *testing.T) {
	r := NewReplica(t)
	r.SetRules(rules.Newest)
	backup := SnapshotBytes(t, r.State.View())
	create := func(name string) *fsmpb.Body {
		body := ResourcePoolBody(name, 1, true)
		body.GetPutPool().Pool.Seats = []*fsmpb.OwnSeat{{Name: "a"}}
		return body
	}
	r.Must(create("lab"))
	lease := r.Must(OwnCheckout("lab", 1)).GetLease().Lease.Id
	r.RestoreBackup(backup)

	r.MustFail(refusals.PoolExists, create("lab"))
	r.MustFail(refusals.SeatNameInUse, create("bench"))
	r.Must(CheckInBody(lease, Holder(1)))
	r.Must(create("bench"))
	r.Must(create("lab")) // an equal name in another pool is another rig
}

// V12.
func TestPoolIsRenamedInItsFile(t *testing.T) {
	r := NewReplica(t)
	r.SetRules(rules.Newest)
	apply := func(name, bus string, prunes ...string) *fsmpb.Body {
		pool := ResourcePoolBody(name, 1, true).GetPutPool().Pool
		pool.Seats = []*fsmpb.OwnSeat{{Name: "a", Values: busValues(bus)}}
		cmd := &fsmpb.Configure{Pools: []*fsmpb.PoolConfiguration{{Pool: pool}}, Prune: prunes != nil}
		for _, name := range prunes {
			cmd.Unlisted = append(cmd.Unlisted, &fsmpb.ObjectName{Kind: fsm.ObjectPool, Name: name})
		}
		return fsm.BodyOf(cmd)
	}
	r.Must(apply("lab", "can"))
	backup := SnapshotBytes(t, r.State.View())
	r.Must(LabPoolBody(1, false, &fsmpb.OwnSeat{Name: "a", Values: busValues("can"), OutOfService: new("broken")}))
	r.Must(maintenance("lab", "", r.Now.Add(time.Hour), r.Now.Add(2*time.Hour)))
	r.MustFail(refusals.SeatNameInUse, apply("bench", "can"))
	r.Must(apply("bench", "can", "lab"))
	Equal(t, "the moved windows", len(r.State.PoolDefinition("bench").Maintenance), 1)
	Equal(t, "the moved rig", r.State.PoolDefinition("bench").FindResource("a").GetOutOfService(), "broken")

	r.Must(apply("lyon", "wifi"))
	moved := apply("lyon", "wifi")
	both := moved.GetConfigure()
	both.Pools = append(both.Pools, apply("bench", "can").GetConfigure().Pools...)
	both.Pools[0].Pool.Seats, both.Pools[1].Pool.Seats = both.Pools[1].Pool.Seats, []*fsmpb.OwnSeat{{Name: "b"}}
	both.Pools[0].Pool.Name, both.Pools[0].Pool.Contract = "lille", "own:lille"
	before := SnapshotBytes(t, r.State.View())
	r.Must(moved)
	Equal(t, "a rig from a pool that stays", r.State.PoolDefinition("lille").Seats[0].GetOutOfService(), "broken")
	r.State = MustRestore(t, before)
	r.RestoreBackup(backup)
	Equal(t, "the fault in the old pool", r.State.PoolDefinition("lab").Seats[0].GetOutOfService(), "broken")
	Equal(t, "the windows in the old pool", len(r.State.PoolDefinition("lab").Maintenance), 1)
	r.State = MustRestore(t, before)

	r.Must(apply("paris", ""))
	r.Must(apply("nice", ""))
	r.Must(OwnCheckout("nice", 1))
	r.MustFail(refusals.SeatNameInUse, apply("metz", ""))

	repaired := store.Clone(r.State.PoolDefinition("bench").Pool)
	repaired.Seats[0].OutOfService = new("")
	r.Must(PoolBody(repaired, false))
	r.Must(OwnCheckout("bench", 1))
	r.RestoreBackup(backup)
	r.MustFail(refusals.SeatOutOfService, OwnCheckout("lab", 1))
}

// V12: a rig that has gone to another pool can't come back, but two labs may have equal rigs.
func TestRigInTwoPools(t *testing.T) {
	l := newLab(t, "can")
	create := func(id uint64) *fsmpb.Body {
		body := ResourcePoolBody("bench", 1, true)
		body.GetPutPool().Pool.Seats = []*fsmpb.OwnSeat{{Name: "a", Values: busValues("can"), Id: id}}
		return body
	}
	l.MustFail(refusals.SeatNameInUse, create(7))
	l.take("", 1)
	l.Must(create(0))
	l.Must(OwnCheckout("bench", 1))
}

// V12, V14: a rig that files move keeps its id and its window, also in a restore, and an undo can't double it.
func TestRigMovesBetweenPools(t *testing.T) {
	r := NewReplica(t)
	r.SetRules(rules.Newest)
	apply := func(rigs ...[]string) {
		cmd := new(fsmpb.Configure)
		for i, names := range rigs {
			pool := ResourcePoolBody([]string{"north", "east", "west"}[i], uint64(len(names)), true).GetPutPool().Pool
			for _, name := range names {
				pool.Seats = append(pool.Seats, &fsmpb.OwnSeat{Name: name})
			}
			cmd.Pools = append(cmd.Pools, &fsmpb.PoolConfiguration{Pool: pool})
		}
		r.Must(fsm.BodyOf(cmd))
	}
	askForB := func(pool string) *fsmpb.Body {
		body := OwnCheckout(pool, 1)
		body.GetCheckout().Seat = "b"
		return body
	}
	undo := func(earlier *fsmpb.Pool) *fsmpb.Body {
		return fsm.BodyOf(&fsmpb.PutPools{Pools: []*fsmpb.PutPool{{Pool: store.Clone(earlier)}}})
	}

	apply([]string{"a", "b"}, []string{"c"})
	backup, north := SnapshotBytes(t, r.State.View()), r.State.PoolDefinition("north").Pool
	window := maintenance("north", "", r.Now, r.Now.Add(time.Hour))
	window.GetPlanMaintenance().Seat = "b"
	id := r.Must(window).GetPool().Pool.Maintenance[0].Id
	apply([]string{"a"}, []string{"c", "b"})
	r.MustFail(refusals.SeatOutOfService, askForB("east"))
	r.MustFail(refusals.SeatNameInUse, undo(north))

	r.Must(fsm.BodyOf(&fsmpb.PlanMaintenance{Pool: "north", Cancel: id}))
	r.RestoreBackup(backup)
	r.MustFail(refusals.SeatOutOfService, askForB("north"))

	apply([]string{"a", "b"}, []string{"c", "d"}, []string{"c", "d"}) // equal rigs in unrelated pools
	east := r.State.PoolDefinition("east").Pool
	apply([]string{"a", "b"}, []string{"c"}, []string{"c", "d"})
	r.Must(undo(east))
}

// V14: a job is told when the outage of its rig really ends.
func TestEndOfAnOutage(t *testing.T) {
	l := newLab(t, "can", "wifi", "usb", "lin")
	at := func(minutes int) time.Time { return l.Now.Add(time.Duration(minutes) * time.Minute) }
	l.pool.Seats[3].OutOfService = new("broken")
	l.save()
	l.Must(maintenance("lab", "", at(0), at(5)))
	l.Must(maintenance("lab", "", at(5), at(10)))
	l.Must(maintenance("lab", "bus=can", at(8), at(30)))
	l.Must(maintenance("lab", "bus=wifi", at(0), at(20)))
	l.Must(maintenance("lab", "", at(31), at(60)))
	until := func(minutes int) string {
		return " is out of service until " + refusals.Time(at(minutes).UnixMilli()) + ": new firmware."
	}
	for where, want := range map[string]string{
		"": "Pool lab" + until(10), "bus=can": "Seat a of pool lab" + until(30),
		"bus=wifi": "Seat b of pool lab" + until(20), "bus=lin": "Seat d of pool lab is out of service: broken.",
	} {
		Equal(t, where, l.denial(refusals.SeatOutOfService, selecting(where, 1)), want)
	}
	Equal(t, "two", l.denial(refusals.SeatOutOfService, selecting("", 2)), "Seat b of pool lab"+until(20))
	Equal(t, "parts", l.denial(refusals.SeatOutOfService, selecting("bus=usb, plus bus=can", 2)),
		"Seat a of pool lab"+until(30))
}

// V8: a borrow's token works offline, whatever the cluster decides.
func TestRevokedBorrowKeepsItsRig(t *testing.T) {
	for name, free := range map[string]func(*lab, uint64){
		"force": func(l *lab, id uint64) { l.Must(fsm.BodyOf(&fsmpb.Revoke{Lease: id, Force: true})) },
		"time":  func(l *lab, _ uint64) { l.Now = l.Now.Add(time.Millisecond); l.Must(ExpireBody()) },
	} {
		for _, deletes := range []bool{false, true} {
			l := newLab(t, "can")
			l.pool.Products[0].MaxCheckoutDays = 1
			l.save()
			borrow := OwnCheckout("lab", 1)
			borrow.GetCheckout().BorrowDays = 1
			id := l.Must(borrow).GetLease().Lease.Id
			if deletes {
				l.Must(fsm.BodyOf(&fsmpb.DeletePool{Pool: "lab", Force: true}))
			} else {
				l.Revoke(id, "")
			}
			l.Now = l.Now.Add(24*time.Hour - time.Millisecond)
			Equal(t, "more to expire", l.Must(ExpireBody()).GetExpired().More, false)
			Equal(t, "leases before "+name, l.State.LeaseTable().Len(), 1)

			free(l, id)
			l.Must(ExpireBody())
			Equal(t, "the pool is gone", l.State.PoolDefinition("lab") == nil, deletes)
			Equal(t, "leases after "+name, l.State.LeaseTable().Len(), 0)
		}
	}
}

// V14.
func TestMaintenanceOfRigs(t *testing.T) {
	l := newLab(t, "can", "can", "wifi")
	from, until := l.Now.Add(10*time.Second), l.Now.Add(time.Minute)
	l.Must(maintenance("lab", "bus=can", from, until))
	running, other := l.take("bus=can", 1), l.take("bus=can", 2)
	ticket := l.wait("bus=can", 1)
	l.Now = from.Add(-time.Millisecond)
	l.giveBack(other)
	l.wantOffer(ticket, 2)

	l.Now = from // before any Expire command
	l.MustFail(refusals.NotOffered, ClaimBody(ticket, Holder(1)))
	status, _ := l.State.View().Ticket(ticket)
	Equal(t, "what it is told", fmt.Sprint(status.OutOfService, status.OutOfServiceUntilMs, status.WaitMs),
		fmt.Sprint("new firmware", until.UnixMilli(), 0))
	Equal(t, "the denial", l.denial(refusals.SeatOutOfService, selecting("bus=can", 1)),
		"Seat a of pool lab is out of service until "+refusals.Time(until.UnixMilli())+": new firmware.")
	l.Must(RenewalBody(running, Holder(1)))
	l.take("", 3)

	l.Now = until.Add(-time.Millisecond)
	l.Must(ExpireBody())
	l.wantOffer(ticket)
	l.Now = until
	l.wait("bus=can", 1) // it must not pass
	l.wantOffer(ticket, 2)
	Equal(t, "windows", len(l.State.PoolDefinition("lab").Maintenance), 0)
}

// V14: a window for one rig follows it through a rename, and the number of windows is limited.
func TestMaintenanceOfOneRig(t *testing.T) {
	l := newLab(t, "", "")
	l.setRigs(&fsmpb.OwnSeat{Number: 1}, &fsmpb.OwnSeat{Number: 2})
	plan := maintenance("lab", "", l.Now, l.Now.Add(time.Hour))
	plan.GetPlanMaintenance().Seat = "1"
	plan.GetPlanMaintenance().Window.Reason = "ask zoe@acme.example"
	id := l.Must(plan).GetPool().Pool.Maintenance[0].Id
	l.Must(ForgetBody("zoe@acme.example"))
	Equal(t, "the name stays", strings.Contains(fmt.Sprint(l.State.PoolDefinition("lab").Maintenance), "zoe"), false)
	l.setRigs(&fsmpb.OwnSeat{Name: "a"}, &fsmpb.OwnSeat{Name: "b"})
	l.setRigs(&fsmpb.OwnSeat{Name: "c", Id: l.rig("a").Id}, &fsmpb.OwnSeat{Name: "a"})
	l.take("", 2)
	ticket := l.wait("", 1)
	cancel := fsm.BodyOf(&fsmpb.PlanMaintenance{Pool: "lab", Cancel: id})
	l.Must(cancel)
	l.wantOffer(ticket, 1)
	l.MustFail(refusals.Invalid, cancel)

	l.MustFail(refusals.SeatNotFound, maintenance("lab", "bus=lin", l.Now, l.Now.Add(time.Hour)))
	l.MustFail(refusals.Invalid, maintenance("lab", "", l.Now.Add(-time.Hour), l.Now))
	for range pools.MaxMaintenance {
		l.Must(plan)
	}
	l.MustFail(refusals.Invalid, plan)
}

// V14.
func TestMaintenanceOfLicenses(t *testing.T) {
	r := SeatReplica(t)
	r.SetRules(rules.Newest)
	checkout := func(queue bool) *fsmpb.Body {
		return CheckoutBody(&fsmpb.Checkout{
			Pool: "design", Product: "a", User: "ann", Client: "ws", Holder: Holder(1), Queue: queue,
		})
	}
	backup := SnapshotBytes(t, r.State.View())
	running := r.Must(checkout(false)).GetLease().Lease.Id
	until := r.Now.Add(time.Minute)
	r.Must(maintenance("design", "", r.Now, until))
	r.RestoreBackup(backup)

	Equal(t, "the denial", refusals.Detail(r.MustFail(refusals.SeatOutOfService, checkout(false))),
		"Pool design is out of service until "+refusals.Time(until.UnixMilli())+": new firmware.")
	status := r.Must(checkout(true)).GetTicket()
	Equal(t, "the ticket's reason", status.OutOfService, "new firmware")
	r.Must(RenewalBody(running, Holder(1)))
	r.Must(CheckInBody(running, Holder(1)))
	r.WantOffered(status.Ticket.Id, false)
	r.Now = until
	r.Must(ExpireBody())
	r.WantOffered(status.Ticket.Id, true)
}

// V15.
func TestJobReportsItsRig(t *testing.T) {
	l := newLab(t, "", "")
	actor := func(name string, reports bool) string {
		scope := &fsmpb.TokenScope{Pools: []string{"lab"}, ReportsFaults: reports}
		return fmt.Sprint(roles.TokenActorPrefix, l.Must(TokenBody(name, roles.Client, scope)).GetToken().Id)
	}
	send := func(actor string, body *fsmpb.Body) string {
		l.Requests++
		c := MustCommand(t, fmt.Sprint("r", l.Requests), body)
		c.Actor = actor
		outcomes, err := l.State.Apply(l.State.LastIndex+1, 1, MustEntry(t, 1, l.Now, c))
		Equal(t, "error", err, nil)
		return outcomes[0].Refusal.GetCode()
	}
	report := func(seat string) *fsmpb.Body {
		return fsm.BodyOf(&fsmpb.ReportFault{Pool: "lab", Seat: seat, Reason: "no answer"})
	}
	plain, trusted := actor("ci", false), actor("nightly", true)
	send(plain, LabCheckout("a", ""))
	send(trusted, LabCheckout("b", ""))

	Equal(t, "without the right", send(plain, report("a")), "fault_not_allowed")
	Equal(t, "another token's rig", send(trusted, report("a")), "fault_not_allowed")
	Equal(t, "no rig", send(trusted, report("z")), "fault_not_allowed")
	Equal(t, "its own rig", send(trusted, report("b")), "")
	Equal(t, "the faults", l.rig("a").GetOutOfService()+"/"+l.rig("b").GetOutOfService(), "/no answer")
}
