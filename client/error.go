package client

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"strings"
	"syscall"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/connection/proxy"
)

// The error codes that the client adds to those of apiv1.
const (
	// CodeUnreachable means that no node responded in time and nothing was changed.
	CodeUnreachable apiv1.Code = "unreachable"
	// CodeUntrusted means that the client does not trust the certificate authority (CA) that issued
	// the nodes' certificates. Nothing was sent.
	CodeUntrusted apiv1.Code = "untrusted"
	// CodeBadAnswer means that the response did not conform to licet's HTTP API.
	CodeBadAnswer apiv1.Code = "bad_answer"
	// CodeUnproven means that the response had no valid proof for Options.VendorKeys. The client
	// has tried to release any seats that the response granted, except for a locked borrow that
	// replaces a lease, or whose proof has failed only because this machine's clock is wrong.
	CodeUnproven apiv1.Code = "unproven"
	// CodeKeyMistyped means that Options.LicenseKey has a typing error. Nothing was sent.
	CodeKeyMistyped apiv1.Code = "key_mistyped"
	// CodeDeadlock means that Hold has left the queue, because only the seats of the program's own
	// `licet run` could serve the request.
	CodeDeadlock apiv1.Code = "deadlock"
)

// Error describes a failed call. Any Code other than outcome_unknown means that the call changed
// nothing.
type Error struct {
	// Code is a stable code from apiv1, from this package, or from a newer node.
	Code apiv1.Code
	// Status is the HTTP status, or 0 if no node responded.
	Status int
	// Detail says what happened, and Next says what to do about it.
	Detail, Next string
	// RequestID is the id with which to retry the write safely; see WithRequestID. It is empty for
	// a read.
	RequestID string
	// Facts holds the numbers and names in Detail, for programs to read.
	Facts map[string]apiv1.Fact
	// Rows lists up to 1,000 invalid rows of a rejected import.
	Rows []apiv1.RejectedRow
	// Meta is the metadata of the last response. Its RequestID equals the one above.
	Meta Meta
	// Raw is the problem document that the node sent, or nil if the client created this error.
	Raw   json.RawMessage
	cause error
	// unprovenBody is the body of an answer that had no valid proof.
	unprovenBody []byte
	// userAdvice, if set, is the result of Advice.
	userAdvice string
	// isForBuyer is true if the user has a license key, and so a vendor instead of a license administrator.
	isForBuyer bool
	// hasKnownCause is true if a connection has failed in a way that has advice of its own, and not just in silence.
	hasKnownCause bool
}

// Error returns Detail.
func (e *Error) Error() string { return e.Detail }

// Unwrap returns the underlying cause, such as a context or network error. It is often nil.
func (e *Error) Unwrap() error { return e.cause }

// JSON returns the error as an RFC 9457 problem document. If a node sent the error, this is the
// node's original document.
func (e *Error) JSON() []byte {
	if e.Raw != nil {
		return e.Raw
	}
	p := apiv1.Problem{
		Type:      "urn:licet:problem:" + string(e.Code),
		Title:     cmp.Or(http.StatusText(e.Status), "No answer"),
		Status:    e.Status,
		Detail:    e.Detail,
		Code:      e.Code,
		RequestID: e.Meta.ExchangeID, // in a problem document, this is the attempt's id in the node's log
		Next:      e.Next,
		Facts:     e.Facts,
		Rows:      e.Rows,
	}
	text, err := json.Marshal(p)
	if err != nil {
		return []byte(`{"code":"internal"}`)
	}
	return text
}

// CodeOf returns the code of the first *Error in err's chain, or "" if there is none.
func CodeOf(err error) apiv1.Code {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return ""
}

// invalidRequest returns the error for an invalid request that the client does not send.
func invalidRequest(cause error) *Error {
	return &Error{
		Code:   apiv1.CodeBadRequest,
		Detail: cause.Error(),
		Next:   "Correct the request; nothing was sent.",
		cause:  cause,
	}
}

// isUnknownCA reports whether a connection failed because no trusted CA issued the node's certificate.
func isUnknownCA(err error) bool {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return true
	}
	// macOS has no error type for an unknown CA, so accept any failed verification that has no other known reason.
	otherReason := errors.As(err, new(x509.HostnameError)) || errors.As(err, new(x509.CertificateInvalidError))
	return errors.As(err, new(*tls.CertificateVerificationError)) && !otherReason
}

