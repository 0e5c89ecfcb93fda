package seats_test

import (
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// S4, S5, V8: each action names the seats that it frees too early, and no others.
func TestActionsNameTheirRisks(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	takeVia(r, AtLyon, 1, 2)
	takeVia(r, AtParis, 2, 1)
	lab := ResourcePoolBody("lab", 1, true)
	lab.GetPutPool().Pool.RideOut = 3600
	r.Must(lab)
	r.Must(ActivatePoolBody("lab", true))
	r.MustVia(AtLyon, OwnCheckout("lab", 1))
	revoke := func(id uint64, force bool) *fsmpb.Body {
		return &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: id, Force: force}}}
	}
	expireIn := func(d time.Duration) *fsmpb.Body {
		p := ridingPool("p")
		p.ValidUntilMs = r.Now.Add(d).UnixMilli()
		return PoolBody(p, false)
	}
	for name, c := range map[string]struct {
		body *fsmpb.Body
		want []string
	}{
		"revoking a running program":      {revoke(2, false), []string{"2:1@"}},
		"revoking at an isolated site":    {revoke(1, true), nil},
		"revoking a resource":             {revoke(3, false), nil},
		"revoking a resource by force":    {revoke(3, true), []string{"3:1@lyon"}},
		"deleting a pool":                 {deletePool("p"), []string{"2:1@"}},
		"ending a pool now":               {expireIn(time.Second), []string{"2:1@"}},
		"ending a pool tomorrow":          {expireIn(24 * time.Hour), nil},
		"blocking a user":                 {BlockPersonBody(&fsmpb.BlockPerson{User: "c"}), []string{"2:1@"}},
		"blocking a user who has no seat": {BlockPersonBody(&fsmpb.BlockPerson{User: "z"}), nil},
		"marking a site as down":          {SiteDownBody("lyon"), []string{"3:1@lyon", "1:2@lyon"}}, // longest first
	} {
		Equal(t, name, describeRisks(previewRisks(r, c.body)), c.want)
	}
}

// previewRisks returns the risks of a command's dry run while Lyon is isolated.
func previewRisks(r *Replica, body *fsmpb.Body) []leases.Risk {
	r.T.Helper()
	o, err := r.State.View().DryRun(MustCommand(r.T, "preview", body), r.Now.UnixMilli())
	if err != nil || o.Refusal != nil {
		r.T.Fatalf("the dry run fails: %v, %v", err, o.GetRefusal())
	}
	return leases.Risks(o.Risks, lyonIsIsolated)
}

// K15: a borrowed seat is at risk until its period ends.
func TestRevokedBorrowIsAtRiskUntilItsEnd(t *testing.T) {
	r := openLab(t)
	borrow, _ := activateLab(r, "ann")
	risks := previewRisks(r, &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: borrow.Id}}})
	if len(risks) != 1 || risks[0].UntilMs != borrow.EndsMs {
		t.Errorf("the risks are %+v; want one until %d", risks, borrow.EndsMs)
	}
}

// E1, S5: a retry names the same risks as the dry run and the first attempt, although the leases are gone.
func TestRetryNamesTheSameRisks(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	r.Take("p", 1, 2)
	want := []string{"1:2@"}
	Equal(t, "the dry run", describeRisks(previewRisks(r, deletePool("p"))), want)
	for _, attempt := range []string{"the first attempt", "the retry"} {
		o := r.Send("delete", deletePool("p"))
		Equal(t, attempt, describeRisks(leases.Risks(o.Risks, lyonIsIsolated)), want)
		r.Restart()
	}
}

// S5, S10: a site that is marked as down may have granted its standby seats.
func TestDryRunNamesStandbySeatsAtRisk(t *testing.T) {
	risks := previewRisks(standbyReplica(t), SiteDownBody("lyon"))
	Equal(t, "the risks", describeRisks(risks), []string{"1:1@lyon", "2:1@lyon", "3:1@lyon"})
}

// S5: an outcome names only so many leases, but its totals still leave out those of an isolated site.
func TestOutcomeSumsUpFurtherRisks(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	r.Revise(2, 1000, r.Now.AddDate(1, 0, 0))
	editPool(r, func(p *fsmpb.Pool) { p.Size = 1000 })
	for range 150 {
		takeVia(r, AtLyon, 1, 1)
		takeVia(r, AtParis, 2, 2)
	}
	o := r.Must(deletePool("p"))
	Equal(t, "the records", len(o.Risks), seats.MaxNamedRisks+2)
	var list, count uint64
	for _, risk := range leases.Risks(o.Risks, lyonIsIsolated) {
		list += risk.Leases
		count += risk.Seats
	}
	Equal(t, "the leases and seats at risk", []uint64{list, count}, []uint64{150, 300})
}

// R4: erasing a person also removes their name from the risks in the audit trail.
func TestErasureReachesRisks(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	takeVia(r, AtLyon, 1, 1)
	namesUser := func(risk *fsmpb.RiskRecord) bool { return risk.User == "b" || risk.Client == "h" }
	Equal(t, "named at first", slices.ContainsFunc(r.Must(SiteDownBody("lyon")).Risks, namesUser), true)
	rowNumber := r.State.Counters.LastAuditRow
	advance(r, time.Hour)
	r.Must(ForgetBody("b"))
	r.FinishErasure()
	row := r.State.WriteTable.Row(rowNumber)
	o, err := row.DecodeOutcome()
	if err != nil || len(o.Risks) != 1 || namesUser(o.Risks[0]) {
		t.Errorf("after the erasure, the row has the risks %v (error %v); want one without names", o.GetRisks(), err)
	}
}

// D1: nodes of earlier releases must reach the same outcome.
func TestEarlierRulesRecordNoRisks(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	r.Take("p", 1, 1)
	r.SetRules(rules.Revision7)
	Equal(t, "the records", len(r.Must(deletePool("p")).Risks), 0)
}
