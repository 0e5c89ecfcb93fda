package seats_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// stateForGroups returns an empty state that follows a revision of the rules.
func stateForGroups(revision uint32) *seats.State {
	t := fsm.New()
	t.Meta = &base.Meta{Rules: revision, Settings: base.DefaultSettings}
	return seats.NewState(&t.Tables, &t.Current)
}

func manyNames(format string, n int) (list []string) {
	for i := range n {
		list = append(list, fmt.Sprintf(format, i/256, i%256))
	}
	return list
}

// W2: each bound of groups is reached, and one more is refused.
func TestGroupsAreBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it fills all groups")
	}
	t.Parallel()
	checkGroupBounds(t, rules.Revision8, 10_000, 500_000)
	checkGroupBounds(t, rules.Revision9, 100_000, 2_000_000)
}

func checkGroupBounds(t *testing.T, revision uint32, members, allMembers int) {
	s := stateForGroups(revision)
	change := func(cmd *fsmpb.ChangeGroup, refused string) {
		t.Helper()
		_, refusal := s.ChangeGroup(cmd)
		if (refusal == nil) != (refused == "") ||
			refusal != nil && !strings.Contains(refusals.Detail(refusal), refused) {
			t.Fatalf("%s: %v, want %q", cmd.Group, refusal, refused)
		}
	}
	set := func(name string, m *fsmpb.Members) *fsmpb.ChangeGroup {
		return &fsmpb.ChangeGroup{Group: name, Add: m, Replace: true}
	}
	full, one := &fsmpb.Members{Users: manyNames("u%03d.%03d", members)}, &fsmpb.Members{Machines: []string{"h"}}
	change(set("g0", &fsmpb.Members{Networks: manyNames("10.%d.%d.0/24", plain.MaxEntries+1)}),
		"1001 networks of one group")
	for i := range allMembers / members {
		change(set(fmt.Sprint("g", i), full), "")
	}
	change(&fsmpb.ChangeGroup{Group: "g0", Add: one}, fmt.Sprint(members+1, " members of one group"))
	change(set("more", one), fmt.Sprint(allMembers+1, " members of all groups"))
	change(&fsmpb.ChangeGroup{Group: "g0", Delete: true}, "")
	for s.GroupTable.Len() < groups.MaxGroups {
		change(set(fmt.Sprint("h", s.GroupTable.Len()), one), "")
	}
	change(set("more", one), "5001 groups")
}

// M3: no name sorts among the groups of customers, where a list of the cluster's groups ends.
func TestGroupsWithAnyNameAreListed(t *testing.T) {
	t.Parallel()
	s := stateForGroups(rules.Newest)
	for _, name := range []string{"équipe", "~old", "CAD Users"} {
		cmd := &fsmpb.ChangeGroup{Group: name, Replace: true, Add: &fsmpb.Members{Users: []string{"ann"}}}
		if _, refusal := s.ChangeGroup(cmd); refusal != nil {
			t.Fatal(refusals.Detail(refusal))
		}
	}
	groups.NewState(s.GroupTables(), s.Current).SetGroup(&fsmpb.GroupRecord{Name: "own", Customer: "acme"})
	if got := len(s.CustomerGroups("", "", 9)); got != 3 {
		t.Errorf("the cluster lists %d groups, want 3", got)
	}
}
