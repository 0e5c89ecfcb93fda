package cluster_test

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/verify"
)

// flood proposes n writes at once, so that they share a few entries.
func flood(t *testing.T, list []*site, n int) {
	t.Helper()
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() {
			c, err := fsm.NewCommand("operator", ulid.Make().String(), createInstance(fmt.Sprintf("flood-%s", ulid.Make()), 1))
			if err == nil {
				_, err = list[i%len(list)].node.Propose(t.Context(), c)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
}

// sameFiles stops all nodes, and compares their audit files with each other and with the state.
func sameFiles(t *testing.T, list []*site) *verify.Summary {
	t.Helper()
	sameDigests(t, list)
	view := list[0].node.Status().View
	last, head, _ := view.Chain()
	var dirs []string
	for _, s := range list {
		s.stop()
		dirs = append(dirs, auditdir.Directory(s.options.DataDir))
	}
	sum, err := verify.All(dirs, &verify.TrustAnchors{Keys: view.SigningKeys()})
	if err != nil || sum.Damaged() || sum.FirstSeq != 1 {
		t.Fatalf("Verify returned %+v, %v; want an intact trail from entry 1", sum, err)
	}
	for _, r := range sum.Reports {
		if r.LastSeq != last || r.LastHashHex != fmt.Sprintf("%x", head) {
			t.Errorf(
				"%s ends with row %d and chain %s; the state with %d and %x",
				r.Dir,
				r.LastSeq,
				r.LastHashHex,
				last,
				head,
			)
		}
		if r.Certification == nil || r.Certification.LastSeq != last {
			t.Errorf("%s: a node that stops certifies its rows up to %d: %+v", r.Dir, last, r.Certification)
		}
	}
	return sum
}

func TestTrailIsTheSameOnAllNodesAfterFailover(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		for _, s := range list {
			s.options.TrailFileBytes = 8 << 10
			s.start()
		}
		oneCluster(t, list)
		list[0].propose(putContract(t, 1000))
		flood(t, list, 50)
		leader := leaderOf(t, list)
		leader.stop()
		var survivors []*site
		for _, s := range list {
			if s != leader {
				survivors = append(survivors, s)
			}
		}
		flood(t, survivors, 50)
		leader.start()
		flood(t, survivors, 20)
		sum := sameFiles(t, list)
		for _, r := range sum.Reports {
			if len(r.Gaps) > 0 || r.StoredEntries != r.LastSeq || r.LastSeq < 122 {
				t.Errorf("audit report is %+v, want at least 122 entries without gaps", r)
			}
		}
		// After a restart, all nodes continue their files without duplicate rows.
		for _, s := range list {
			s.start()
		}
		flood(t, list, 10)
		if sum := sameFiles(t, list); sum.Incomplete() || sum.LastSeq < 132 {
			t.Errorf("audit summary is %+v, want a complete trail of at least 132 entries", sum)
		}
	})
}

