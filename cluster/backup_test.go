package cluster_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/verify"
	"github.com/licet/licet/internal/backup"
)

// backup takes a linearizable backup through a node.
func (s *site) backup() []byte {
	s.t.Helper()
	v, _, err := s.node.Read(s.t.Context(), cluster.Consistency{})
	if err != nil {
		s.t.Fatal(err)
	}
	var b bytes.Buffer
	if err := s.node.Backup(&b, v, false); err != nil {
		s.t.Fatal(err)
	}
	return b.Bytes()
}

func (s *site) restore(text []byte, from string) (*cluster.RestoreResult, error) {
	s.t.Helper()
	return s.restoreAs("the-restoration", text, from)
}

// restoreAs is restore with a request id. It deletes the later instances, by which the tests see the restore.
func (s *site) restoreAs(id string, text []byte, from string) (*cluster.RestoreResult, error) {
	s.t.Helper()
	return s.node.Restore(s.t.Context(), bytes.NewReader(text), cluster.RestoreRequest{
		TargetCluster: s.node.Status().View.ClusterID(), SourceCluster: from, Actor: "operator", RequestID: id,
		UsersAsInBackup: true,
	})
}

func (s *site) names() (names []string) {
	s.t.Helper()
	v, _, err := s.node.Read(s.t.Context(), cluster.Consistency{})
	if err != nil {
		s.t.Fatal(err)
	}
	for _, i := range v.Instances("themis", 0, math.MaxInt) {
		names = append(names, i.Name)
	}
	return names
}

// soundTrails checks that each node's audit files match the chain and agree with the other nodes.
func soundTrails(t *testing.T, list []*site) *verify.Summary {
	t.Helper()
	var dirs []string
	for _, s := range list {
		dirs = append(dirs, auditdir.Directory(s.options.DataDir))
	}
	sum, err := verify.All(dirs, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range sum.Reports {
		for _, f := range r.Faults {
			t.Errorf("the audit trail in %s is damaged: %s", r.Dir, f)
		}
	}
	for _, f := range sum.Conflicts {
		t.Errorf("the nodes' audit trails conflict: %s", f)
	}
	return sum
}

// A restore is refused while a member runs a version that couldn't read the result.
func TestRestoreWaitsForUpgrades(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		list[0].propose(putContract(t, 30))
		leader := leaderOf(t, list)
		text := leader.backup()
		old := followersOf(list, leader)[0]
		old.node.Announce(nil, nil, fsm.SnapshotVersion-1)
		eventually(t, "the leader heard of it", func() error {
			if err := leader.node.Raft().Snapshot().Error(); err == nil || !strings.Contains(err.Error(), old.options.ID) {
				return errors.New("a snapshot comes to " + fmt.Sprint(err))
			}
			return nil
		})
		leader.propose(createInstance("since", 1))
		before := leader.node.Status()
		behind := old.options.ID + " (version 0.0.1-old, reads up to format 0)"
		if _, err := leader.restore(text, ""); codeOf(err) != cluster.Unsupported || !strings.Contains(err.Error(), behind) {
			t.Errorf("a backup that %s could not read comes to %v", old.options.ID, err)
		}
		if after := leader.node.Status(); after.View.Digest() != before.View.Digest() || after.LastIndex != before.LastIndex {
			t.Error("the cluster was changed")
		}
		old.stop()
		old.start()
		old.ready()
		eventually(t, "it is restored once all can read it", func() error {
			_, err := leaderOf(t, list).restore(text, "")
			return err
		})
		sameDigests(t, list)
	})
}

