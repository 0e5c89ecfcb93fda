package server

import (
	"crypto/x509"
	"encoding/pem"

	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/input/text"
)

// apiAuthority returns the CA certificates, as PEM, that a client must trust to reach this node's API. They go into
// connection files. If the result is nil, clients use their system's trust store.
func apiAuthority(c config.Config) []byte {
	if c.APIUsesOwnCertificate() {
		bundle, _ := text.ReadPEM(c.TLS.CA) // it was read at the start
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
	for _, name := range []string{c.TLS.CA, c.HTTP.ClientCA} {
		roots := x509.NewCertPool()
		if bundle, err := text.ReadPEM(name); err == nil && roots.AppendCertsFromPEM(bundle) && chainsTo(roots) {
			return bundle
		}
	}
	// Don't pin a public CA's chain, which can change, or a leaf that an unknown CA has issued, which would be valid
	// for this node only.
	if trustedBySystem := chainsTo(nil); trustedBySystem {
		return nil
	}
	if topmost == pair.Leaf && !isSelfSigned(topmost) {
		return nil
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: topmost.Raw})
}

func isSelfSigned(c *x509.Certificate) bool {
	return c.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}