// mayLackLocalNetwork reports whether a connection has failed as it does if macOS denies an application the local
// network. That denial has no error of its own.
func mayLackLocalNetwork(err error) bool {
	if lookup, ok := errors.AsType[*net.DNSError](err); ok {
		return strings.HasSuffix(strings.TrimSuffix(strings.ToLower(lookup.Name), "."), ".local")
	}
	return errors.Is(err, syscall.EHOSTUNREACH)
}

// issuerOf returns the name of the CA that issued a rejected certificate.
func issuerOf(err error) string {
	rejected, ok := errors.AsType[*tls.CertificateVerificationError](err)
	if !ok || len(rejected.UnverifiedCertificates) == 0 {
		return ""
	}
	issuer := rejected.UnverifiedCertificates[0].Issuer
	return cmp.Or(issuer.CommonName, issuer.String())
}

// isClusterCA reports whether a CA has a name that licet gives its own: "licet", perhaps with a date.
func isClusterCA(name string) bool { return name == "licet" || strings.HasPrefix(name, "licet ") }

// connectionAdvice says what each kind of reader can do about a failed connection.
type connectionAdvice struct{ operator, user, buyer string }

const (
	signInFirst    = "If you are on a guest network, sign in to it first. "
	exemptFromTLS  = "your network administrator to exempt the license server from TLS inspection"
	checkDateFirst = "Check this computer's date and time."
	askForNewFile  = "ask your license administrator for a new connection file."
	updateFirst    = "Update the application." + orAskVendor
	ifInspected    = signInFirst + "If a firewall or a security program inspects your connections, ask " + exemptFromTLS
	untrustedNode  = "This computer doesn't trust the license server's certificate. " +
		"If the server was rebuilt or has a new CA, " + askForNewFile
)

// adviceOnSilence is for a connection whose error shows only that nothing has responded.
var adviceOnSilence = connectionAdvice{
	operator: "Check that the nodes are running and that the endpoints are correct.",
	user:     "Check your network or VPN connection, and try again." + escalationAdvice,
	buyer:    "Check your internet connection, and try again." + orAskVendor,
}

// adviseOn is the one place where the error of a connection decides the advice. err may be nil.
func (c *Client) adviseOn(err error) connectionAdvice {
	viaProxy, proxied := errors.AsType[*proxy.Error](err)
	alert, isAlert := errors.AsType[*net.OpError](err)
	switch {
	case err == nil:
	case proxied && viaProxy.Advice() != "":
		return connectionAdvice{viaProxy.Advice(), viaProxy.Advice(), viaProxy.Advice()}
	case errors.Is(err, errOtherCluster):
		const advice = "If the cluster was rebuilt or replaced, " + askForNewFile
		return connectionAdvice{advice, advice, updateFirst}
	case isUnknownCA(err):
		return c.adviseOnUnknownCA(issuerOf(err), proxied)
	case errors.As(err, new(x509.HostnameError)):
		return adviseOnWrongName(issuerOf(err), proxied)
	case errors.As(err, new(x509.CertificateInvalidError)):
		return adviseOnInvalidCertificate(err)
	case errors.As(err, new(tls.RecordHeaderError)),
		strings.Contains(err.Error(), "server gave HTTP response to HTTPS client"):
		return connectionAdvice{
			operator: "This port does not use TLS. Use http:// instead of https://, or correct the port.",
			user:     signInFirst + "Otherwise, " + askForNewFile,
			buyer:    signInFirst + "Otherwise, contact the application's vendor.",
		}
	case isAlert && alert.Op == "remote error": // crypto/tls reports an alert from the node this way
		const rejected = "The license server has rejected the secure connection. "
		return connectionAdvice{
			operator: "The node requires a valid client certificate. " +
				"Set --client-cert and --client-key, or Options.Certificate and Options.Key.",
			user:  rejected + "Ask your license administrator whether this computer needs a client certificate.",
			buyer: rejected + updateFirst,
		}
	}
	return adviceOnSilence
}

