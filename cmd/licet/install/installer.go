// Package install has the commands that root runs on a node's machine: init, join, convert, invite,
// recovery-file and revoke-node.
package install

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
)

// The paths that the Linux package and the container image use.
const (
	systemConfigDir = "/etc/licet"
	systemDataDir   = "/var/lib/licet"
	systemBackupDir = "/var/backups/licet"
	configFile      = "licet.yaml"
)

const (
	defaultNodeListenPort = "7101"
	defaultHTTPListenPort = "7001"
)

// installer sets up a node on this machine, for `licet init`, `licet join` and `licet cluster convert`. It chooses
// the node's settings, writes its files and starts its service.
type installer struct {
	*command.Session
	// configDir is the directory for the configuration and the secrets.
	configDir string
	// settings are specific to this node: its name, addresses and directories, and the values of --set.
	settings config.Settings
	// hasConfig is true if configDir already has a configuration, as when a node has lost its data.
	hasConfig bool
	// joinedButUnreached is true if the cluster has added the node, but the other nodes never reached it.
	joinedButUnreached bool
	// isConverting is set by `licet cluster convert`, which works on a node that has its data and may be running.
	isConverting bool
}

func installFlags(more ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		&cli.StringFlag{Name: "name", Usage: "`ID` of the node (default: this machine's host name)"},
		&cli.StringFlag{
			Name: "host",
			Usage: "`HOST` name or address at which other nodes and clients reach this machine (default: " +
				"its fully qualified name, or else its IP address)",
		},
		&cli.StringFlag{
			Name: "dir",
			Usage: "`DIRECTORY` for the configuration, with the data below it " +
				"(default: " + systemConfigDir + ", and " + systemDataDir + " for the data)",
		},
		&cli.StringSliceFlag{
			Name:  "set",
			Usage: "a setting for the configuration: `KEY=VALUE`, such as node.site=lyon; you can repeat the flag",
		},
	}, more...)
}

// newInstaller chooses the settings for a new node, without changing anything. It fails if the machine already has a
// member's data.
func newInstaller(s *command.Session, joining bool) (*installer, error) {
	inst, err := loadInstaller(s)
	if err != nil {
		return nil, err
	}
	if err := inst.chooseName(); err != nil {
		return nil, err
	}
	inst.makeDataDirAbsolute()
	if err := inst.inspectDataDir(joining); err != nil {
		return nil, err
	}
	return inst, inst.chooseAddresses()
}

// loadInstaller starts from the machine's existing configuration, or from the defaults, and applies --set.
func loadInstaller(s *command.Session) (*installer, error) {
	dir, err := filepath.Abs(cmp.Or(s.String("dir"), systemConfigDir))
	if err != nil {
		return nil, err
	}
	inst := &installer{Session: s, configDir: dir, settings: config.Settings{
		"node.data_dir": {filepath.Join(dir, "data")},
		"node.listen":   {":" + defaultNodeListenPort},
		"http.listen":   {":" + defaultHTTPListenPort},
	}}
	if dir == systemConfigDir {
		inst.settings["node.data_dir"] = []string{systemDataDir}
	}
	if err := inst.keepFormerSettings(); err != nil {
		return nil, err
	}
	if dir == systemConfigDir && inst.settings.Get("backup.dir") == "" {
		if _, err := os.Stat(systemBackupDir); err == nil {
			inst.settings["backup.dir"] = []string{systemBackupDir}
		}
	}
	for _, override := range s.StringSlice("set") {
		if err := inst.settings.Set(override); err != nil {
			return nil, s.Usagef("--set: %v", err)
		}
	}
	return inst, nil
}

// keepFormerSettings lets a node that has lost its data come back with its name and addresses.
func (inst *installer) keepFormerSettings() error {
	former, err := config.Load(inst.configPath(), nil, nil)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case errors.Is(err, fs.ErrPermission):
		return inst.explainFileError(err)
	case err != nil:
		return command.Usagef("Correct that file, or move it elsewhere.",
			"%s: this machine has a configuration that can't be read: %v", inst.Name(), err)
	}
	inst.settings = former.NodeSettings()
	inst.hasConfig = true
	// Drop the settings that the installation determines again.
	for _, key := range []string{"tls.cert", "tls.key", "cluster.expect", "cluster.peers", "cluster.join_token_file"} {
		delete(inst.settings, key)
	}
	if former.HTTP.Cert == former.TLS.Cert {
		// The API used the node's certificate, which was dropped above.
		delete(inst.settings, "http.cert")
		delete(inst.settings, "http.key")
	}
	if former.Node.Site == former.Node.ID {
		// The site defaults to the node's name, and should follow it if the name changes.
		delete(inst.settings, "node.site")
	}
	return nil
}

