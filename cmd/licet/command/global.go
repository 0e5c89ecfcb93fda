package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/noun"
	"github.com/licet/licet/internal/text"
)

const defaultEndpoints = "http://127.0.0.1:7001,http://127.0.0.1:7002,http://127.0.0.1:7003"

// globalFlags may stand anywhere. Their environment is read from Streams, not by the library.
func globalFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "endpoints", Usage: "comma-separated `URLS` of nodes. Any node takes any request; if one fails, licet asks the next (LICET_ENDPOINTS; default: those of the connection file, or else " + defaultEndpoints + ")"},
		&cli.StringFlag{Name: "token-file", Usage: "`FILE` with your token (LICET_TOKEN_FILE, or the token itself in LICET_TOKEN)"},
		&cli.StringFlag{Name: "ca", Usage: "`FILE` with the authorities of https endpoints (LICET_CA; default: the system's)"},
		&cli.StringFlag{Name: "client-cert", Usage: "`FILE` with your client certificate, if the nodes want one (LICET_CLIENT_CERT)"},
		&cli.StringFlag{Name: "client-key", Usage: "`FILE` with the private key of that certificate (LICET_CLIENT_KEY)"},
		&cli.StringFlag{Name: "timeout", Usage: "`DURATION` for a request with all its attempts, up to 1h (LICET_TIMEOUT; default 15s)"},
		&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "`FORM` of the output: table, json, or for lists csv or FILE.xlsx (LICET_OUTPUT; default table)"},
	}
}

// Setting is a flag's value, else that of the environment.
func (s *Session) Setting(flag, variable string) (value, source string) {
	if s.IsSet(flag) {
		return s.String(flag), "--" + flag
	}
	return s.Getenv(variable), variable
}

// Output is the form that this verb prints in.
func (s *Session) Output() string {
	form, _ := s.Setting("output", "LICET_OUTPUT")
	if IsWorkbook(form) {
		return outputCSV // the rows are the same
	}
	if form == "" || form == outputCSV && !s.lists() {
		return OutputTable
	}
	return form
}

// lists tells whether the verb shows one table.
func (s *Session) lists() bool {
	return strings.HasSuffix(s.Name(), " list") || s.Name() == "cluster members" || s.Name() == "pool usage" || strings.HasPrefix(s.Name(), "report ")
}

func (s *Session) timeout() (time.Duration, error) {
	text, source := s.Setting("timeout", "LICET_TIMEOUT")
	if text == "" && !s.IsSet("timeout") {
		return client.DefaultTimeout, nil
	}
	d, err := noun.Duration(text, 1, time.Hour)
	if err != nil {
		return 0, s.Usagef("%s: %v", source, err)
	}
	return d, nil
}

// checkGlobals refuses bad global flags also where they have no effect.
func (s *Session) checkGlobals() error {
	form, source := s.Setting("output", "LICET_OUTPUT")
	switch {
	case form == "" && !s.IsSet("output"), form == OutputTable, form == OutputJSON:
	case form != outputCSV && !(IsWorkbook(form) && s.IsSet("output")):
		return s.Usagef("%s: %.40q is neither table nor json nor csv, and not a file that ends in "+workbookEnd, source, form)
	case s.IsSet("output") && !s.lists():
		return s.Usagef("--output: only lists can be csv")
	}
	_, err := s.timeout()
	return err
}

// Client makes the client that the flags and the environment describe.
func (s *Session) Client() (*client.Client, error) {
	if s.Kept != nil {
		return s.Kept, nil
	}
	return s.Connect(s.tellWaiting())
}

// Connect makes a new client, which tells waiting why it waits.
func (s *Session) Connect(waiting func(string, time.Duration)) (*client.Client, error) {
	o, err := s.ClientOptions()
	if err != nil {
		return nil, err
	}
	o.Waiting = waiting
	o.SetBack = func(uint64, uint64) {
		s.Note("the cluster has gone on from an older copy of its data, so that seats may be lent twice")
	}
	o.ProvableSeats = s.Bool("proof")
	c, err := client.New(o)
	if err != nil {
		return nil, s.Usagef("%v", err)
	}
	return c, nil
}

// tellWaiting has somebody at a terminal know, once, why nothing happens. It is nil where nobody looks on.
func (s *Session) tellWaiting() func(string, time.Duration) {
	if s.Terminal(s.Err) == nil {
		return nil
	}
	var once sync.Once
	return func(reason string, left time.Duration) {
		once.Do(func() {
			fmt.Fprintf(s.Err, "licet: %s Trying for another %s; Ctrl-C ends it.\n", Clean(reason), left.Round(time.Second))
		})
	}
}

// Connection is the connection file that counts. Its Path is empty if there is none.
func (s *Session) Connection() (connection.File, error) {
	file, err := connection.Find(s.Getenv, s.Vendor, s.IsSet("endpoints") || s.Getenv("LICET_ENDPOINTS") != "")
	if err == nil || errors.Is(err, connection.ErrNone) && !s.Program.Desktop {
		return file, nil
	}
	return file, Usagef("Ask whoever looks after the licenses for a connection file. `licet token create --connection FILE` writes one.", "%v", err)
}

