// Package login has `licet login` and `licet logout`, and keeps the saved token fresh.
package login

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/text"
)

// Login is `licet login`.
func Login() *cli.Command {
	return command.Verb{
		Name: "login", Usage: "save the address of a cluster and your credentials", Args: []string{"[URL|FILE]"}, Run: login, New: true,
		Flags: []cli.Flag{&cli.BoolFlag{Name: "device", Usage: "sign in with a code on another device, instead of a browser on this one"}},
		About: "Pass the URL of a node, a comma-separated list of URLs, or a connection file. Without an\n" +
			"argument, you log in to the same cluster again. licet checks your credentials and saves them in\n" +
			"a file that only you can read, together with --ca, --client-cert and --client-key.\n\n" +
			"The token comes from --token-file (- reads standard input), the connection file or LICET_TOKEN.\n" +
			"If there is no token, you sign in with your company account through the cluster's identity\n" +
			"provider (OpenID Connect). If the cluster has no identity provider, licet prompts for a token.",
	}.Command()
}

// Logout is `licet logout`.
func Logout() *cli.Command {
	return command.Verb{
		Name: "logout", Usage: "delete the saved address and credentials", Run: logout, New: true,
		About: "If you signed in with your company account, licet also revokes the refresh token at the identity\n" +
			"provider. Running jobs keep their seats. An API token stays valid until `licet token revoke`.",
	}.Command()
}

func login(s *command.Session) error {
	path, err := pathOf(s)
	if err != nil {
		return err
	}
	x, err := target(s)
	if err != nil {
		return err
	}
	if err := x.findCredentials(s); err != nil {
		return err
	}
	who, err := x.check(s)
	if err != nil {
		return err
	}
	if err := x.saveLocked(s, path); err != nil {
		return err
	}
	for _, name := range []string{"LICET_ENDPOINTS", "LICET_TOKEN", "LICET_TOKEN_FILE", connection.Variable} {
		if s.Getenv(name) != "" {
			s.Note("%s is set, and overrides the login until you unset it", name)
		}
	}
	return s.PrintOwn(map[string]any{"endpoints": x.Endpoints, "file": path, "principal": who}, func(p *command.Page) {
		p.Line("Logged in to %s %s.", command.Clean(strings.Join(x.Endpoints, ", ")), command.Clean(describe(who)))
	})
}

func describe(who *apiv1.Principal) string {
	switch {
	case who == nil:
		return "without a role; `licet lease mine` shows your own seats"
	case who.Token != nil:
		return "with token " + who.Token.Name + " and the role " + who.Role
	}
	return "with the role " + who.Role
}

// loginFromArgs builds a login from the command's argument and its TLS flags.
func target(s *command.Session) (*saved, error) {
	given, _ := s.Setting("endpoints", "LICET_ENDPOINTS")
	if len(s.Args) > 0 {
		given = s.Args[0]
	}
	x, err := clusterAt(s, given)
	if err != nil {
		return nil, err
	}
	if name, source := s.Setting("ca", "LICET_CA"); name != "" {
		pem, err := s.ReadPEM(source, name)
		if err != nil {
			return nil, err
		}
		x.CA = connection.New(nil, nil, pem, "").CA
		if x.CA == "" {
			return nil, s.Usagef("%s: %s contains no certificate", source, name)
		}
	}
	cert, _ := s.Setting("client-cert", "LICET_CLIENT_CERT")
	key, _ := s.Setting("client-key", "LICET_CLIENT_KEY")
	if cert != "" && key != "" {
		x.ClientCert, err = filepath.Abs(cert)
	}
	if cert != "" && key != "" && err == nil {
		x.ClientKey, err = filepath.Abs(key)
	}
	return x, err
}

// parseClusterArg reads a connection file or a list of URLs. If the argument is empty, it uses the saved cluster.
func clusterAt(s *command.Session, given string) (*saved, error) {
	x := new(saved)
	switch {
	case given == "":
		before, err := load(s)
		if err != nil || before == nil {
			return nil, s.Usagef("the URL of a node or a connection file is missing")
		}
		x.Login = before.Login
		x.Token = ""
	case strings.HasPrefix(given, "licet_"):
		return nil, s.Usagef("this is a token, not a URL. " +
			"Other users of this machine may have seen it on the command line, so revoke it")
	case connection.IsLine(given):
		return nil, s.Usagef("this connection string contains a token, which other users of this machine can see on " +
			"the command line. Save it in a file, and give the file's name")
	case isFile(given):
		file, err := connection.Read(given)
		if err != nil {
			return nil, command.Usagef("For a file with only a token, use `licet login URL --token-file FILE`.", "%v", err)
		}
		x.File = file
	default:
		for address := range strings.SplitSeq(given, ",") {
			address = strings.TrimRight(strings.TrimSpace(address), "/")
			if !strings.Contains(address, "://") {
				address = "https://" + address
			}
			x.Endpoints = append(x.Endpoints, address)
		}
	}
	return x, nil
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir() || strings.HasSuffix(name, ".licet")
}

