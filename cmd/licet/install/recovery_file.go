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
		Name: "recovery-file", Usage: "write the keys and settings that you need if all nodes are lost", Args: []string{"FILE"}, Flags: []cli.Flag{configFlag()}, Run: runRecoveryFile,
		About: "Run it as root on a node. FILE gets the signing key, the authority with its key if the node has that, the operator's token,\n" +
			"and the settings that all nodes share, with their secrets. A password protects it; licet asks for one, or takes it\n" +
			"from " + command.PasswordVariable + ". If FILE is -, the password can also come from standard input.\n" +
			"`licet doctor` says when keys have changed since.",
	}.Command()
}

func runRecoveryFile(s *command.Session) error {
	c, err := server.LoadConfig(s, s.String("config"))
	if err != nil {
		return err
	}
	contents, err := recovery.Of(c)
	if err != nil {
		return command.Failf(command.ExitRefused, "Run the command as root on a node that is a member.", "recovery-file: %v", command.PathError(err))
	}
	password, err := newPassword(s)
	if err != nil {
		return err
	}
	name := s.Args[0]
	if err := writeRecoveryFile(s, c, contents, name, password); err != nil {
		return err
	}
	return s.PrintOwn(map[string]string{"file": name, "cluster": contents.Cluster}, func(p *command.Page) { sayRecoveryFile(p, name, contents.Cluster) })
}

func writeRecoveryFile(s *command.Session, c config.Config, contents *recovery.Contents, name, password string) error {
	sealed, err := contents.Seal(password)
	if err != nil {
		return err
	}
	if err := s.Save(name, sealed, command.SecretMode); err != nil {
		return err
	}
	if err := errors.Join(contents.Mark(s, c.Node.DataDir, time.Now()), chownLike(c.Node.DataDir, recovery.MarkFile(c.Node.DataDir))); err != nil {
		s.Note("`licet doctor` will not know of this file: %v", command.PathError(err))
	}
	return nil
}

func sayRecoveryFile(p *command.Page, name, cluster string) {
	p.Line("%s has the keys and settings of cluster %s. Keep it and its password off the nodes.", command.Clean(name), cluster)
}

// newPassword also reads a pipe if the file goes to one, because `kubectl exec` passes no variables.
func newPassword(s *command.Session) (string, error) {
	if s.Args[0] != "-" || s.Getenv(command.PasswordVariable) != "" || s.Terminal(s.Out) != nil {
		return s.NewPassword()
	}
	text, err := s.ReadFile("the password", "-", command.MaxInput)
	password := strings.TrimRight(string(text), "\r\n")
	if err == nil && password == "" {
		err = s.Usagef("the password is empty")
	}
	return password, err
}
