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

// login returns the saved login if it applies. Otherwise it returns a Login with only the connection file.
func (s *Session) login() (*Login, error) {
	file, err := s.Connection()
	// A login overrides the default file, but not one that the caller has chosen.
	chosen := s.Getenv(connection.Variable) != "" || file.Path != "" && filepath.Base(file.Path) != connection.DefaultName
	if err != nil || chosen || s.Program.Login == nil {
		return &Login{File: file}, err
	}
	saved, err := s.Program.Login(s)
	if err != nil {
		return nil, err
	}
	// Its token must not go to another cluster.
	if saved == nil || slices.ContainsFunc(s.givenEndpoints(), func(e string) bool { return !slices.Contains(saved.Endpoints, e) }) {
		return &Login{File: file}, nil
	}
	return saved, nil
}

// IgnoreLogin is for commands about this machine's own node. The login may be for another cluster.
func (s *Session) IgnoreLogin() { s.Program.Login = nil }
