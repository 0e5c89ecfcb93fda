package server

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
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
	CASetting            = "tls.ca"
	CAKeySetting         = "tls.ca_key"
	OperatorTokenSetting = "auth.operator_token_file"
	MetricsTokenSetting  = "auth.metrics_token_file" //nolint:gosec // G101: it is the name of a setting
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

// pathsBySetting returns the replaceable files by setting. The CA is included only if the node has the CA key, which it
// needs to issue itself a new certificate.
func (s *secretFiles) pathsBySetting() map[string]string {
	c := s.config
	paths := map[string]string{OperatorTokenSetting: c.Auth.OperatorTokenFile}
	if c.Auth.MetricsTokenFile != "" {
		paths[MetricsTokenSetting] = c.Auth.MetricsTokenFile
	}
	if c.TLS.CaKey != "" {
		paths[CASetting] = c.TLS.CA
		paths[CAKeySetting] = c.TLS.CaKey
	}
	return paths
}

// Replace writes and loads new contents, which are given by setting. It skips settings that this node doesn't use. If
// a file can't be loaded, its old content is restored, so that the node can still restart.
func (s *secretFiles) Replace(files map[string][]byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for setting, path := range s.pathsBySetting() {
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
		if err = s.certificates.Reload(); err == nil {
			err = s.reloadTokens()
		}
		if err != nil {
			return errors.Join(err, atomicfile.WriteDurably(path, oldContent))
		}
	}
	return nil
}

// Describe tells `licet cluster revoke-node` whether this node is ready for Replace. If so, it returns the current CA
// certificates. Otherwise it returns the obstacle, worded as a statement about the node: "it can't write ...".
func (s *secretFiles) Describe() (authorities []byte, obstacle error) {
	for setting, path := range s.pathsBySetting() {
		dir := filepath.Dir(path)
		if err := tryCreatingFileIn(dir); err != nil {
			return nil, fmt.Errorf("it can't write the file for %s in %s: %w", setting, dir, errors.Unwrap(err))
		}
	}
	clientCAs, _ := readCertPool("http.client_ca", s.config.HTTP.ClientCA)
	if clientCAs != nil && s.config.TLS.CaKey != "" {
		// The cluster's CA issued the node's own certificate. So if clientCAs accept it, they include the CA that
		// Replace would change.
		if _, err := s.certificates.APICertificate().Leaf.Verify(x509.VerifyOptions{Roots: clientCAs}); err == nil {
			return nil, errors.New("its http.client_ca contains the cluster's CA, so each client first needs a " +
				"certificate from a different CA")
		}
	}
	return text.ReadPEM(s.config.TLS.CA)
}

func tryCreatingFileIn(dir string) error {
	probe, err := os.CreateTemp(dir, ".trial-")
	if err != nil {
		return err
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}

// Reload reads the token files again.
func (s *secretFiles) Reload() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reloadTokens()
}

// NotAfter lets the tokens be reloaded in the same way as certificates. It returns zero, because they don't expire.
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
	if err := updateConnectionFile(s.config); err != nil {
		s.log.Warn("root's connection file on this machine is out of date", "reason", err)
	}
	return nil
}

// updateConnectionFile writes the current operator token and CA into root's connection file, which `licet init` created
// next to the token's file. It leaves the file alone unless it is still as `licet init` made it: private, with an
// operator token, and with this node's endpoint.
func updateConnectionFile(c config.Config) error {
	path := rootConnectionPath(c)
	info, statErr := os.Stat(path)
	existing, readErr := connection.Read(path)
	if statErr != nil || readErr != nil {
		return nil //nolint:nilerr // root may have removed or replaced the file
	}
	_, _, isAPIToken := connection.ParseToken(existing.Token)
	hasOperatorToken := existing.Token != "" && !isAPIToken
	isPrivate := info.Mode().Perm() == command.SecretMode
	endpoint := existing.Endpoints[0]
	isThisNode := len(existing.Endpoints) == 1 && (endpoint == c.HTTP.Advertise || endpoint == loopbackEndpoint(c))
	if !isPrivate || !hasOperatorToken || !isThisNode {
		return nil
	}

	updated, err := operatorConnection(c, endpoint)
	if err != nil {
		return err
	}
	updated.CA = cmp.Or(updated.CA, existing.CA)
	if bytes.Equal(existing.Text(), updated.Text()) {
		return nil
	}
	return atomicfile.WriteDurably(path, updated.Text())
}

