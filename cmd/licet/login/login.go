// Package login has `licet login` and `licet logout`, and keeps the saved token fresh. It is not a stable API.
package login

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/gofrs/flock"
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/text"
)

// Login is `licet login`.
func Login() *cli.Command {
	return command.Verb{
		Name:  "login",
		Usage: "save the address of a cluster and your credentials",
		Args:  []string{"[URL|FILE]"},
		Run:   runLogin,
		Flags: []cli.Flag{
			command.BoolFlag("device", "sign in with a code on another device, instead of a browser on this one"),
		},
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
		Name: "logout", Usage: "delete the saved address and credentials", Run: runLogout,
		About: "If you signed in with your company account, licet also revokes the refresh token at the identity\n" +
			"provider. Running jobs keep their seats. An API token stays valid until `licet token revoke`.",
	}.Command()
}

func runLogin(s *command.Session) error {
	path, err := loginPath(s)
	if err != nil {
		return err
	}
	login, err := loginFromArgs(s)
	if err != nil {
		return err
	}
	if err := login.findCredentials(s); err != nil {
		return err
	}
	principal, err := login.fetchPrincipal(s)
	if err != nil {
		return err
	}
	lock, err := lockLogin(s.Ctx(), path)
	if err != nil {
		return err
	}
	if err := errors.Join(login.save(s.Ctx(), path), lock.Close()); err != nil {
		return err
	}
	for _, name := range []string{"LICET_ENDPOINTS", "LICET_TOKEN", "LICET_TOKEN_FILE", connection.Variable} {
		if s.Getenv(name) != "" {
			s.Note("%s is set, and overrides the login until you unset it", name)
		}
	}
	result := map[string]any{"endpoints": login.Endpoints, "file": path, "principal": principal}
	return s.PrintValue(result, func(p *command.Page) {
		endpoints := strings.Join(login.Endpoints, ", ")
		p.Line("Logged in to %s %s.", command.Sanitise(endpoints), command.Sanitise(describeRole(principal)))
	})
}

func describeRole(principal *apiv1.Principal) string {
	switch {
	case principal == nil:
		return "without a role; `licet lease mine` shows your own seats"
	case principal.Token != nil:
		return "with token " + principal.Token.Name + " and the role " + principal.Role
	}
	return "with the role " + principal.Role
}

// loginFromArgs builds a login from the command's argument and its TLS flags.
func loginFromArgs(s *command.Session) (*savedLogin, error) {
	argument, _ := s.FlagOrEnv("endpoints", "LICET_ENDPOINTS")
	if len(s.Args) > 0 {
		argument = s.Args[0]
	}
	login, err := parseClusterArg(s, argument)
	if err != nil {
		return nil, err
	}
	if name, source := s.FlagOrEnv("ca", "LICET_CA"); name != "" {
		pem, err := s.ReadPEM(source, name)
		if err != nil {
			return nil, err
		}
		login.CA = connection.New(nil, nil, pem, "").CA // only the certificates, as a connection file stores them
		if login.CA == "" {
			return nil, s.Usagef("%s: %s contains no certificate", source, name)
		}
	}
	cert, _ := s.FlagOrEnv("client-cert", "LICET_CLIENT_CERT")
	key, _ := s.FlagOrEnv("client-key", "LICET_CLIENT_KEY")
	if cert == "" || key == "" {
		return login, nil
	}
	if login.ClientCert, err = filepath.Abs(cert); err != nil {
		return login, err
	}
	login.ClientKey, err = filepath.Abs(key)
	return login, err
}

