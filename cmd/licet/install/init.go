package install

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/recovery"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/transport"
)

// caLifetime is long, because replacing the CA certificate means updating every desktop.
const caLifetime = 30 * 365 * 24 * time.Hour

// Init is `licet init`.
func Init() *cli.Command {
	return command.Verb{
		Name:  "init",
		Usage: "create a cluster on this machine, and print the join command for the others",
		Run:   runInit,
		Flags: installFlags(machinesFlag(), command.StringFlag("recovery-file",
			"use the keys and settings of a lost cluster from `FILE`; restore its backup afterwards")),
		About: "The command creates the cluster's certificate authority (CA), its keys and the node's\n" +
			"configuration. With the Linux package, it also starts the node. Every node gets the CA key, and\n" +
			"uses it to renew its own certificate.\n" +
			"Exit code 3: this machine already has a node. Nothing was changed.",
	}.Command()
}

func runInit(s *command.Session) error {
	machines, err := parseMachinesFlag(s)
	if err != nil {
		return err
	}
	inst, err := newInstaller(s, false)
	if err != nil {
		return err
	}
	recovered, err := recovery.Open(s) // nil without --recovery-file
	if err != nil {
		return err
	}
	if inst.hasConfig && recovered == nil {
		next := "To bring the node back, use `licet join` with an invitation from " +
			"`licet cluster invite` on another node. If all nodes are lost, add --recovery-file. " +
			"To create a new cluster, remove " + inst.configPath() + "."
		return command.Failf(command.ExitRefused, next,
			"this machine is configured as node %s, which has no data. Nothing was changed.", inst.nodeID())
	}
	shared, err := initialSecrets(s, recovered)
	if err != nil {
		return err
	}
	inst.chooseGossipAddresses(shared)
	if err := inst.stopService(); err != nil {
		return err
	}
	var clusterID string
	c, err := inst.install(shared, func(c config.Config) (err error) {
		clusterID, err = inst.createCluster(c, recovered)
		return err
	})
	if err != nil {
		return err
	}
	members, err := inst.startService(c)
	if err != nil {
		return err
	}
	join, err := createJoinCommand(c, defaultInvitationTTL, machines)
	if err != nil {
		return err
	}
	return inst.printCreated(c, clusterID, join, members)
}

func (inst *installer) printCreated(c config.Config, id string, join joinCommand, members []apiv1.Member) error {
	console, _ := server.ConsoleURL(c) // install has checked it
	result := inst.result(c, id, members)
	result["console"] = console
	result["invitation"] = join
	return inst.PrintValue(result, func(p *command.Page) {
		p.Line("Node %s created cluster %s.", c.Node.ID, id)
		if members == nil {
			inst.printStartHint(p)
		}
		p.Line("")
		join.show(p)
		if host := c.Node.Advertise.Host(); !inst.IsSet("host") {
			p.Line("\nOther machines will connect to %s. If they can't, as behind NAT, stop the node, delete %s, "+
				"empty %s, and run `licet init` again with --host and the public name or address.",
				host, inst.configPath(), inst.dataDir())
		}
		p.Line("\nThe console is at %s. Sign in with the token in %s.", console, c.Auth.OperatorTokenFile)
		if inst.IsSet("recovery-file") {
			p.Line("\nThe cluster is empty. Restore it from the directory with its backups:\n\n"+
				"  licet cluster restore DIRECTORY --into %s --recovery-file %s", id, inst.String("recovery-file"))
			return
		}
		if c.APIUsesOwnCertificate() && c.HTTP.ConsoleCert == "" {
			p.Line("Browsers will show a warning until you set http.console_cert and http.console_key to a " +
				"certificate that your company's browsers trust.")
		}
		p.Line("Don't add %s to a browser's or an operating system's trust store: "+
			"its key is on every node, and can sign a certificate for any website.\n", c.TLS.CA)
		p.Line("Prometheus can scrape /metrics on each node with the token in %s.", c.Auth.MetricsTokenFile)
		printBackupHint(p, c)
		p.Line("Run `licet cluster recovery-file FILE` once, and store the file somewhere other than the nodes.")
	})
}

func printBackupHint(p *command.Page, c config.Config) {
	if !c.Backup.IsCopied() {
		p.Line("Backups are written to %s. To copy them off the machine, set "+
			"backup.copy_dir or backup.copy_command on a node.", c.BackupDir())
	} else {
		p.Line("Backups are written to %s, and copied from there. `licet doctor` shows when the last copy succeeded.",
			c.BackupDir())
	}
}

func caValidity() transport.Validity {
	return transport.Validity{From: time.Now().Add(-transport.ClientClockLeeway), For: caLifetime}
}

// newKey returns a random 256-bit key.
func newKey() []byte {
	key := make([]byte, 32)
	rand.Read(key)
	return key
}

func newToken() []byte { return []byte(rand.Text() + rand.Text() + "\n") }

