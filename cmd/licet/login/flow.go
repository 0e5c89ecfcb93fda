package login

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"runtime"
	"strconv"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/oidc"
)

// callbackAddress is tried first, for providers that want the port of a redirect URI registered.
const callbackAddress = "127.0.0.1:7250"

// signInTime is how long a user has to sign in.
const signInTime = 10 * time.Minute

// errNoDeviceFlow means that the provider doesn't offer the device flow, or not to this client.
var errNoDeviceFlow = errors.New("the device flow is not available")

// signIn signs the user in at the cluster's OpenID Connect provider, and stores the tokens in the login.
func (x *saved) signIn(s *command.Session, named apiv1.LoginProvider) error {
	ctx, cancel := context.WithTimeout(s.Ctx(), signInTime)
	defer cancel()
	x.Provider = &provider{Issuer: named.Issuer, ClientID: named.ClientID, Session: rand.Text()}
	c := x.providerClient(s)
	if named.Relays {
		c.Relay = x.relay(s)
	}
	if err := c.Discover(ctx, named.Issuer); err != nil {
		return command.Failf(command.ExitUnreachable,
			"Try again later, or log in with a token. "+
				"If the provider uses a private CA, add the CA certificate to the --ca file.",
			"can't use the OpenID Connect provider %s: %.300v", named.Issuer, err)
	}
	t, err := runFlows(ctx, s, c)
	if err != nil {
		return signInFailed(cmp.Or(ctx.Err(), err), named)
	}
	if err := x.checkIDToken(t); err != nil {
		return err
	}
	x.Provider.TokenURL = c.URLs[oidc.TokenEndpoint]
	x.Provider.RefreshToken = t.Refresh
	x.Provider.Relayed = c.Relayed
	if t.Refresh == "" {
		s.Note("the identity provider issued no refresh token, " +
			"so you will have to log in again when this token expires")
	}
	token, err := x.bearerFor(ctx, s, t)
	if err != nil {
		s.Note("you may lack a role that you have in the console. %v", err)
	}
	x.setToken(token)
	return nil
}

// runFlows tries flows and scopes until the provider accepts one, or none is left.
func runFlows(ctx context.Context, s *command.Session, c *oidc.Client) (oidc.Tokens, error) {
	flow := browserFlow
	if s.Bool("device") || browserOf(s) == "" {
		flow = deviceFlow
	}
	for a := (oidc.Attempt{}); ; {
		a.Randomise()
		t, err := flow(ctx, s, c, a)
		next, again := c.Retry(a, oidc.OAuthCode(err))
		switch {
		case again:
			s.Note("trying again with other scopes. %v", err)
			a = next
		case errors.Is(err, errNoDeviceFlow) && !s.Bool("device"):
			s.Note("%v To use the browser of your own computer, connect with `ssh -L 7250:%s`", err, callbackAddress)
			flow = browserFlow
		default:
			return t, err
		}
	}
}

func signInFailed(err error, named apiv1.LoginProvider) error {
	exit := command.ExitRefused
	next := "Try again. If it keeps failing, ask an operator to check the identity provider's client " +
		named.ClientID + ", oidc.client_secret_file and oidc.login_client_id (docs/sign-in.md)."
	switch {
	case errors.Is(err, context.Canceled):
		return command.Failf(command.ExitInternal, "", "the sign-in was interrupted")
	case errors.Is(err, context.DeadlineExceeded):
		return command.Failf(command.ExitUnreachable, "Run the command again.", "the sign-in timed out")
	case errors.Is(err, errNoDeviceFlow):
		next = "Omit --device to sign in with a browser, " +
			"or ask an operator to allow the device flow for the client " + named.ClientID + "."
		if oidc.OAuthCode(err) == "" {
			exit = command.ExitUsage
		}
	}
	return command.Failf(exit, next, "the sign-in failed: %v", err)
}

// deviceFlow lets the user sign in on any device (RFC 8628).
func deviceFlow(ctx context.Context, s *command.Session, c *oidc.Client, a oidc.Attempt) (oidc.Tokens, error) {
	code, err := c.StartDevice(ctx, a)
	switch {
	case oidc.IsTemporary(err), oidc.OAuthCode(err) == "invalid_scope":
		return oidc.Tokens{}, err
	case err != nil:
		return oidc.Tokens{}, fmt.Errorf("%w. %w", errNoDeviceFlow, err)
	}
	fmt.Fprintf(s.Err, "To sign in, open %s and enter the code %s\n",
		command.Clean(code.VerificationURI), command.Clean(code.UserCode))
	return c.AwaitDevice(ctx, a, code)
}

// browserFlow lets the user sign in with a browser on this machine (RFC 8252).
func browserFlow(ctx context.Context, s *command.Session, c *oidc.Client, a oidc.Attempt) (oidc.Tokens, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", callbackAddress)
	if err != nil {
		listener, err = new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	}
	if err != nil {
		return oidc.Tokens{}, err
	}
	returned := make(chan url.Values, 1)
	server := &http.Server{Handler: callback(a.State, returned), ReadHeaderTimeout: time.Second}
	go func() { _ = server.Serve(listener) }() // it ends with Close
	defer func() { _ = server.Close() }()

	a.Return = "http://" + listener.Addr().String() + "/callback"
	link := c.SignInURL(a)
	fmt.Fprintf(s.Err, "Sign in with a browser on this machine. If no browser opens, use this link:\n  %s\n",
		command.Clean(link))
	openBrowser(ctx, s, link)
	select {
	case <-ctx.Done():
		return oidc.Tokens{}, ctx.Err()
	case query := <-returned:
		if query.Has("error") {
			return oidc.Tokens{}, oidc.Rejection(cmp.Or(query.Get("error"), "error"), query.Get("error_description"))
		}
		return c.Redeem(ctx, a, query.Get("code"))
	}
}

// callbackHandler receives the provider's redirect of the browser, and sends its query to the channel.
func callback(state string, returned chan<- url.Values) http.HandlerFunc {
	const page = "You can close this page, and go back to the terminal.\n"
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("state") != state {
			http.Error(w, "This page belongs to a different sign-in attempt.", http.StatusBadRequest)
			return
		}
		// The page must be complete before the server closes.
		w.Header().Set("Content-Length", strconv.Itoa(len(page)))
		fmt.Fprint(w, page)
		_ = http.NewResponseController(w).Flush() // the terminal tells the result anyway
		select {
		case returned <- r.URL.Query():
		default:
		}
	}
}

// browserOf is the program that opens a link, or "" if this session has no screen.
func browserOf(s *command.Session) string {
	switch {
	case s.Getenv("BROWSER") != "":
		return s.Getenv("BROWSER")
	case s.Getenv("SSH_CONNECTION") != "":
		return ""
	case runtime.GOOS == "darwin":
		return "open"
	case runtime.GOOS == "windows":
		return `start ""` // the first quoted word is a window's title
	case s.Getenv("DISPLAY") != "" || s.Getenv("WAYLAND_DISPLAY") != "":
		return "xdg-open"
	}
	return ""
}

func openBrowser(ctx context.Context, s *command.Session, link string) {
	if browserOf(s) == "" {
		return
	}
	// The browser outlives the command.
	c := s.Shell(context.WithoutCancel(ctx), browserOf(s), link)
	go func() { _ = c.Run() }() // the user has the link if it fails
}
