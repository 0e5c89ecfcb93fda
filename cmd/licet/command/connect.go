package command

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/text"
)

// Client makes the client that the flags and the environment describe.
func (s *Session) Client() (*client.Client, error) {
	if s.Kept != nil {
		return s.Kept, nil
	}
	return s.Connect(s.noteWaiting())
}

// Connect makes a new client, which tells waiting why it waits.
func (s *Session) Connect(waiting func(string, time.Duration)) (*client.Client, error) {
	o, err := s.ClientOptions()
	if err != nil {
		return nil, err
	}
	o.Waiting = waiting
	o.SetBack = func(uint64, uint64) {
		s.Note("the cluster has restarted from an older copy of its data, so some seats may be granted twice")
	}
	o.ProvableSeats = s.Bool("proof")
	c, err := client.New(o)
	if err != nil {
		return nil, s.Usagef("%v", err)
	}
	return c, nil
}

// noteWaiting tells a user at a terminal, once, why the command is waiting. It is nil without a terminal.
func (s *Session) noteWaiting() func(string, time.Duration) {
	if s.Terminal(s.Err) == nil {
		return nil
	}
	var once sync.Once
	return func(reason string, left time.Duration) {
		once.Do(func() {
			fmt.Fprintf(s.Err, "licet: %s Retrying for another %s; press Ctrl-C to stop.\n",
				Clean(reason), left.Round(time.Second))
		})
	}
}

// Connection is the connection file that counts. Its Path is empty if there is none.
func (s *Session) Connection() (connection.File, error) {
	file, err := connection.Find(s.Getenv, s.Vendor, s.IsSet("endpoints") || s.Getenv("LICET_ENDPOINTS") != "")
	if err == nil || errors.Is(err, connection.ErrNone) && !s.Program.Desktop {
		return file, nil
	}
	next := "Ask your license administrator for a connection file. `licet token create --connection FILE` writes one."
	if errors.Is(err, connection.ErrNone) {
		next += " For a computer without a network, see `licet-seat help borrow`."
	}
	return file, Usagef(next, "%v", err)
}

// ClientOptions are what the global flags, the environment, the saved login and the connection file
// say about the cluster, in that order.
func (s *Session) ClientOptions() (o client.Options, err error) {
	saved, err := s.login()
	if err != nil {
		return o, err
	}
	o.Endpoints = s.givenEndpoints()
	if o.Endpoints == nil {
		o.Endpoints = splitEndpoints(cmp.Or(strings.Join(saved.Endpoints, ","), defaultEndpoints))
		o.Discover = saved.Endpoints != nil
	}
	o.MembersDir = connection.MembersDirectory(s.Getenv)
	o.ResumeDir = connection.UserDirectory(s.Getenv)
	o.Timeout, err = s.Timeout()
	if err != nil {
		return o, err
	}
	if err := s.readCertificates(&o, saved); err != nil {
		return o, err
	}
	var file string
	o.Token, file, err = s.tokenAndFile()
	switch {
	case file != "" && file != "-":
		o.FollowTokenFile(file)
	case err != nil, o.Token != "":
	case o.Certificate == nil && strings.HasPrefix(s.LicenseKey, signed.LicenseKeyKind):
		o.Token = s.LicenseKey
	case saved.Attach != nil:
		saved.Attach(&o)
	default:
		o.Token = saved.Token
	}
	return o, err
}

// EachNode returns the addresses for a command that asks nodes one by one. These are exactly those of the flag or
// the environment. Saved addresses count only while they are current, and the members replace them if none is.
func (s *Session) EachNode(c *client.Client) []string {
	if s.givenEndpoints() != nil {
		return c.Endpoints()
	}
	nodes := c.Nodes()
	current := slices.DeleteFunc(c.Endpoints(), func(endpoint string) bool { return !slices.Contains(nodes, endpoint) })
	if len(current) == 0 {
		return nodes
	}
	return current
}

// givenEndpoints are those of the flag or the environment, or nil.
func (s *Session) givenEndpoints() []string {
	endpoints, _ := s.Setting("endpoints", "LICET_ENDPOINTS")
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

func (s *Session) readCertificates(o *client.Options, saved *Login) (err error) {
	o.CA = saved.Authority()
	for _, pem := range []struct {
		flag, variable, saved string
		into                  *[]byte
	}{
		{"ca", "LICET_CA", "", &o.CA},
		{"client-cert", "LICET_CLIENT_CERT", saved.ClientCert, &o.Certificate},
		{"client-key", "LICET_CLIENT_KEY", saved.ClientKey, &o.Key},
	} {
		name, source := s.Setting(pem.flag, pem.variable)
		if name == "" && !s.IsSet(pem.flag) {
			name, source = pem.saved, "the saved login"
		}
		if name != "" || s.IsSet(pem.flag) {
			*pem.into, err = s.ReadPEM(source, name)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// Token is that of the flag or the environment. It never comes from an argument, which other users of the machine can see.
func (s *Session) Token() (string, error) {
	token, _, err := s.tokenAndFile()
	return token, err
}

// tokenAndFile also returns the name of the file that had the token, if any.
func (s *Session) tokenAndFile() (token, file string, err error) {
	if !s.IsSet("token-file") {
		token := text.Word([]byte(s.Getenv("LICET_TOKEN")))
		if token != "" {
			return token, "", nil
		}
	}
	name, source := s.Setting("token-file", "LICET_TOKEN_FILE")
	if name == "" && !s.IsSet("token-file") {
		return "", "", nil
	}
	saved, err := s.ReadFile(source, name, 16<<10)
	if err != nil {
		return "", "", err
	}
	token = text.Word(saved)
	if token == "" {
		return "", "", s.Usagef("%s: the file %s is empty", source, name)
	}
	return token, name, nil
}