// parseClusterArg reads a connection file or a list of URLs. If the argument is empty, it uses the saved cluster.
func parseClusterArg(s *command.Session, argument string) (*savedLogin, error) {
	login := new(savedLogin)
	switch {
	case argument == "":
		previous, err := loadLogin(s)
		if err != nil || previous == nil {
			return nil, s.Usagef("the URL of a node or a connection file is missing")
		}
		// Keep the addresses and the TLS settings, but get a new token.
		login.Login = previous.Login
		login.Token = ""
	case strings.HasPrefix(argument, "licet_"):
		return nil, s.Usagef("this is a token, not a URL. " +
			"Other users of this machine may have seen it on the command line, so revoke it")
	case connection.IsConnectionString(argument):
		return nil, s.Usagef("this connection string contains a token, which other users of this machine can see on " +
			"the command line. Save it in a file, and give the file's name")
	case isFile(argument):
		file, err := connection.Read(argument)
		if err != nil {
			return nil, command.Usagef("For a file with only a token, use `licet login URL --token-file FILE`.", "%v",
				err)
		}
		login.File = file // sets the endpoints, the CA and any token
	default:
		for address := range strings.SplitSeq(argument, ",") {
			address = strings.TrimRight(strings.TrimSpace(address), "/")
			if !strings.Contains(address, "://") {
				address = "https://" + address
			}
			login.Endpoints = append(login.Endpoints, address)
		}
	}
	return login, nil
}

// isFile reports whether an argument names an existing file, or has the extension of a connection file.
func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir() || strings.HasSuffix(name, ".licet")
}

// findCredentials gets a token, unless a client certificate stands in for it. It tries --token-file, the connection
// file, the environment, the identity provider and a prompt, in that order. --device always uses the provider.
func (login *savedLogin) findCredentials(s *command.Session) (err error) {
	if login.Token != "" && !s.IsSet("token-file") && !s.Bool("device") {
		return nil // the token is from the connection file
	}
	if login.Token, err = s.Token(); err != nil { // from --token-file or the environment
		return err
	}
	if login.Token != "" && !s.Bool("device") {
		return nil
	}
	config, err := login.fetchProvider(s)
	switch {
	case err != nil:
		return err
	case config.Issuer != "":
		return login.signIn(s, config)
	case s.Bool("device"):
		return s.Usagef("--device: the cluster has no OpenID Connect provider; log in with a token")
	case login.ClientCert != "":
		return nil // the certificate identifies the user
	}
	typed, err := s.AskSecret("Token")
	if errors.Is(err, command.ErrNoTerminal) {
		return s.Usagef("a token is missing; pass it with --token-file FILE, or with --token-file - on standard input")
	}
	login.Token = text.Word([]byte(typed))
	return err
}

// fetchProvider asks the cluster for its OpenID Connect provider. The issuer is empty if the cluster has none.
func (login *savedLogin) fetchProvider(s *command.Session) (config apiv1.LoginProvider, err error) {
	c, err := login.connect(s)
	if err != nil {
		return config, err
	}
	defer c.Close()
	a, err := c.LoginProvider(s.Ctx())
	if err != nil {
		return config, err
	}
	return a.Value, nil
}

// connect creates a client from the login alone, so that environment variables can't hide a mistake in the login.
func (login *savedLogin) connect(s *command.Session) (*client.Client, error) {
	timeout, err := s.Timeout()
	if err != nil {
		return nil, err
	}
	options := client.Options{
		Endpoints: login.Endpoints,
		Token:     login.Token,
		CA:        login.CACertificates(),
		Proxy:     login.Proxy,
		Timeout:   timeout,
	}
	options.Discover = true
	options.MembersDir = connection.MembersDirectory(s.Getenv)
	if login.ClientCert != "" {
		var certErr, keyErr error
		options.Certificate, certErr = s.ReadPEM("--client-cert", login.ClientCert)
		options.Key, keyErr = s.ReadPEM("--client-key", login.ClientKey)
		if err := cmp.Or(certErr, keyErr); err != nil {
			return nil, err
		}
	}
	c, err := client.New(options)
	if err != nil {
		return nil, s.Usagef("%v", err)
	}
	return c, nil
}

// fetchPrincipal asks the cluster who the caller is. It returns nil for a company account without a role.
func (login *savedLogin) fetchPrincipal(s *command.Session) (*apiv1.Principal, error) {
	c, err := login.connect(s)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	answer, err := c.Principal(s.Ctx())
	if err == nil {
		return &answer.Value, nil
	}
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodeUnauthorized {
		return nil, command.Usagef("Check that the credentials are for this cluster, or ask an operator for a token.",
			"Nothing was saved. %s", e.Detail)
	}
	if client.CodeOf(err) == apiv1.CodeForbidden {
		// The credentials are valid, but have no role. The login is still useful if they can list the user's own seats.
		if _, seatsErr := c.MySeats(s.Ctx()); seatsErr == nil {
			return nil, nil //nolint:nilnil // A person can manage their own seats without a role.
		}
	}
	return nil, err
}

