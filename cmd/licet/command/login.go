package command

import (
	"path/filepath"
	"slices"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/connection"
)

// Login is a cluster with credentials, as `licet login` has saved them.
type Login struct {
	connection.File
	// ClientCert and ClientKey name files, if the nodes want a client certificate.
	ClientCert string `json:"client_cert,omitempty"`
	ClientKey  string `json:"client_key,omitempty"`
	// Attach is set for a token that expires. It makes a client use the token, and keep it fresh.
	Attach func(*client.Options) `json:"-"`
}

// effectiveLogin returns the saved login if it applies. Otherwise it returns a Login with only the connection file.
func (s *Session) effectiveLogin() (*Login, error) {
	file, err := s.ConnectionFile()
	// A login overrides the default file, but not one that the caller has chosen.
	isNamedFile := file.Path != "" && filepath.Base(file.Path) != connection.DefaultName
	chosen := s.Getenv(connection.Variable) != "" || isNamedFile
	if err != nil || chosen || s.Program.Login == nil {
		return &Login{File: file}, err
	}
	saved, err := s.Program.Login(s)
	if err != nil {
		return nil, err
	}
	// The saved token must not be sent to another cluster.
	isForeign := func(endpoint string) bool { return !slices.Contains(saved.Endpoints, endpoint) }
	if saved == nil || slices.ContainsFunc(s.explicitEndpoints(), isForeign) {
		return &Login{File: file}, nil
	}
	return saved, nil
}

// IgnoreLogin disables the saved login. Commands about this machine's own node call it, because the login may be for
// another cluster.
func (s *Session) IgnoreLogin() { s.Program.Login = nil }
