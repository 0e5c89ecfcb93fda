package accounts_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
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