// findCredentials gets a token, unless a client certificate stands in for it.
func (x *saved) findCredentials(s *command.Session) error {
	if x.Token != "" && !s.IsSet("token-file") && !s.Bool("device") {
		return nil
	}
	token, err := s.Token()
	if err != nil {
		return err
	}
	x.Token = token
	if token != "" && !s.Bool("device") {
		return nil
	}
	named, err := x.askForProvider(s)
	switch {
	case err != nil:
		return err
	case named.Issuer != "":
		return x.signIn(s, named)
	case s.Bool("device"):
		return s.Usagef("--device: the cluster has no OpenID Connect provider; log in with a token")
	case x.ClientCert != "":
		return nil
	}
	typed, err := s.AskSecret("Token")
	if errors.Is(err, command.ErrNoTerminal) {
		return s.Usagef("a token is missing; pass it with --token-file FILE, or with --token-file - on standard input")
	}
	x.Token = text.Word([]byte(typed))
	return err
}

// askForProvider returns a provider without an issuer if the cluster names none.
func (x *saved) askForProvider(s *command.Session) (named apiv1.LoginProvider, err error) {
	c, err := x.connect(s)
	if err != nil {
		return named, err
	}
	defer c.Close()
	a, err := c.LoginProvider(s.Ctx())
	switch code := client.CodeOf(err); {
	case err == nil:
		return a.Value, nil
	case code == apiv1.CodeRouteNotFound, code == apiv1.CodeUnauthorized:
		// Earlier releases don't have the route.
		return named, nil
	}
	return named, err
}

// connect creates a client from the login alone, so that environment variables can't hide a mistake in the login.
func (x *saved) connect(s *command.Session) (*client.Client, error) {
	timeout, err := s.Timeout()
	if err != nil {
		return nil, err
	}
	o := client.Options{Endpoints: x.Endpoints, Token: x.Token, CA: x.Authority(), Timeout: timeout}
	o.Discover = true
	o.MembersDir = connection.MembersDirectory(s.Getenv)
	if x.ClientCert != "" {
		var badCert, badKey error
		o.Certificate, badCert = s.ReadPEM("--client-cert", x.ClientCert)
		o.Key, badKey = s.ReadPEM("--client-key", x.ClientKey)
		if err := cmp.Or(badCert, badKey); err != nil {
			return nil, err
		}
	}
	c, err := client.New(o)
	if err != nil {
		return nil, s.Usagef("%v", err)
	}
	return c, nil
}

// check asks the cluster who the caller is. It returns nil for a company account without a role.
func (x *saved) check(s *command.Session) (*apiv1.Principal, error) {
	c, err := x.connect(s)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	a, err := c.Principal(s.Ctx())
	if err == nil {
		return &a.Value, nil
	}
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodeUnauthorized {
		return nil, command.Usagef("Check that the credentials are for this cluster, or ask an operator for a token.",
			"Nothing was saved. %s", e.Detail)
	}
	if client.CodeOf(err) == apiv1.CodeForbidden {
		if _, denied := c.MySeats(s.Ctx()); denied == nil {
			return nil, nil //nolint:nilnil // A person can manage their own seats without a role.
		}
	}
	return nil, err
}

func logout(s *command.Session) error {
	path, err := pathOf(s)
	if err != nil {
		return err
	}
	x, err := remove(s, path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return command.PathError(err)
	}
	if err := x.revoke(s); err != nil {
		s.Note("the refresh token was deleted, but not revoked. If somebody may have a copy, "+
			"end your sessions at %s. Cause: %.300v", x.Provider.Issuer, err)
	}
	return s.PrintOwn(map[string]bool{"logged_out": err == nil}, func(p *command.Page) {
		if err == nil {
			p.Line("Logged out.")
		} else {
			p.Line("You were not logged in.")
		}
	})
}
