package web

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/licet/licet/internal/console/ui"
)

const (
	sessionCookie = "licet-session"
	attemptCookie = "licet-sign-in"
	flashCookie   = "licet-done"
	// signedOutCookie makes the identity provider ask for credentials at the next sign-in.
	signedOutCookie = "licet-signed-out"
	// cookiePartBytes is the size of the parts into which a long value is split. A browser keeps about 4 KB per cookie.
	cookiePartBytes = 3800
	// maxCookieParts is how many parts fit into the headers that a node reads. Sessions of earlier releases can need
	// several.
	maxCookieParts = 3
)

// sealedValue is the content of an encrypted cookie. Ends is its expiry in Unix seconds.
type sealedValue struct {
	Ends  int64
	Value any
}

func (req *Request) cookieCipher() (cipher.AEAD, error) {
	key, err := req.CookieKey()
	if err != nil {
		return nil, ui.Errorf(http.StatusServiceUnavailable,
			"This license server hasn't joined its cluster yet. Try again in a moment, or use another site's server.")
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// setSealedCookie stores a value in an encrypted cookie, which the browser can neither read nor change.
func (req *Request) setSealedCookie(name string, value any, lifetime time.Duration) error {
	aead, err := req.cookieCipher()
	if err != nil {
		return err
	}
	plain, err := json.Marshal(sealedValue{time.Now().Add(lifetime).Unix(), value})
	if err != nil {
		return err
	}
	//nolint:gosec // G407: this cipher draws its nonce itself
	encoded := base64.RawURLEncoding.EncodeToString(aead.Seal(nil, nil, plain, []byte(name)))
	if len(encoded) > cookiePartBytes*maxCookieParts {
		return ui.Errorf(http.StatusBadRequest, "Your session is larger than the 8 KB that a browser can store. "+
			"Ask an operator to reduce the number of entries for your groups in oidc.roles.")
	}
	req.setCookieParts(name, encoded)
	return nil
}

// readSealedCookie decrypts a cookie, and reports whether it exists, is authentic and hasn't expired.
func (req *Request) readSealedCookie(name string, into any) bool {
	var encoded strings.Builder
	for i := range maxCookieParts {
		if cookie, err := req.HTTP.Cookie(fmt.Sprint(name, "-", i)); err == nil {
			encoded.WriteString(cookie.Value)
		}
	}
	raw, err := base64.RawURLEncoding.DecodeString(encoded.String())
	if err != nil || len(raw) == 0 {
		return false
	}
	aead, err := req.cookieCipher()
	if err != nil {
		return false
	}
	plain, err := aead.Open(nil, nil, raw, []byte(name))
	content := sealedValue{Value: into}
	return err == nil && json.Unmarshal(plain, &content) == nil && req.Now.Unix() < content.Ends
}

func (req *Request) deleteCookie(name string) { req.setCookieParts(name, "") }

// setCookieParts splits a value across numbered cookies, and deletes those that are no longer needed.
func (req *Request) setCookieParts(name, rest string) {
	for i := range maxCookieParts {
		n := min(len(rest), cookiePartBytes)
		//nolint:gosec // G124: without TLS a browser would not keep a secure cookie
		cookie := &http.Cookie{
			Name:     fmt.Sprint(name, "-", i),
			Value:    rest[:n],
			Path:     "/",
			HttpOnly: true,
			Secure:   req.usesTLS(),
			SameSite: http.SameSiteLaxMode,
		}
		rest = rest[n:]
		if n == 0 {
			// The value needs no further part. Delete this one if the browser has it.
			if _, err := req.HTTP.Cookie(cookie.Name); err != nil {
				continue
			}
			cookie.MaxAge = -1
		}
		http.SetCookie(req.Writer, cookie)
	}
}

// markSignedOut sets or deletes signedOutCookie. The cookie survives closing the browser, as the identity provider's
// session may.
func (req *Request) markSignedOut(signedOut bool) {
	const monthSeconds = 30 * 24 * 60 * 60
	maxAge := -1 // deletes the cookie
	if signedOut {
		maxAge = monthSeconds
	}
	//nolint:gosec // G124: without TLS a browser would not keep a secure cookie
	http.SetCookie(req.Writer, &http.Cookie{
		Name: signedOutCookie, Value: "1", Path: "/", MaxAge: maxAge,
		HttpOnly: true, Secure: req.usesTLS(), SameSite: http.SameSiteLaxMode,
	})
}

// usesTLS reports whether the browser uses TLS. It trusts a proxy's header, because a client that forges the
// header only makes its own cookies stricter.
func (req *Request) usesTLS() bool {
	return req.HTTP.TLS != nil || req.HTTP.Header.Get("X-Forwarded-Proto") == "https"
}

// setFlash shows a message once, at the top of the next page.
func (req *Request) setFlash(sentence string) {
	_ = req.setSealedCookie(flashCookie, sentence, time.Minute) // the message is not essential
}
