package login

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/connection"
)

// Nobody has to log in again after an upgrade.
func TestLoginOfReleases(t *testing.T) {
	home := t.TempDir()
	s := &command.Session{Streams: command.Streams{Environ: []string{"HOME=" + home, "APPDATA=" + home}}}
	dir := connection.UserDirectory(s.Getenv)
	if err := os.CopyFS(dir, os.DirFS("testdata/released/bebea40")); err != nil {
		t.Fatal(err)
	}
	// The login has the endpoints and the CA of this connection.
	file, err := connection.Read("../../../internal/connection/testdata/released/bebea40/desk.txt")
	if err != nil {
		t.Fatal(err)
	}
	file.Token = "id-token"
	file.Path = filepath.Join(dir, "login.json")
	want := &savedLogin{
		Login: command.Login{File: file, ClientCert: "/home/ann/cert.pem", ClientKey: "/home/ann/key.pem"},
		Provider: &provider{
			Issuer: "https://id.example", ClientID: "licet-cli", TokenURL: "https://id.example/token",
			RefreshToken: "refresh-token", Expires: time.Date(2026, 12, 31, 12, 0, 0, 0, time.UTC),
			Session: "session-1",
		},
	}
	got, err := loadLogin(s)
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v, -want +got:\n%s", err, diff)
	}
}

func TestProxyInLoginOfReleases(t *testing.T) {
	home := t.TempDir()
	s := &command.Session{Streams: command.Streams{Environ: []string{"HOME=" + home, "APPDATA=" + home}}}
	if err := os.CopyFS(connection.UserDirectory(s.Getenv), os.DirFS("testdata/released/c219c35")); err != nil {
		t.Fatal(err)
	}

	if got, err := loadLogin(s); err != nil || got.Proxy != "direct" {
		t.Errorf("got %+v, %v; want the proxy direct", got, err)
	}
}

func TestScopesInLoginOfReleases(t *testing.T) {
	home := t.TempDir()
	s := &command.Session{Streams: command.Streams{Environ: []string{"HOME=" + home, "APPDATA=" + home}}}
	if err := os.CopyFS(connection.UserDirectory(s.Getenv), os.DirFS("testdata/released/84722eb")); err != nil {
		t.Fatal(err)
	}

	const want = "openid email offline_access"
	if got, err := loadLogin(s); err != nil || got.Provider == nil || got.Provider.Scope != want {
		t.Errorf("got %+v, %v; want the scopes %q", got, err, want)
	}
}