func rootConnectionPath(c config.Config) string {
	return filepath.Join(filepath.Dir(c.Auth.OperatorTokenFile), connection.DefaultName)
}

// LocalConnection returns the connection file with which root reaches the node on the same machine.
func LocalConnection(c config.Config) (connection.File, error) {
	// A container may not reach the address that it advertises.
	if c.APIUsesOwnCertificate() && c.HTTP.Listen.Host() == "0.0.0.0" {
		return operatorConnection(c, loopbackEndpoint(c))
	}
	return operatorConnection(c, c.HTTP.Advertise)
}

func loopbackEndpoint(c config.Config) string {
	return "https://127.0.0.1:" + strconv.Itoa(c.HTTP.Listen.Port())
}

func operatorConnection(c config.Config, endpoint string) (connection.File, error) {
	token, err := ReadSecret(OperatorTokenSetting, c.Auth.OperatorTokenFile, MinTokenBytes)
	return connection.New([]string{endpoint}, nil, ClientCA(c, endpoint), token), err
}

// MaxInvitationTTL is the maximum lifetime of an invitation.
const MaxInvitationTTL = 24 * time.Hour

// InvitationDir is the directory in which a node tracks its invitations, which are the tokens of join commands. Each
// invitation is a file named after its id. The first line has the number of machines that may join, and each further
// line has the name of a machine that did.
type InvitationDir string

// InvitationDirOf returns the directory of a node's invitations.
func InvitationDirOf(c config.Config) InvitationDir {
	return InvitationDir(filepath.Join(c.Node.DataDir, "invitations"))
}

// Add records a new invitation, and deletes the ones that are too old to be valid.
func (dir InvitationDir) Add(id string, machines uint64) error {
	if err := os.MkdirAll(string(dir), 0o700); err != nil {
		return err
	}
	if _, err := dir.WithdrawOlderThan(MaxInvitationTTL); err != nil {
		return err
	}
	return transport.WriteSecret(filepath.Join(string(dir), id), fmt.Appendln(nil, machines))
}

// WithdrawOlderThan deletes the invitations whose files have not changed for minAge, and returns their number.
func (dir InvitationDir) WithdrawOlderThan(minAge time.Duration) (n int, _ error) {
	entries, err := os.ReadDir(string(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	for _, e := range entries {
		if info, statErr := e.Info(); statErr == nil && time.Since(info.ModTime()).Abs() >= minAge {
			n++
			err = errors.Join(err, os.Remove(filepath.Join(string(dir), e.Name())))
		}
	}
	return n, errors.Join(err, atomicfile.SyncDir(string(dir)))
}

// redeem calls welcome unless the invitation is used up, and then records the machine's name. A machine that retries
// under the same name counts once. Calls must not overlap.
func (dir InvitationDir) redeem(id, name string, welcome func() error) error {
	path := filepath.Join(string(dir), id)
	text, _ := os.ReadFile(path) // without its file, there is no such invitation
	lines := strings.Fields(string(text))
	if len(lines) == 0 {
		return transport.ErrInvitationForged
	}
	limit, _ := strconv.Atoi(lines[0]) // a damaged file lets no new machine join
	machines := lines[1:]
	isRetry := slices.Contains(machines, name)
	if !isRetry && len(machines) >= limit {
		return fmt.Errorf("the token was already used by the maximum number of machines: %s",
			strings.Join(machines, ", "))
	}
	if err := welcome(); err != nil || isRetry {
		return err
	}
	// Without O_CREATE, an invitation that was withdrawn meanwhile stays withdrawn.
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return transport.ErrInvitationForged
	}
	_, err = fmt.Fprintln(file, name)
	return errors.Join(err, file.Sync(), file.Close())
}
