package server

import (
	"crypto/tls"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/config"
)

// readConsoleCertificate reads the company's certificate for browsers. It returns nil if there is none.
func readConsoleCertificate(c config.HTTP) (*tls.Certificate, error) {
	if c.ConsoleCert == "" {
		return nil, nil //nolint:nilnil // the setting is optional
	}
	pair, err := readKeyPair(config.HTTP{Cert: c.ConsoleCert, Key: c.ConsoleKey})
	if err != nil {
		return nil, fmt.Errorf("http.console_cert, http.console_key: %w", err)
	}
	return &pair, nil
}

// usesConsoleCertificate reports whether connections to a host name get the console's certificate instead of the
// node's own. The node's own names never do, because desktops trust only the cluster's CA.
func usesConsoleCertificate(host string, console, own *tls.Certificate) bool {
	return console != nil && console.Leaf.VerifyHostname(host) == nil && own.Leaf.VerifyHostname(host) != nil
}

// ConsoleURL returns where people open the console. It fails if the console's certificate would never be shown.
func ConsoleURL(c config.Config) (string, error) {
	console, err := readConsoleCertificate(c.HTTP)
	if err != nil || console == nil {
		return c.HTTP.Advertise + "/", err
	}
	nodeHosts := CertificateHosts(c)
	for _, name := range console.Leaf.DNSNames {
		if !slices.Contains(nodeHosts, name) {
			host := strings.Replace(name, "*", "NAME", 1) // show a wildcard as a placeholder
			return fmt.Sprintf("https://%s:%d/", host, c.HTTP.Listen.Port()), nil
		}
	}
	return "", fmt.Errorf("http.console_cert: the certificate needs a separate host name, such as "+
		"licenses.example.com, because desktops expect a certificate from the cluster's CA at %s",
		strings.Join(nodeHosts, ", "))
}
