package client

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/connection/proxy"
	"github.com/licet/licet/internal/desktop/resume"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/trust"
)

// Default values for Options.
const (
	DefaultTimeout = 15 * time.Second
	DefaultAttempt = 5 * time.Second
)

// idleConnTimeout is how long an idle connection stays open. It is longer than the 100 s between a desktop's
// renewals, so that a renewal needs no TLS handshake (TLS session resumption would save very little). It is shorter
// than a node's idle timeout of two minutes, so that the node never closes a connection just as a request begins.
const idleConnTimeout = 110 * time.Second

// Options configures a Client.
type Options struct {
	// Endpoints lists the addresses of one or more nodes, as "http://host:port" or
	// "https://host:port". The client tries them in this order until one responds.
	//
	// If there are several, they are only the starting point: the client learns the cluster's current
	// members from its responses, and uses them too, with the same CA and token. It does so only if at
	// least one endpoint is a node's own address (http.advertise), so that it never bypasses a proxy.
	Endpoints []string
	// Discover makes the client learn the members even if it has only one endpoint. It is set for
	// the endpoints of a connection file.
	Discover bool
	// MembersDir is a directory in which the client remembers the members for later runs of the
	// program, and their IP addresses in case DNS fails. If it is empty or not writable, the client
	// remembers them only in memory.
	// FromEnvironment and FromFile set it to a directory of the user.
	MembersDir string
	// ResumeDir is a directory below which Hold remembers its leases, so that the program can be started
	// again during a network partition. The default is licet's directory for the user. Set it for a
	// service that has no home directory.
	ResumeDir string
	// Token is an API token, or a token from the nodes' configuration. The client sends it to every
	// endpoint. It may be empty.
	Token string
	// LicenseKey is the short key from `licet customer add`, as the buyer has typed it. It replaces Token.
	// It is sent only over verified TLS, so all endpoints must use https, and HTTPClient must be nil.
	// With VendorKeys too, the client trusts the system's CAs and the file in LICET_CA besides CA (rule E7).
	LicenseKey string
	// CurrentToken supplies a token that expires and must be refreshed. If Token is empty, the
	// client calls CurrentToken before each request, possibly from several goroutines at once. It
	// may be nil.
	CurrentToken func() string
	// Reauthenticate, if set, is called when a node rejects the token, possibly from several goroutines
	// at once. It returns nil once CurrentToken has a new token, and the client then repeats the request.
	// Any other result fails the call with CodeUnreachable, which Hold treats as an outage, unless the
	// error wraps an *Error with a code of its own.
	Reauthenticate func(context.Context) error
	// Timeout limits each call, including all its attempts and waits. A context may set a shorter
	// limit. Zero means DefaultTimeout.
	Timeout time.Duration
	// Attempt is how long the client waits for one node before it tries the next. Zero means
	// DefaultAttempt, or Timeout if that is shorter. The client moves on after about a second if
	// the node does not even respond to GET /healthz while another node does.
	Attempt time.Duration
	// Waiting, if set, is called once for a slow call: when an attempt fails and the call is at
	// least two seconds old. It gets the reason and the time that remains. It may be called from
	// several goroutines at once.
	Waiting func(reason string, left time.Duration)
	// CA holds the trusted root certificates for https endpoints, as PEM. Nil means the operating
	// system's roots.
	CA []byte
	// Certificate and Key hold a client certificate and its private key as PEM, for nodes that
	// require one. Set both or neither.
	Certificate, Key []byte
	// Proxy is the company proxy for all endpoints, as "http://host:port" or
	// "http://user:password@host:port", or "direct" for none. If it is empty, HTTPS_PROXY,
	// HTTP_PROXY and NO_PROXY decide. Without a proxy from them, the client uses Windows' proxy for
	// the https endpoints that it can't reach directly.
	Proxy string
	// VendorKeys holds the public keys of the program's vendor as PEM. Build them into the program.
	// The client then accepts seats, renewals, borrow tokens and license keys only if the cluster
	// proves that they come from a contract which this vendor signed for it (rule C6). Anything
	// else fails with CodeUnproven. With nil, the client trusts any node.
	VendorKeys []byte
	// ProvableSeats prefers seats for which the cluster can supply such a proof, if the pool has
	// any. VendorKeys implies it. Set it in a tool that has no vendor keys, but borrows seats for a
	// program that has them.
	ProvableSeats bool
	// SetBack, if set, is called when the cluster has been rolled back to an older copy of its
	// data, so that seats may be granted twice. seen is the highest log index that the client had
	// seen, and met is the lower index that it has just received. The cluster records the event
	// too. SetBack may be called from several goroutines at once.
	SetBack func(seen, met uint64)
	// Warned, if set, is called with a sentence for the user when a write has changed an object that
	// was set from files (rule G4). It may be called from several goroutines at once.
	Warned func(warning string)
	// HTTPClient, if set, sends the requests instead of the built-in HTTP client. Leave its Timeout
	// and Jar unset. Redirects are never followed. CA, Certificate and Key must then be nil, and
	// Proxy is ignored.
	HTTPClient *http.Client

	// tokenFile is set by FollowTokenFile.
	tokenFile *tokenFile
	// fileCA is the connection file's CA, even if LICET_CA has replaced it in CA.
	fileCA []byte
	// ignoresCAVariable is set by FromFile.
	ignoresCAVariable bool
}