func (c *Client) adviseOnUnknownCA(issuer string, proxied bool) connectionAdvice {
	const askForCA = "ask your license administrator for a connection file that includes this CA."
	advice := connectionAdvice{
		operator: "Set --ca, LICET_CA or Options.CA to the certificate of the CA that issued " +
			"the node's certificate. On a desktop, ask for a connection file that includes the CA.",
		user: untrustedNode, buyer: updateFirst,
	}
	if c.ignoresCAVariable {
		advice.operator = "Use a connection file or string that includes the CA that issued the node's certificate."
	}
	if isClusterCA(issuer) {
		return advice
	}

	advice.user = signInFirst + "If this CA belongs to a firewall or a security program, ask " + exemptFromTLS +
		". Otherwise, " + askForCA
	if proxied {
		advice.user = "The proxy probably inspects TLS. Ask " + exemptFromTLS + ". If it is exempt, " + askForCA
		advice.operator = advice.user
	}
	advice.buyer = ifInspected + "." + orAskVendor
	if c.trustsSystemCAs {
		advice.buyer = ifInspected + ", or set LICET_CA to a readable PEM file with its CA certificate." + orAskVendor
	}
	return advice
}

// adviseOnWrongName considers the issuer too, because the name is checked before the CA.
func adviseOnWrongName(issuer string, proxied bool) connectionAdvice {
	advice := connectionAdvice{
		operator: "Use an address that is listed in the node's certificate, " +
			"or give the node a certificate for this address.",
		user: signInFirst + "Otherwise, ask your license administrator " +
			"for a connection file with an address that is in the license server's certificate.",
		buyer: ifInspected + "." + orAskVendor,
	}
	switch {
	case isClusterCA(issuer):
		advice.user, advice.buyer = "The license server's certificate is for another address. "+
			"Ask your license administrator for a connection file with an address that is in it.", updateFirst
	case proxied:
		advice.user = fmt.Sprintf("The certificate is from %.100q. If that is the proxy's CA, ask %s. Otherwise, "+
			"ask your license administrator for an address that is in the certificate.", issuer, exemptFromTLS)
		advice.operator = advice.user
	}
	return advice
}

func adviseOnInvalidCertificate(err error) connectionAdvice {
	if invalid, _ := errors.AsType[x509.CertificateInvalidError](err); invalid.Reason == x509.Expired {
		return connectionAdvice{
			operator: "Check this machine's clock. " +
				"If it is correct, renew the node's certificate and send the node SIGHUP.",
			user: checkDateFirst + escalationAdvice, buyer: checkDateFirst + orAskVendor,
		}
	}
	advice := connectionAdvice{
		operator: "Replace the node's certificate. `licet cluster tls check` shows what is wrong with it.",
		user:     "Tell your license administrator that the license server's certificate is invalid.",
		buyer:    ifInspected + "." + orAskVendor,
	}
	if isClusterCA(issuerOf(err)) {
		advice.buyer = updateFirst
	}
	return advice
}

var (
	// commandRemark matches a remark in brackets that names a licet command.
	commandRemark = regexp.MustCompile(` \([^()]*` + "`" + `[^()]*\)`)
	sentenceEnd   = regexp.MustCompile(`[.!?] `)
	// operatorSyntax matches a sentence with a command, an option or a header.
	operatorSyntax = regexp.MustCompile("`|--|LICET_|Options\\.|Licet-|/v1/")
	// vendorAdvice matches the advice to talk to the vendor, which is not for a user to do.
	// Its group captures "Ask" or "ask".
	vendorAdvice = regexp.MustCompile(`([Aa]sk) the vendor [^.]*`)
)

const (
	escalationAdvice    = " If that doesn't help, tell your license administrator."
	newConnectionAdvice = "Ask your license administrator for a new connection file or token."
	checkEndpointAdvice = "Check that the endpoint is a licet node, and that no proxy modifies its responses."
	checkVersionsAdvice = "Check that the client and the nodes have compatible versions."
	waitForNetwork      = "Wait until the network outage is over."
	allowLocalNetwork   = "If the license server is on your local network, " +
		"allow this application in System Settings > Privacy & Security > Local Network. "
)

