package accounts_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func instanceOf(name string, users uint64) *fsmpb.InstanceConfiguration {
	return &fsmpb.InstanceConfiguration{Contract: "themis", Name: name, Allocation: Primary(users)}
}

// G1, I9
func TestConfigureDividesNamedUsers(t *testing.T) {
	r := ThemisReplica(t) // 15, 10 and 5 of 30
	r.SetRules(rules.Newest)
	allocations := func(list ...*fsmpb.InstanceConfiguration) (text string) {
		r.Must(fsm.BodyOf(&fsmpb.Configure{Instances: list}))
		for _, i := range r.State.ListedInstances() {
			text += fmt.Sprint(i.Allocation.Get("primary"), " ")
		}
		return text
	}
	rest := &fsmpb.InstanceConfiguration{Contract: "themis", Name: "bordeaux", Follow: []string{"primary"}}

	Equal(t, "exchange", allocations(instanceOf("paris", 15), instanceOf("bordeaux", 5)), "5 10 15 ")
	Equal(t, "the rest grows", allocations(rest, instanceOf("paris", 1)), "19 10 1 ")
	Equal(t, "the rest shrinks", allocations(instanceOf("nice", 7), rest), "12 10 1 7 ")
	r.MustFail(refusals.ContractExhausted,
		fsm.BodyOf(&fsmpb.Configure{Instances: []*fsmpb.InstanceConfiguration{instanceOf("nice", 8)}}))
}

// G1, I9, P8: an instance that takes the rest stays within its site's quota, and keeps the areas that it has gained.
func TestConfigureAnOnlyInstance(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 10)
	apply := func(d *fsmpb.InstanceConfiguration) string {
		d.Contract, d.Name, d.Site = "a", "wiki", "lyon"
		w.Must(fsm.BodyOf(&fsmpb.Configure{Instances: []*fsmpb.InstanceConfiguration{d}}))
		return fmt.Sprint(w.status(1).Allocation, w.State.FollowedAreas(w.State.InstanceNamed("a", "wiki")))
	}
	rest := func() *fsmpb.InstanceConfiguration { return &fsmpb.InstanceConfiguration{Follow: []string{"primary"}} }
	Expect(t, "all", apply(rest()), "[{primary 10}] [primary]")

	w.buy("a", 2, 10, func(c *signed.Contract) { c.Users["extranet"] = 3 })
	Expect(t, "with a new area", apply(rest()), "[{extranet 3} {primary 10}] [extranet primary]")
	Expect(t, "a number", apply(&fsmpb.InstanceConfiguration{Allocation: Primary(4)}), "[{extranet 0} {primary 4}] []")

	w.Must(SiteQuotaBody(&fsmpb.ShareRecord{Contract: "a", Site: "lyon", Areas: Primary(7)}))
	Expect(t, "within a quota", apply(rest()), "[{extranet 0} {primary 7}] []")
	w.Must(SiteQuotaBody(&fsmpb.ShareRecord{Contract: "a", Site: "lyon", Areas: Primary(10)}))
	Expect(t, "up to a quota", apply(rest()), "[{extranet 0} {primary 10}] [primary]")

	w.Must(InstanceBody("a", "second", Primary(0)))
	Expect(t, "beside another instance", apply(rest()), "[{extranet 0} {primary 10}] []")
}
