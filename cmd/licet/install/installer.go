// Package install has the commands that root runs on a node's machine: init and recovery-file (init.go), join and
// invite (join.go), convert (convert.go) and revoke-node (revoke.go, with its output in revoke_plan.go).
// installer.go chooses a node's settings and writes its files, and service.go starts it. It is not a stable API.
package install

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/transport"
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

// installer sets up a node on this machine, for `licet init`, `licet join` and `licet cluster convert`.
type installer struct {
	*command.Session
	// configDir is the directory for the configuration and the secrets.
	configDir string
	// settings are specific to this node: its name, addresses and directories, and the values of --set.
	settings config.Settings
	// overrides are the values of --set, which no other flag or default replaces.
	overrides config.Settings
	// hasConfig is true if configDir already has a configuration, as when a node has lost its data.
	hasConfig bool
	// joinedButUnreached is true if the cluster has added the node, but the other nodes never reached it.
	joinedButUnreached bool
	// isConverting is set by `licet cluster convert`, which works on a node that has its data and may be running.
	isConverting bool
}

func installFlags(more ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		command.StringFlag("name", "`ID` of the node (default: this machine's host name)"),
		command.StringFlag("host",
			"`HOST` name or address at which other nodes and clients reach this machine (default: "+
				"its fully qualified name, or else its IP address)"),
		command.StringFlag("dir", "`DIRECTORY` for the configuration, with the data below it "+
			"(default: "+systemConfigDir+", and "+systemDataDir+" for the data)"),
		setFlag("node.site=lyon"),
	}, more...)
}

func setFlag(example string) cli.Flag {
	return command.RepeatedFlag("set",
		"a setting for the configuration: `KEY=VALUE`, such as "+example+"; you can repeat the flag")
}

// newInstaller chooses the settings for a new node, without changing anything. It fails if the machine already has a
// member's data.
func newInstaller(s *command.Session, joining bool) (*installer, error) {
	inst, err := loadInstaller(s)
	if err != nil {
		return nil, err
	}
	host, _ := os.Hostname() // without one, the check below asks for --name
	short, _, _ := strings.Cut(strings.ToLower(host), ".")
	name := cmp.Or(s.String("name"), inst.nodeID(), short)
	if !command.IsNodeID(name) {
		return nil, s.Usagef("%.80q is not a valid node name: set --name, using a-z, 0-9 and "+
			"hyphens, and don't start with a hyphen", name)
	}
	inst.settings["node.id"] = []string{name}
	if !filepath.IsAbs(inst.dataDir()) {
		inst.settings["node.data_dir"] = []string{filepath.Join(inst.configDir, inst.dataDir())}
	}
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
	return inst, inst.applyOverrides()
}

func (inst *installer) applyOverrides() error {
	inst.overrides = config.Settings{}
	for _, override := range inst.StringSlice("set") {
		if err := inst.overrides.Set(override); err != nil {
			return inst.Usagef("--set: %v", err)
		}
	}
	// An advertised port follows the port on which the node listens, unless the two differed, as behind a proxy.
	for _, section := range []string{"node", "http", "gossip"} {
		_, oldPort, _ := net.SplitHostPort(inst.settings.Get(section + ".listen"))
		_, port, err := net.SplitHostPort(inst.overrides.Get(section + ".listen"))
		host, follows := strings.CutSuffix(inst.settings.Get(section+".advertise"), ":"+oldPort)
		if follows && err == nil {
			inst.settings[section+".advertise"] = []string{host + ":" + port}
		}
	}
	maps.Copy(inst.settings, inst.overrides)
	return nil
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
// cluster's settings with the node's.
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
			"%v", err)
	}
	maps.Copy(settings, inst.settings)
	// A node that joins learns only from the cluster's settings whether its API uses TLS.
	if address := settings.Get("http.advertise"); address != "" && !strings.Contains(address, "://") {
		scheme := "https://"
		if settings.Get("http.insecure") == "true" {
			scheme = "http://"
		}
		settings["http.advertise"] = []string{scheme + address}
	}
	settings["cluster.expect"] = []string{"0"} // the service must never create a cluster when it starts
	files[configFile] = fmt.Appendf(nil,
		"# Written by `licet %s`. You can edit this file; `licet cluster config example` explains every key.\n%s",
		inst.Name(), settings.YAML())
	return files, nil
}

