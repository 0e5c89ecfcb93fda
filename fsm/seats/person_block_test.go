package seats_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/trail"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

const annsAccount = "ann@example.com"

// asAnn sends a command with Ann's company sign-in. node is the home node that it asks for, or "".
func asAnn(r *Replica, node string, body *fsmpb.Body) *fsmpb.Outcome {
	r.T.Helper()
	r.Requests++
	c := MustCommand(r.T, fmt.Sprint("r", r.Requests), body)
	c.ActorName, c.Anchor = "Ann@Example.com", node
	outcomes, err := r.State.Apply(r.State.LastIndex+1, 1, MustEntry(r.T, 1, r.Now, c))
	if err != nil {
		r.T.Fatal(err)
	}
	CheckDerived(r.T, r.State)
	return outcomes[0]
}

func smithAsks(count uint64) *fsmpb.Body {
	return CheckoutBody(&fsmpb.Checkout{
		Pool: "p", Product: "f", User: "asmith", Client: "h", Count: count, Queue: true, Holder: Holder(1),
	})
}

func block(r *Replica, name string) *fsmpb.BlockChanged {
	return r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: name})).GetBlock()
}

func wantBlocked(t *testing.T, o *fsmpb.Outcome) {
	t.Helper()
	if refusals.Fact(o.GetRefusal(), "user_blocked") == nil {
		t.Fatalf("got %v, want a lease that a block has ended", o)
	}
}

// R7, S4: a block finds the lease, the offer and the waiting ticket of a sign-in, also in a snapshot.
func TestBlockFindsSeatsBySignIn(t *testing.T) {
	for _, name := range []string{annsAccount, "ann"} {
		r := SmallReplica(t, ridingPool("p"))
		r.Must(LoginDomainBody("example.com"))
		editPool(r, func(p *fsmpb.Pool) { p.LoginDomain = "other.example" })
		asAnn(r, AtLyon, smithAsks(1))
		r.Must(smithAsks(4))
		asAnn(r, "", smithAsks(1))
		asAnn(r, "", smithAsks(1))
		r.Must(CheckInBody(2, Holder(1)))
		r.Must(ClaimBody(1, Holder(1))) // the sign-in has expired, so only the ticket knows it
		r.Must(smithAsks(2))
		asAnn(r, "", smithAsks(1))
		r.Restart()

		changed := block(r, name)
		Equal(t, "the result", fmt.Sprint(changed.Leases, changed.Withdrawn, changed.Tickets), "2 1 2")
		wantBlocked(t, r.Do(RenewalBody(1, Holder(1))))
		wantBlocked(t, r.Do(RenewalBody(3, Holder(1))))
		r.Must(RenewalBody(4, Holder(1))) // the same login, without her sign-in
		wantUsed(r, 3)
		confirmAll(r, AtLyon)
		wantUsed(r, 2)
		denial := asAnn(r, "", smithAsks(1)).Refusal
		Equal(t, "the denial", denial.GetCode(), string(refusals.PersonBlocked))
		Equal(t, "the blocked name", refusals.Fact(denial, "user").GetText(), annsAccount)
	}
}

// R7, M1: a customer's block covers a sign-in, beside the blocks of the cluster and of other customers.
func TestCustomerBlocksSignIn(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	block(r, "bob")
	for i := range 8 {
		r.Accounts().SetBlock(&fsmpb.BlockRecord{Customer: fmt.Sprint(i), Hash: person.Hash(annsAccount)})
	}
	Equal(t, "her lease", asAnn(r, "", smithAsks(1)).GetLease().GetLease().GetId(), 1)
	own := &fsmpb.BlockPerson{User: annsAccount, Customer: r.State.CustomerOf("acme")}
	Equal(t, "the ended leases", r.Must(BlockPersonBody(own)).GetBlock().Leases, 1)
	Equal(t, "the denial", asAnn(r, "", smithAsks(1)).Refusal.GetCode(), string(refusals.PersonBlocked))
}

// R7: only the node can say who has signed in.
func TestSignInOfABodyIsIgnored(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	body := smithAsks(1)
	body.GetCheckout().SignIn = annsAccount
	r.Must(body)
	Equal(t, "the ended leases", block(r, annsAccount).Leases, 0)
}

