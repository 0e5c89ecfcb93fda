package seats_test

import (
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// administer draws one of the rarer commands that touch many rows at once.
func (m *mixedRun) administer(t *rapid.T) {
	switch Pick(t, "what", "group", "move", "group", "forget", "dark", "clock", "restore", "group", "price", "suspend",
		"resume", "resume", "apply", "block", "unblock", "schedule", "schedule", "domain", "domain", "rename") {
	case "domain":
		domain := new(Pick(t, "login domain", "x.org", "z.org", ""))
		if OneIn(t, 3, "of the customer") {
			m.step(CustomerBody(&fsmpb.ChangeCustomer{Customer: "ACME", LoginDomain: domain}))
		} else {
			m.step(LoginDomainBody(*domain))
		}
	case "rename":
		people := rapid.Permutation([]string{"ann@x.org", "bob", "ann", "dan@x.org"}).Draw(t, "old and new name")
		m.step(RenamePersonBody(&fsmpb.RenamePerson{
			User: people[0], NewName: people[1], Customer: Pick(t, "customer", "", "ACME"), SamePerson: true,
		}))
	case "schedule":
		wait := Pick(t, "wait", 0, time.Millisecond, 30*time.Second, 10*time.Minute, 36*time.Hour)
		m.step(BlockFromBody(Pick(t, "person", "ann@x.org", "bob"), m.Now.Add(wait)))
	case "block":
		m.step(BlockPersonBody(&fsmpb.BlockPerson{User: Pick(t, "person", "ann@x.org", "bob")}))
	case "unblock":
		m.step(BlockPersonBody(&fsmpb.BlockPerson{User: Pick(t, "person", "ann@x.org", "bob"), Lift: true}))
	case "apply":
		m.applyPools(t)
	case "suspend":
		m.step(CustomerBody(&fsmpb.ChangeCustomer{Customer: "ACME", State: uint32(contracts.Suspended)}))
	case "resume":
		m.step(CustomerBody(&fsmpb.ChangeCustomer{Customer: "ACME", State: uint32(contracts.Active)}))
	case "price":
		price := PriceBody(Pick(t, "product", "cad", "solver"), Pick[uint64](t, "cents", 0, 420001))
		if m.State.HasRule(rules.BillsKeepTheirTerms) {
			price.GetPutSettings().FromMs = Pick[int64](t, "from", 0, 1, base.MaxDateMs)
		}
		m.step(price)
		if m.State.HasRule(rules.GroupsCanBeDepartments) {
			m.step(DepartmentsBody(Pick(t, "departments", "", "design, dept-*", "a;b")))
		}
	case "move":
		pools := rapid.Permutation([]string{"p0", "p1"}).Draw(t, "from and to")
		move := &fsmpb.MoveSeats{
			Product: Pick(t, "product", "cad", "solver"),
			Moves:   []*fsmpb.SeatMove{{From: pools[0], To: pools[1], Seats: 1}},
		}
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_MoveSeats{MoveSeats: move}})
	case "forget":
		m.step(ForgetBody(Pick(t, "person", "ann@x.org", "bob", "ann", "dan@x.org")))
	case "dark":
		m.step(SiteDownBody(Pick(t, "site or node", "lyon", "paris", "p1")))
	case "clock":
		m.Now = Epoch
		m.step(SetClockBody(false))
	case "restore":
		for _, body := range RestoreCommands(t, m.State) {
			m.step(body)
		}
	default:
		change := WorldOf(t, m.Now).GroupChange()
		change.Customer = Pick(t, "whose", "", "ACME")
		m.step(ChangeGroupBody(change))
	}
}

// tryRestore restores an earlier state beside the run. Its counts must be right, and no lease that has ended in a
// working pool may come back (K14).
func (m *mixedRun) tryRestore(t *rapid.T) {
	backup, present := m.backup, m.State.View()
	m.backup = present
	if backup == nil || !present.HasRule(rules.HoldersLearnOfRestores) {
		return
	}
	s := backup.Fork()
	r := fsm.Restoration{Index: present.Index() + 1, NowMs: present.Now.WallMs, Actor: Actor, RequestID: "restore"}
	if err := s.TakeOverFrom(present, r); err != nil {
		t.Fatalf("want the cluster's own backup to be restored: %v", err)
	}
	CheckRestored(t, s)
	for _, l := range s.LeaseTable().Values() {
		_, stored := present.LeaseTable().Get(l.ID)
		use, exists := present.FindUse(l.PoolID)
		if !stored && !l.Borrow && !l.IsExternal() && exists && !present.PoolHasEnded(use.Pool) {
			t.Fatalf("the restore has brought lease %d back; want it to stay ended", l.ID)
		}
	}
	if present.HasRule(rules.RestoresKeepLeases) {
		checkKeptSeats(t, present, s.View())
	}
}

// checkKeptSeats checks that a restore keeps each lease that has home nodes, unless the lease's pool or its contracts
// differ in the backup (K14, S3).
func checkKeptSeats(t *rapid.T, present, restored *fsm.View) {
	for _, l := range present.LeaseTable().Values() {
		old := present.PoolByID(l.PoolID)
		p := restored.PoolDefinition(l.Pool)
		samePool := p != nil && p.ID == old.ID && slices.Equal(p.Contracts(), old.Contracts()) &&
			slices.EqualFunc(p.Seats, old.Seats, func(a, b *fsmpb.OwnSeat) bool { return a.Name == b.Name })
		if len(l.HomeNodes.GetAnchors()) == 0 || !samePool {
			continue
		}
		kept, ok := restored.LeaseTable().Get(l.ID)
		if !ok || len(kept.HomeNodes.GetAnchors()) != len(l.HomeNodes.Anchors) {
			t.Fatalf("the restore has freed lease %d, which %v may be extending", l.ID, l.HomeNodes.Anchors)
		}
	}
}
