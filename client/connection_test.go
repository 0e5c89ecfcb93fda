package client_test

import (
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/connection"
)

func TestConnectionFile(t *testing.T) {
	node := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"actor":"`+r.Header.Get("Authorization")+`"}`)
	}))
	node.Config.ErrorLog = log.New(io.Discard, "", 0)
	node.StartTLS()
	defer node.Close()
	dir, ca := t.TempDir(), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})
	for name, f := range map[string]connection.File{
		"acme.licet":    {Endpoints: []string{node.URL}, CA: string(ca), Token: "acme"},
		"default.licet": {Endpoints: []string{"https://127.0.0.1:1", node.URL}},
	} {
		if err := os.WriteFile(filepath.Join(dir, name), f.Text(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"ENDPOINTS", "TOKEN", "TOKEN_FILE", "CA", "CLIENT_CERT", "CLIENT_KEY"} {
		t.Setenv("LICET_"+name, "")
	}
	t.Setenv("LICET_CONNECTION", dir)
	// A client that waited for its time to pass would outlast the test.
	t.Setenv("LICET_TIMEOUT", time.Hour.String())
	ask := func(o client.Options, err error) string {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		c, err := client.New(o)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		a, err := c.Principal(t.Context())
		if err != nil {
			return string(client.CodeOf(err)) + ": " + err.Error()
		}
		return a.Value.Actor
	}
	if got := ask(client.ForVendor("acme")); got != "Bearer acme" {
		t.Errorf("the vendor's file: %s", got)
	}
	if got := ask(client.FromEnvironment()); !strings.HasPrefix(got, "untrusted: The license server's certificate is from an unknown") {
		t.Errorf("a file without the authority: %s", got)
	}
	t.Setenv("LICET_TOKEN", "own")
	if got := ask(client.ForVendor("acme")); got != "Bearer own" {
		t.Errorf("a variable overrides the file: %s", got)
	}
	if got := ask(client.FromFile(filepath.Join(dir, "acme.licet"))); got != "Bearer acme" {
		t.Errorf("a file that the program names overrides the variable: %s", got)
	}
}