// Client sends requests to the nodes of a licet cluster. It is safe for concurrent use. Create one
// and share it, because it keeps connections open.
type Client struct {
	endpoints      []string
	token          string
	hasLicenseKey  bool
	runsOnMacOS    bool
	timeout        time.Duration
	attemptTimeout time.Duration
	http           *http.Client
	onDelay        func(string, time.Duration) // Options.Waiting
	// currentToken is Options.CurrentToken, or reads the token file.
	currentToken   func() string
	reauthenticate func(context.Context) error
	// These two decide which advice about an unknown CA works.
	trustsSystemCAs, ignoresCAVariable bool
	// discovery learns the cluster's members. It is nil if the client uses only its configured endpoints.
	discovery *discovery
	// preferredEndpoint is the endpoint that answered last.
	preferredEndpoint *atomic.Pointer[string]
	clock             clock
	// highestLogIndex is the highest log index in any answer to a write.
	highestLogIndex *atomic.Uint64
	onRollback      func(seen, met uint64) // Options.SetBack
	onWarning       func(string)           // Options.Warned
	// anyNodeResponded is true once any node has answered, which shows that the configured endpoints are correct.
	anyNodeResponded *atomic.Bool
	// anyNodeWasSlow is true once an endpoint has accepted a connection for TLS, but has not responded in time.
	anyNodeWasSlow       *atomic.Bool
	vendorKeys           []ed25519.PublicKey
	prefersProvableSeats bool
	// resumeStore records on disk which leases a restarted program can resume during a network partition (rule S7).
	resumeStore resume.Store

	// A single call or a Seat works with a shallow copy of the Client, which is why shared state is behind pointers.
	// The remaining fields are set only in such copies.

	// members are the nodes that were known when the call began; see withCurrentMembers.
	members *membership
	// fellBackToConfigured is true if no known node has responded, and the call now tries all configured addresses too.
	fellBackToConfigured  bool
	triesEachEndpointOnce bool
	connectionDigest      string
	// wantsHomeNode is true for a Seat (rule S1).
	wantsHomeNode bool
	// hasLapsed reports whether the client's Seat has run out of time. It is nil without a Seat.
	hasLapsed func() bool
	// newSeatResume is set while Hold gets its first lease, and receives the mark of a lease that it resumes.
	newSeatResume *resumeState
}