// Advice returns what an end user can do about the error. It is based on Next, but leaves out
// commands and other steps that are meant for programmers or for the cluster's operator.
func (e *Error) Advice() string {
	if e.isForBuyer {
		return strings.ReplaceAll(e.advice(), "your license administrator", "the application's vendor")
	}
	return e.advice()
}

func (e *Error) advice() string {
	if advice := cmp.Or(e.userAdvice, e.connectionProblemAdvice(), e.leaseOrNodeAdvice()); advice != "" {
		return advice
	}
	canMoveBorrow := e.hasFact("movable") // the user could move their borrowed seat here from another machine
	if canMoveBorrow || e.Code == apiv1.CodeCustomerSuspended {
		return e.Next // the node writes the advice for these errors for end users
	}
	if e.Code == apiv1.CodeProductAmbiguous && e.hasFact("customers") {
		return e.Next // only the vendor's own token reaches several customers
	}
	sentences := e.sentencesForEndUsers()
	if len(sentences) == 0 && (e.Code == apiv1.CodeUnauthorized || e.Code == apiv1.CodeForbidden) {
		return newConnectionAdvice
	}
	return cmp.Or(strings.Join(sentences, " "), "Tell your license administrator.")
}

// sentencesForEndUsers returns the sentences of Next that an end user can act on.
func (e *Error) sentencesForEndUsers() (sentences []string) {
	withoutRemarks := commandRemark.ReplaceAllString(e.Next, "")
	onePerLine := sentenceEnd.ReplaceAllString(withoutRemarks, "$0\n")
	for sentence := range strings.SplitSeq(onePerLine, "\n") {
		if sentence == "" || operatorSyntax.MatchString(sentence) {
			continue
		}
		// At the user limit, the advice stays: an application's administrator can ask the vendor from within the
		// application.
		if e.Code != apiv1.CodeSeatLimitReached && !e.isForBuyer {
			sentence = vendorAdvice.ReplaceAllString(sentence, "$1 your license administrator to talk to the vendor")
		}
		sentences = append(sentences, strings.TrimSpace(sentence))
	}
	return sentences
}

func (e *Error) hasFact(name string) bool { return e.Facts[name] != (apiv1.Fact{}) }

// advisesQueue reports whether Next is a node's advice about the queue. A user who has borrowed a seat already gets
// advice about that seat instead, and a buyer may have the client's own.
func (e *Error) advisesQueue() bool {
	switch e.Code {
	case apiv1.CodePoolFull, apiv1.CodeCapReached, apiv1.CodeSeatsReserved, apiv1.CodeQuantityReached,
		apiv1.CodeQueueAhead, apiv1.CodeSeatInUse, apiv1.CodeSeatOutOfService, apiv1.CodeLimitReached,
		apiv1.CodePoolStale:
		return e.Raw != nil && !e.hasFact("movable") && !e.hasFact("own_lease") && !e.hasFact("borrowed_until")
	}
	return false
}

// connectionProblemAdvice returns advice for end users in place of a Next that mentions nodes, logs or request ids.
// It returns "" for all other errors. If the error of the connection is known, userAdvice takes precedence.
func (e *Error) connectionProblemAdvice() string {
	switch e.Code {
	case CodeUntrusted:
		return untrustedNode
	case CodeUnreachable, CodeBadAnswer, apiv1.CodeOutcomeUnknown, apiv1.CodeTimeout:
		return adviceOnSilence.user
	}
	return ""
}

// leaseOrNodeAdvice is like connectionProblemAdvice, for a lease that has ended or a node that has failed.
func (e *Error) leaseOrNodeAdvice() string {
	switch {
	case leaseEndCause(e) == "license_ended":
		return "Save your work, and ask your license administrator to renew the license."
	case e.Status != 0 && isLeaseGone(e) && !e.hasFact("user_blocked"):
		return "Save your work, and start the program again."
	case e.Code == apiv1.CodeUnsupported, e.Isolated():
		// Next is more specific than the general advice below.
	case e.Code.Valid() && (e.Status >= http.StatusInternalServerError || e.Status == http.StatusTooManyRequests):
		return "Try again in a few minutes." + escalationAdvice
	}
	return ""
}
