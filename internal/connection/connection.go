// Package connection reads, writes and finds connection files. Such a file has all that a desktop
// needs to reach a cluster: addresses, certificate authority and token.
package connection

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/input/text"
)

// File is the content of a connection file. Readers ignore fields that they don't know.
type File struct {
	Endpoints []string `json:"endpoints"`
	// CA holds the trusted CA certificates as PEM. Empty means the system's CAs.
	CA    string `json:"ca,omitempty"`
	Token string `json:"token,omitempty"`
	// Path is where the file was read. It is empty for a connection string.
	Path string `json:"-"`
}

// Read reads a connection file, in whichever encoding an editor has saved it. Its errors name the
// file, and never quote it. A connection string can take the place of the path, or of the file's content.
func Read(path string) (File, error) {
	if IsConnectionString(path) {
		return parseLine(path)
	}
	return readWith(path, text.ReadFile)
}

type reader = func(path string) ([]byte, error)

func readWith(path string, readFile reader) (File, error) {
	f := File{Path: path}
	saved, err := readFile(path)
	if err != nil {
		return f, fmt.Errorf("the connection file can't be read: %w", err)
	}
	saved = text.Decode(saved)
	if IsConnectionString(string(saved)) {
		if f, err = parseLine(string(saved)); err != nil {
			err = fmt.Errorf("%s: %w", path, err)
		}
		f.Path = path
		return f, err
	}
	err = json.Unmarshal(saved, &f)
	switch {
	case err != nil || len(f.Endpoints) == 0:
		return f, fmt.Errorf("%s is not a connection file: it must be JSON with a list of endpoints", path)
	case f.CA != "" && extractCertificates([]byte(f.CA)) == "":
		return f, fmt.Errorf("the connection file %s is damaged: its ca field contains no certificate", path)
	}
	return f, nil
}

// CACertificates returns CA, or nil for the system's authorities.
func (f File) CACertificates() []byte {
	if f.CA == "" {
		return nil
	}
	return []byte(f.CA)
}

// New creates a connection file for other machines. It lists known, the addresses at which the caller reaches
// the cluster (perhaps through a proxy), and then the members' own addresses. Loopback addresses are left out if
// there are others. Only the certificates in ca are copied.
func New(known []string, members []apiv1.Member, ca []byte, token string) File {
	f := File{CA: extractCertificates(ca), Token: token}
	all := slices.Clone(known)
	for _, m := range members {
		all = append(all, m.HTTP)
	}
	for _, endpoint := range all {
		if endpoint != "" && !slices.Contains(f.Endpoints, endpoint) && !isDowngrade(known, endpoint) {
			f.Endpoints = append(f.Endpoints, endpoint)
		}
	}
	if !f.IsLoopbackOnly() {
		f.Endpoints = slices.DeleteFunc(f.Endpoints, isLoopback)
	}
	return f
}

// isDowngrade reports whether an endpoint has no TLS although the caller uses it, as behind a proxy.
// The token must not go there.
func isDowngrade(known []string, endpoint string) bool {
	return len(known) > 0 && hasTLS(known[0]) && !hasTLS(endpoint)
}

func hasTLS(endpoint string) bool {
	u, err := url.Parse(endpoint)
	return err == nil && u.Scheme == "https"
}

// IsLoopbackOnly reports whether all endpoints are loopback addresses, so that the file works only on the nodes'
// machine.
func (f File) IsLoopbackOnly() bool {
	return !slices.ContainsFunc(f.Endpoints, func(endpoint string) bool { return !isLoopback(endpoint) })
}

func isLoopback(endpoint string) bool {
	u, err := url.Parse(endpoint)
	return err == nil && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}

// Text returns the file as it is saved.
func (f File) Text() []byte {
	saved, _ := json.MarshalIndent(f, "", "  ") // texts can always be encoded
	return append(saved, '\n')
}

// extractCertificates returns only the certificates of a PEM text. The text may also contain a private key,
// which must not reach a desktop.
func extractCertificates(saved []byte) string {
	var kept []byte
	for block, rest := pem.Decode(text.PEM(saved)); block != nil; block, rest = pem.Decode(rest) {
		if _, err := x509.ParseCertificate(block.Bytes); err == nil {
			kept = append(kept, pem.EncodeToMemory(block)...)
		}
	}
	return string(kept)
}

// ErrNone means that none of the usual places has a connection file.
var ErrNone = errors.New("there is no connection file")