// B1: the earlier rules would let a blocked user back in, so such a restore waits for the end of the upgrade.
func TestRestoreBeforeFinalisingReadmitsNobody(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list, old := besidePreviousRelease(t)
		old.stop()
		old.start()
		old.ready()
		leader := leaderOf(t, list)
		leader.propose(putContract(t, 30))
		serial := leader.propose(createInstance("wiki", 1)).GetInstance().Instance.Serial
		leader.propose(&fsmpb.Body{Kind: &fsmpb.Body_CreateAccount{CreateAccount: &fsmpb.CreateAccount{
			Serial: serial, Name: "bob", Area: "primary",
		}}})
		text := leader.backup()
		restore := func(id string, usersAsInBackup bool) error {
			_, err := leaderOf(t, list).node.Restore(t.Context(), bytes.NewReader(text), cluster.RestoreRequest{
				TargetCluster: leader.node.View().ClusterID(), Actor: "operator", RequestID: id,
				UsersAsInBackup: usersAsInBackup,
			})
			return err
		}
		eventually(t, "a restore that readmits nobody", func() error { return restore("first", false) })

		block := &fsmpb.BlockAccount{Serial: serial, Name: "bob"}
		leader.propose(&fsmpb.Body{Kind: &fsmpb.Body_BlockAccount{BlockAccount: block}})
		if err := restore("second", false); codeOf(err) != cluster.Unsupported {
			t.Errorf("a restore that readmits Bob: %v", err)
		}
		if err := restore("third", true); err != nil {
			t.Errorf("a restore that asks for the backup's users: %v", err)
		}
	})
}

// A restore brings back the backup's contents on all nodes, including one that was down. No index,
// id or audit row number goes back.
func TestRestoreIntoTheRunningCluster(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		list[0].propose(putContract(t, 30))
		list[0].propose(createInstance("kept", 1))
		leader := leaderOf(t, list)
		i := slices.Index(list, leader)
		follower, away := list[(i+1)%3], list[(i+2)%3]
		text := follower.backup()
		b, err := backup.Read(bytes.NewReader(text))
		if err != nil || b.Node != follower.options.ID || b.Cluster != leader.node.Status().View.ClusterID() {
			t.Fatalf("read backup %+v, %v; want the follower's id and this cluster's", b, err)
		}

		refuse := func(name string, s *site, text []byte, r cluster.RestoreRequest, want cluster.Code) {
			t.Helper()
			before := leader.node.Status()
			if _, err := s.node.Restore(t.Context(), bytes.NewReader(text), r); codeOf(err) != want {
				t.Errorf("%s: Restore returned %v, want code %s", name, err, want)
			}
			if after := leader.node.Status(); after.View.Digest() != before.View.Digest() || after.LastIndex != before.LastIndex {
				t.Errorf("%s changed the cluster", name)
			}
		}
		into := cluster.RestoreRequest{TargetCluster: b.Cluster, Actor: "operator", RequestID: "x"}
		refuse("a truncated backup", leader, text[:len(text)-1], into, cluster.BackupInvalid)
		flipped := bytes.Clone(text)
		flipped[len(flipped)/2] ^= 1
		refuse("an altered backup", leader, flipped, into, cluster.BackupInvalid)
		refuse(
			"the wrong cluster",
			leader,
			text,
			cluster.RestoreRequest{TargetCluster: "another", Actor: "operator", RequestID: "x"},
			cluster.WrongCluster,
		)
		refuse("another source", leader, text, cluster.RestoreRequest{
			TargetCluster: b.Cluster, SourceCluster: "another", Actor: "operator", RequestID: "x",
		}, cluster.WrongCluster)
		refuse("a follower", follower, text, into, cluster.LeaderOnly)

		away.stop()
		lost := leader.propose(createInstance("lost", 2))
		before := leader.node.Status().View
		last, _, _ := before.Chain()
		restored, err := leader.restore(text, "")
		if err != nil {
			t.Fatal(err)
		}
		if restored.View.Index() <= before.Index() || restored.View.Clock().WallMs < before.Clock().WallMs {
			t.Errorf(
				"index %d, clock %+v; before: %d, %+v",
				restored.View.Index(),
				restored.View.Clock(),
				before.Index(),
				before.Clock(),
			)
		}
		// From now on, a read through any node sees the backup's contents.
		if names := follower.names(); !slices.Equal(names, []string{"kept"}) {
			t.Errorf("instances after the restoration: %q", names)
		}
		away.start()
		away.ready()
		for n, s := range list {
			o := s.propose(createInstance(fmt.Sprint("new", n), 1))
			if o.Refusal != nil {
				t.Fatalf("the command was rejected: %v", refusals.Detail(o.Refusal))
			}
			if serial := o.GetInstance().Instance.Serial; serial <= lost.GetInstance().Instance.Serial {
				t.Errorf("serial number %d is used twice", serial)
			}
		}
		sameDigests(t, list)
		for _, s := range list {
			s.stop()
		}
		for _, s := range list {
			s.start()
		}
		for _, s := range list {
			s.ready()
		}
		if names := list[0].names(); !slices.Equal(names, []string{"kept", "new0", "new1", "new2"}) {
			t.Errorf("instances after a restart: %q", names)
		}
		sameDigests(t, list)
		for _, s := range list {
			s.stop()
		}
		rows, err := auditdir.ReadEntries(soundTrails(t, list).Reports[i].Dir, last, 1)
		if err != nil || len(rows) != 1 || rows[0].KindName() != "restore_backup" || rows[0].Actor() != "operator" {
			t.Errorf("the row after row %d: %+v, %v", last, rows, err)
		}
	})
}

