// Package install has the commands that root runs on a node's machine: init, join, convert, invite,
// recovery-file and revoke-node.
package install

import (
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

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
)

// The places of the Debian package and of the image.
const (
	systemDir     = "/etc/licet"
	systemData    = "/var/lib/licet"
	systemBackups = "/var/backups/licet"
	configFile    = "licet.yaml"
)

// machine is where a node is being installed.
type machine struct {
	*command.Session
	// dir gets the configuration and the secrets.
	dir string
	// own has the node's name, addresses and directories, and whatever --set says.
	own config.Settings
	// configured is set if dir already has a configuration, whose node has lost its data.
	configured bool
	// unreached is set if the node was admitted, but the others never reached it.
	unreached bool
	// member is set if the node has its data, and may be running.
	member bool
}

func machineFlags(more ...cli.Flag) []cli.Flag {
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
				"(default: " + systemDir + ", and " + systemData + " for the data)",
		},
		&cli.StringSliceFlag{
			Name:  "set",
			Usage: "a setting for the configuration: `KEY=VALUE`, such as node.site=lyon; you can repeat the flag",
		},
	}, more...)
}

// newMachine works out the node's own settings. It refuses a machine that already has a member's
// data, and changes nothing.
func newMachine(s *command.Session, joins bool) (*machine, error) {
	m, err := readMachine(s)
	if err != nil {
		return nil, err
	}
	if err := m.chooseName(); err != nil {
		return nil, err
	}
	if err := m.checkData(joins); err != nil {
		return nil, err
	}
	return m, m.chooseAddresses()
}

// readMachine takes the settings of a former configuration, or else the usual ones, and those of --set.
func readMachine(s *command.Session) (*machine, error) {
	dir, err := filepath.Abs(cmp.Or(s.String("dir"), systemDir))
	if err != nil {
		return nil, err
	}
	m := &machine{Session: s, dir: dir, own: config.Settings{
		"node.data_dir": {filepath.Join(dir, "data")}, "node.listen": {":7101"}, "http.listen": {":7001"},
	}}
	if dir == systemDir {
		m.own["node.data_dir"] = []string{systemData}
	}
	if err := m.keepFormerSettings(); err != nil {
		return nil, err
	}
	if _, err := os.Stat(systemBackups); err == nil && dir == systemDir && m.own.Get("backup.dir") == "" {
		m.own["backup.dir"] = []string{systemBackups}
	}
	for _, override := range s.StringSlice("set") {
		if err := m.own.Set(override); err != nil {
			return nil, s.Usagef("--set: %v", err)
		}
	}
	return m, nil
}

// keepFormerSettings lets a node that has lost its data come back with its name and addresses.
func (m *machine) keepFormerSettings() error {
	former, err := config.Load(m.config(), nil, nil)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case errors.Is(err, fs.ErrPermission):
		return m.notWritten(err)
	case err != nil:
		return command.Usagef("Correct that file, or move it elsewhere.",
			"%s: this machine has a configuration that can't be read: %v", m.Name(), err)
	}
	m.own = former.Own()
	m.configured = true
	for _, key := range []string{"tls.cert", "tls.key", "cluster.expect", "cluster.peers", "cluster.join_token_file"} {
		delete(m.own, key)
	}
	if former.HTTP.Cert == former.TLS.Cert {
		delete(m.own, "http.cert")
		delete(m.own, "http.key")
	}
	if former.Node.Site == former.Node.ID {
		delete(m.own, "node.site")
	}
	return nil
}

func (m *machine) config() string { return filepath.Join(m.dir, configFile) }

func (m *machine) id() string { return m.own.Get("node.id") }

// dataDir is absolute, so that the configuration means the same wherever it is read.
func (m *machine) dataDir() string { return m.own.Get("node.data_dir") }

func (m *machine) chooseName() error {
	host, _ := os.Hostname() // without one, the check below asks for --name
	short, _, _ := strings.Cut(strings.ToLower(host), ".")
	name := cmp.Or(m.String("name"), m.id(), short)
	if !command.IsNodeID(name) {
		return m.Usagef("%.80q is not a valid node name: set --name, using a-z, 0-9 and "+
			"hyphens, and don't start with a hyphen", name)
	}
	m.own["node.id"] = []string{name}
	if !filepath.IsAbs(m.dataDir()) {
		m.own["node.data_dir"] = []string{filepath.Join(m.dir, m.dataDir())}
	}
	return nil
}

