package install

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// A machine that has lost its data keeps its configuration, and the flags change it.
func TestAddressesAfterAnEarlierConfiguration(t *testing.T) {
	dir := t.TempDir()
	commandtest.WriteFile(t, filepath.Join(dir, configFile), `
node: {id: lyon, data_dir: data, listen: "0.0.0.0:7101", advertise: "old.example:7101"}
http: {listen: "0.0.0.0:7001", advertise: "https://proxy.example", insecure: true}
auth: {operator_token_file: token}
tls: {ca: ca.pem, cert: node.pem, key: node.key}
cluster: {expect: 0, peers: ["paris.example:7101"]}
`)
	show := func(s *command.Session) error {
		inst, err := newInstaller(s, true)
		if err != nil {
			return err
		}
		return s.Write([]byte(inst.settings.Get("node.advertise") + " " + inst.settings.Get("http.advertise")))
	}
	run := commandtest.CommandRunner(func() *cli.Command {
		return command.Verb{Name: "show", Flags: installFlags(), Run: show}.Command()
	})
	for flags, want := range map[string]string{
		"":                        "old.example:7101 https://proxy.example",
		"--host new.example":      "new.example:7101 new.example:7001",
		"--set node.listen=:7102": "old.example:7102 https://proxy.example",
		"--set http.listen=:7002": "old.example:7101 https://proxy.example",
		"--host new.example --set node.advertise=nat.example:1": "nat.example:1 new.example:7001",
	} {
		got := run(t, nil, append([]string{"show", "--dir", dir}, strings.Fields(flags)...)...)
		if got.Out != want {
			t.Errorf("%q: got %+v, want %s", flags, got, want)
		}
	}
}
