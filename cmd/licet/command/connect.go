package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/text"
)

// Client returns a client for the cluster that the flags and the environment name. It is closed when the verb ends.
func (s *Session) Client() (*client.Client, error) {
	if s.SharedClient != nil {
		return s.SharedClient, nil
	}
	return s.Connect(s.waitNotifier())
}

// Connect is Client with a connection of its own. The client calls onWait, if not nil, with the reason while it retries
// a request.
func (s *Session) Connect(onWait func(string, time.Duration)) (*client.Client, error) {
	options, err := s.ClientOptions()
	if err != nil {
		return nil, err
	}
	s.traffic.update(func(t *traffic) { t.options = new(options) })
	options.Waiting = onWait
	options.SetBack = func(uint64, uint64) {
		s.Note("the cluster has restarted from an older copy of its data, so some seats may be granted twice")
	}
	var once sync.Once // a verb may send a dry run first, or change many objects
	options.Warned = func(warning string) { once.Do(func() { s.PrintWarnings([]string{warning}) }) }
	options.ProvableSeats = s.Bool("proof")
	c, err := client.New(options)
	if err == nil {
		context.AfterFunc(s.lifetime, c.Close)
	} else if client.CodeOf(err) != client.CodeKeyMistyped {
		return nil, s.Usagef("%v", err)
	}
	return c, err
}

// waitNotifier returns a callback that tells the user, once, why the command is waiting. It returns nil without a
// terminal.
func (s *Session) waitNotifier() func(string, time.Duration) {
	if s.Terminal(s.Err) == nil {
		return nil
	}
	var once sync.Once
	return func(reason string, left time.Duration) {
		if s.Ctx().Err() != nil {
			return // Ctrl-C has ended the request, and no node is to blame
		}
		once.Do(func() {
			fmt.Fprintf(s.Err, "licet: %s Retrying for another %s; press Ctrl-C to stop.\n",
				Sanitise(reason), left.Round(time.Second))
		})
	}
}

// ConnectionFile finds the connection file, which holds a cluster's addresses, its CA and a token. The result's Path is
// empty if there is no such file.
func (s *Session) ConnectionFile() (connection.File, error) {
	hasEndpoints := s.IsSet("endpoints") || s.Getenv("LICET_ENDPOINTS") != ""
	file, err := connection.Find(s.Getenv, s.Vendor, hasEndpoints)
	// licet can do without the file, because it defaults to nodes on localhost. The desktop program, licet-seat, has no
	// such default.
	if err == nil || errors.Is(err, connection.ErrNone) && !s.Program.Desktop {
		return file, nil
	}
	next := "Ask your license administrator for a connection file. `licet token create --connection FILE` writes one."
	if errors.Is(err, connection.ErrNone) {
		next += " For a computer without a network, see `licet-seat help borrow`."
	}
	return file, Usagef(next, "%v", err)
}

// ClientOptions collects the client's settings. In order of precedence, they come from the global flags, the
// environment, the saved login and the connection file.
func (s *Session) ClientOptions() (options client.Options, err error) {
	saved, err := s.effectiveLogin()
	if err != nil {
		return options, err
	}
	options.Endpoints = s.explicitEndpoints()
	if options.Endpoints == nil {
		options.Endpoints = splitEndpoints(cmp.Or(strings.Join(saved.Endpoints, ","), defaultEndpoints))
		options.Discover = saved.Endpoints != nil // learn the other members from the saved nodes
	}
	options.Proxy = saved.Proxy
	options.LicenseKey = strings.TrimSpace(s.Getenv("LICET_LICENSE_KEY"))
	options.MembersDir = connection.MembersDirectory(s.Getenv)
	options.ResumeDir = connection.UserDirectory(s.Getenv)
	if options.Timeout, err = s.Timeout(); err != nil {
		return options, err
	}
	if err := s.readCertificates(&options, saved); err != nil {
		return options, err
	}
	err = s.chooseClientToken(&options, saved)
	return options, err
}

// chooseClientToken sets the client's token. It prefers one from the flags or the environment, then the session's
// license key, and then the saved login.
func (s *Session) chooseClientToken(options *client.Options, saved *Login) error {
	token, file, err := s.tokenAndFile()
	if err != nil {
		return err
	}
	switch {
	case token != "":
		options.Token = token
		// Let the client read the file again, in case the token is replaced.
		if file != "" && file != "-" { // standard input can't be read again
			options.FollowTokenFile(file)
		}
	case options.Certificate == nil && strings.HasPrefix(s.LicenseKey, signed.LicenseKeyKind):
		// An instance's license key can serve as its token, unless a client certificate identifies the caller.
		options.Token = s.LicenseKey
	case saved.Attach != nil:
		saved.Attach(options) // the saved token expires, and Attach keeps it fresh
	default:
		options.Token = saved.Token
	}
	return nil
}

