package fsm_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/trail"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// goldenBlocks is part of goldenLog; never change it.
func goldenBlocks() []goldenEntry {
	return []goldenEntry{
		{"block_person", 0, BlockPersonBody(&fsmpb.BlockPerson{User: "ann", Users: []string{"anne"}})},
		{"block_person", 0, BlockPersonBody(&fsmpb.BlockPerson{User: "bob@example.org"})},
		{"block_person", 0, BlockPersonBody(&fsmpb.BlockPerson{User: "bob@example.org", Lift: true})},
	}
}

// goldenScheduledBlocks is part of goldenLog; never change it.
func goldenScheduledBlocks() []goldenEntry {
	return []goldenEntry{
		{"block_person", 0, BlockFromBody("eve@example.org", Epoch.AddDate(10, 0, 0))},
		{"expire", 10 * 366 * 24 * time.Hour, ExpireBody()},
	}
}

func goldenPeople() []goldenEntry {
	forget := ForgetBody("max")
	forget.GetForgetPerson().RuleNames = [][]byte{trail.RuleMark("cad-max")}
	return []goldenEntry{
		{"put_settings", 0, LoginDomainBody("example.org")},
		{"rename_person", 0, RenamePersonBody(&fsmpb.RenamePerson{User: "eve", NewName: "eva"})},
		{"forget_person", 0, forget},
	}
}

// R7.
func TestBlocksAreBounded(t *testing.T) {
	pool := SeatPool("p0", 2, &fsmpb.PoolProduct{Name: "f"})
	for _, limit := range []int{2000, 100_000} {
		r := SmallReplica(t, pool)
		customer := map[int]string{2000: r.State.CustomerOf(pool.Contract)}[limit]
		for i := range limit - 1 {
			r.Accounts().SetBlock(&fsmpb.BlockRecord{Customer: customer, Hash: person.Hash(fmt.Sprint(i))})
		}
		block := func(user string, spellings int) *fsmpb.Body {
			users := slices.Repeat([]string{user}, spellings)
			return BlockPersonBody(&fsmpb.BlockPerson{User: user, Users: users, Customer: customer})
		}
		r.MustFail(refusals.Invalid, block("ann", 17))
		r.Do(block("ann", 16))
		r.MustFail(refusals.BlockLimitReached, block("bob", 0))
		r.Do(block("ann", 0))
		Equal(t, "blocks", r.State.BlockTable.Len(), limit)
	}
}

// R7, W1.
func TestWhomABlockMatches(t *testing.T) {
	for _, x := range []struct {
		blocked, loginDomain, user string
		want                       bool
	}{
		{"zoe@x.org", "", "ZOE@X.org", true},
		{"zoe@x.org", "", "zoe", true},
		{"zoe@x.org", "", "zoe@y.org", false},
		{"zoe@x.org", "", "zoey", false},
		{"zoe@x.org", "x.org", "zoe", true},
		{"zoe@x.org", "y.org", "zoe", false},
		{"zoe@x.org", "y.org", "zoe@x.org", true},
		{"zoe", "", "zoe@y.org", true},
		{"zoe", "x.org", "zoe@x.org", true},
		{"zoe", "x.org", "zoe@y.org", false},
	} {
		r := SmallReplica(t, SeatPool("p0", 2, &fsmpb.PoolProduct{Name: "f"}))
		r.Do(BlockPersonBody(&fsmpb.BlockPerson{User: x.blocked}))
		Equal(t, fmt.Sprint(x), r.State.IsBlockedInPool(&fsmpb.Pool{LoginDomain: x.loginDomain}, x.user), x.want)
	}
}