// New validates the options and returns a Client. It contacts no node. The error lists every
// invalid option.
func New(options Options) (*Client, error) {
	endpoints, err := checkEndpoints(options.Endpoints)
	keyErr := options.applyLicenseKey()
	errs := []error{err, keyErr, checkToken(options.Token)}
	if options.Timeout < 0 || options.Attempt < 0 {
		errs = append(errs, errors.New("timeout, attempt: must not be negative"))
	}
	if options.HTTPClient != nil && (options.CA != nil || options.Certificate != nil || options.Key != nil) {
		errs = append(errs, errors.New("ca, certificate, key: can't be combined with a custom HTTP client; "+
			"set them on that client"))
	}
	var vendorKeys []ed25519.PublicKey
	if options.VendorKeys != nil {
		if vendorKeys, err = ParsePublicKeys(options.VendorKeys); err != nil {
			errs = append(errs, fmt.Errorf("vendor keys: %w", err))
		}
	}
	memberDiscovery := newDiscovery(options, endpoints)
	httpClient, err := newHTTPClient(options, memberDiscovery)
	if err := errors.Join(append(errs, err)...); err != nil {
		return nil, err
	}
	timeout := cmp.Or(options.Timeout, DefaultTimeout)
	token, currentToken := options.Token, options.CurrentToken
	if file := options.tokenFile; file != nil && file.initialToken == token {
		token, currentToken = "", file.current
	}
	resumeDir := cmp.Or(options.ResumeDir, connection.UserDirectory(os.Getenv))
	resumeStore := resume.Store{Dir: resumeDir, BootID: resume.CurrentBootID(), Now: newClock()}
	return &Client{
		endpoints:            endpoints,
		token:                token,
		hasLicenseKey:        options.LicenseKey != "",
		runsOnMacOS:          runtime.GOOS == "darwin",
		trustsSystemCAs:      options.trustsSystemCAs(),
		ignoresCAVariable:    options.ignoresCAVariable,
		timeout:              timeout,
		attemptTimeout:       min(cmp.Or(options.Attempt, DefaultAttempt), timeout),
		http:                 httpClient,
		onDelay:              options.Waiting,
		clock:                newClock(),
		vendorKeys:           vendorKeys,
		prefersProvableSeats: options.ProvableSeats,
		highestLogIndex:      new(atomic.Uint64),
		onRollback:           options.SetBack,
		onWarning:            options.Warned,
		currentToken:         currentToken,
		anyNodeWasSlow:       new(atomic.Bool),
		anyNodeResponded:     new(atomic.Bool),
		preferredEndpoint:    new(atomic.Pointer[string]),
		discovery:            memberDiscovery,
		reauthenticate:       options.Reauthenticate,
		resumeStore:          resumeStore,
		connectionDigest:     connection.Digest(endpoints, options.CA, options.Token),
	}, nil
}

// Endpoints returns the addresses that the client was given. Nodes returns those that it uses now.
func (c *Client) Endpoints() []string { return slices.Clone(c.endpoints) }

// At returns a client that uses only one endpoint and shares everything else with c, including
// connections. The endpoint need not be one of c's. It will receive c's token.
func (c *Client) At(endpoint string) (*Client, error) {
	endpoints, err := checkEndpoints([]string{endpoint})
	if err != nil {
		return nil, err
	}
	return c.withEndpoints(endpoints), nil
}

// withEndpoints returns a client that uses exactly these endpoints.
func (c *Client) withEndpoints(endpoints []string) *Client {
	clone := *c
	clone.endpoints = endpoints
	clone.preferredEndpoint = new(atomic.Pointer[string])
	clone.discovery = nil
	return &clone
}

// preferredIndex returns the index of the endpoint that a call tries first.
func (c *Client) preferredIndex() int {
	preferred := c.preferredEndpoint.Load()
	if preferred == nil {
		return 0
	}
	return max(slices.Index(c.endpoints, *preferred), 0) // 0 if it is no longer among the endpoints
}

