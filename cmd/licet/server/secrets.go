package server

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/transport"
)

// The settings whose files `licet cluster revoke-node` replaces.
const (
	AuthorityFile     = "tls.ca"
	AuthorityKeyFile  = "tls.ca_key"
	OperatorTokenFile = "auth.operator_token_file"
	MetricsTokenFile  = "auth.metrics_token_file" //nolint:gosec // G101: it is the name of a setting
)

// secretFiles manages the files with the secrets that all nodes share: the CA, the operator token and the metrics
// token. It reloads the tokens, and replaces the files for `licet cluster revoke-node`. It is safe for concurrent
// use.
type secretFiles struct {
	config       config.Config
	certificates *transport.Certificates
	handler      atomic.Pointer[api.Handler]
	log          hclog.Logger
	mu           sync.Mutex
}

// attachHandler sets the handler that receives reloaded tokens. It reloads them at once, because they may have
// changed since the handler was created.
func (s *secretFiles) attachHandler(handler *api.Handler) {
	s.handler.Store(handler)
	reloadable{"tokens", s}.reloadAndLog(s.log)
}

// paths returns the replaceable files by setting. The CA is included only if the node has the CA key, which it needs
// to issue itself a new certificate.
func (s *secretFiles) paths() map[string]string {
	c := s.config
	paths := map[string]string{OperatorTokenFile: c.Auth.OperatorTokenFile}
	if c.Auth.MetricsTokenFile != "" {
		paths[MetricsTokenFile] = c.Auth.MetricsTokenFile
	}
	if c.TLS.CaKey != "" {
		paths[AuthorityFile] = c.TLS.CA
		paths[AuthorityKeyFile] = c.TLS.CaKey
	}
	return paths
}

// Replace writes and loads new contents, which are given by setting. It skips settings that this node doesn't use. If
// a file can't be loaded, its old content is restored, so that the node can still restart.
func (s *secretFiles) Replace(files map[string][]byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for setting, path := range s.paths() {
		if files[setting] == nil {
			continue
		}
		oldContent, err := os.ReadFile(path)
		if err == nil {
			err = atomicfile.WriteDurably(path, files[setting])
		}
		if err != nil {
			return fmt.Errorf("%s: %w", setting, err)
		}
		err = s.certificates.Reload()
		if err == nil {
			err = s.reloadTokens()
		}
		if err != nil {
			return errors.Join(err, atomicfile.WriteDurably(path, oldContent))
		}
	}
	return nil
}

// Describe checks whether this node's files can be replaced. If so, it returns the current CA certificates, the content
// of tls.ca. Otherwise it returns the obstacle, in whose message "it" is the node.
func (s *secretFiles) Describe() (authorities []byte, obstacle error) {
	for key, path := range s.paths() {
		probe, err := os.CreateTemp(filepath.Dir(path), ".trial-")
		if err == nil {
			err = errors.Join(probe.Close(), os.Remove(probe.Name()))
		}
		if err != nil {
			return nil, fmt.Errorf("it can't write the file for %s in %s: %w", key, filepath.Dir(path),
				errors.Unwrap(err))
		}
	}
	clientCAs, _ := readCertPool("http.client_ca", s.config.HTTP.ClientCA)
	if clientCAs != nil && s.config.TLS.CaKey != "" {
		// The cluster's CA issued the node's own certificate. So if clientCAs accept it, they include that CA.
		if _, err := s.certificates.APICertificate().Leaf.Verify(x509.VerifyOptions{Roots: clientCAs}); err == nil {
			return nil, errors.New("its http.client_ca contains the cluster's CA, so each client first needs a " +
				"certificate from a different CA")
		}
	}
	return text.ReadPEM(s.config.TLS.CA)
}

// Reload reads the token files again.
func (s *secretFiles) Reload() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reloadTokens()
}

// NotAfter returns zero, because these tokens don't expire.
func (s *secretFiles) NotAfter() time.Time { return time.Time{} }

func (s *secretFiles) reloadTokens() error {
	handler := s.handler.Load()
	if handler == nil {
		return errors.New("the node is starting")
	}
	tokens, err := readTokens(s.config.Auth)
	if err != nil {
		return err
	}
	handler.SetTokens(tokens)
	if err := refreshConnection(s.config); err != nil {
		s.log.Warn("root's connection file on this machine is out of date", "reason", err)
	}
	return nil
}

// refreshConnection updates the connection file that `licet init` wrote next to the operator token. It skips a file
// that other users can read, that has other endpoints, or that has no token or an API token instead of the operator's.
func refreshConnection(c config.Config) error {
	path := filepath.Join(filepath.Dir(c.Auth.OperatorTokenFile), connection.DefaultName)
	info, statErr := os.Stat(path)
	exists := statErr == nil
	existing, _ := connection.Read(path) // an unreadable file has no endpoints, and is skipped below
	updated, err := LocalConnection(c)
	if err != nil {
		return err
	}
	if !exists {
		return nil
	}
	_, _, isAPIToken := connection.ParseToken(existing.Token)
	hasOperatorToken := existing.Token != "" && !isAPIToken
	isPrivate := info.Mode().Perm() == command.SecretMode
	sameEndpoints := slices.Equal(existing.Endpoints, updated.Endpoints)
	if !isPrivate || !hasOperatorToken || !sameEndpoints {
		return nil
	}
	updated.CA = cmp.Or(updated.CA, existing.CA)
	if bytes.Equal(existing.Text(), updated.Text()) {
		return nil
	}
	return atomicfile.WriteDurably(path, updated.Text())
}

// LocalConnection returns the connection file with which root reaches the node on the same machine.
func LocalConnection(c config.Config) (connection.File, error) {
	token, err := ReadSecret(OperatorTokenFile, c.Auth.OperatorTokenFile, MinTokenBytes)
	endpoint := c.HTTP.Advertise
	// A container may not reach the address that it advertises.
	if listen := c.HTTP.Listen; c.APIUsesOwnCertificate() && listen.Host() == "0.0.0.0" {
		endpoint = "https://127.0.0.1:" + strconv.Itoa(listen.Port())
	}
	return connection.New([]string{endpoint}, nil, apiAuthority(c), token), err
}