func (inst *installer) explainFileError(err error) error {
	next := "Check the directory and its disk, and run the command again."
	if errors.Is(err, fs.ErrPermission) {
		next = "Run the command as root, or use --dir with a directory that you can write to."
	}
	return command.Failf(command.ExitInternal, next, "%s: %v", inst.Name(), command.ShortenPathError(err))
}

func (inst *installer) chooseAddresses() (err error) {
	host := strings.Trim(inst.String("host"), "[]") // an IPv6 address may come in brackets
	host = cmp.Or(host, config.HostPort(inst.settings.Get("node.advertise")).Host())
	if host == "" {
		if host, err = inst.detectHost(); err != nil {
			return err
		}
	}
	if net.ParseIP(host) == nil && strings.ContainsAny(host, ":/ ") {
		return inst.Usagef("--host: %.80q is not a host name or an IP address; "+
			"to change a port, use --set node.listen=:PORT or http.listen=:PORT", host)
	}
	inst.setAddresses("node", host, defaultNodeListenPort)
	inst.setAddresses("http", host, defaultHTTPListenPort)
	return nil
}

// setAddresses completes the listen and advertise settings in one section of the configuration. For example, the listen
// address ":7001" becomes "0.0.0.0:7001", and is advertised as "HOST:7001". An existing advertise address normally
// stays.
func (inst *installer) setAddresses(section, host, defaultPort string) {
	listenKey := section + ".listen"
	listenHost, port, err := net.SplitHostPort(inst.settings.Get(listenKey))
	if err == nil {
		inst.settings[listenKey] = []string{net.JoinHostPort(cmp.Or(listenHost, "0.0.0.0"), port)}
	} else {
		port = defaultPort
	}
	advertiseKey := section + ".advertise"
	if inst.settings.Get(advertiseKey) == "" || inst.replacesHost(advertiseKey) {
		inst.settings[advertiseKey] = []string{net.JoinHostPort(host, port)}
	}
}

// replacesHost reports whether --host replaces the address that an earlier configuration has under a key.
func (inst *installer) replacesHost(key string) bool {
	return inst.hasConfig && inst.IsSet("host") && inst.overrides.Get(key) == ""
}

// detectHost returns the machine's fully qualified name if that resolves to one of its addresses, because names
// change less often. Otherwise it returns an address, preferably IPv4.
func (inst *installer) detectHost() (string, error) {
	addresses := localAddresses()
	if len(addresses) == 0 {
		return "", inst.Usagef("this machine has no address that other machines could reach; specify one with --host")
	}
	if name, err := os.Hostname(); err == nil && strings.Contains(name, ".") {
		found, _ := net.DefaultResolver.LookupHost(inst.Ctx(), name) // after an error, an IP address is used
		if slices.ContainsFunc(found, func(ip string) bool { return slices.Contains(addresses, ip) }) {
			return strings.ToLower(name), nil
		}
	}
	return preferIPv4(addresses), nil
}

// localAddresses returns the addresses at which other machines could reach this one.
func localAddresses() (addresses []string) {
	all, _ := net.InterfaceAddrs() // callers handle a machine without any
	for _, a := range all {
		if network, ok := a.(*net.IPNet); ok && network.IP.IsGlobalUnicast() {
			addresses = append(addresses, network.IP.String())
		}
	}
	return addresses
}

// preferIPv4 returns the first IPv4 address, or else the first address, or "".
func preferIPv4(addresses []string) string {
	for _, ip := range addresses {
		if !strings.Contains(ip, ":") {
			return ip
		}
	}
	return cmp.Or(addresses...)
}

