package connection

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Connection files stay on desktops for years.
func TestFileOfReleases(t *testing.T) {
	f, err := Read("testdata/released/552d427/desk.licet")
	if err != nil || !slices.Equal(f.Endpoints, []string{"https://127.0.0.1:17001"}) ||
		!strings.Contains(string(f.CACertificates()), "\nMp4UUZtkhSxQ8mgZs+yJPDU7zPSNfjM=\n") ||
		f.Token != "licet_1_944be861b3afdc6ce77f5c5f7c261f5fbbfface543eb25ad8f645935efa6261490953c99" {
		t.Errorf("read %+v with error %v, want the released file's endpoint, CA and token", f, err)
	}
}

const releasedLine = "testdata/released/bebea40/desk.txt"

// Applications store the connection string that a buyer has pasted. This one has the CA and the token of desk.licet.
func TestLineOfReleases(t *testing.T) {
	want, err := Read("testdata/released/552d427/desk.licet")
	if err != nil {
		t.Fatal(err)
	}
	want.Endpoints = []string{"https://lyon.example:7001", "https://paris.example:7001"}
	line, err := os.ReadFile(releasedLine)
	if err != nil {
		t.Fatal(err)
	}
	for given, path := range map[string]string{string(line): "", releasedLine: releasedLine} {
		want.Path = path
		got, err := Read(given)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%v, -want +got:\n%s", err, diff)
		}
	}
}

// E5: an upgraded client finds the file in which it has noted that nice replaced paris.
func TestMembersOfReleases(t *testing.T) {
	f, err := Read(releasedLine)
	if err != nil {
		t.Fatal(err)
	}
	want := Members{
		Cluster:         "c1",
		Endpoints:       []string{"https://lyon.example:7001", "https://nice.example:7001"},
		FormerEndpoints: []string{"https://paris.example:7001"},
	}
	path := MembersFile("testdata/released/bebea40/members", f.Endpoints, f.CACertificates())
	if got := ReadMembers(path, f.Endpoints); !got.Equal(want) {
		t.Errorf("%s has %+v", path, got)
	}
}

func TestProxyOfReleases(t *testing.T) {
	if f, err := Read("testdata/released/c219c35/desk.licet"); err != nil || f.Proxy != "http://proxy.example:3128" {
		t.Errorf("read %+v with error %v, want the released file's proxy", f, err)
	}
}

// Buyers keep their license keys, and shipped applications must read new ones. The file has a key and its token.
func TestLicenseKeyOfReleases(t *testing.T) {
	text, err := os.ReadFile("testdata/released/c219c35/license-key.txt")
	if err != nil {
		t.Fatal(err)
	}
	key, token, _ := strings.Cut(strings.TrimSpace(string(text)), " ")

	if got, err := ParseLicenseKey(key); err != nil || got != token {
		t.Errorf("got the token %q, %v; want %s", got, err, token)
	}
	if got := LicenseKey(token); got != key {
		t.Errorf("got the key %s, want %s", got, key)
	}
}
