package client_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/client"
)

func TestFromEnvironment(t *testing.T) {
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for name, value := range map[string]string{
		"LICET_ENDPOINTS": "https://a:1, https://b:1", "LICET_TOKEN": "",
		"LICET_TOKEN_FILE": file("token", "secret\r\n"), "LICET_CA": file("ca", "PEM"),
		"LICET_CLIENT_CERT": "", "LICET_CLIENT_KEY": "", "LICET_TIMEOUT": "3s",
	} {
		t.Setenv(name, value)
	}
	o, err := client.FromEnvironment()
	if err != nil || !slices.Equal(o.Endpoints, []string{"https://a:1", "https://b:1"}) || o.Token != "secret" ||
		string(o.CA) != "PEM" || o.Certificate != nil || o.Timeout != 3*time.Second {
		t.Errorf("FromEnvironment = %+v, %v; want the endpoints, token, CA and timeout that were set", o, err)
	}
	t.Setenv("LICET_TOKEN", "other")
	if o, err := client.FromEnvironment(); err != nil || o.Token != "other" {
		t.Errorf("FromEnvironment = %+v, %v; want the token from LICET_TOKEN", o, err)
	}
	t.Setenv("LICET_ENDPOINTS", "")
	t.Setenv("LICET_CA", filepath.Join(dir, "nowhere"))
	t.Setenv("LICET_TIMEOUT", "soon")
	_, err = client.FromEnvironment()
	for _, name := range []string{"LICET_ENDPOINTS is not set", "LICET_CA: ", "LICET_TIMEOUT: "} {
		if err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%v does not tell of %s", err, name)
		}
	}
}
