package proxy

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
)

// Error is the failure of a request that was sent to a proxy.
type Error struct {
	route Route
	// status is that of the proxy's rejection, and schemes are the ways to sign in that the rejection offers.
	status  int
	schemes []string
	// cause is the network error, if the proxy has not rejected the request.
	cause error
	// malformed is true if the request was not sent, because the route's source names no valid proxy.
	malformed bool
}

func newRejection(r *http.Response) *Error {
	e := &Error{status: r.StatusCode}
	offered := strings.ToLower(", " + strings.Join(r.Header.Values("Proxy-Authenticate"), ", "))
	for _, scheme := range []string{"Basic", "Digest", "Negotiate", "NTLM"} {
		if strings.Contains(offered, ", "+strings.ToLower(scheme)) {
			e.schemes = append(e.schemes, scheme)
		}
	}
	return e
}

func (e *Error) Error() string { return e.Describe(error.Error) }

// Unwrap returns the network error, which is nil for a rejection.
func (e *Error) Unwrap() error { return e.cause }

// Rejected reports whether the request was never forwarded: the proxy has answered instead, or its setting is invalid.
func (e *Error) Rejected() bool { return e.status != 0 || e.malformed }

// Final reports whether asking again is pointless. Repeating a wrong password may even lock the user's account. The
// system's proxy is never final, because the node may be about to respond directly.
func (e *Error) Final() bool {
	denied := e.status == http.StatusProxyAuthRequired || e.status == http.StatusForbidden
	return e.malformed || denied && e.route.source != fromSystem
}

// Describe says what has happened, in a part of a sentence. describeCause does that for a network error.
func (e *Error) Describe(describeCause func(error) string) string {
	if e.malformed {
		return e.route.source + " is not a valid proxy address"
	}
	what, _ := e.diagnose()
	text := "the proxy " + e.route.String() + " " + what
	if e.route.source == fromSystem {
		text = "there is no direct connection, and " + text
	}
	if e.cause != nil {
		text += ": " + describeCause(e.cause)
	}
	return text
}

// Advice says what a user can do. It is empty if the proxy has done its part.
func (e *Error) Advice() string {
	if e.malformed {
		return "Set " + e.route.source + " to " + syntax + "."
	}
	_, advice := e.diagnose()
	if advice != "" && e.route.source == fromSystem {
		return "Check your network connection. If this network needs the proxy: " + advice
	}
	return advice
}

const askToExempt = "your network administrator to let the license server through the proxy without a sign-in."

func (e *Error) diagnose() (what, advice string) {
	withPassword := e.route.passwordAdvice() + " Or ask " + askToExempt
	network, _ := errors.AsType[*net.OpError](e.cause)
	needsSignIn := e.status == http.StatusProxyAuthRequired
	switch {
	case needsSignIn && len(e.schemes) > 0 && !slices.Contains(e.schemes, "Basic"):
		return "demands a sign-in with " + strings.Join(e.schemes, " or ") + ", which licet doesn't support",
			"Ask " + askToExempt
	case needsSignIn && e.route.proxy.User != nil:
		return "has rejected the user name or password", withPassword
	case needsSignIn:
		return "demands a password", withPassword
	case e.status >= http.StatusInternalServerError:
		return fmt.Sprintf("can't reach it, and responds with status %d", e.status),
			"Ask your license administrator whether the license server is running, and whether the proxy can reach it."
	case e.Rejected():
		return fmt.Sprintf("denies access with status %d", e.status),
			"Ask your network administrator to allow the license server's address and port in the proxy. " +
				"Many proxies allow only port 443."
	case network != nil && network.Op == "proxyconnect":
		return "can't be reached", "Connect to the proxy's network, or correct " + e.route.setting() + "."
	}
	return "was used", ""
}

func (r Route) passwordAdvice() string {
	value := " to " + r.proxy.Scheme + "://USER:PASSWORD@" + r.proxy.Host + ", with special characters as %XX"
	if r.source != fromFile {
		return "Set " + r.setting() + value + "."
	}
	return "Set HTTPS_PROXY" + value + `, and remove "proxy" from the connection file, which overrides that ` +
		"variable. Only a password that all of the file's users may know belongs in the file."
}

// setting names what a user can change to use another proxy, or to add a password.
func (r Route) setting() string {
	switch r.source {
	case fromFile:
		return `"proxy" in the connection file`
	case fromSystem:
		return "HTTPS_PROXY"
	}
	return r.source
}
