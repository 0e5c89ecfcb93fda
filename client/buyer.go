package client

import (
	"crypto/x509"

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

const orAskVendor = " If that doesn't help, contact the application's vendor."

// buyerConnectionAdvice returns what a buyer can do about the error of a connection.
func (c *Client) buyerConnectionAdvice(err error) string { return c.adviseOn(err).buyer }