// NodeEndpoints returns the addresses for a command that queries nodes one by one. Addresses from --endpoints or the
// environment are used as they are. Saved addresses are used only if they still belong to members of the cluster; if
// none does, the result is all members.
func (s *Session) NodeEndpoints(c *client.Client) []string {
	if s.explicitEndpoints() != nil {
		return c.Endpoints()
	}
	nodes := c.Nodes()
	current := slices.DeleteFunc(c.Endpoints(), func(endpoint string) bool { return !slices.Contains(nodes, endpoint) })
	if len(current) == 0 {
		return nodes
	}
	return current
}

// KeysNeedTLS explains why a cluster can't give buyers short license keys.
const KeysNeedTLS = "license keys don't work with this cluster, because its addresses don't use https"

// DesktopConnection returns the addresses and the CA with which desktops reach the cluster, without a token.
func (s *Session) DesktopConnection() (file connection.File, err error) {
	options, err := s.ClientOptions()
	if err != nil {
		return file, err
	}
	c, err := s.Client()
	if err != nil {
		return file, err
	}
	status, err := c.Status(s.Ctx())
	if client.CodeOf(err) == apiv1.CodeForbidden {
		status = new(client.Answer[apiv1.NodeStatus])
	} else if err != nil {
		return file, err
	}

	endpoints, err := s.desktopEndpoints(c, status.Value)
	if err != nil {
		return file, err
	}
	if options.Certificate != nil {
		s.Note("a connection file contains no client certificate. " +
			"If the nodes require one, set LICET_CLIENT_CERT and LICET_CLIENT_KEY on each desktop")
	}
	file = connection.New(endpoints, nil, options.CA, "")
	if ca := status.Value.ConnectionCa; ca != nil && !slices.Contains(c.Endpoints(), file.Endpoints[0]) {
		// The desktops' address has a certificate from another CA than the address that this command uses.
		file = connection.New(endpoints, nil, []byte(*ca), "")
	}
	return file, nil
}

// desktopEndpoints returns the cluster's public address. Without one, it returns the addresses that this command
// uses, followed by the members' addresses.
func (s *Session) desktopEndpoints(c *client.Client, status apiv1.NodeStatus) ([]string, error) {
	if address := status.PublicURL; address != "" {
		isUntried := !slices.Contains(c.Endpoints(), strings.TrimRight(address, "/"))
		if strings.HasPrefix(address, "https://") && isUntried && status.ConnectionCa == nil {
			s.Note("the connection file has the public address %s, and the CA that this command trusts. "+
				"If a proxy terminates TLS there, put the proxy's CA into the file's field `ca`, "+
				"or create the file through the proxy with --endpoints and --ca", address)
		}
		return []string{address}, nil
	}
	answer, err := c.Members(s.Ctx())
	endpoints := s.NodeEndpoints(c)
	if client.CodeOf(err) == apiv1.CodeForbidden {
		// A customer's administrator creates tokens, but may not see the members. Ask for their addresses only.
		if more, err := c.MemberEndpoints(s.Ctx()); err == nil {
			endpoints = append(endpoints, more.Value.Endpoints...)
		}
		return endpoints, nil
	}
	if err != nil {
		return nil, err
	}
	for _, m := range answer.Value.Members {
		endpoints = append(endpoints, m.HTTP)
		if m.HTTP == "" {
			s.Note("member %s is unreachable, so its address may be missing from the file. "+
				"Add the address, or the desktops at its site can't keep working through a network partition", m.ID)
		}
	}
	return endpoints, nil
}

// explicitEndpoints returns the addresses from --endpoints or the environment, or nil.
func (s *Session) explicitEndpoints() []string {
	endpoints, _ := s.FlagOrEnv("endpoints", "LICET_ENDPOINTS")
	if endpoints == "" && !s.IsSet("endpoints") {
		return nil
	}
	return splitEndpoints(endpoints)
}

func splitEndpoints(list string) (endpoints []string) {
	for endpoint := range strings.SplitSeq(list, ",") {
		endpoints = append(endpoints, strings.TrimSpace(endpoint))
	}
	return endpoints
}

