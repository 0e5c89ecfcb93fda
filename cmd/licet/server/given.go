package server

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/connection"
)

// A shipped program can't be recalled, so a node remembers each address and CA that it has given to clients, as a
// connection file without a token. It keeps answering under those names, and warns if a change strands their clients
// (rule E6).

// maxGiven bounds the files, for a node that gets a new address with each start. The oldest ones stay.
const maxGiven = 64

// givenRecord is a connection that the node has given to clients, with what else those clients rely on.
type givenRecord struct {
	connection.File
	// Direct means that the node has listened at the address itself, without a forwarded port.
	Direct bool `json:"direct,omitempty"`
	// NoClientCertificate means that clients could connect without a certificate.
	NoClientCertificate bool `json:"no_client_certificate,omitempty"`
	// Issuer identifies the certificate's CA if the connection has none. Perhaps only the clients' systems know it.
	Issuer string `json:"issuer,omitempty"`
}

func givenDir(c config.Config) string { return filepath.Join(c.Node.DataDir, "given-to-clients") }

// currentGiven returns a connection for each of the node's addresses that uses TLS. ca returns the CA for one.
func currentGiven(c config.Config, ca func(address string) []byte) (given []givenRecord) {
	for _, address := range []string{c.HTTP.Advertise, c.HTTP.PublicURL} {
		file := connection.New([]string{address}, nil, ca(address), "")
		if address != "" && file.HasTLS() {
			name := connection.Digest(file.Endpoints, file.CACertificates(), "") + ".licet"
			file.Path = filepath.Join(givenDir(c), name)
			given = append(given,
				givenRecord{File: file, Direct: listensAt(c, address), NoClientCertificate: c.HTTP.ClientCA == ""})
		}
	}
	return given
}

// readGiven returns the connections that the node has given to clients.
func readGiven(c config.Config) (given []givenRecord) {
	entries, err := os.ReadDir(givenDir(c))
	if err != nil {
		// Releases up to 0.7.0 kept no record, but root's connection file has the CA that the node began with.
		root, err := connection.Read(rootConnectionPath(c))
		if err != nil || root.CA == "" {
			return nil
		}
		return currentGiven(c, func(string) []byte { return root.CACertificates() })
	}

	for _, entry := range entries {
		var file givenRecord
		file.Path = filepath.Join(givenDir(c), entry.Name())
		if saved, err := os.ReadFile(file.Path); err == nil && json.Unmarshal(saved, &file) == nil &&
			len(file.Endpoints) > 0 {
			given = append(given, file)
		}
	}
	return given
}

// recordGiven adds the connections that the node gives to clients now.
func recordGiven(c config.Config) error {
	given := readGiven(c)
	certificates := certificatesOf(c)
	for _, file := range currentGiven(c, func(address string) []byte { return ClientCA(c, address) }) {
		address := file.Endpoints[0]
		if i := slices.IndexFunc(given, func(old givenRecord) bool { return old.Path == file.Path }); i >= 0 {
			given[i].Direct = given[i].Direct || file.Direct
			given[i].NoClientCertificate = given[i].NoClientCertificate || file.NoClientCertificate
			continue
		}

		// An address that no certificate covers belongs to a proxy.
		served := certificates.forHost(hostOf(address))
		isServed := covers(served, hostOf(address))
		// A certificate that strands clients may be a mistake, which the operator will undo.
		isRejected := func(old givenRecord) bool {
			return old.Endpoints[0] == address && !certificates.acceptedBy(old, c)
		}
		if isServed && !slices.ContainsFunc(given, isRejected) && len(given) < maxGiven {
			if file.CA == "" {
				file.Issuer = issuerOf(served)
			}
			given = append(given, file)
		}
	}

	for _, file := range given {
		record, _ := json.MarshalIndent(file, "", "  ") // texts and flags can always be encoded
		if saved, _ := os.ReadFile(file.Path); bytes.Equal(saved, record) {
			continue
		}
		if err := os.MkdirAll(givenDir(c), 0o700); err != nil {
			return err
		}
		if err := atomicfile.WriteDurably(file.Path, record); err != nil {
			return err
		}
	}
	return nil
}

func issuerOf(certificate *tls.Certificate) string {
	return fmt.Sprintf("%s %x", certificate.Leaf.Issuer, certificate.Leaf.AuthorityKeyId)
}