// ClientOptions are what the global flags, the environment and the connection file say of the
// cluster, in that order.
func (s *Session) ClientOptions() (o client.Options, err error) {
	file, err := s.Connection()
	if err != nil {
		return o, err
	}
	o.CA = file.Authority()
	endpoints, _ := s.Setting("endpoints", "LICET_ENDPOINTS")
	if endpoints == "" && !s.IsSet("endpoints") {
		endpoints = cmp.Or(strings.Join(file.Endpoints, ","), defaultEndpoints)
	}
	for _, endpoint := range strings.Split(endpoints, ",") {
		o.Endpoints = append(o.Endpoints, strings.TrimSpace(endpoint))
	}
	if o.Timeout, err = s.timeout(); err != nil {
		return o, err
	}
	for _, pem := range []struct {
		flag, variable string
		into           *[]byte
	}{{"ca", "LICET_CA", &o.CA}, {"client-cert", "LICET_CLIENT_CERT", &o.Certificate}, {"client-key", "LICET_CLIENT_KEY", &o.Key}} {
		if name, source := s.Setting(pem.flag, pem.variable); name != "" || s.IsSet(pem.flag) {
			if *pem.into, err = s.ReadPEM(source, name); err != nil {
				return o, err
			}
		}
	}
	o.Token, err = s.token()
	if err == nil && o.Token == "" && o.Certificate == nil && strings.HasPrefix(s.LicenseKey, signed.LicenseKeyKind) {
		o.Token = s.LicenseKey
	}
	o.Token = cmp.Or(o.Token, file.Token)
	return o, err
}

// token never comes from an argument: other users of the machine see those.
func (s *Session) token() (string, error) {
	if !s.IsSet("token-file") {
		if token := text.Word([]byte(s.Getenv("LICET_TOKEN"))); token != "" {
			return token, nil
		}
	}
	name, source := s.Setting("token-file", "LICET_TOKEN_FILE")
	if name == "" && !s.IsSet("token-file") {
		return "", nil
	}
	saved, err := s.ReadFile(source, name, 16<<10)
	if err != nil {
		return "", err
	}
	token := text.Word(saved)
	if token == "" {
		return "", s.Usagef("%s: the file %s is empty", source, name)
	}
	return token, nil
}

// ReadFlags are those of verbs that read the state.
func ReadFlags(more ...cli.Flag) []cli.Flag {
	return append(more,
		&cli.BoolFlag{Name: "stale", Usage: "accept data that may be old; this works without a leader"},
		&cli.StringFlag{Name: "min-index", Usage: "wait until the node has the state of Raft index `N`"})
}

// ReadOptions are what ReadFlags say.
func (s *Session) ReadOptions() ([]client.ReadOption, error) {
	var options []client.ReadOption
	if s.Bool("stale") {
		options = append(options, client.Stale())
	}
	if s.IsSet("min-index") {
		n, err := noun.Whole(s.String("min-index"), 0, noun.MaxExact)
		if err != nil {
			return nil, s.Usagef("--min-index: %v", err)
		}
		options = append(options, client.MinIndex(n))
	}
	return options, nil
}

// WriteFlags are those of verbs that change the state.
func WriteFlags(more ...cli.Flag) []cli.Flag {
	return append(more,
		&cli.BoolFlag{Name: "dry-run", Usage: "show what would happen, and change nothing"},
		RequestIDFlag())
}

// RequestIDFlag is for writes that have no dry run.
func RequestIDFlag() cli.Flag {
	return &cli.StringFlag{Name: "request-id", Usage: "repeat the request `ID` whose outcome is unknown; the cluster carries it out only once"}
}

// WriteContext returns a context that carries what WriteFlags and ReplaceFlags say.
func (s *Session) WriteContext() (context.Context, error) {
	ctx := s.Ctx()
	if s.IsSet("request-id") {
		if err := client.CheckRequestID(s.String("request-id")); err != nil {
			return nil, s.Usagef("--request-id: %v", err)
		}
		ctx = client.WithRequestID(ctx, s.String("request-id"))
	}
	if s.Bool("dry-run") {
		ctx = client.WithDryRun(ctx)
	}
	revision, err := s.Revision()
	return client.WithRevision(ctx, revision), err
}

// Read asks the cluster, with the client and the options that the flags describe.
func Read[T any](s *Session, ask func(*client.Client, []client.ReadOption) (*client.Answer[T], error)) (*client.Answer[T], error) {
	options, err := s.ReadOptions()
	if err != nil {
		return nil, err
	}
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return ask(c, options)
}

// Change sends a write, with the client and the context that the flags describe.
func Change[T any](s *Session, send func(context.Context, *client.Client) (*client.Answer[T], error)) (*client.Answer[T], error) {
	ctx, err := s.WriteContext()
	if err != nil {
		return nil, err
	}
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return send(ctx, c)
}

// WatchFlags are those of verbs that show something which changes.
func WatchFlags(more ...cli.Flag) []cli.Flag {
	return append(more,
		&cli.BoolFlag{Name: "watch", Usage: "show every change, until you press q or Ctrl-C"},
		&cli.StringFlag{Name: "every", Usage: "with --watch: look every `DURATION`, 1s to 1h (default 2s)"})
}

// ViewFlags are those of verbs that show the state.
func ViewFlags(more ...cli.Flag) []cli.Flag { return ReadFlags(WatchFlags(more...)...) }
