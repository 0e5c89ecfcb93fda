package install

import (
	"errors"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/recovery"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
)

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
	password, err := readNewPassword(s)
	if err != nil {
		return err
	}
	name := s.Args[0]
	if err := writeRecoveryFile(s, c, contents, name, password); err != nil {
		return err
	}
	return s.PrintValue(map[string]string{
		"file":    name,
		"cluster": contents.Cluster,
	}, func(p *command.Page) { printRecoveryFileHint(p, name, contents.Cluster) })
}

func writeRecoveryFile(s *command.Session, c config.Config, contents *recovery.Contents, name, password string) error {
	sealed, err := contents.Seal(password)
	if err != nil {
		return err
	}
	if err := s.Save(name, sealed, command.SecretMode); err != nil {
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
	toStdout := s.Args[0] == "-"
	if !toStdout || s.Getenv(command.PasswordVariable) != "" || s.Terminal(s.Out) != nil {
		return s.AskNewPassword()
	}
	text, err := s.ReadFile("the password", "-", command.MaxInputSize)
	password := strings.TrimRight(string(text), "\r\n")
	if err == nil && password == "" {
		err = s.Usagef("the password is empty")
	}
	return password, err
}
