package recovery

import (
	"bytes"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/config"
)

// A recovery file may lie in a safe for years. Its mark has the hash of its secrets, so it shows that
// they were read whole.
func TestFileOfReleases(t *testing.T) {
	for release, want := range map[string]struct {
		cluster  string
		written  time.Time
		settings config.Settings
	}{
		"552d427": {"01MAV0Q865HAY0270RKQMCAV27", time.Date(2026, 12, 27, 5, 49, 10, 0, time.UTC), config.Settings{}},
		// It was written after `licet cluster revoke-node`, so its key file also has a former CA.
		"a773668": {"01MB2GRG170RXFEAS9N82KT23M", time.Date(2026, 12, 30, 3, 45, 36, 0, time.UTC), config.Settings{
			"backup.copy_command": {"true"}, "limits.writes_per_seat": {"2000"},
		}},
	} {
		t.Run(release, func(t *testing.T) {
			dir := "testdata/released/" + release
			written, _ := LastWritten(config.Config{Node: config.Node{DataDir: dir}})
			if !written.Equal(want.written) {
				t.Errorf("the mark says %s", written)
			}
			x := openReleased(t, dir, written)
			settings, files, err := x.Unpack()
			if err != nil || x.Cluster != want.cluster {
				t.Errorf("the cluster is %s, %v", x.Cluster, err)
			}
			names := slices.Sorted(maps.Keys(files))
			if !slices.Equal(names, []string{"ca-key.pem", "ca.pem", "gossip.key", "token"}) {
				t.Errorf("the files are %q", names)
			}
			// Both releases' files also have these settings.
			maps.Copy(want.settings, config.Settings{
				"auth.operator_token_file": {"token"}, "backup.every": {"12h"}, "cluster.require_join_token": {"true"},
				"gossip.key_file": {"gossip.key"}, "tls.ca": {"ca.pem"}, "tls.ca_key": {"ca-key.pem"},
			})
			if diff := cmp.Diff(want.settings, settings); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

// openReleased opens the recovery file in a directory, and checks that its contents give the mark beside it.
func openReleased(t *testing.T, dir string, written time.Time) *Contents {
	t.Helper()
	var x *Contents
	again := t.TempDir()
	open := command.Verb{
		Name:  "open",
		Flags: []cli.Flag{&cli.StringFlag{Name: "recovery-file"}},
		Run: func(s *command.Session) (err error) {
			if x, err = Open(s); err != nil {
				return err
			}
			return x.WriteMarker(s, again, written)
		},
	}
	environ := []string{command.PasswordVariable + "=secret"}
	runOpen := commandtest.CommandRunner(open.Command)
	if got := runOpen(t, environ, "open", "--recovery-file", dir+"/recovery"); got.Code != 0 {
		t.Fatalf("opening the released recovery file: got %+v, want success", got)
	}
	then, _ := os.ReadFile(MarkerFile(dir))
	if now, err := os.ReadFile(MarkerFile(again)); err != nil || !bytes.Equal(now, then) {
		t.Errorf("its mark is now %s, %v", now, err)
	}
	return x
}