func fileExists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// StrandedClients describes the clients that could reach the node earlier, but can't with this configuration.
func StrandedClients(c config.Config) (stranded []apiv1.StrandedClients) {
	certificates := certificatesOf(c)
	for _, file := range readGiven(c) {
		address := file.Endpoints[0]
		host := hostOf(address)
		var problem, next string
		switch {
		case !isStillServed(c, address):
			problem = "may no longer reach the node, because its address has changed"
			next = "Keep the old address and port leading to a node, and add " + host + " to tls.hosts."
		case file.Direct && !listensAt(c, address):
			problem = "may no longer reach the node, because http.listen is now " + c.HTTP.Listen.String()
			next = "Go back to the earlier http.listen, or forward the old port to the new one."
		case file.NoClientCertificate && c.HTTP.ClientCA != "":
			problem = "can't connect without a client certificate, which http.client_ca now requires"
			next = "Remove http.client_ca, or give every client a certificate."
		case !certificates.acceptedBy(file, c):
			problem = "don't trust the certificate that the node now has for " + host
			next = "Go back to a certificate from the earlier CA for this name. Use another name for a new CA."
		default:
			continue
		}

		stranded = append(stranded, apiv1.StrandedClients{
			File: file.Path,
			Detail: fmt.Sprintf("desktops and shipped programs that got %s in a connection file or string %s",
				address, problem),
			Next: fmt.Sprintf("%s docs/tls.md has the steps. If no client is affected, delete %s on node %s.",
				next, file.Path, c.Node.ID),
		})
	}
	return stranded
}

// isStillServed reports whether the configuration shows that an address leads to the node.
func isStillServed(c config.Config, address string) bool {
	return address == c.HTTP.Advertise || address == c.HTTP.PublicURL ||
		slices.Contains(configuredHosts(c), hostOf(address)) && listensAt(c, address)
}

// listensAt reports whether http.listen has the port of an address, and its IP address if it has one.
func listensAt(c config.Config, address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	ip, listenIP := net.ParseIP(u.Hostname()), net.ParseIP(c.HTTP.Listen.Host())
	return cmp.Or(u.Port(), "443") == strconv.Itoa(c.HTTP.Listen.Port()) &&
		(ip == nil || listenIP.IsUnspecified() || ip.Equal(listenIP))
}

// acceptedBy reports whether the clients of a connection file accept the certificate that they get.
func (a apiCertificates) acceptedBy(file givenRecord, c config.Config) bool {
	address := file.Endpoints[0]
	served := a.forHost(hostOf(address))
	if !covers(served, hostOf(address)) {
		return false
	}
	if file.Issuer == issuerOf(served) ||
		file.CA != "" && file.CA == connection.New(nil, nil, ClientCA(c, address), "").CA {
		return true
	}
	// Expiry has its own warnings.
	err := verifyChain(served, file.CACertificates())
	return err == nil || errors.As(err, new(x509.CertificateInvalidError))
}

// ServesClusterCA reports whether clients were given an address that has a certificate from the cluster's CA.
func ServesClusterCA(c config.Config) bool {
	certificates := certificatesOf(c)
	return c.APIUsesOwnCertificate() || slices.ContainsFunc(readGiven(c), func(file givenRecord) bool {
		return certificates.own != nil && certificates.forHost(hostOf(file.Endpoints[0])) == certificates.own
	})
}

// strandedWatch keeps a running node's record of given connections up to date. It is safe for concurrent use.
type strandedWatch struct {
	config config.Config
	log    hclog.Logger
	latest atomic.Pointer[[]apiv1.StrandedClients]
}

// Reload records the current connections, and logs a warning for each one that doesn't work.
func (w *strandedWatch) Reload() error {
	err := recordGiven(w.config)
	stranded := StrandedClients(w.config)
	w.latest.Store(&stranded)
	for _, s := range stranded {
		w.log.Warn(s.Detail, "next", s.Next)
	}
	if err := checkAPIIssuer(w.config); err != nil {
		w.log.Warn(err.Error(), "next", issuerRemedy)
	}
	return err
}

// NotAfter returns zero, because the record doesn't expire.
func (w *strandedWatch) NotAfter() time.Time { return time.Time{} }

// current returns the warnings whose files the operator has not deleted. Reload must have been called.
func (w *strandedWatch) current() *[]apiv1.StrandedClients {
	isDismissed := func(s apiv1.StrandedClients) bool { return !fileExists(s.File) }
	if stranded := slices.DeleteFunc(slices.Clone(*w.latest.Load()), isDismissed); len(stranded) > 0 {
		return &stranded
	}
	return nil
}