func runLogout(s *command.Session) error {
	path, err := loginPath(s)
	if err != nil {
		return err
	}
	login, err := removeLogin(s, path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return command.ShortenPathError(err)
	}
	wasLoggedIn := err == nil
	if err := login.revoke(s); err != nil {
		s.Note("the refresh token was deleted, but not revoked. If somebody may have a copy, "+
			"end your sessions at %s. Cause: %.300v", login.Provider.Issuer, err)
	}
	return s.PrintValue(map[string]bool{"logged_out": wasLoggedIn}, func(p *command.Page) {
		if wasLoggedIn {
			p.Line("Logged out.")
		} else {
			p.Line("You were not logged in.")
		}
	})
}

// fileName differs from the names of connection files, so that applications don't pick up an administrator's token.
const fileName = "login.json"

// savedLogin is the content of login.json, which `licet login` writes to the user's configuration directory.
type savedLogin struct {
	command.Login
	// Provider is set if the token came from an OpenID Connect provider.
	Provider *provider `json:"oidc,omitempty"`
}

func loginPath(s *command.Session) (string, error) {
	dir := connection.UserDirectory(s.Getenv)
	if dir == "" {
		return "", s.Usagef("there is no directory to save the login in; " +
			"set HOME or XDG_CONFIG_HOME, or APPDATA on Windows")
	}
	return filepath.Join(dir, fileName), nil
}

// loadLogin reads the saved login. It returns nil if the user has not logged in.
func loadLogin(s *command.Session) (*savedLogin, error) {
	path, err := loginPath(s)
	if err != nil {
		return nil, nil //nolint:nilnil,nilerr // Without a configuration directory, there is no login.
	}
	text, err := os.ReadFile(path)
	// sudo can leave HOME at a directory that this user can't enter.
	inaccessible := errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.ENOTDIR)
	if errors.Is(err, fs.ErrNotExist) || inaccessible {
		return nil, nil //nolint:nilnil // There is no login.
	}
	login := new(savedLogin)
	if err != nil || json.Unmarshal(text, login) != nil || len(login.Endpoints) == 0 {
		return nil, command.Usagef("Run `licet login URL` again, or `licet logout`.",
			"the saved login in %s is damaged", path)
	}
	login.Path = path
	return login, nil
}

func (login *savedLogin) save(ctx context.Context, path string) error {
	text, _ := json.MarshalIndent(login, "", "  ") // it has only texts and a time
	return command.Save(ctx, path, append(text, '\n'), command.SecretMode)
}

// lockLogin takes a file lock, so that two commands don't use the same refresh token. Many providers treat a reused
// token as stolen.
func lockLogin(ctx context.Context, path string) (*flock.Flock, error) {
	const retry = 20 * time.Millisecond
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, command.ShortenPathError(err)
	}
	l := flock.New(path + ".lock")
	_, err := l.TryLockContext(ctx, retry)
	return l, err
}

// removeLogin deletes the saved login, and returns it unless it was damaged.
func removeLogin(s *command.Session, path string) (*savedLogin, error) {
	if _, err := os.Lstat(path); err != nil {
		return nil, err
	}
	// Wait for a refresh in progress, which would otherwise save the login again after its removal.
	if l, err := lockLogin(s.Ctx(), path); err == nil {
		defer func() { _ = l.Close() }() // the lock ends with the process anyway
	}
	login, _ := loadLogin(s)
	return login, atomicfile.Remove(path)
}

// LoadSaved returns the saved login, or nil if there is none. A token from an identity provider is refreshed while the
// command runs. The function implements [command.Program.Login].
func LoadSaved(s *command.Session) (*command.Login, error) {
	login, err := loadLogin(s)
	if login == nil {
		return nil, err
	}
	if login.Provider != nil {
		r := &refresher{session: s, login: login}
		login.Attach = r.attach
	}
	return &login.Login, nil
}