// Close closes idle connections. The client stays usable. Close does not stop a Seat, which has its
// own Close method.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// checkEndpoints validates the endpoints, and normalises them to scheme://host:port.
func checkEndpoints(list []string) ([]string, error) {
	if len(list) == 0 {
		return nil, errors.New("endpoints: at least one is needed")
	}
	var errs []error
	clean := make([]string, 0, len(list))
	for _, text := range list {
		u, err := url.Parse(text)
		isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
		switch {
		case !isHTTP || u.Hostname() == "":
			errs = append(errs, fmt.Errorf("endpoints: %.100q is neither http://host:port nor https://host:port", text))
			continue
		case u.User != nil || u.RawQuery != "" || u.Fragment != "" || strings.Trim(u.Path, "/") != "":
			errs = append(errs, fmt.Errorf("endpoints: the address of host %.100q may contain only a scheme, "+
				"host and port", u.Host))
			continue
		}
		endpoint := u.Scheme + "://" + u.Host
		if slices.Contains(clean, endpoint) {
			errs = append(errs, fmt.Errorf("endpoints: %s appears twice", endpoint))
		}
		clean = append(clean, endpoint)
	}
	return clean, errors.Join(errs...)
}

// checkToken validates a token's characters. Its error never quotes the token.
func checkToken(token string) error {
	if strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return errors.New("token: contains characters that are not allowed (spaces, line breaks, non-ASCII)")
	}
	return nil
}

func newHTTPClient(options Options, members *discovery) (*http.Client, error) {
	// Never follow redirects: they could send the token or a write to the wrong server.
	noRedirect := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	if options.HTTPClient != nil {
		custom := *options.HTTPClient
		custom.CheckRedirect = noRedirect
		return &custom, nil
	}
	t := &http.Transport{
		DialContext:         newDial(options, members),
		TLSHandshakeTimeout: 5 * time.Second,
		ForceAttemptHTTP2:   true,
		MaxIdleConnsPerHost: 256,
		IdleConnTimeout:     idleConnTimeout,
	}
	if options.Certificate != nil {
		// A node checks a client certificate only during the handshake, so make each renewal open a new connection.
		t.IdleConnTimeout = 10 * time.Second
	}
	var err error
	if t.TLSClientConfig, err = newTLSConfig(options); err != nil {
		return nil, err
	}
	proxied, err := proxy.NewTransport(t, options.Proxy)
	if err != nil {
		return nil, err
	}
	return &http.Client{Transport: proxied, CheckRedirect: noRedirect}, nil
}

// ProxyUsed names the proxy of the latest request to an endpoint, and where that proxy was set, in words for people.
// It is empty if the request went directly, or through Options.HTTPClient.
func (c *Client) ProxyUsed(endpoint string) string {
	if t, ok := c.http.Transport.(*proxy.Transport); ok {
		return t.Used(endpoint).String()
	}
	return ""
}

