package client_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// openReleasedRoster starts an application without a cluster, on a day in January 2027.
func openReleasedRoster(t *testing.T, release string, day int) *client.Roster {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/released/"+release)); err != nil {
		t.Fatal(err)
	}
	vendor, err := os.ReadFile(dir + "/vendor.pub")
	if err != nil {
		t.Fatal(err)
	}
	noCluster := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(noCluster.Close)
	c, err := client.New(client.Options{Endpoints: []string{noCluster.URL}, Token: "made-up", VendorKeys: vendor})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	now := func() time.Time { return time.Date(2027, 1, day, 0, 0, 0, 0, time.UTC) }
	roster, err := c.OpenRoster(t.Context(), client.InstallationOptions{Dir: dir, Now: now})
	if err != nil {
		t.Fatal(err)
	}
	return roster
}

// I8, I11: a rebuilt application starts offline with the permit that the release has stored. The permit is of version
// 2, and its proof is of version 3: the binding is that of a later contract than the instance's own.
func TestPermitOfReleases(t *testing.T) {
	roster := openReleasedRoster(t, "07c36b9", 2)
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

func TestPermitWarningsOfReleases(t *testing.T) {
	roster := openReleasedRoster(t, "c219c35", 3)
	defer roster.Close()

	const want = "Area primary has 2 active users, but will have 1 license on 2027-01-13"
	if got := strings.Join(roster.Status().Text, " "); !strings.Contains(got, want) {
		t.Errorf("the status is %q, want %q in it", got, want)
	}
}