// R7, S2, S4: a lease that has escaped a block under earlier rules is neither extended, resumed nor renewed.
func TestBlockHoldsAtRenewals(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	r.SetRules(rules.Revision7)
	editPool(r, func(p *fsmpb.Pool) { p.LoginDomain = "other.example" })
	r.MustVia(AtLyon, smithAsks(1))
	block(r, "asmith@example.com")
	editPool(r, func(p *fsmpb.Pool) { p.LoginDomain = "example.com" })
	renewal := RenewalBody(1, Holder(1))
	extend := func() *fsmpb.Outcome {
		home := leases.ExtensionInput{Node: AtLyon, LeaseMs: r.LeaseMs(r.Now), WallMs: r.Now.UnixMilli()}
		o, _ := r.State.Extend(renewal.GetRenew(), home)
		return o
	}
	r.MustVia(AtLyon, renewal)
	Equal(t, "the lease that earlier rules extend", extend().GetLease().GetLease().GetId(), 1)

	r.SetRules(rules.Revision8)
	wantBlocked(t, extend())
	o := r.Do(renewal)
	wantBlocked(t, o)
	Equal(t, "the audited change", o.SeatChanges[0].Event, leases.LeaseWithdrawn)
	wantUsed(r, 1)
	r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "asmith@example.com", Lift: true}))
	wantBlocked(t, r.Do(renewal))
	confirmAll(r, AtLyon)
	wantUsed(r, 0)
}

// R7: a lease from before the upgrade learns its sign-in from a renewal.
func TestRenewalBringsTheSignIn(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	r.SetRules(rules.Revision7)
	asAnn(r, "", smithAsks(1))
	asAnn(r, "", RenewalBody(1, Holder(1)))
	l := r.State.LeaseTable().Row(1)
	Equal(t, "the sign-in under earlier rules", l.SignIn(), "")
	r.SetRules(rules.Revision8)
	asAnn(r, "", RenewalBody(1, Holder(1)))
	Equal(t, "the ended leases", block(r, annsAccount).Leases, 1)
}

// R7, W1: a lease ends as soon as its pool's login domain makes a block cover it.
func TestBlockFollowsTheLoginDomain(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	editPool(r, func(p *fsmpb.Pool) { p.LoginDomain = "other.example" })
	r.MustVia(AtLyon, smithAsks(1))
	r.Must(smithAsks(1))
	r.Take("p", 1, 1)
	Equal(t, "the leases of a namesake", block(r, "asmith@example.com").Leases, 0)
	editPool(r, func(p *fsmpb.Pool) { p.LoginDomain = "example.com" })
	wantUsed(r, 2)
	wantBlocked(t, r.Do(RenewalBody(1, Holder(1))))
	wantBlocked(t, r.Do(RenewalBody(2, Holder(1))))
	r.Must(RenewalBody(3, Holder(1)))
}

// R7, S7, S10: an isolated node denies a sign-in that it knows to be blocked.
func TestIsolatedNodeDeniesBlockedSignIn(t *testing.T) {
	r := standbyReplica(t)
	lease := r.MustVia(AtLyon, smithAsks(1)).GetLease().Lease.Id
	r.Accounts().SetBlock(&fsmpb.BlockRecord{Hash: person.Hash(annsAccount)})
	origin, ask := &fsmpb.Command{ActorName: annsAccount}, smithAsks(1).GetCheckout()
	_, denial := r.State.View().StandbyRequests(AtLyon, origin, ask, nil)
	Equal(t, "a standby seat", denial.GetCode(), string(refusals.PersonBlocked))
	o := r.State.View().StartLocally(seats.LocalStart{Ask: ask, Origin: origin, Lease: lease, Holder: Holder(1)})
	Equal(t, "a resumed seat", o.GetRefusal().GetCode(), string(refusals.PersonBlocked))
}

// R7, S10: a report names the sign-in, and one that a restarted node repeats counts nothing twice.
func TestReportedSignInAndRepeatedReport(t *testing.T) {
	r := standbyReplica(t)
	own := r.State.StandbyAt(AtLyon)
	ann, bob := r.OutageGrant(own[0], "asmith"), r.OutageGrant(own[1], "bob")
	ann.Ask.SignIn = annsAccount
	advance(r, 10*time.Second)
	block(r, annsAccount)
	r.Must(OutageBody(ann, bob))
	wantBlocked(t, r.Do(RenewalBody(own[0].ID, own[0].HandleHash[:])))
	r.Must(CheckInBody(own[1].ID, own[1].HandleHash[:]))
	seatMs := func() uint64 {
		return r.State.Metered(r.State.ContractNamed("acme"), base.MonthOf(r.Now), r.Now)[0].SeatMs
	}
	before := seatMs()
	ann.Reloaded, bob.Reloaded = true, true
	Equal(t, "the changes", len(r.Must(OutageBody(ann, bob)).SeatChanges), 0)
	Equal(t, "the seat time", seatMs(), before)
}

