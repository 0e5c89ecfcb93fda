package client

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/text"
)

// BootstrapTokens creates the first operator token, and works only once. With an empty name, the
// node chooses one. The client needs the token from a node's configuration, or an operator's
// certificate.
func (c *Client) BootstrapTokens(ctx context.Context, name string) (*Answer[apiv1.Token], error) {
	var body apiv1.TokenBootstrap
	if name != "" {
		body.Name = &name
	}
	return call[apiv1.Token](ctx, c, routeBootstrapTokens.write(ctx).with(body))
}

// maxTokenFileBytes is the size of the largest token file that is read again.
const maxTokenFileBytes = 16 << 10

// FollowTokenFile says that Token was read from a file. The client then reads that file again before
// each request, so that another program can replace the token before it expires. While the file is
// missing or empty, the client keeps the token that it has.
//
// FromEnvironment calls it for LICET_TOKEN_FILE. It has no effect if you change Token afterwards.
func (o *Options) FollowTokenFile(path string) {
	// The program may change its working directory.
	path, err := filepath.Abs(path)
	if err == nil && o.Token != "" {
		o.tokenFile = &tokenFile{path: path, initialToken: o.Token, lastToken: o.Token}
	}
}

// CheckLicenseKey returns an error with CodeKeyMistyped if a buyer has mistyped the key for Options.LicenseKey. Case,
// spaces and hyphens don't matter. It contacts no node, so it can't tell whether the key was revoked.
func CheckLicenseKey(key string) error {
	if _, err := connection.ParseLicenseKey(key); err != nil {
		return &Error{
			Code:   CodeKeyMistyped,
			Detail: "The license key has a typing error: " + err.Error() + ".",
			Next:   "Compare it with the key that you received, and enter it again.",
		}
	}
	return nil
}

var errKeyNeedsTLS = errors.New("a license key is sent only over verified TLS, so all addresses must use https")

// applyLicenseKey sets Token from LicenseKey, if there is one.
func (o *Options) applyLicenseKey() error {
	switch {
	case o.LicenseKey == "":
		return nil
	case o.HTTPClient != nil:
		return errors.New("a license key can't be combined with a custom HTTP client, which may not verify TLS")
	case !(connection.File{Endpoints: o.Endpoints}).HasTLS():
		return errKeyNeedsTLS
	}
	o.Token, _ = connection.ParseLicenseKey(o.LicenseKey) // the next line reports the error
	return CheckLicenseKey(o.LicenseKey)
}

func (c *Client) authorise(r *http.Request) error {
	if c.hasLicenseKey && r.URL.Scheme != "https" { // At can add an endpoint that New hasn't checked
		return errKeyNeedsTLS
	}
	if token := c.bearerToken(); token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	return nil
}

func (c *Client) bearerToken() string {
	if c.token == "" && c.currentToken != nil {
		return c.currentToken()
	}
	return c.token
}

// noteRejectedKey adds the fact "credential" if a node has rejected a license key, which gets the same code as a token.
func (c *Client) noteRejectedKey(e *Error) {
	if e.Code != apiv1.CodeUnauthorized {
		return
	}
	if c.hasLicenseKey || strings.Contains(c.bearerToken(), signed.LicenseKeyKind) {
		facts := map[string]apiv1.Fact{"credential": apiv1.Text("license_key")}
		maps.Copy(facts, e.Facts)
		e.Facts = facts
	}
}

// tokenFile is a file whose token may be replaced. It is safe for concurrent use.
type tokenFile struct {
	path, initialToken string

	mu        sync.Mutex
	lastToken string
}

func (f *tokenFile) current() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	// A pipe can be read only once, and opening it again would block.
	info, err := os.Stat(f.path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxTokenFileBytes {
		return f.lastToken
	}
	saved, err := os.ReadFile(f.path)
	token := text.Word(saved)
	if err == nil && token != "" && checkToken(token) == nil {
		f.lastToken = token
	}
	return f.lastToken
}

// tryWithReauthentication is like tryEndpoint, but calls Options.Reauthenticate if the node rejects the token.
func (c *Client) tryWithReauthentication(ctx context.Context, endpoint string, r *request) (*reply, *attemptFailure) {
	response, failure := c.tryEndpoint(ctx, endpoint, r)
	failure = c.ignoreNonMember(endpoint, failure)
	if failure == nil || failure.Code != apiv1.CodeUnauthorized || c.reauthenticate == nil {
		return response, failure
	}
	c.anyNodeResponded.Store(true) // even a rejection shows that the endpoints are right
	if err := c.reauthenticate(ctx); err != nil {
		e := Error{Code: CodeUnreachable, Detail: err.Error(), Next: "Try again later."}
		if given, ok := errors.AsType[*Error](err); ok {
			e = *given
		}
		e.RequestID = r.id
		e.Meta = failure.Meta
		e.cause = err
		return nil, &attemptFailure{Error: &e}
	}
	if r.uploadFrom != nil {
		return nil, failure // a stream can't be sent twice
	}
	response, failure = c.tryEndpoint(ctx, endpoint, r)
	return response, c.ignoreNonMember(endpoint, failure)
}
