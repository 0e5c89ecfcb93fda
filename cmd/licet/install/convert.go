package install

import (
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/recovery"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/transport"
)

// Convert is `licet cluster convert`.
func Convert() *cli.Command {
	return command.Verb{
		Name: "convert", Usage: "upgrade a node that was installed with the old make-secrets script", Args: []string{"CA-KEY"}, Run: runConvert,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "recovery-file", Usage: "also write the recovery file, to `FILE`; do this on one of the nodes"},
			&cli.StringFlag{Name: "dir", Usage: "`DIRECTORY` with the node's " + configFile + " (default: " + systemDir + ")"},
			&cli.StringSliceFlag{Name: "set", Usage: "a setting for the configuration: `KEY=VALUE`, such as backup.copy_dir=/mnt/share/licet; you can repeat the flag"},
		},
		About: "Run it as root on each node, one after the other. CA-KEY is the ca-key.pem that make-secrets or `licet cluster tls init` made;\n" +
			"- reads it from standard input. The node then renews its own certificate, can invite machines and shut one out, and\n" +
			"needs no flags from root. With the Debian package, its backups go to " + systemBackups + ", and the command restarts it.\n" +
			"Its data and settings stay, and clients need no change. The former configuration is kept beside the new one.",
	}.Command()
}

func runConvert(s *command.Session) error {
	m, err := readMachine(s)
	if err != nil {
		return err
	}
	m.member = true
	// Variables must not end up in the new file.
	former, err := loadChecked(m.config())
	if err != nil {
		return command.Usagef("Run the command as root on a node, or name its directory with --dir.", "convert: %v", command.PathError(err))
	}
	contents, err := recovery.Of(former)
	if err != nil {
		return command.Failf(command.ExitRefused, "Use `licet join` for a machine that is not a member.", "convert: %v", command.PathError(err))
	}
	if err := m.takeAuthority(former, contents.Shared); err != nil {
		return err
	}
	// The file comes before any change, so that a wrong name or password leaves nothing half done.
	file := s.String("recovery-file")
	c, err := m.install(contents.Shared, func(c config.Config) error { return m.saveRecoveryFile(c, file) })
	if err != nil {
		return err
	}
	members, err := m.start(c)
	if err != nil {
		return err
	}
	return s.PrintOwn(map[string]any{"cluster": contents.Cluster, "node": c.Node.ID, "config": m.config(), "started": members != nil}, func(p *command.Page) {
		if members == nil {
			p.Line("Node %s is converted. Restart it, and wait for `licet cluster ready` before you convert the next node.", c.Node.ID)
		} else {
			p.Line("Node %s is converted, and serves again. Convert the next node, if there is one.", c.Node.ID)
		}
		if sayBackups(p, c); c.BackupDir() != former.BackupDir() {
			p.Line("Any earlier backups stay in %s until you delete them.", former.BackupDir())
		}
		if file != "" {
			sayRecoveryFile(p, file, contents.Cluster)
		}
	})
}

// takeAuthority adds the authority's key to the shared files. The node keeps its peers, and all the names under
// which clients reach it.
func (m *machine) takeAuthority(former config.Config, shared config.Shared) error {
	key, err := m.ReadPEM("CA-KEY", m.Args[0])
	if err != nil {
		return err
	}
	if !transport.HasKey(shared.Files[server.AuthorityFile], key) {
		return command.Usagef("Name the ca-key.pem beside the ca.pem that the nodes got. If it is lost, first change the authority, as docs/operations.md says.",
			"convert: CA-KEY is not the private key of the authority in %s. Nothing was changed.", former.TLS.CA)
	}
	if former.TLS.CaKey == "" {
		shared.Files[server.AuthorityKeyFile] = key
	}
	if m.own["cluster.peers"] == nil {
		m.own["cluster.peers"] = server.Addresses(former.Cluster.Peers)
	}
	if former.HTTP.Cert == "" && !former.APIUsesOwnCertificate() {
		// Its clients, or the proxy before it, speak plain HTTP.
		m.own["http.insecure"] = []string{"true"}
	}
	if former.TLS.CaKey == "" && former.HTTP.Cert == former.TLS.Cert {
		own := server.OwnHosts(former)
		shared.Settings["tls.hosts"] = slices.DeleteFunc(server.APIHosts(former.HTTP), func(host string) bool { return slices.Contains(own, host) })
	}
	return nil
}

func (m *machine) saveRecoveryFile(c config.Config, name string) error {
	if name == "" {
		return nil
	}
	contents, err := recovery.Of(c)
	if err != nil {
		return err
	}
	password, err := m.NewPassword()
	if err != nil {
		return err
	}
	return writeRecoveryFile(m.Session, c, contents, name, password)
}