func newTLSConfig(options Options) (*tls.Config, error) {
	var roots *x509.CertPool
	if options.CA != nil {
		roots = x509.NewCertPool()
		if !roots.AppendCertsFromPEM(text.PEM(options.CA)) {
			return nil, errors.New("ca: no certificate found")
		}
	}
	if options.trustsSystemCAs() {
		roots = buyerRoots(options)
	}
	config := trust.Config(roots)
	if options.Certificate != nil || options.Key != nil {
		pair, err := tls.X509KeyPair(text.PEM(options.Certificate), text.PEM(options.Key))
		if err != nil {
			return nil, fmt.Errorf("certificate, key: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// FromEnvironment builds Options as the command line does: from the environment and the connection
// file. Add any other options, such as VendorKeys, and then call New.
//
// LICET_CONNECTION names the connection file or its directory, or has a connection string. If
// neither it nor LICET_ENDPOINTS is set, the file is default.licet in one of the standard locations
// (docs/desktops.md). The other variables override the file. The token comes from LICET_TOKEN, or
// from the file named by LICET_TOKEN_FILE, which the client reads again before each request.
// LICET_LICENSE_KEY sets LicenseKey.
// LICET_CA, LICET_CLIENT_CERT and LICET_CLIENT_KEY name PEM files, and LICET_TIMEOUT is a duration.
func FromEnvironment() (Options, error) { return ForVendor("") }

// ForVendor is like FromEnvironment, but prefers the connection file NAME.licet to default.licet.
// This lets the programs of two vendors use different clusters on the same desktop.
func ForVendor(name string) (Options, error) {
	var env environment
	var options Options
	for endpoint := range strings.SplitSeq(os.Getenv("LICET_ENDPOINTS"), ",") {
		if endpoint := strings.TrimSpace(endpoint); endpoint != "" {
			options.Endpoints = append(options.Endpoints, endpoint)
		}
	}
	hasEndpoints := options.Endpoints != nil
	file, err := connection.Find(os.Getenv, name, hasEndpoints)
	if errors.Is(err, connection.ErrNone) {
		err = fmt.Errorf("%w, and LICET_ENDPOINTS is not set", err)
	}
	env.errs = append(env.errs, err)
	if !hasEndpoints {
		options.Endpoints = file.Endpoints
		options.Discover = true
	}
	options.Token = text.Word([]byte(trimmedEnv("LICET_TOKEN")))
	if options.Token == "" {
		options.Token = text.Word(env.readFile("LICET_TOKEN_FILE"))
		options.FollowTokenFile(trimmedEnv("LICET_TOKEN_FILE"))
	}
	options.Token = cmp.Or(options.Token, file.Token)
	options.LicenseKey = trimmedEnv("LICET_LICENSE_KEY")
	options.Proxy = file.Proxy
	options.fileCA = file.CACertificates()
	options.CA = env.readFile("LICET_CA")
	if options.CA == nil {
		options.CA = options.fileCA
	}
	return env.completeOptions(options)
}

// FromFile builds Options from a connection file. It reads only the client certificate and the
// timeout from the environment, because a connection file can't contain them. path can also be a
// connection string that a user has pasted.
func FromFile(path string) (Options, error) {
	file, err := connection.Read(path)
	e := environment{errs: []error{err}}
	return e.completeOptions(Options{
		Endpoints: file.Endpoints, Discover: true, Token: file.Token, CA: file.CACertificates(), Proxy: file.Proxy,
		ignoresCAVariable: true,
	})
}

// environment reads environment variables, and collects the errors.
type environment struct{ errs []error }

func trimmedEnv(name string) string { return strings.TrimSpace(os.Getenv(name)) }

// readFile reads the file that a variable names. It returns nil if the variable is not set.
func (e *environment) readFile(name string) []byte {
	path := trimmedEnv(name)
	if path == "" {
		return nil
	}
	saved, err := os.ReadFile(path) //nolint:gosec // G304: whoever starts the program names the file.
	if err == nil {
		err = text.Check(text.Decode(saved))
	}
	if err != nil {
		e.errs = append(e.errs, fmt.Errorf("%s: %w", name, err))
	}
	return saved
}

// completeOptions adds the options that a connection file can't contain, and returns all collected errors.
func (e *environment) completeOptions(options Options) (Options, error) {
	options.MembersDir = connection.MembersDirectory(os.Getenv)
	options.Certificate = e.readFile("LICET_CLIENT_CERT")
	options.Key = e.readFile("LICET_CLIENT_KEY")
	if given := trimmedEnv("LICET_TIMEOUT"); given != "" {
		var err error
		if options.Timeout, err = time.ParseDuration(given); err != nil || options.Timeout <= 0 {
			e.errs = append(e.errs, fmt.Errorf("LICET_TIMEOUT: %q is not a duration such as 15s", given))
		}
	}
	return options, errors.Join(e.errs...)
}