// A new cluster can restore the backup of a lost one, if the request names the lost cluster.
func TestRestoreIntoANewCluster(t *testing.T) {
	virtually(t, func(t *testing.T) {
		old := startAll(t, 1)[0]
		old.propose(putContract(t, 30))
		serial := old.propose(createInstance("kept", 1)).GetInstance().Instance.Serial
		text := old.backup()
		id := old.node.Status().View.ClusterID()
		keys := old.node.Status().View.SigningKeys()
		old.stop()
		list := sites(t, 3)
		// Put the lost cluster's key into the founder's directory.
		key, err := os.ReadFile(filepath.Join(old.options.DataDir, "signing.key"))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.MkdirAll(list[0].options.DataDir, 0o700); err != nil {
			t.Fatal(err)
		}
		write(t, filepath.Join(list[0].options.DataDir, "signing.key"), key)
		for _, s := range list {
			s.start()
		}
		for _, s := range list {
			s.ready()
		}
		leader := leaderOf(t, list)
		if _, err := leader.restore(text, ""); codeOf(err) != cluster.WrongCluster {
			t.Fatalf("another cluster's backup: %v", err)
		}
		if _, err := leader.restore(text, id); err != nil {
			t.Fatal(err)
		}
		for _, s := range list {
			if names := s.names(); !slices.Equal(names, []string{"kept"}) {
				t.Errorf("%s has %q", s.options.ID, names)
			}
		}
		if next := list[1].propose(createInstance("next", 1)).GetInstance().Instance.Serial; next <= serial+1000 {
			t.Errorf("the next serial number is %d; the lost cluster may have used it", next)
		}
		if now := list[2].node.Status().View.SigningKeys(); len(now) != 1 || !now[0].Equal(keys[0]) {
			t.Errorf("the signing keys are %x; that of the lost cluster is %x", now, keys)
		}
		sameDigests(t, list)
		for _, s := range list {
			s.stop()
		}
		soundTrails(t, list)
	})
}

