package server

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/backup"
)

// releasedNode returns the configuration of a node whose data directory has the files that a release wrote.
func releasedNode(t *testing.T, release string) config.Config {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/released/"+release)); err != nil {
		t.Fatal(err)
	}
	return config.Config{Node: config.Node{DataDir: dir}}
}

// The invitation is for two machines, and rennes has used it. After an upgrade it has room for exactly one more.
func TestInvitationsOfReleases(t *testing.T) {
	const id = "65abb9c083565288e7d94f094f3940e432e61afe9872017b9176940d7c965eba"
	list := InvitationDirOf(releasedNode(t, "a773668"))
	welcome := func() error { return nil }
	for _, name := range []string{"brest", "rennes"} {
		if err := list.redeem(id, name, welcome); err != nil {
			t.Errorf("the released invitation rejects machine %s: %v", name, err)
		}
	}
	if err := list.redeem(id, "lille", welcome); err == nil || !strings.HasSuffix(err.Error(), ": rennes, brest") {
		t.Errorf("a third machine: %v", err)
	}
}

// After an upgrade, a node still knows when it last copied a backup, and doesn't copy the same one again.
func TestBackupCopyOfReleases(t *testing.T) {
	c := releasedNode(t, "a773668")
	c.Backup.CopyCommand = "true"
	copier := newBackupCopier(c, hclog.NewNullLogger())
	copied := time.Date(2026, 12, 30, 3, 0, 0, 0, time.UTC)
	stored := backup.Stored{Path: "/var/lib/licet/backups/lyon.backup"}
	stored.Index = 42
	copier.copyIfDue(t.Context(), &lastBackup{Stored: stored}, func() time.Time { return copied.Add(time.Hour) })
	if last := copier.last.Load(); !last.CopiedAt.Equal(copied) || last.failure != "" {
		t.Errorf("the last copy is %+v", last)
	}
}

// After an upgrade, `licet doctor` still says why the node had stopped.
func TestLastFailureOfReleases(t *testing.T) {
	want := LastFailure{
		At:     time.Date(2026, 12, 31, 5, 1, 13, 854796360, time.UTC),
		Reason: "http.listen: listen tcp 127.0.0.1:26901: bind: address already in use",
	}
	got := ReadLastFailure(releasedNode(t, "bebea40"))
	if got == nil || *got != want {
		t.Errorf("the last failure is %+v", got)
	}
}

// E6: after an upgrade, a node still knows the address and the CA that it has given to clients.
func TestGivenConnectionsOfReleases(t *testing.T) {
	c := releasedNode(t, "84722eb")
	given := readGiven(c)
	if len(given) != 1 || !given[0].Direct || !given[0].NoClientCertificate {
		t.Fatalf("got %+v, want one direct connection without a client certificate", given)
	}

	// The file's name is a digest of the address and the CA. With another digest, the node would record them twice.
	c.HTTP.Advertise = "https://localhost:26101"
	current := currentGiven(c, func(string) []byte { return given[0].CACertificates() })
	if len(current) != 1 || current[0].Path != given[0].Path {
		t.Errorf("the node now gives %+v, want %+v", current, given[0])
	}
}