// R11: a node that catches up from a snapshot has a gap in its audit files, and fills it from the other nodes.
func TestGapAfterASnapshotIsFilled(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list, log := sites(t, 3), new(lines)
		for _, s := range list {
			s.options.SnapshotThreshold, s.options.TrailingLogs, s.options.SnapshotInterval = 5, 2, 50*time.Millisecond
			s.options.Log = hclog.New(&hclog.LoggerOptions{
				Name: s.options.ID, Level: hclog.Info, Output: log, IndependentLevels: true,
			})
			s.start()
		}
		oneCluster(t, list)
		list[0].propose(putContract(t, 10_000))
		lagging := list[2]
		if leaderOf(t, list) == lagging {
			if err := lagging.node.TransferLeadership(t.Context(), list[0].options.ID, byOperator); err != nil {
				t.Fatal(err)
			}
		}
		sameDigests(t, list)
		missed := lagging.node.Status().LastIndex + 1
		lagging.stop()
		list[0].propose(&fsmpb.Body{
			Kind: &fsmpb.Body_PutSettings{
				PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{RequestLimit: base.MinRequestLimit}},
			},
		})
		flood(t, list[:2], 1500)
		forgotten := max(list[0].node.Status().LastIndex, list[1].node.Status().LastIndex)
		eventually(t, "a snapshot that has forgotten rows", func() error {
			list[0].propose(createInstance(ulid.Make().String(), 1))
			for _, s := range list[:2] {
				status := s.node.Status()
				// An entry has many rows, so a snapshot from a few entries earlier may still contain
				// all of them.
				if status.SnapshotIndex < forgotten {
					return fmt.Errorf("%s has one of index %d, not of %d", s.options.ID, status.SnapshotIndex, forgotten)
				}
				// The log is compacted some time after the snapshot is written.
				first, err := s.node.FirstIndex()
				if err == nil && first <= missed {
					err = fmt.Errorf("the log of %s begins at %d", s.options.ID, first)
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
		lagging.start()
		eventually(t, "it has fetched the entries", func() error {
			if len(log.with("fetched history")) == 0 {
				return fmt.Errorf("the log has %q", log.with("history"))
			}
			return nil
		})
		if r := sameFiles(t, list).Reports[2]; len(r.Gaps) > 0 || r.SplicedFiles == 0 || r.StoredEntries < 1500 {
			t.Errorf("the node's trail is %+v, want all entries", r)
		}
		if told := log.with("audit trail has a gap"); len(told) != 1 {
			t.Errorf("told %d times: %v", len(told), told)
		}
	})
}

// A node stops if it can't write its audit trail. The others keep working.
func TestTrailThatCannotBeWrittenEndsTheNode(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		for _, s := range list {
			s.options.TrailFileBytes = 4 << 10
			s.start()
		}
		oneCluster(t, list)
		list[0].propose(putContract(t, 1000))
		broken := followers(t, list)[1]
		others := followersOf(list, broken)
		dir := auditdir.Directory(broken.options.DataDir)
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(dir, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		flood(t, others, 50)
		select {
		case err := <-broken.node.Failed():
			if !strings.Contains(err.Error(), "can't write the audit trail") || !strings.Contains(err.Error(), dir) {
				t.Errorf("the node failed with %v, want an audit trail error that names %s", err, dir)
			}
		case <-time.After(20 * time.Second):
			t.Fatal("the node goes on")
		}
		// The program stops a node that has failed. Until then it could lead, and decide nothing.
		if err := broken.node.Stop(t.Context()); err == nil || !strings.Contains(err.Error(), "the audit trail") {
			t.Errorf("it stopped with %v", err)
		}
		broken.node = nil
		if o := others[0].propose(createInstance("after", 1)); o.Refusal != nil {
			t.Errorf("the command was rejected: %v", refusals.Detail(o.Refusal))
		}
	})
}

// Rows that the state has dropped are read from the node's files.
func TestTrailIsReadFromStateAndFiles(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 1)
		list[0].propose(putContract(t, 10_000))
		list[0].propose(&fsmpb.Body{
			Kind: &fsmpb.Body_PutSettings{
				PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{RequestLimit: base.MinRequestLimit}},
			},
		})
		flood(t, list, 1500)
		view, _, err := list[0].node.Read(t.Context(), cluster.Consistency{})
		if err != nil {
			t.Fatal(err)
		}
		if view.OldestWrite() < 100 {
			t.Fatalf("the state has all from row %d on", view.OldestWrite())
		}
		last, _, _ := view.Chain()
		after := uint64(0)
		for after < last {
			rows, err := list[0].node.Trail(t.Context(), view, after, 333)
			if err != nil || len(rows) == 0 {
				t.Fatalf("after row %d: %v", after, err)
			}
			for _, row := range rows {
				if row.Seq != after+1 {
					t.Fatalf("row %d comes after row %d", row.Seq, after)
				}
				after++
			}
		}
		if rows, err := list[0].node.Trail(t.Context(), view, last, 10); err != nil || len(rows) > 0 {
			t.Errorf("%d rows after the last: %v", len(rows), err)
		}
	})
}
