package health

import (
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// N1: who has two accounts, and who is both included and excluded, is named with the command that mends it.
func TestDoctorOfTwoSpellings(t *testing.T) {
	const poolsPage = "/v1/pools?attention=true&limit=1000"
	account := func(name string) apiv1.Account {
		return apiv1.Account{Serial: 7, Name: name, Area: "primary", State: apiv1.AccountStateActive}
	}
	login, address := account("kim"), account("kim@acme.example")
	login.SameAs, address.SameAs = address.Name, login.Name
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = commandtest.JSONHandler(map[string]string{
		"/v1/status": encoded(t, statusOf("lyon", "leader", "lyon", 5000, "a")), "/v1/cluster/members": `{"leader":"lyon","members":[]}`,
		"/v1/instances?limit=1000": encoded(t, apiv1.InstanceList{Instances: []apiv1.Instance{{Serial: 7, Name: "crm"}}}),
		"/v1/instances/7/accounts?limit=1000": encoded(t, apiv1.AccountList{
			Accounts: []apiv1.Account{account("ann"), account("chloe\u0301"), account("jörg"), login, address},
			Next:     "jörg",
		}),
		"/v1/instances/7/accounts?after=j%C3%B6rg&limit=1000": encoded(t, apiv1.AccountList{
			Accounts: []apiv1.Account{account("chloé"), account("o'neil"), account("o’neil"), account("O’Neil")},
		}),
		poolsPage: encoded(t, apiv1.PoolList{Pools: []apiv1.Pool{{Definition: apiv1.PoolDefinition{
			Limits: []apiv1.SeatLimit{{Groups: apiv1.Entries{"managers"}}},
			Name:   "design", Restriction: &apiv1.Restriction{
				IncludeEmails: apiv1.Entries{"ann@acme.example", "CHLOÉ@acme.example"},
				ExcludeEmails: apiv1.Entries{"bob@acme.example"},
			},
			Products: map[string]apiv1.PoolProduct{
				"cad": {
					Restriction: &apiv1.Restriction{
						IncludeEmails: apiv1.Entries{"jÖrg@acme.example"},
						ExcludeEmails: apiv1.Entries{"jörg@acme.example"},
					},
				},
			},
		}}}}),
	})
	got := run(t, commandtest.EnvironFor(f.Server), "doctor")
	for _, want := range []string{
		"warn  names         instance 7 (crm) has 2 named users for the same person: chloe\u0301 (primary, active), chloé (primary, active)\n      next: Merge them into one named user with one license: `licet account rename 7 chloé chloé --merge`.",
		`next: Merge them into one named user with one license: ` + "`" +
			`licet account rename 7 'o'\''neil' 'o'\''neil' --merge` + "` (2 times).",
		"`licet account rename 7 kim kim@acme.example --merge`.",
		"warn  groups        pool design trusts the groups that clients send, so anybody can claim to be in these groups: managers\n",
		"warn  names         product cad of pool design both includes and excludes the same user: jÖrg@acme.example and jörg@acme.example\n",
	} {
		if !strings.Contains(got.Out, want) {
			t.Errorf("%q is not in\n%s", want, got.Out)
		}
	}
	if strings.Count(got.Out, "  names  ") != 4 {
		t.Errorf("others are warned of:\n%s", got.Out)
	}
}
