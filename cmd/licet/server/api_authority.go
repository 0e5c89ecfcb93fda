package server

import (
	"crypto/x509"
	"encoding/pem"

	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/input/text"
)

// apiAuthority returns what a desktop must trust to reach the API, as PEM. It returns nil if the
// node doesn't know: the desktop then asks its system, which may know the company's authority.
func apiAuthority(c config.Config) []byte {
	if c.APIUsesOwnCertificate() {
		saved, _ := text.ReadPEM(c.TLS.CA) // it was read at the start
		return saved
	}
	pair, err := readPair(c.HTTP)
	if err != nil || pair.Leaf == nil {
		return nil
	}
	top := pair.Leaf
	between := x509.NewCertPool()
	for _, der := range pair.Certificate[1:] {
		if x, err := x509.ParseCertificate(der); err == nil {
			top = x
			between.AddCert(x)
		}
	}
	leadsTo := func(roots *x509.CertPool) bool {
		_, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: between})
		return err == nil
	}
	for _, name := range []string{c.TLS.CA, c.HTTP.ClientCA} {
		roots := x509.NewCertPool()
		if saved, err := text.ReadPEM(name); err == nil && roots.AppendCertsFromPEM(saved) && leadsTo(roots) {
			return saved
		}
	}
	// A public authority changes its chain, and another's leaf would serve for this node alone.
	if leadsTo(nil) || top == pair.Leaf && top.CheckSignature(top.SignatureAlgorithm, top.RawTBSCertificate, top.Signature) != nil {
		return nil
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: top.Raw})
}
