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
		Name:  "convert",
		Usage: "upgrade a node that was installed with the old make-secrets script",
		Args:  []string{"CA-KEY"},
		Run:   runConvert,
		Flags: []cli.Flag{
			command.StringFlag("recovery-file", "also write the recovery file, to `FILE`; do this on one of the nodes"),
			command.StringFlag("dir",
				"`DIRECTORY` with the node's "+configFile+" (default: "+systemConfigDir+")"),
			setFlag("backup.copy_dir=/mnt/share/licet"),
		},
		About: "Run it as root on each node, one at a time. CA-KEY is the ca-key.pem that make-secrets or\n" +
			"`licet cluster tls init` created; - reads it from standard input.\n" +
			"The node can then renew its own certificate, invite machines and revoke nodes, and root needs no\n" +
			"flags to run commands on it. With the Linux package, the command restarts the node, and backups\n" +
			"are then written to " + systemBackupDir + ".\n" +
			"The node keeps its data and settings, and clients need no changes. The previous configuration is\n" +
			"saved next to the new one.",
	}.Command()
}

// runConvert installs the node again from its existing settings and secrets, adds the CA's key, and restarts the node.
func runConvert(s *command.Session) error {
	inst, err := loadInstaller(s)
	if err != nil {
		return err
	}
	inst.isConverting = true
	// Load without environment variables, which must not end up in the new file.
	oldConfig, err := loadAndCheckConfig(inst.configPath())
	if err != nil {
		return command.Usagef("Run the command as root on a node, or specify its directory with --dir.",
			"convert: %v", command.ShortenPathError(err))
	}
	// The contents of a recovery file are what an installation needs: the settings and secrets that all nodes share.
	contents, err := recovery.Collect(oldConfig)
	if err != nil {
		return command.Failf(command.ExitRefused, "Use `licet join` for a machine that is not a member.",
			"convert: %v", command.ShortenPathError(err))
	}
	if err := inst.addCAKey(oldConfig, contents.Shared); err != nil {
		return err
	}
	inst.keepNetworkSettings(oldConfig, contents.Shared)
	// The recovery file is written before any change, so that a wrong name or password leaves nothing half done.
	recoveryFile := s.String("recovery-file")
	newConfig, err := inst.install(contents.Shared, func(staged config.Config) error {
		if recoveryFile == "" {
			return nil
		}
		contents, err := recovery.Collect(staged)
		if err != nil {
			return err
		}
		return writeRecoveryFile(s, staged, contents, recoveryFile, s.AskNewPassword)
	})
	if err != nil {
		return err
	}
	members, err := inst.startService(newConfig)
	if err != nil {
		return err
	}
	return s.PrintValue(inst.result(newConfig, contents.Cluster, members), func(p *command.Page) {
		if members == nil {
			p.Line(
				"Node %s is converted. Restart it, and wait for `licet cluster ready` before you convert the next node.",
				newConfig.Node.ID)
		} else {
			p.Line("Node %s is converted and ready again. Convert the next node, if there is one.", newConfig.Node.ID)
		}
		printBackupHint(p, newConfig)
		if newConfig.BackupDir() != oldConfig.BackupDir() {
			p.Line("Any earlier backups stay in %s until you delete them.", oldConfig.BackupDir())
		}
		if recoveryFile != "" {
			printRecoveryFileHint(p, recoveryFile, contents.Cluster)
		}
	})
}

func (inst *installer) addCAKey(oldConfig config.Config, shared config.Shared) error {
	key, err := inst.ReadPEM("CA-KEY", inst.Args[0])
	if err != nil {
		return err
	}
	if !transport.KeyMatchesCA(shared.Files[server.CASetting], key) {
		return command.Usagef("Use the ca-key.pem that belongs to the nodes' ca.pem. "+
			"If it is lost, first switch to a new CA, as described in docs/tls.md.",
			"convert: CA-KEY is not the private key of the CA in %s. Nothing was changed.", oldConfig.TLS.CA)
	}
	if oldConfig.TLS.CaKey == "" {
		shared.Files[server.CAKeySetting] = key
	}
	return nil
}

// keepNetworkSettings makes the node keep its peers, its use of plain HTTP, and all the names under which clients
// reach it.
func (inst *installer) keepNetworkSettings(oldConfig config.Config, shared config.Shared) {
	if inst.settings["cluster.peers"] == nil { // not given with --set
		inst.settings["cluster.peers"] = server.AddressStrings(oldConfig.Cluster.Peers)
	}
	if oldConfig.HTTP.Cert == "" && !oldConfig.APIUsesOwnCertificate() {
		// The node's clients, or a proxy in front of it, use plain HTTP.
		inst.settings["http.insecure"] = []string{"true"}
	}
	if oldConfig.TLS.CaKey == "" && oldConfig.HTTP.Cert == oldConfig.TLS.Cert {
		// From now on, the node issues the API's certificate itself. tls.hosts must list the hosts of the old
		// certificate that the new one would not get by default.
		defaultHosts := server.CertificateHosts(oldConfig)
		shared.Settings["tls.hosts"] = slices.DeleteFunc(server.APIHosts(oldConfig.HTTP), func(host string) bool {
			return slices.Contains(defaultHosts, host)
		})
	}
}