// Under load, every write falls either before or after the restore. Later writes are kept and
// earlier ones are gone. No audit row is lost or duplicated.
func TestRestoreUnderLoad(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		list[0].propose(putContract(t, 1_000_000))
		list[0].propose(createInstance("kept", 1))
		leader := leaderOf(t, list)
		text := leader.backup()
		var mu sync.Mutex
		decided := map[string]uint64{}
		ctx, stop := context.WithCancel(t.Context())
		var writers sync.WaitGroup
		for w := range 6 {
			writers.Go(func() {
				for i := 0; ctx.Err() == nil; i++ {
					name := fmt.Sprintf("w%d-%d", w, i)
					c, err := fsm.NewCommand("operator", name, createInstance(name, 1))
					if err != nil {
						t.Error(err)
						return
					}
					// A write that a restore interrupts has an unknown outcome.
					if o, err := list[w%3].node.Propose(ctx, c); err == nil && o.Refusal == nil {
						mu.Lock()
						decided[name] = o.Index
						mu.Unlock()
					}
				}
			})
		}
		acknowledged := func() int {
			mu.Lock()
			defer mu.Unlock()
			return len(decided)
		}
		var restored *cluster.RestoreResult
		// Repeat this, because it is random which writes fall between the parts.
		for i := range 20 {
			before := acknowledged()
			eventually(t, "more writes", func() error {
				if acknowledged() < before+10 {
					return errors.New("not enough")
				}
				return nil
			})
			var err error
			if restored, err = leader.restoreAs(fmt.Sprint("restoration-", i), text, ""); err != nil {
				t.Fatal(err)
			}
		}
		before := acknowledged()
		eventually(t, "writes afterwards", func() error {
			if acknowledged() < before+50 {
				return errors.New("not enough")
			}
			return nil
		})
		stop()
		writers.Wait()
		sameDigests(t, list)
		have := map[string]bool{}
		view := list[1].node.Status().View
		for _, i := range view.Instances("themis", 0, 1_000_000) {
			have[i.Name] = true
		}
		for name, index := range decided {
			if after := index > restored.View.Index(); have[name] != after {
				t.Errorf("%s was decided at index %d; the restoration is at %d, and it is there: %t", name, index,
					restored.View.Index(), have[name])
			}
		}
		for _, s := range list {
			s.stop()
		}
		if sum := soundTrails(t, list); len(sum.Gaps) > 0 {
			t.Errorf("rows that no node has: %v", sum.Gaps)
		}
	})
}

// The saved signing.key can be older than the backup. A key that was retired must never sign again.
func TestRestoreRefusesARetiredSigningKey(t *testing.T) {
	virtually(t, func(t *testing.T) {
		old := startAll(t, 1)[0]
		saved, err := os.ReadFile(filepath.Join(old.options.DataDir, "signing.key"))
		if err != nil {
			t.Fatal(err)
		}
		stolen, id := old.node.View().SigningKeys()[0], old.node.View().ClusterID()
		rotate := func(s *site) {
			t.Helper()
			if _, err := s.node.RotateSigningKey(t.Context(), byOperator, "rotation"); err != nil {
				t.Fatal(err)
			}
		}
		rotate(old)
		old.propose(&fsmpb.Body{Kind: &fsmpb.Body_RetireSigningKey{RetireSigningKey: &fsmpb.RetireSigningKey{Key: signed.KeyID(stolen)}}})
		plain := old.backup()
		var withKey bytes.Buffer
		if err := old.node.Backup(&withKey, old.node.View(), true); err != nil {
			t.Fatal(err)
		}
		old.stop()

		for _, text := range [][]byte{plain, withKey.Bytes()} {
			s := sites(t, 1)[0]
			if err := os.MkdirAll(s.options.DataDir, 0o700); err != nil {
				t.Fatal(err)
			}
			write(t, filepath.Join(s.options.DataDir, "signing.key"), saved)
			s.start()
			s.ready()
			if _, err := s.restore(text, id); codeOf(err) != cluster.BackupInvalid || !strings.Contains(err.Error(), signed.KeyID(stolen)) {
				t.Fatalf("with the retired key: %v", err)
			}
			rotate(s)
			if _, err := s.restore(text, id); err != nil {
				t.Fatal(err)
			}
			is := func(key ed25519.PublicKey) bool { return key.Equal(stolen) }
			if v := s.node.View(); slices.ContainsFunc(v.SigningKeys(), is) || !slices.ContainsFunc(v.RetiredKeys(), is) {
				t.Errorf("the keys in force are %x, the retired ones %x", v.SigningKeys(), v.RetiredKeys())
			}
		}
	})
}