func (inst *installer) configPath() string { return filepath.Join(inst.configDir, configFile) }

func (inst *installer) nodeID() string { return inst.settings.Get("node.id") }

// dataDir is absolute, so that the configuration means the same wherever it is read.
func (inst *installer) dataDir() string { return inst.settings.Get("node.data_dir") }

func (inst *installer) chooseName() error {
	host, _ := os.Hostname() // without one, the check below asks for --name
	short, _, _ := strings.Cut(strings.ToLower(host), ".")
	name := cmp.Or(inst.String("name"), inst.nodeID(), short)
	if !command.IsNodeID(name) {
		return inst.Usagef("%.80q is not a valid node name: set --name, using a-z, 0-9 and "+
			"hyphens, and don't start with a hyphen", name)
	}
	inst.settings["node.id"] = []string{name}
	return nil
}

func (inst *installer) makeDataDirAbsolute() {
	if !filepath.IsAbs(inst.dataDir()) {
		inst.settings["node.data_dir"] = []string{filepath.Join(inst.configDir, inst.dataDir())}
	}
}

// inspectDataDir fails if the data directory belongs to another node, or to a current or former member. The exception
// is a repeated join of a node that was never reached, for which it sets inst.joinedButUnreached.
func (inst *installer) inspectDataDir(joining bool) error {
	existing, err := cluster.DirectoryOf(inst.dataDir())
	resetHint := "To start over, stop the node and empty " + inst.dataDir() + "."
	switch {
	case err != nil:
		return inst.explainFileError(err)
	case existing.Left:
		return command.Failf(command.ExitRefused, resetHint,
			"%s has the data of node %s, which is not a member of its cluster any more. Nothing was changed.",
			inst.dataDir(), existing.Node)
	case joining && existing.JoinIncomplete && existing.Node == inst.nodeID():
		inst.joinedButUnreached = true
	case existing.Cluster != "":
		return command.Failf(command.ExitRefused,
			"`licet cluster invite` prints a join command for additional machines. "+resetHint,
			"this machine is already node %s of cluster %s. Nothing was changed.", existing.Node, existing.Cluster)
	case existing.Node != "" && existing.Node != inst.nodeID():
		return command.Failf(command.ExitRefused, "Use --name "+existing.Node+". "+resetHint,
			"%s belongs to node %s. Nothing was changed.", inst.dataDir(), existing.Node)
	}
	return nil
}

// renderFiles returns the contents of the node's files by name: the secrets, and a configuration that combines the
// cluster's settings with the node's. shared has the settings and files that are the same on all nodes. Its Files
// are keyed by the setting that refers to them, and Unpack gives each a file name and points the setting at it.
func (inst *installer) renderFiles(shared config.Shared) (map[string][]byte, error) {
	// Copy the console's certificate, because the service may not be able to read the original.
	for _, key := range []string{"http.console_cert", "http.console_key"} {
		if name := inst.settings.Get(key); name != "" {
			content, err := inst.ReadPEM("--set "+key, name)
			if err != nil {
				return nil, err
			}
			shared.Files[key] = content
			delete(inst.settings, key)
		}
	}
	if inst.settings.Get(server.MetricsTokenSetting) != "" {
		// This node has its own metrics token. Don't write the cluster's token, which could overwrite that file.
		delete(shared.Files, server.MetricsTokenSetting)
	}
	settings, files, err := shared.Unpack()
	if err != nil {
		return nil, command.Failf(command.ExitRefused, "Install the cluster's version of licet on this machine.",
			"%v",
			err)
	}
	maps.Copy(settings, inst.settings)
	settings["cluster.expect"] = []string{"0"} // the service must never create a cluster when it starts
	files[configFile] = fmt.Appendf(nil,
		"# Written by `licet %s`. You can edit this file; `licet cluster config example` explains every key.\n%s",
		inst.Name(), settings.YAML())
	return files, nil
}

// explainFileError adds advice to an error from reading or writing the node's files.
func (inst *installer) explainFileError(err error) error {
	next := "Check the directory and its disk, and run the command again."
	if errors.Is(err, fs.ErrPermission) {
		next = "Run the command as root, or use --dir with a directory that you can write to."
	}
	return command.Failf(command.ExitInternal, next, "%s: %v", inst.Name(), command.ShortenPathError(err))
}
