package install_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/backup"
)

func TestBackupsLeaveTheMachine(t *testing.T) {
	t.Parallel()
	s, share := newSite(t, "bordeaux", new(clock)), filepath.Join(t.TempDir(), "share")
	s.dir += " $(exit 1)"
	s.found("--set", "backup.copy_dir="+share, "--set", `backup.copy_command=cp "$1" `+share+"/by-command")
	s.says("could not copy its backup: backup.copy_dir", "doctor")
	s.says("backup.copy_command: exit status 1: cp:", "doctor")
	check(t, os.Mkdir(share, 0o700))
	s.clock.ahead.Add(int64(time.Minute))
	s.says("bordeaux last copied a backup", "doctor")
	list, err := backup.List(share)
	check(t, err)
	name, copies := filepath.Base(list[0].Path), &site{t: t, dir: share}
	if want := s.read("data/backups/" + name); !bytes.Equal(copies.read(name), want) || !bytes.Equal(copies.read("by-command"), want) {
		t.Error("a copy differs")
	}

	t.Log("the node remembers the copy")
	s.stop()
	check(t, os.RemoveAll(share))
	s.start()
	s.followsLeader()
	a, err := s.client(s.read("ca.pem"), client.Options{Token: s.token()}).Metrics(t.Context())
	check(t, err)
	if !regexp.MustCompile(`(?m)^licet_backup_copy_timestamp_seconds [1-9]`).Match(a.Value) {
		t.Error("the metric has no time")
	}
}

// One recovery file serves for two disasters, and the share has the backups of all three clusters.
func TestSecondDisaster(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it rebuilds a cluster twice")
	}
	t.Parallel()
	s, share, file := newSite(t, "bordeaux", new(clock)), t.TempDir(), filepath.Join(t.TempDir(), "recovery")
	var id string
	// copied waits for a backup of the present cluster with a pool and so many signing keys.
	copied := func(pool string, keys int) {
		t.Helper()
		eventually(t, "the share has a backup with "+pool, func() error {
			list, _ := backup.List(share)
			if !slices.ContainsFunc(list, func(x backup.Stored) bool {
				text, _ := os.ReadFile(x.Path)
				b, err := backup.Read(bytes.NewReader(text))
				if err != nil || b.Cluster != id {
					return false
				}
				_, refusal := b.State.View().Pool(pool)
				return (pool == "" || refusal == nil) && len(b.State.View().SigningKeys()) == keys
			}) {
				return fmt.Errorf("it has %v", list)
			}
			return nil
		})
	}
	found := func(more ...string) {
		s.stop()
		check(t, os.RemoveAll(s.dir))
		s.clock.ahead.Add(int64(time.Minute))
		s.found(more...)
		id = regexp.MustCompile(`"cluster":"(\w+)"`).FindStringSubmatch(s.want(0, "", "cluster", "keys", "-o",
			"json"))[1]
		copied("", 1)
	}
	create := func(pool string) {
		s.want(0, "", "pool", "create", pool, "--resources", "1")
		s.clock.ahead.Add(int64(day))
		copied(pool, 1)
	}
	found("--set", "backup.copy_dir="+share)
	s.want(0, "", "cluster", "recovery-file", file, "--config", s.config())
	create("first")

	found("--recovery-file", file)
	s.want(0, "", "cluster", "restore", share, "--into", id, "--recovery-file", file)
	copied("first", 1)
	create("second")
	s.clock.ahead.Add(int64(time.Minute))
	s.want(0, "", "pool", "create", "third", "--resources", "1")
	s.want(0, "", "cluster", "signing-key", "rotate")
	copied("third", 2)
	s.clock.ahead.Add(int64(time.Minute))
	s.want(0, "", "cluster", "signing-key", "retire",
		regexp.MustCompile(`(\w+) +former`).FindStringSubmatch(s.want(0, "", "cluster", "signing-key", "show"))[1])
	copied("third", 1)

	found("--recovery-file", file) // an attempt that is given up leaves an empty backup
	found("--recovery-file", file)
	s.want(0, "is newer, but the recovery file does not have its signing key", "cluster", "restore", share, "--into",
		id, "--recovery-file", file)
	if pools := s.want(0, "second", "pool", "list"); strings.Contains(pools, "third") {
		t.Errorf("pool third should be absent, but the list is:\n%s", pools)
	}
}
