package api_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/e2e/seed"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/testsupport/fsmtest"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

var configurations = flag.Int("configurations", 25, "how many random configurations to export")

// randomContracts loads the same random contracts into each cluster: three for seats, and two for named users.
func randomContracts(t *testing.T, w seatmix.World, clusters ...*repository) {
	t.Helper()
	seat := seatmix.Pick(w.Dice, "seat", seatmix.Seats...)
	for _, id := range w.Contracts {
		document := fsmtest.MustSign(t, w.Contract(id, seat), vendorKey)
		for _, r := range clusters {
			r.node.propose(t, fsmtest.ContractBody(document))
		}
	}
	for _, r := range clusters {
		for _, id := range []string{"wiki", "crm"} {
			r.putContract(id, 1, map[string]uint64{"primary": 6, "extranet": 2},
				func(c *signed.Contract) { c.Application = id })
		}
	}
}

// randomCommand draws one of the single commands with which administrators change a cluster. It may be refused.
func randomCommand(w seatmix.World, v *fsm.View) proto.Message {
	pick := func(values ...string) string { return seatmix.Pick(w.Dice, "text", values...) }
	number := func(values ...uint64) uint64 { return seatmix.Pick(w.Dice, "number", values...) }
	pool, site, serial := pick("p0", "p1", "P1", "p2"), pick("", "lyon", "paris"), number(1, 2, 3)
	users := fsmtest.Areas(map[string]uint64{"primary": number(6, 3, 0, 1), pick("extranet", "primary"): number(2, 1)})

	switch pick("pool", "pool", "pool", "pool", "resources", "activate", "activate", "activate", "group", "group",
		"instance", "resize", "dormancy", "quota", "token", "token", "limit", "revoke", "webhook", "settings",
		"price") {
	case "pool":
		if old := v.PoolDefinition(pool); old != nil && old.GetFollow() {
			// If it stopped following, it could keep a size that no new pool can have.
			return &fsmpb.DeletePool{Pool: pool}
		}
		p := w.Pool(pool, seatmix.Settings)
		p.Site, p.Note = site, pick("", `for "R&D": #1`, "007")
		return &fsmpb.PutPool{Pool: p, Create: v.PoolDefinition(pool) == nil}
	case "resources":
		p := w.ResourcePool("rigs")
		for _, resource := range p.Seats {
			resource.OutOfService = nil // a fault is not configuration
		}
		return &fsmpb.PutPool{Pool: p, Create: v.PoolDefinition("rigs") == nil}
	case "activate":
		return &fsmpb.ActivatePool{Pool: pool, Active: !w.OneIn(8, "off")}
	case "group":
		return &fsmpb.ChangeGroup{
			Group: pick("eng", "ops", "équipe r&d", "no"), Replace: true,
			Add: seatmix.Pick(w.Dice, "members", append(seatmix.Members, nil)...),
		}
	case "instance":
		return &fsmpb.CreateInstance{Contract: pick("wiki", "crm"), Name: pick("a", "b"), Allocation: users, Site: site}
	case "resize":
		return &fsmpb.ResizeInstance{Serial: serial, Allocation: users, Note: new(pick("", "true"))}
	case "dormancy":
		return &fsmpb.PutDormancyRule{Serial: serial, Days: 90}
	case "quota":
		return &fsmpb.PutShare{Share: seatmix.Pick(w.Dice, "quota",
			&fsmpb.ShareRecord{Contract: "wiki", Site: "lyon", Areas: users},
			&fsmpb.ShareRecord{Contract: "a", Site: "paris", Products: []*fsmpb.Quantity{{Name: "cad", N: 2}}})}
	}
	return randomClusterWideCommand(w, pool, serial)
}

func randomClusterWideCommand(w seatmix.World, pool string, id uint64) proto.Message {
	name := seatmix.Pick(w.Dice, "name", "desktops", "ci", "1")
	token := func(role string, scope *fsmpb.TokenScope) *fsmpb.CreateToken {
		return &fsmpb.CreateToken{
			Name: name, Role: role, Scope: scope, Hash: fsmtest.Holder(1),
			ExpiryMs: seatmix.Pick(w.Dice, "expiry", 0, w.Now.Add(100*time.Hour+time.Millisecond).UnixMilli()),
		}
	}
	return seatmix.Pick[proto.Message](w.Dice, "command",
		token("client", &fsmpb.TokenScope{Pools: []string{pool}, User: "ann", Groups: []string{"ops", "eng"}}),
		token("client", &fsmpb.TokenScope{Pools: []string{"first:*"}}),
		token("instance", &fsmpb.TokenScope{Instance: id, ReadOnly: true}),
		token("auditor", &fsmpb.TokenScope{Only: "reports", Site: "lyon", Names: true}),
		token("vendor", nil),
		&fsmpb.CreateToken{Name: name, Role: "operator", Person: name + "@x.org"},
		&fsmpb.LimitToken{Token: id, MaxLeases: new(id), MaxHeadStart: new(uint32(90))},
		&fsmpb.RevokeToken{Token: id},
		&fsmpb.DeletePool{Pool: pool},
		&fsmpb.PutWebhook{Name: "ops", Url: "https://hooks.example/hidden", Kinds: []string{"node_lost"}[:id%2]},
		&fsmpb.PutSettings{Settings: &fsmpb.Settings{
			UsageHours: 25 * id, JobWaitMinutes: new(id - 1), Currency: new("€"),
		}},
		&fsmpb.PutSettings{Settings: &fsmpb.Settings{LoginDomain: new("x.org"), RequestBytes: 1<<20 + id}},
		&fsmpb.PutSettings{Settings: &fsmpb.Settings{Prices: []*fsmpb.Quantity{{Name: "cad", N: id - 1}}}})
}

