package server

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/licet/licet/config"
)

// APICertificateExpiry returns the earliest expiry of the certificates in http.cert. It returns zero if the setting is
// empty or the files can't be read; opening the API's port reports that error.
func APICertificateExpiry(c config.HTTP) (earliest time.Time) {
	if c.Cert == "" {
		return earliest
	}
	pair, err := readKeyPair(c)
	if err != nil {
		return earliest
	}
	for _, der := range pair.Certificate {
		certificate, err := x509.ParseCertificate(der)
		if err != nil {
			continue
		}
		if earliest.IsZero() || certificate.NotAfter.Before(earliest) {
			earliest = certificate.NotAfter
		}
	}
	return earliest
}

// CheckAPIHost returns an error if clients would reject the API's certificate at the advertised or the public
// address. The configuration can still be valid, because a proxy may be in front of the node. The result is nil if
// the certificate can't be read.
func CheckAPIHost(c config.HTTP) error {
	return cmp.Or(checkHost(c, "http.advertise", c.Advertise), checkHost(c, "http.public_url", c.PublicURL))
}

func checkHost(c config.HTTP, setting, address string) error {
	advertised, err := url.Parse(address)
	if err != nil || c.Cert == "" || advertised.Scheme != "https" {
		return nil //nolint:nilerr // the configuration was checked before
	}
	pair, err := readKeyPair(c)
	if err != nil || pair.Leaf == nil || pair.Leaf.VerifyHostname(advertised.Hostname()) == nil {
		return nil //nolint:nilerr // opening the API's port reports unreadable files
	}
	hosts := APIHosts(c)
	if len(hosts) == 0 {
		hosts = []string{"no host"}
	}
	return fmt.Errorf("%s is valid for %s, but not for %s, the host in %s", c.Cert,
		strings.Join(hosts, ", "), advertised.Hostname(), setting)
}

// APIHosts returns the names and addresses in http.cert, if that can be read.
func APIHosts(c config.HTTP) (hosts []string) {
	if pair, err := readKeyPair(c); err == nil {
		hosts = pair.Leaf.DNSNames
		for _, ip := range pair.Leaf.IPAddresses {
			hosts = append(hosts, ip.String())
		}
	}
	return hosts
}

// HostRemedy returns the next step for an error from CheckAPIHost.
func HostRemedy(node string) string {
	return "Move the certificate's files elsewhere and create a new one " +
		"with `licet cluster tls node " + node + " --hosts LIST`, or correct that setting."
}
