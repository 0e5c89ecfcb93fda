package install_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/licet/licet/client"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/connection"
)

// A node that joins inherits the public address. Its connection files have no other, and clients stay with it (E5).
func TestPublicAddress(t *testing.T) {
	t.Parallel()
	first := newSite(t, "bordeaux", new(clock))
	lyon := newSite(t, "lyon", first.clock)
	// The nodes advertise 127.0.0.1, so this address is none of theirs.
	public := fmt.Sprint("https://localhost:", first.ports[1])
	lyon.join(first.found("--set", "http.public_url="+public))

	path := filepath.Join(t.TempDir(), "desktop.licet")
	lyon.want(0, public, "token", "create", "desktop", "--role", "operator", "--connection", path)
	file, err := connection.Read(path)
	check(t, err)
	c, err := client.New(client.Options{
		Endpoints: file.Endpoints, CA: file.CACertificates(), Token: file.Token, Discover: true, Timeout: patience,
	})
	check(t, err)
	defer c.Close()
	_, err = c.Settings(t.Context())
	check(t, err)
	if got := c.Nodes(); !slices.Equal(got, []string{public}) {
		t.Errorf("the client uses %q, want only %s", got, public)
	}
	lyon.says("partition between the sites bordeaux, lyon", "doctor")
}

// A node that joins inherits http.insecure, and so must not advertise HTTPS.
func TestJoinWithPlainHTTP(t *testing.T) {
	t.Parallel()
	first := newSite(t, "bordeaux", new(clock))
	lyon := newSite(t, "lyon", first.clock)
	lyon.join(first.found("--set", "http.insecure=true"))
	c, err := config.Load(lyon.config(), nil, nil)
	check(t, err)
	if want := fmt.Sprint("http://127.0.0.1:", lyon.ports[1]); c.HTTP.Advertise != want || !c.HTTP.Insecure {
		t.Errorf("the API has the settings %+v, want plain HTTP at %s", c.HTTP, want)
	}
}
