package server

import (
	"crypto/x509"
	"encoding/pem"

	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/input/text"
)

// apiCAPEM returns the CA certificates, as PEM, that a client must trust to reach this node's API. They go into
// connection files. If the result is nil, clients use their system's trust store.
func apiCAPEM(c config.Config) []byte {
	if c.APIUsesOwnCertificate() {
		// The API uses the node's certificate, which the cluster's CA has issued.
		bundle, _ := text.ReadPEM(c.TLS.CA) // the node has already read this file when it started
		return bundle
	}
	pair, err := readKeyPair(c.HTTP)
	if err != nil || pair.Leaf == nil {
		return nil
	}
	topmost := pair.Leaf
	intermediates := x509.NewCertPool()
	for _, der := range pair.Certificate[1:] {
		if issuer, err := x509.ParseCertificate(der); err == nil {
			topmost = issuer
			intermediates.AddCert(issuer)
		}
	}
	chainsTo := func(roots *x509.CertPool) bool {
		_, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates})
		return err == nil
	}
	// Prefer a configured CA that has issued the API's certificate. Otherwise clients pin the top of its chain.
	for _, name := range []string{c.TLS.CA, c.HTTP.ClientCA} {
		roots := x509.NewCertPool()
		if bundle, err := text.ReadPEM(name); err == nil && roots.AppendCertsFromPEM(bundle) && chainsTo(roots) {
			return bundle
		}
	}
	// Don't pin a public CA's chain, which can change. With nil roots, Verify uses the system's trust store.
	if trustedBySystem := chainsTo(nil); trustedBySystem {
		return nil
	}
	// Don't pin a leaf that an unknown CA has issued, because it is valid for this node only.
	if topmost == pair.Leaf && !isSelfSigned(topmost) {
		return nil
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: topmost.Raw})
}

func isSelfSigned(c *x509.Certificate) bool {
	return c.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}
