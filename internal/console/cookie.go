package console

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"
)

const (
	sessionCookie = "licet-session"
	attemptCookie = "licet-sign-in"
	doneCookie    = "licet-done"
	// signedOutCookie marks a browser in which the issuer must ask who is there.
	signedOutCookie = "licet-signed-out"
	// A browser keeps about 4 KB in a cookie, and sessions of earlier releases can be longer.
	// Three parts fit into the headers that a node reads.
	partBytes, maxParts = 3800, 3
)

// sealed is what an encrypted cookie holds.
type sealed struct {
	Ends  int64
	Value any
}

func (v *visit) box() (cipher.AEAD, error) {
	key, err := v.Key()
	if err != nil {
		return nil, refuse(http.StatusServiceUnavailable,
			"This license server hasn't joined its cluster yet. Try again in a moment, or use another site's server.")
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// keep has the browser keep a value that it can neither read nor change.
func (v *visit) keep(name string, value any, lasts time.Duration) error {
	box, err := v.box()
	if err != nil {
		return err
	}
	plain, err := json.Marshal(sealed{time.Now().Add(lasts).Unix(), value})
	if err != nil {
		return err
	}
	//nolint:gosec // G407: this cipher draws its nonce itself
	rest := base64.RawURLEncoding.EncodeToString(box.Seal(nil, nil, plain, []byte(name)))
	if len(rest) > partBytes*maxParts {
		return refuse(http.StatusBadRequest, "Your session is larger than the 8 KB that a browser can store. "+
			"Ask an operator to reduce the number of entries for your groups in oidc.roles.")
	}
	v.setParts(name, rest)
	return nil
}

// kept reads what keep wrote, and reports whether it is there, unchanged and still good.
func (v *visit) kept(name string, into any) bool {
	var whole strings.Builder
	for i := range maxParts {
		if c, err := v.r.Cookie(fmt.Sprint(name, "-", i)); err == nil {
			whole.WriteString(c.Value)
		}
	}
	raw, err := base64.RawURLEncoding.DecodeString(whole.String())
	if err != nil || len(raw) == 0 {
		return false
	}
	box, err := v.box()
	if err != nil {
		return false
	}
	plain, err := box.Open(nil, nil, raw, []byte(name))
	s := sealed{Value: into}
	return err == nil && json.Unmarshal(plain, &s) == nil && v.now.Unix() < s.Ends
}

func (v *visit) forget(name string) { v.setParts(name, "") }

func (v *visit) setParts(name, rest string) {
	for i := range maxParts {
		n := min(len(rest), partBytes)
		//nolint:gosec // G124: without TLS a browser would not keep a secure cookie
		c := &http.Cookie{
			Name:     fmt.Sprint(name, "-", i),
			Value:    rest[:n],
			Path:     "/",
			HttpOnly: true,
			Secure:   v.secure(),
			SameSite: http.SameSiteLaxMode,
		}
		rest = rest[n:]
		if n == 0 {
			if _, err := v.r.Cookie(c.Name); err != nil {
				continue
			}
			c.MaxAge = -1
		}
		http.SetCookie(v.w, c)
	}
}

// markSignedOut sets or removes the mark. It outlives the window, as the issuer's session may.
func (v *visit) markSignedOut(out bool) {
	const month = 30 * 24 * 60 * 60
	//nolint:gosec // G124: without TLS a browser would not keep a secure cookie
	maxAge := -1
	if out {
		maxAge = month
	}
	http.SetCookie(v.w, &http.Cookie{
		Name: signedOutCookie, Value: "1", Path: "/", MaxAge: maxAge,
		HttpOnly: true, Secure: v.secure(), SameSite: http.SameSiteLaxMode,
	})
}

// secure reports whether the browser uses TLS. It trusts a proxy's header, because a client that forges the
// header only makes its own cookies stricter.
func (v *visit) secure() bool {
	return v.r.TLS != nil || v.r.Header.Get("X-Forwarded-Proto") == "https"
}

// flash has the next page begin with a sentence.
func (v *visit) flash(sentence string) {
	_ = v.keep(doneCookie, sentence, time.Minute) // the message is not essential
}
