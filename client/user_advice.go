package client

import (
	"cmp"
	"crypto/x509"
	"errors"
	"net/http"
	"regexp"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

var (
	// commandRemark matches a remark in brackets that names a licet command.
	commandRemark = regexp.MustCompile(` \([^()]*` + "`" + `[^()]*\)`)
	// sentenceEnd matches the end of a sentence.
	sentenceEnd = regexp.MustCompile(`[.!?] `)
	// operatorSyntax matches a sentence with a command, an option or a header.
	operatorSyntax = regexp.MustCompile("`|--|LICET_|Options\\.|Licet-|/v1/")
	// vendorAdvice matches the advice to talk to the vendor, which is not for a user to do.
	// Its group captures "Ask" or "ask".
	vendorAdvice = regexp.MustCompile(`([Aa]sk) the vendor [^.]*`)
)

const (
	escalationAdvice    = " If that doesn't help, tell your license administrator."
	newConnectionAdvice = "Ask your license administrator for a new connection file or token."
	// waitForNetwork is already advice for end users, so Advice keeps it.
	waitForNetwork = "Wait until the network outage is over."
)

// Advice returns what an end user can do about the error. It is based on Next, but leaves out
// commands and other steps that are meant for programmers or for the cluster's operator.
func (e *Error) Advice() string {
	if advice := e.serverProblemAdvice(); advice != "" {
		return advice
	}
	canMoveBorrow := e.hasFact("movable") // the user could move their borrowed seat here from another machine
	if canMoveBorrow || e.Code == apiv1.CodeCustomerSuspended {
		return e.Next // the node writes the advice for these errors for end users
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
		if e.Code != apiv1.CodeSeatLimitReached {
			sentence = vendorAdvice.ReplaceAllString(sentence, "$1 your license administrator to talk to the vendor")
		}
		sentences = append(sentences, strings.TrimSpace(sentence))
	}
	return sentences
}

func (e *Error) hasFact(name string) bool { return e.Facts[name] != (apiv1.Fact{}) }

// serverProblemAdvice returns advice for end users in place of a Next that mentions nodes, logs or request ids.
// It returns "" for all other errors.
func (e *Error) serverProblemAdvice() string {
	var certificate x509.CertificateInvalidError
	switch e.Code {
	case CodeUntrusted:
		return "If you are on a guest network, sign in to it first. " + newConnectionAdvice
	case CodeUnreachable, CodeBadAnswer, apiv1.CodeOutcomeUnknown, apiv1.CodeTimeout:
		if errors.As(e.cause, &certificate) && certificate.Reason == x509.Expired {
			return "Check this computer's date and time." + escalationAdvice
		}
		return "Check your network or VPN connection, and try again." + escalationAdvice
	}
	if leaseEndCause(e) == "license_ended" {
		return "Save your work, and ask your license administrator to renew the license."
	}
	nodeResponded := e.Status != 0
	if nodeResponded && isLeaseGone(e) && !e.hasFact("user_blocked") {
		return "Save your work, and start the program again."
	}
	if e.Code == apiv1.CodeUnsupported || e.Isolated() || e.Next == waitForNetwork {
		return "" // Next is more specific than the general advice below
	}
	serverFailed := e.Status >= http.StatusInternalServerError || e.Status == http.StatusTooManyRequests
	if e.Code.Valid() && serverFailed {
		return "Try again in a few minutes." + escalationAdvice
	}
	return ""
}
