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
