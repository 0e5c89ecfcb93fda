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
	const release = "testdata/released/552d427"
	written, _ := Last(config.Config{Node: config.Node{DataDir: release}})
	if !written.Equal(time.Date(2026, 12, 27, 5, 49, 10, 0, time.UTC)) {
		t.Errorf("the mark says %s", written)
	}
	var x *Contents
	dir := t.TempDir()
	open := command.Verb{Name: "open", Flags: []cli.Flag{&cli.StringFlag{Name: "recovery-file"}}, Run: func(s *command.Session) (err error) {
		if x, err = Open(s); err != nil {
			return err
		}
		return x.Mark(s, dir, written)
	}}
	if got := commandtest.Only(open.Command)(t, []string{command.PasswordVariable + "=secret"}, "open", "--recovery-file", release+"/recovery"); got.Code != 0 {
		t.Fatalf("%+v", got)
	}
	then, _ := os.ReadFile(MarkFile(release))
	if now, err := os.ReadFile(MarkFile(dir)); err != nil || !bytes.Equal(now, then) {
		t.Errorf("its mark is now %s, %v", now, err)
	}
	settings, files, err := x.Unpack()
	if err != nil || x.Cluster != "01MAV0Q865HAY0270RKQMCAV27" || !slices.Equal(slices.Sorted(maps.Keys(files)), []string{"ca-key.pem", "ca.pem", "gossip.key", "token"}) {
		t.Errorf("cluster %s has the files %q, %v", x.Cluster, files, err)
	}
	want := config.Settings{
		"auth.operator_token_file": {"token"}, "backup.every": {"12h"}, "cluster.require_join_token": {"true"},
		"gossip.key_file": {"gossip.key"}, "tls.ca": {"ca.pem"}, "tls.ca_key": {"ca-key.pem"},
	}
	if diff := cmp.Diff(want, settings); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}
