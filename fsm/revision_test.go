package fsm_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// E4, D1: nodes decide by these checksums, so no build may compute others.
func TestRevisionsStayTheSame(t *testing.T) {
	r := NewBareReplica(t)
	r.Do(&fsmpb.Body{
		Kind: &fsmpb.Body_ChangeGroup{
			ChangeGroup: &fsmpb.ChangeGroup{Group: "lab", Replace: true, Add: &fsmpb.Members{Users: []string{"ann"}}},
		},
	})
	group, _ := MustRestore(t, SnapshotBytes(t, r.State.View())).View().Group("lab")
	five := base.Quantities{{Name: "primary", N: 5}}
	Equal(t, "revisions", fmt.Sprint(
		(&accounts.Instance{Serial: 1, Allocation: five, Site: "lyon", Note: "lab", DormantDays: 90, ActivatedMs: 7}).Revision(),
		(&accounts.Account{Serial: 1, Name: "ann", Area: "primary", LastLoginDayMs: 7}).Revision(),
		(&tokens.Token{ID: 1, MaxLeases: 2, MaxTickets: 3, LastUsedMs: 7}).Revision(),
		(&contracts.SiteQuota{Contract: "acme", Site: "lyon", Areas: five}).Revision(),
		(&notices.Webhook{Name: "ops", URL: "https://hooks.example/secret", ChangedMs: 5, DisabledMs: 7}).Revision(),
		base.DefaultSettings.Revision(), group.Revision(), fsm.AddressRevision("it@acme.example"),
		fsm.VendorRevision("north"),
	), "687659174897 857908507201 770543730863 594390156533 351715693391 616581495998 328521814089 502163374483 285700205825")
}

// E4: of two changes in one entry that are based on the same revision, only the first counts.
func TestTwoChangesOfOneRevision(t *testing.T) {
	r := NewBareReplica(t)
	r.Do(&fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.Revision4}}})
	warnAt := func(percent uint64) *fsmpb.Command {
		c := MustCommand(t, fmt.Sprint("warn-", percent), &fsmpb.Body{
			Kind: &fsmpb.Body_PutSettings{
				PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{WarnPercent: percent}},
			},
		})
		c.Expected = r.State.View().Settings().Revision()
		return c
	}
	outcomes, err := r.State.Apply(3, 1, MustEntry(t, 1, r.Now, warnAt(60), warnAt(70)))
	if err != nil {
		t.Fatal(err)
	}
	Equal(t, "refusals", outcomes[0].GetRefusal().GetCode()+"/"+outcomes[1].GetRefusal().GetCode(),
		"/"+string(refusals.ChangedMeanwhile))
	Equal(t, "the setting", r.State.View().Settings().WarnPercent, 60)
}

// Earlier releases reject the task slurm, so a cluster must not create such a token while one of them is a member.
func TestSlurmTokenNeedsNewRules(t *testing.T) {
	create := TokenBody("slurm", roles.Auditor, &fsmpb.TokenScope{Only: roles.OnlySlurm})
	Equal(t, "the rules that it needs", fsm.RulesFor(create), rules.Revision7)
	Equal(t, "refusal", NewBareReplica(t).Do(create).GetRefusal().GetCode(), "")
}

// R1, R4: a person's role survives a restart, and ends when they are forgotten.
func TestRoleOfAPerson(t *testing.T) {
	r := NewBareReplica(t)
	give := &fsmpb.Body{
		Kind: &fsmpb.Body_CreateToken{
			CreateToken: &fsmpb.CreateToken{Name: "desk", Role: string(roles.Auditor), Person: "Ann@acme.example"},
		},
	}
	Equal(t, "refusal", r.Do(give).GetRefusal().GetCode(), "")
	Equal(t, "the rules that it needs", fsm.RulesFor(give), rules.Revision4)
	r.State = MustRestore(t, SnapshotBytes(t, r.State.View()))
	Equal(t, "role", r.State.TokenOfPerson("ann@ACME.example").Role, roles.Auditor)
	Equal(t, "second role", r.Do(give).GetRefusal().GetCode(), string(refusals.PersonHasRole))
	r.Do(ForgetBody("ann@acme.example"))
	Equal(t, "people with a role", r.State.PersonTokens.Len()+r.State.TokenTable.Len(), 0)
	CheckState(t, r.State)
}

// A cluster founded by the first builds keeps their rules until it adopts newer ones, or accepts a
// command that needs them.
func TestRulesAreAdopted(t *testing.T) {
	founding := InitialiseBody()
	founding.GetInitialise().Rules = 0
	full := NewContract("full", 1, PrimaryUsers(1))
	full.TrialDays = 30
	taking := ContractBody(MustSign(t, full, VendorKey))
	taking.GetPutContract().Rules = 1
	denied := ContractBody("licet-contract-v2.x.y.z")
	denied.GetPutContract().Rules = 1
	for what, adopts := range map[string]*fsmpb.Body{
		"by itself":         {Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: 1}}},
		"by what takes it":  taking,
		"but not if denied": denied,
	} {
		r := &Replica{T: t, State: fsm.New(), Now: Epoch}
		r.Must(founding)
		c := NewContract("acme", 1, nil)
		c.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 10}}
		r.Must(ContractBody(MustSign(t, c, VendorKey)))
		r.Must(PoolBody(&fsmpb.Pool{
			Name: "desk", Contract: "acme", Size: 1, QueueLimit: 9, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		}, true))
		r.Must(ActivatePoolBody("desk", true))
		r.MustFail(refusals.DocumentInvalid, ContractBody(MustSign(t, full, VendorKey)))
		ask := DeskCheckout()
		ask.Queue = true
		asked := func() uint64 { return r.Must(CheckoutBody(ask)).GetTicket().GetTicket().GetId() }
		asked()
		if first := asked(); first != 1 || asked() != first {
			t.Errorf("%s: by the first rules a user has one ticket", what)
		}
		if o := r.Do(adopts); (o.Refusal != nil) != (what == "but not if denied") {
			t.Errorf("%s: got %v, want an error only if denied", what, o)
		}
		want := uint64(2)
		if what == "but not if denied" {
			want = 1
		}
		if got := asked(); got != want {
			t.Errorf("%s: ticket %d instead of %d", what, got, want)
		}
		CheckRestored(t, r.State)
	}
	if _, err := fsm.DecodeBody(mustMarshal(&fsmpb.Body{
		Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.Newest + 1}},
	})); err == nil {
		t.Error("rules that this build lacks are adopted")
	}
}
