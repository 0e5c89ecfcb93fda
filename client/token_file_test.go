package client_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/licet/licet/client"
)

// A program sends the token that its token file has now, or else the last one that the file had.
func TestTokenFileIsReadAgain(t *testing.T) {
	sent := make(chan string, 1)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/healthz" {
			sent <- r.Header.Get("Authorization")
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte("{}"))
	}))
	defer node.Close()
	dir := t.TempDir()
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(dir+"/token", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	sends := func(o client.Options) func(want string) {
		c, err := client.New(o)
		if err != nil {
			t.Fatal(err)
		}
		return func(want string) {
			t.Helper()
			_, err := c.Principal(t.Context())
			if got := <-sent; got != want {
				t.Errorf("sent %q instead of %q: %v", got, want, err)
			}
		}
	}
	write("first\n")
	t.Chdir(dir)
	t.Setenv("LICET_ENDPOINTS", node.URL)
	t.Setenv("LICET_TOKEN", "")
	t.Setenv("LICET_TOKEN_FILE", "token")
	o, err := client.FromEnvironment()
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	following := sends(o)
	following("Bearer first")
	for _, text := range []string{"\ufeffsecond\r\n", "", "error: the login has failed"} {
		write(text)
		following("Bearer second")
	}
	if err := os.Remove(dir + "/token"); err != nil {
		t.Fatal(err)
	}
	following("Bearer second")
	write("third")
	following("Bearer third")

	o.Token = "own"
	sends(o)("Bearer own")
	o.Token = ""
	sends(o)("")
}

func TestLicenseKeyNeedsVerifiedTLS(t *testing.T) {
	const key = "60RK4C-SM6MV3-EE1SC5-H66S35-CSKPGC-1H68SK-8D9P62-S4Q58J"
	handler := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the key was sent") })
	plain, untrusted := httptest.NewServer(handler), httptest.NewTLSServer(handler)
	defer plain.Close()
	defer untrusted.Close()
	for _, options := range []client.Options{
		{LicenseKey: key, Endpoints: []string{untrusted.URL, plain.URL}},
		{LicenseKey: key, Endpoints: []string{untrusted.URL}, HTTPClient: untrusted.Client()},
	} {
		if _, err := client.New(options); err == nil {
			t.Errorf("New accepts %+v", options)
		}
	}
	c, err := client.New(client.Options{LicenseKey: key, Endpoints: []string{untrusted.URL}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, endpoint := range []string{plain.URL, untrusted.URL} {
		node, _ := c.At(endpoint)
		if _, err := node.Principal(t.Context()); err == nil {
			t.Errorf("%s has responded", endpoint)
		}
	}
}