// R4, R7: a sign-in is shown only as its owner's data. It can't be erased while a block would need it.
func TestSignInIsPersonalData(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	hasName := func(x any) bool { return bytes.Contains(fmt.Append(nil, x), []byte(annsAccount)) }
	Equal(t, "the name in a lease", hasName(asAnn(r, AtLyon, smithAsks(5)).GetLease()), false)
	Equal(t, "the name in a ticket", hasName(asAnn(r, "", smithAsks(1)).GetTicket()), false)
	Equal(t, "the name in a list", hasName(r.State.Leases(leases.LeaseFilter{Limit: 9})), false)
	dataOf := func(name string) any { return r.State.View().RecordsAbout(trail.EraserOf([]string{name}, nil)) }
	Equal(t, "the name in the login's data", hasName(dataOf("asmith")), false)
	Equal(t, "the name in her data", bytes.Count(fmt.Append(nil, dataOf(annsAccount)), []byte(annsAccount)), 2)

	refusal := r.MustFail(refusals.PersonHasSeats, ForgetBody(annsAccount))
	Equal(t, "her seats", refusals.Fact(refusal, "leases").GetNumber()+refusals.Fact(refusal, "tickets").GetNumber(), 2)
	block(r, annsAccount)
	r.Must(ForgetBody(annsAccount))
	r.FinishErasure()
	wantUsed(r, 5) // the lease is only withdrawn
	snapshot := bytes.ToLower(SnapshotBytes(t, r.State.View()))
	Equal(t, "the name in a snapshot", bytes.Contains(snapshot, []byte(annsAccount)), false)
}

// R8, S2: an isolated node that knows the date extends a lease until then, and no further.
func TestScheduledBlockEndsExtensions(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	starts := r.Now.Add(10 * time.Minute)
	r.Must(BlockFromBody(annsAccount, starts))
	status := asAnn(r, AtLyon, smithAsks(1)).GetLease()
	Equal(t, "the end of the grace period", status.Anchor.UntilMs, starts.UnixMilli())
	extend := func(before time.Duration) *fsmpb.Outcome {
		now := starts.Add(-before)
		home := leases.ExtensionInput{Node: AtLyon, LeaseMs: r.LeaseMs(now), WallMs: now.UnixMilli()}
		o, _ := r.State.Extend(RenewalBody(1, Holder(1)).GetRenew(), home)
		return o
	}
	Equal(t, "the last extension", extend(20*time.Second).GetLease().GetLease().GetTtl(), 19)
	Equal(t, "an extension of less than a second", extend(time.Millisecond), nil)
	wantBlocked(t, extend(0))
}

// R8: replacing a borrow that was granted before the date was set gets no more seats beyond the date.
func TestEarlierBorrowDoesNotGrow(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	editPool(r, func(p *fsmpb.Pool) { p.Products[0].MaxCheckoutDays = 30 })
	borrow := func(count uint64) *fsmpb.LeaseStatus {
		body := smithAsks(count)
		body.GetCheckout().BorrowDays, body.GetCheckout().Fingerprint = 30, strings.Repeat("a", 64)
		return r.Must(body).GetLease()
	}
	first := borrow(1)
	starts := r.Now.Add(time.Hour)
	r.Must(BlockFromBody("asmith", starts))
	Equal(t, "the end of the same seat", borrow(1).EndsMs, first.EndsMs)
	Equal(t, "the end of more seats", borrow(2).EndsMs, starts.UnixMilli())
}

// R4, R8: a scheduled block starts although its name was erased, and the audit trail doesn't get the name back.
func TestScheduledBlockOutlastsErasure(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	r.Must(BlockFromBody("asmith", r.Now.Add(30*time.Second)))
	shown := r.State.View().RecordsAbout(trail.EraserOf([]string{"asmith"}, nil))
	Equal(t, "the date in their data", strings.Contains(fmt.Sprint(shown), "starts_ms"), true)
	r.Must(ForgetBody("asmith"))
	r.FinishErasure()
	r.Must(smithAsks(1))
	r.Now = r.Now.Add(30 * time.Second)
	started := r.Must(ExpireBody()).GetExpired().Blocked[0]
	Equal(t, "the ended leases", started.Leases, 1)
	Equal(t, "the name is erased", base.IsErased(started.User), true)
}

// D5, R8: a block that only a wrong clock has started is scheduled again, unlike one that was then made immediate.
func TestWrongClockStartsBlock(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	right, starts := r.Now, r.Now.AddDate(0, 1, 0)
	r.Must(BlockFromBody("asmith", starts))
	r.Must(BlockFromBody("bob", starts))
	r.JumpClock(starts)
	Equal(t, "the blocks that the first Expire leaves", r.State.BlocksDue.Keys.Len(), 1)
	r.Must(ExpireBody())
	block(r, "bob")
	r.SetClockBack(right)
	Equal(t, "bob is blocked", r.State.IsBlockedAtCustomer("", "bob"), true)
	r.Must(smithAsks(1))
	due, _ := r.State.NextBlockMs()
	Equal(t, "the date", due, starts.UnixMilli())
}