// initialSecrets returns the shared secrets and settings for a new cluster. It takes them from the recovery file, if
// there is one, and generates the missing ones.
func initialSecrets(s *command.Session, recovered *recovery.Contents) (config.Shared, error) {
	shared := config.Shared{Settings: config.Settings{"cluster.require_join_token": {"true"}}, Files: map[string][]byte{
		"auth.operator_token_file": newToken(),
		"gossip.key_file":          []byte(base64.StdEncoding.EncodeToString(newKey()) + "\n"),
	}}
	if recovered != nil {
		shared = recovered.Shared
	}
	// A new cluster still needs a metrics token and a CA, and a recovery file may lack them too.
	if shared.Files[server.MetricsTokenSetting] == nil {
		shared.Files[server.MetricsTokenSetting] = newToken()
	}
	if shared.Files["tls.ca_key"] != nil {
		return shared, nil
	}
	if recovered != nil {
		s.Note("the lost nodes did not have the CA key, so this cluster gets a new CA; give clients the new ca.pem")
	}
	authority, err := transport.NewAuthority("licet "+humanize.FormatTime(time.Now()), caValidity())
	if err != nil {
		return shared, err
	}
	shared.Files["tls.ca"] = authority.Pair().Certificate
	shared.Files["tls.ca_key"] = authority.Pair().Key
	return shared, nil
}

// createCluster bootstraps the cluster in the data directory. The running server never does that, so a node that
// loses its data can't create a second cluster. After a failure, it removes what it has added to the directory.
func (inst *installer) createCluster(c config.Config, recovered *recovery.Contents) (id string, err error) {
	before, err := os.ReadDir(inst.dataDir())
	if err != nil {
		return "", inst.explainFileError(err)
	}
	var discoveryTime time.Duration
	if recovered != nil {
		// Nodes of the lost cluster may still be running with the same CA, so look for them first.
		discoveryTime = cluster.DefaultCreateAfter
		err = inst.Save(cluster.SigningKeyFile(c.Node.DataDir), recovered.SigningKeys, command.SecretMode)
	}
	if err == nil {
		id, err = server.Process{Version: inst.Program.Version}.CreateCluster(inst.Ctx(), c, discoveryTime)
	}
	if err == nil {
		return id, nil
	}
	after, _ := os.ReadDir(inst.dataDir()) // it could be read a moment ago
	for _, e := range after {
		if !slices.ContainsFunc(before, func(old os.DirEntry) bool { return old.Name() == e.Name() }) {
			_ = os.RemoveAll(filepath.Join(inst.dataDir(), e.Name())) // the first error is the one to report
		}
	}
	return "", server.ExplainPortInUse(err)
}

// RecoveryFile is `licet cluster recovery-file`.
func RecoveryFile() *cli.Command {
	return command.Verb{
		Name:  "recovery-file",
		Usage: "write the keys and settings that you need if all nodes are lost",
		Args:  []string{"FILE"},
		Flags: []cli.Flag{configFlag()},
		Run:   runRecoveryFile,
		About: "Run it as root on a node. FILE contains the signing key, the CA certificate (with its key, if\n" +
			"the node has it), the operator token, and the settings that all nodes share, with their secrets.\n" +
			"The file is protected by a password. licet prompts for one, or reads it from\n" +
			command.PasswordVariable + ". If FILE is -, the password can also come from standard input.\n" +
			"`licet doctor` warns if the keys have changed since the file was written.",
	}.Command()
}

func runRecoveryFile(s *command.Session) error {
	c, err := server.LoadConfig(s, s.String("config"))
	if err != nil {
		return err
	}
	contents, err := recovery.Collect(c)
	if err != nil {
		return command.Failf(command.ExitRefused, "Run the command as root on a node that is a member of the cluster.",
			"recovery-file: %v", command.ShortenPathError(err))
	}
	name := s.Args[0]
	askPassword := func() (string, error) { return readNewPassword(s) }
	if err := writeRecoveryFile(s, c, contents, name, askPassword); err != nil {
		return err
	}
	result := map[string]string{"file": name, "cluster": contents.Cluster}
	return s.PrintValue(result, func(p *command.Page) { printRecoveryFileHint(p, name, contents.Cluster) })
}

func writeRecoveryFile(
	s *command.Session, c config.Config, contents *recovery.Contents, name string, askPassword func() (string, error),
) error {
	password, err := askPassword()
	if err != nil {
		return err
	}
	sealed, err := contents.Seal(password)
	if err != nil {
		return err
	}
	if err := s.Save(name, sealed, command.RecoveryMode); err != nil {
		return err
	}
	markErr := contents.WriteMarker(s, c.Node.DataDir, time.Now())
	chownErr := chownLike(c.Node.DataDir, recovery.MarkerFile(c.Node.DataDir))
	if err := errors.Join(markErr, chownErr); err != nil {
		s.Note("`licet doctor` won't know that this file was written: %v", command.ShortenPathError(err))
	}
	return nil
}

func printRecoveryFileHint(p *command.Page, name, cluster string) {
	p.Line("%s contains the keys and settings of cluster %s. "+
		"Store the file and its password somewhere other than the nodes.", command.Sanitise(name), cluster)
}

// readNewPassword gets the password for a new recovery file. If the file goes to a pipe, the password can come from
// standard input, because `kubectl exec` passes no environment variables.
func readNewPassword(s *command.Session) (string, error) {
	if s.Args[0] != "-" || s.Getenv(command.PasswordVariable) != "" || s.Terminal(s.Out) != nil {
		return s.AskNewPassword()
	}
	text, err := s.ReadFile("the password", "-", command.MaxInputSize)
	password := strings.TrimRight(string(text), "\r\n")
	if err == nil && password == "" {
		err = s.Usagef("the password is empty")
	}
	return password, err
}
