package client

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/connection/proxy"
	"github.com/licet/licet/internal/input/text"
)

// A buyer is the user of a license key. They can't change the connection that is built into their program, and know
// no tokens, pools, contracts or license administrators.

// trustsSystemCAs reports whether the client also accepts the system's CAs and LICET_CA (rule E7).
func (o Options) trustsSystemCAs() bool { return o.LicenseKey != "" && o.VendorKeys != nil }

// buyerRoots returns the system's CAs, together with those of the connection and of LICET_CA.
func buyerRoots(o Options) *x509.CertPool {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	// An outdated LICET_CA must not lock out a buyer who doesn't need it.
	for _, ca := range [][]byte{o.CA, o.fileCA, new(environment).readFile("LICET_CA")} {
		roots.AppendCertsFromPEM(text.PEM(ca))
	}
	return roots
}

const (
	orAskVendor    = " If that doesn't help, contact the application's vendor."
	signInFirst    = "If you are on a guest network, sign in to it first. "
	exemptFromTLS  = "your network administrator to exempt the license server from TLS inspection"
	checkDateFirst = "Check this computer's date and time."
)

// buyerConnectionAdvice returns what a buyer can do about the error of a connection.
func (c *Client) buyerConnectionAdvice(err error) string {
	if viaProxy, ok := errors.AsType[*proxy.Error](err); ok && viaProxy.Advice() != "" {
		return viaProxy.Advice()
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return checkDateFirst + orAskVendor
	}

	switch {
	case !errors.As(err, new(*tls.CertificateVerificationError)):
		return "Check your internet connection, and try again." + orAskVendor
	case isClusterCA(issuerOf(err)):
		return "Update the application." + orAskVendor
	}
	advice := signInFirst + "If a firewall or a security program inspects your connections, ask " + exemptFromTLS
	if c.trustsSystemCAs && isUnknownCA(err) {
		advice += ", or set LICET_CA to a readable PEM file with its CA certificate"
	}
	return advice + "." + orAskVendor
}

// explainToBuyer rewords an error for the user of a license key.
func (c *Client) explainToBuyer(e *Error) {
	if !c.hasLicenseKey {
		return
	}
	if detail, next := denialForBuyer(e); detail != "" {
		if e.hasFact("machines") {
			detail += fmt.Sprintf(" You can move a seat from: %s.", e.Facts["machines"])
		}
		e.Detail, e.Next, e.Raw = detail, next, nil
	}
	if e.connectionProblemAdvice() != "" {
		e.userAdvice = cmp.Or(e.userAdvice, c.buyerConnectionAdvice(e.cause))
	}
	e.isForBuyer = true
}

// denialForBuyer returns a buyer's words for a denial, or nothing if the node's own will do.
func denialForBuyer(e *Error) (detail, next string) {
	product := e.Facts["product"]
	moves, limitsMoves := e.Facts["moves"]
	shortages := []apiv1.Code{
		apiv1.CodePoolFull, apiv1.CodeCapReached, apiv1.CodeQuantityReached, apiv1.CodeBorrowLowWater,
	}
	switch {
	case e.Code == apiv1.CodeUnauthorized:
		return "The license key was revoked, has expired, or is for another vendor's application.",
			"Enter your current key, or ask the application's vendor for a new one."
	case e.Code == apiv1.CodeContractNotStarted, e.Code == apiv1.CodeContractEnded && e.hasFact("start"):
		return fmt.Sprintf("The license's next period starts on %s.", e.Facts["start"]),
			"Try again then, or contact the application's vendor."
	case e.Code == apiv1.CodeContractEnded, e.Code == apiv1.CodePoolEnded:
		return "The license has ended.", "To buy or renew it, contact the application's vendor."
	case e.Code == apiv1.CodeNoPool, e.Code == apiv1.CodeProductNotGranted:
		return fmt.Sprintf("The license key is not valid for %s.", product),
			"Enter another key, or buy a license from the application's vendor."
	case e.Code == apiv1.CodeReleaseNotCovered:
		return fmt.Sprintf("The license covers only the versions of %s that were released before %s.",
			product, e.Facts["until"]), "Use an earlier version, or buy updates from the application's vendor."
	case limitsMoves:
		return fmt.Sprintf("The license allows no further move or deactivation of %s (the limit is %s a year).",
			product, moves), "Ask the application's vendor for more moves."
	case slices.Contains(shortages, e.Code):
		// Give no count, because the limit may be the size of a pool that is larger than a reduced license.
		return fmt.Sprintf("The license has no seat of %s left for this computer.", product),
			"Free a seat on another computer, or buy more seats." + orAskVendor
	case e.Code == apiv1.CodeBorrowNotReturnable, e.Code == apiv1.CodeBorrowNotMovable:
		return fmt.Sprintf("The license does not allow moving or deactivating %s before %s.",
			product, e.Facts["until"]), "Wait until then, or contact the application's vendor."
	case e.Code == apiv1.CodeBorrowForbidden, e.Code == apiv1.CodeBorrowBeyondTerms:
		return fmt.Sprintf("The license does not allow using %s offline for that long.", product),
			"Contact the application's vendor."
	}
	return "", ""
}
