package client_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// I8, I11: a rebuilt application starts offline with the permit that the release has stored. The permit is of version
// 2, and its proof is of version 3: the binding is that of a later contract than the instance's own.
func TestPermitOfReleases(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/released/07c36b9")); err != nil {
		t.Fatal(err)
	}
	vendor, err := os.ReadFile(dir + "/vendor.pub")
	if err != nil {
		t.Fatal(err)
	}
	noCluster := httptest.NewServer(http.NotFoundHandler())
	defer noCluster.Close()
	c, err := client.New(client.Options{Endpoints: []string{noCluster.URL}, Token: "made-up", VendorKeys: vendor})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	now := func() time.Time { return time.Date(2027, 1, 2, 0, 0, 0, 0, time.UTC) }
	roster, err := c.OpenRoster(t.Context(), client.InstallationOptions{Dir: dir, Now: now})
	if err != nil {
		t.Fatal(err)
	}
	defer roster.Close()
	for user, want := range map[string]string{"ann": "primary", "bob": "extranet"} {
		if area, err := roster.LogIn(t.Context(), user); err != nil || area != want {
			t.Errorf("%s: got the area %q, %v; want %s", user, area, err, want)
		}
	}
	if err := roster.MayLogIn(t.Context(), "zoe"); !errors.Is(err, signed.DeniedUnconfirmed) {
		t.Errorf("a blocked user: got %v, want a denial", err)
	}
	if got := roster.Purchase(); got.Application != "wiki" || got.Values["edition"] != "pro" {
		t.Errorf("the purchase is %+v", got)
	}
}
