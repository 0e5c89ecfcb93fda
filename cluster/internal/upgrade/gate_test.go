package upgrade_test

import (
	"crypto/ed25519"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/coretest"
	"github.com/licet/licet/cluster/internal/feature"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// An older voter holds back new commands. An older member that doesn't vote holds back only snapshots and rules.
func TestWhoHoldsBackWhat(t *testing.T) {
	for older, want := range map[string]struct{ commands, snapshotsAndRules bool }{
		"nobody": {}, "lyon": {true, true}, "replica": {false, true},
	} {
		c := coretest.New(t, coretest.Voter("lyon"), coretest.Nonvoter("replica"))
		initialise(t, c, rules.OldestServed)
		u := upgrade.New(c)
		var err error
		if u.Features, err = feature.Open(c.Options.DataDir, coretest.ID, "new"); err != nil {
			t.Fatal(err)
		}
		for _, id := range []string{"lyon", "replica"} {
			says := feature.OwnAnnouncement("new")
			if id == older {
				says = feature.Announcement{Version: "old", MaxSnapshotVersion: fsm.SnapshotVersion - 1}
			}
			if err := u.Features.Record(id, says, func(string) bool { return true }); err != nil {
				t.Fatal(err)
			}
		}
		if fault := u.Gate().
			CheckAllFeatures(); (fault != nil) != want.commands ||
			fault != nil && !strings.Contains(fault.Error(), older) {
			t.Errorf("%s is older, and commands get: %v", older, fault)
		}
		if err := u.CheckSnapshotFormat(); (err != nil) != want.snapshotsAndRules {
			t.Errorf("%s is older, and snapshots get: %v", older, err)
		}
		adopt := fsm.BodyOf(&fsmpb.AdoptRules{Rules: rules.Newest})
		if fault := u.Admit(u.Gate(), c.View(), adopt); (fault != nil) != want.snapshotsAndRules {
			t.Errorf("%s is older, and finalising gets: %v", older, fault)
		}
		if u.IsReadyToFinalise(c.View()) == want.snapshotsAndRules {
			t.Errorf("%s is older, and new rules may be adopted: %v", older, want.snapshotsAndRules)
		}
	}
}

func initialise(t *testing.T, c *core.Core, revision uint32) {
	t.Helper()
	key := make([]byte, ed25519.PublicKeySize)
	body := fsm.BodyOf(&fsmpb.Initialise{ClusterId: "c", SigningKey: key, Rules: revision})
	command, err := fsm.NewCommand("", "", body)
	if err != nil {
		t.Fatal(err)
	}
	entry, err := fsm.EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: 1, Commands: []*fsmpb.Command{command}})
	if err != nil {
		t.Fatal(err)
	}
	c.Replica.Apply(&raft.Log{Index: 2, Term: 1, Data: entry})
	if got := c.View().Rules(); got != revision {
		t.Fatalf("the state has revision %d, want %d", got, revision)
	}
}
