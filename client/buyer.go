package client

import (
	"crypto/tls"
	"crypto/x509"
	"errors"

	"github.com/licet/licet/internal/connection/proxy"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/trust"
)

// A buyer is the user of a license key. They can't change the connection that is built into their program, and know
// no tokens, pools, contracts or license administrators.

// trustsSystemCAs reports whether the client also accepts the system's CAs and LICET_CA (rule E7).
func (o Options) trustsSystemCAs() bool { return o.LicenseKey != "" && o.VendorKeys != nil }

// buyerRoots returns the system's CAs, together with those of the connection and of LICET_CA.
func buyerRoots(o Options) *x509.CertPool {
	roots := trust.System()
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