func (m *machine) checkData(joins bool) error {
	is, err := cluster.DirectoryOf(m.dataDir())
	wipe := "To start over, stop the node and empty " + m.dataDir() + "."
	switch {
	case err != nil:
		return m.notWritten(err)
	case is.Left:
		return command.Failf(command.ExitRefused, wipe,
			"%s has the data of node %s, which is not a member of its cluster any more. Nothing was changed.",
			m.dataDir(), is.Node)
	case joins && is.Unreached && is.Node == m.id():
		m.unreached = true
	case is.Cluster != "":
		return command.Failf(command.ExitRefused,
			"`licet cluster invite` prints a join command for additional machines. "+wipe,
			"this machine is already node %s of cluster %s. Nothing was changed.", is.Node, is.Cluster)
	case is.Node != "" && is.Node != m.id():
		return command.Failf(command.ExitRefused, "Use --name "+is.Node+". "+wipe,
			"%s belongs to node %s. Nothing was changed.", m.dataDir(), is.Node)
	}
	return nil
}

// chooseAddresses fills in where others reach the node, from the host and the ports to listen on.
func (m *machine) chooseAddresses() (err error) {
	host := strings.Trim(m.String("host"), "[]")
	if host == "" && m.own.Get("node.advertise") != "" {
		host = config.HostPort(m.own.Get("node.advertise")).Host()
	}
	if host == "" {
		if host, err = m.ownHost(); err != nil {
			return err
		}
	}
	if net.ParseIP(host) == nil && strings.ContainsAny(host, ":/ ") {
		return m.Usagef("--host: %.80q is not a host name or an IP address; "+
			"to change a port, use --set node.listen=:PORT or http.listen=:PORT", host)
	}
	scheme := "https://"
	if m.own.Get("http.insecure") == "true" {
		scheme = "http://"
	}
	for _, a := range []struct{ section, port, scheme string }{{"node", "7101", ""}, {"http", "7001", scheme}} {
		if at, port, err := net.SplitHostPort(m.own.Get(a.section + ".listen")); err == nil {
			a.port = port
			m.own[a.section+".listen"] = []string{net.JoinHostPort(cmp.Or(at, "0.0.0.0"), port)}
		}
		if key := a.section + ".advertise"; m.own.Get(key) == "" || m.configured && m.IsSet("host") {
			m.own[key] = []string{a.scheme + net.JoinHostPort(host, a.port)}
		}
	}
	return nil
}

// ownHost returns the machine's full name if that leads to one of its addresses, because a name
// outlives an address. Otherwise it returns the first address, IPv4 if there is one.
func (m *machine) ownHost() (string, error) {
	own := ownAddresses()
	if len(own) == 0 {
		return "", m.Usagef("this machine has no address that other machines could reach; specify one with --host")
	}
	if name, err := os.Hostname(); err == nil && strings.Contains(name, ".") {
		found, _ := net.DefaultResolver.LookupHost(m.Ctx(), name) // then the address will do
		if slices.ContainsFunc(found, func(ip string) bool { return slices.Contains(own, ip) }) {
			return strings.ToLower(name), nil
		}
	}
	return preferIPv4(own), nil
}

// ownAddresses returns the addresses at which other machines could reach this one.
func ownAddresses() (own []string) {
	all, _ := net.InterfaceAddrs() // callers handle a machine without any
	for _, a := range all {
		if network, ok := a.(*net.IPNet); ok && network.IP.IsGlobalUnicast() {
			own = append(own, network.IP.String())
		}
	}
	return own
}

// preferIPv4 returns the first IPv4 address, or else the first address, or "".
func preferIPv4(addresses []string) string {
	if len(addresses) == 0 {
		return ""
	}
	return addresses[max(0, slices.IndexFunc(addresses, func(ip string) bool { return !strings.Contains(ip, ":") }))]
}

// files returns the files of the node: the secrets, and a configuration with the settings of the
// cluster and its own.
func (m *machine) files(shared config.Shared) (map[string][]byte, error) {
	// The service may not be able to read the console's certificate where the operator has it.
	for _, key := range []string{"http.console_cert", "http.console_key"} {
		if name := m.own.Get(key); name != "" {
			content, err := m.ReadPEM("--set "+key, name)
			if err != nil {
				return nil, err
			}
			shared.Files[key] = content
			delete(m.own, key)
		}
	}
	if m.own.Get(server.MetricsTokenFile) != "" {
		// The operator's own file may have the name that the cluster's token would get.
		delete(shared.Files, server.MetricsTokenFile)
	}
	settings, files, err := shared.Unpack()
	if err != nil {
		return nil, command.Failf(command.ExitRefused, "Install the cluster's version of licet on this machine.", "%v", err)
	}
	maps.Copy(settings, m.own)
	settings["cluster.expect"] = []string{"0"}
	files[configFile] = fmt.Appendf(nil,
		"# Written by `licet %s`. You can edit this file; `licet cluster config example` explains every key.\n%s",
		m.Name(), settings.YAML())
	return files, nil
}

func (m *machine) notWritten(err error) error {
	next := "Check the directory and its disk, and run the command again."
	if errors.Is(err, fs.ErrPermission) {
		next = "Run the command as root, or use --dir with a directory that you can write to."
	}
	return command.Failf(command.ExitInternal, next, "%s: %v", m.Name(), command.PathError(err))
}
