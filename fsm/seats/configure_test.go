package seats_test

import (
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// G1: the state between two steps has no effect on the queue.
func TestConfigureServesQueuesLast(t *testing.T) {
	allowed := &fsmpb.Restriction{IncludeGroups: []string{"day", "night"}}
	r := SmallReplica(t, &fsmpb.Pool{Name: "lab", Size: 1})
	r.SetRules(rules.Newest)
	pool := store.Clone(r.State.PoolDefinition("lab").Pool)
	pool.Restriction = allowed
	define := func(groups ...*fsmpb.ChangeGroup) *fsmpb.Outcome {
		return r.Must(fsm.BodyOf(&fsmpb.Configure{Groups: groups, Pools: []*fsmpb.PoolConfiguration{{Pool: pool}}}))
	}
	define(groupOf("day", "a", "b", "c", "d"), groupOf("night"))
	for user := range byte(4) {
		r.Take("lab", user, 1)
	}

	// B leaves, and C changes shifts. If the tickets were served after each step, C would be dropped too.
	pool.Size = 2
	o := define(groupOf("day", "a", "d"), groupOf("night", "c"))
	Equal(t, "dropped tickets", o.GetConfigured().TicketsTotal, 1)
	r.WantOffered(2, true)
	r.WantOffered(3, false)
}

func groupOf(name string, users ...string) *fsmpb.ChangeGroup {
	return &fsmpb.ChangeGroup{Group: name, Add: &fsmpb.Members{Users: users}, Replace: true}
}