func (s *Session) readCertificates(options *client.Options, saved *Login) error {
	options.CA = saved.CACertificates()
	// The login has the CA itself, not the name of a file.
	if err := s.loadPEMOption(&options.CA, "ca", "LICET_CA", ""); err != nil {
		return err
	}
	if err := s.loadPEMOption(&options.Certificate, "client-cert", "LICET_CLIENT_CERT", saved.ClientCert); err != nil {
		return err
	}
	return s.loadPEMOption(&options.Key, "client-key", "LICET_CLIENT_KEY", saved.ClientKey)
}

// loadPEMOption reads the file that a flag or an environment variable names, or else savedFile. If there is no file to
// read, the option stays as it is.
func (s *Session) loadPEMOption(option *[]byte, flag, variable, savedFile string) (err error) {
	file, source := s.FlagOrEnv(flag, variable)
	switch {
	case file != "" || s.IsSet(flag): // ReadPEM reports a flag with an empty value
		*option, err = s.ReadPEM(source, file)
	case savedFile != "":
		*option, err = s.ReadPEM("the saved login", savedFile)
	}
	return err
}

// Token returns the token from --token-file or the environment. No flag takes the token itself, because other users
// of the machine can see command lines.
func (s *Session) Token() (string, error) {
	token, _, err := s.tokenAndFile()
	return token, err
}

// tokenAndFile returns the token from --token-file, LICET_TOKEN or LICET_TOKEN_FILE, in that order of precedence. If
// the token came from a file, it also returns the file's name.
func (s *Session) tokenAndFile() (token, file string, err error) {
	token = text.Word([]byte(s.Getenv("LICET_TOKEN")))
	if token != "" && !s.IsSet("token-file") {
		return token, "", nil
	}
	name, source := s.FlagOrEnv("token-file", "LICET_TOKEN_FILE")
	if name == "" && !s.IsSet("token-file") {
		return "", "", nil
	}
	const maxTokenFileSize = 16 << 10
	content, err := s.ReadFile(source, name, maxTokenFileSize)
	if err != nil {
		return "", "", err
	}
	token = text.Word(content)
	if token == "" {
		return "", "", s.Usagef("%s: the file %s is empty", source, name)
	}
	return token, name, nil
}

// Login is a cluster with credentials, as `licet login` has saved them.
type Login struct {
	connection.File
	// ClientCert and ClientKey name files, if the nodes want a client certificate.
	ClientCert string `json:"client_cert,omitempty"`
	ClientKey  string `json:"client_key,omitempty"`
	// Attach is set for a token that expires. It makes a client use the token, and keep it fresh.
	Attach func(*client.Options) `json:"-"`
}

// effectiveLogin returns the saved login if it applies. Otherwise it returns a Login with only the connection file.
func (s *Session) effectiveLogin() (*Login, error) {
	file, err := s.ConnectionFile()
	// A login overrides the default file, but not one that the caller has chosen.
	isNamedFile := file.Path != "" && filepath.Base(file.Path) != connection.DefaultName
	chosen := s.Getenv(connection.Variable) != "" || isNamedFile
	if err != nil || chosen || s.Program.Login == nil {
		return &Login{File: file}, err
	}
	saved, err := s.Program.Login(s)
	if err != nil {
		return nil, err
	}
	// The saved token must not be sent to another cluster.
	isForeign := func(endpoint string) bool { return !slices.Contains(saved.Endpoints, endpoint) }
	if saved == nil || slices.ContainsFunc(s.explicitEndpoints(), isForeign) {
		return &Login{File: file}, nil
	}
	return saved, nil
}

// IgnoreLogin disables the saved login. Commands about this machine's own node call it, because the login may be for
// another cluster.
func (s *Session) IgnoreLogin() { s.Program.Login = nil }

// ProofFlag returns --proof. A proof is the chain of signed documents that links the cluster's signing key to the
// vendor's key, so that an application can verify a license key or a borrow token with the vendor's key alone.
func ProofFlag() cli.Flag {
	return BoolFlag("proof", "also write the proof for programs that trust only their vendor's key")
}

// WithProof puts the proof on the lines before a license key or a borrow token, if --proof is set.
func (s *Session) WithProof(proof, document string) string {
	if !s.Bool("proof") {
		return Sanitise(document)
	}
	lines := append(strings.Fields(proof), document)
	for i, line := range lines {
		lines[i] = Sanitise(line)
	}
	return strings.Join(lines, "\n")
}

// NoProofError is the error for --proof if there is no proof.
func NoProofError(what string) error {
	return Failf(ExitRefused,
		"Ask the vendor to issue the contract for this cluster's key, which `licet cluster keys` shows.",
		"there is no proof for %s, because the vendor did not sign the contract for this cluster", what)
}