// answersTo sends checkouts to a copy of a cluster, and returns what each of them got.
func answersTo(t *testing.T, r *repository, checkouts []*fsmpb.Checkout) (answers []string) {
	t.Helper()
	s := r.node.view().Fork()
	for i, ask := range checkouts {
		body := fsmtest.CheckoutBody(proto.CloneOf(ask))
		o := s.Step(fsmtest.MustCommand(t, fmt.Sprint("checkout-", i), body), body)
		answers = append(answers, fmt.Sprintf("%s %s %d: %T %s", ask.Pool, ask.Product, ask.Count, o.Result,
			o.Refusal.GetCode()))
	}
	return answers
}

// dividesAlike reports whether each contract supplies the same seats to the pools of two clusters. That is not
// configuration: a pool keeps what it has, even above a later quota, if another division would do too (rules P8, U5).
func dividesAlike(t *testing.T, a, b *fsm.View) bool {
	t.Helper()
	for _, p := range a.PoolDefinitions() {
		if !proto.Equal(p.Stock, b.PoolDefinition(p.Name).Stock) {
			hasChoice := func(p *pools.Pool) bool {
				return len(p.MoreContracts) > 0 || a.HasSiteQuota(p.Contract, p.Site)
			}
			if !slices.ContainsFunc(a.PoolDefinitions(), hasChoice) {
				t.Errorf("pool %s has other seats, although there is only one way to divide them", p.Name)
			}
			return false
		}
	}
	return true
}

// copyRandomCluster sets up a cluster with single commands, and an empty one with its files.
func copyRandomCluster(t *testing.T, w seatmix.World) (production, staging *repository) {
	t.Helper()
	production = newRepository(newFixture(t))
	staging = newRepository(newFixture(t)).with("LICET_WEBHOOK_OPS", "https://hooks.example/staging")
	randomContracts(t, w, production, staging)
	for range 50 {
		production.node.propose(t, fsm.BodyOf(randomCommand(w, production.node.view())))
	}
	// A following pool may be able to gain a contract that another has given up, but waits for a purchase.
	for _, r := range []*repository{production, staging} {
		r.putContract("last", 1, someUsers, func(c *signed.Contract) { c.Customer = "ACME" })
	}

	production.run(0, "export")
	wantText(t, production.run(0, "diff"), equal)
	withFiles := *staging
	withFiles.dir = production.dir
	withFiles.apply()
	wantText(t, withFiles.apply(), equal)
	return production, staging
}

// G1: the files of a random cluster give an empty one the same files, and the same answers to checkouts.
func TestExportedConfigurationsApplyElsewhere(t *testing.T) {
	if testing.Short() {
		t.Skip("long: needs many random clusters")
	}
	var compared, granted int
	for history := range *configurations {
		t.Run(fmt.Sprint(history), func(t *testing.T) {
			random := seed.Rand(t.Name())
			dice := func(_ string, n int) int { return random.IntN(n) }
			w := seatmix.World{Dice: dice, Now: epoch, Contracts: []string{"a", "b", "c"}}
			production, staging := copyRandomCluster(t, w)
			staging.run(0, "export")
			fsmtest.Equal(t, "files",
				strings.Split(contentsOf(t, staging.dir), "\n"), strings.Split(contentsOf(t, production.dir), "\n"))
			if !dividesAlike(t, production.node.view(), staging.node.view()) {
				return
			}

			var checkouts []*fsmpb.Checkout
			for pools := production.node.view().PoolDefinitions(); len(pools) > 0 && len(checkouts) < 40; {
				ask := w.Checkout(seatmix.Pick(w.Dice, "pool", pools...).Pool)
				ask.Holder = fsmtest.Holder(1)
				checkouts = append(checkouts, ask)
			}
			want := answersTo(t, production, checkouts)
			fsmtest.Equal(t, "answers", answersTo(t, staging, checkouts), want)
			compared++
			granted += strings.Count(strings.Join(want, " "), "Lease")
		})
	}

	t.Logf("compared the answers of %d configurations, which granted %d leases", compared, granted)
	if compared < *configurations/2 || granted < compared {
		t.Error("that is too few")
	}
}