// install writes the node's configuration and secrets, either all or none. It writes and checks them in a staging
// directory, calls prepare, and moves them into place only if prepare succeeds.
func (inst *installer) install(shared config.Shared, prepare func(config.Config) error) (c config.Config, err error) {
	files, err := inst.renderFiles(shared)
	if err != nil {
		return c, err
	}
	if err := errors.Join(os.MkdirAll(inst.configDir, 0o700), os.MkdirAll(inst.dataDir(), 0o700)); err != nil {
		return c, inst.explainFileError(err)
	}
	stagingDir, err := os.MkdirTemp(inst.configDir, ".new-")
	if err != nil {
		return c, inst.explainFileError(err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(stagingDir)) }()
	for name, contents := range files {
		if err := transport.WriteSecret(filepath.Join(stagingDir, name), contents); err != nil {
			return c, inst.explainFileError(err)
		}
	}
	if c, err = loadAndCheckConfig(filepath.Join(stagingDir, configFile)); err != nil {
		return c, inst.Usagef("%s", strings.ReplaceAll(err.Error(), stagingDir, inst.configDir))
	}
	if _, err := server.LoadCertificates(c, nil); err != nil {
		return c, err
	}
	if err := prepare(c); err != nil {
		return c, err
	}
	// Root has written the files. The user who runs the node owns the configuration's directory.
	err = errors.Join(inst.moveIntoPlace(stagingDir, files), chownLike(inst.configDir, inst.configDir))
	// An existing member already has its data directory, and may be using it.
	if err == nil && !inst.isConverting {
		err = chownLike(inst.configDir, inst.dataDir())
	}
	if err != nil {
		return c, inst.explainFileError(err)
	}
	return config.Load(inst.configPath(), nil, nil)
}

func loadAndCheckConfig(path string) (config.Config, error) {
	c, err := config.Load(path, nil, nil)
	if err == nil {
		err = c.CheckFiles()
	}
	if err == nil {
		_, err = server.ConsoleURL(c)
	}
	return c, err
}

// moveIntoPlace moves the files from the staging directory to the node's directory. The configuration comes last,
// because the service starts as soon as that file exists. An existing file with different contents is kept under
// another name, because it may be the only copy of a key. Only an old join token is overwritten.
func (inst *installer) moveIntoPlace(stagingDir string, files map[string][]byte) error {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool { return name == configFile })
	for _, name := range append(names, configFile) {
		path := filepath.Join(inst.configDir, name)
		old, err := os.ReadFile(path)
		if err == nil && !bytes.Equal(old, files[name]) && name != joinTokenFile {
			backup := path + time.Now().UTC().Format(".before-20060102T150405Z")
			if err := os.Rename(path, backup); err != nil {
				return err
			}
			inst.Note("the previous %s was saved as %s", name, command.Sanitise(backup))
		}
		if err := os.Rename(filepath.Join(stagingDir, name), path); err != nil {
			return err
		}
	}
	return nil
}

const gossipPort = "7201"

// chooseGossipAddresses makes gossip listen on the same interfaces as the node port, if it is encrypted. Otherwise it
// stays on the loopback address, which is the default.
func (inst *installer) chooseGossipAddresses(shared config.Shared) {
	nodeListen := config.HostPort(inst.settings.Get("node.listen")).Host()
	listen := config.HostPort(inst.settings.Get("gossip.listen"))
	if listen == "" {
		if shared.Files["gossip.key_file"] == nil || isLoopback(nodeListen) {
			return
		}
		host := "0.0.0.0"
		if net.ParseIP(nodeListen) != nil {
			host = nodeListen
		}
		listen = config.HostPort(net.JoinHostPort(host, gossipPort))
	}
	host, port, err := net.SplitHostPort(listen.String())
	if err != nil || isLoopback(host) {
		return // loading the configuration reports a wrong address
	}
	// Keep the advertised address of an existing configuration, unless it is the loopback default or --host overrides
	// it.
	advertise := config.HostPort(inst.settings.Get("gossip.advertise"))
	if advertise == "" || isLoopback(advertise.Host()) || inst.replacesHost("gossip.advertise") {
		ip := inst.advertisedIP()
		if ip == "" {
			return
		}
		inst.settings["gossip.advertise"] = []string{net.JoinHostPort(ip, port)}
	}
	inst.settings["gossip.listen"] = []string{listen.String()}
}

// advertisedIP returns the address behind node.advertise, because gossip takes no host names. It returns "" if other
// machines can't reach this node.
func (inst *installer) advertisedIP() string {
	host := config.HostPort(inst.settings.Get("node.advertise")).Host()
	if isLoopback(host) {
		return ""
	}
	// Fall back to a local address, because the name may not be in DNS yet, or may resolve to 127.0.1.1 as on Debian.
	found, _ := net.DefaultResolver.LookupHost(inst.Ctx(), host)
	return cmp.Or(preferIPv4(slices.DeleteFunc(found, isLoopback)), preferIPv4(localAddresses()))
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
