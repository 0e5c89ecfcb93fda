package connection

import (
	"encoding/pem"
	"errors"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

func write(t *testing.T, path, text string) string {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestFind(t *testing.T) {
	home, other := t.TempDir(), t.TempDir()
	env := map[string]string{"HOME": home, "APPDATA": home}
	getenv := func(name string) string { return env[name] }
	file := func(dir, name string) string {
		// Notepad puts a byte order mark in front.
		return write(t, filepath.Join(dir, name+".licet"), "\ufeff"+`{"endpoints":["https://a:1"],"later":1,"token":"`+name+`"}`+"\r\n")
	}
	file(UserDirectory(getenv), "default")
	file(UserDirectory(getenv), "acme")
	named := file(other, "beta")
	for _, tt := range []struct {
		variable, vendor string
		addressed        bool
		token, err       string
	}{
		{token: "default"},
		{vendor: "acme", token: "acme"},
		{vendor: "beta", token: "default"},
		{vendor: "acme", addressed: true},
		{variable: named, vendor: "acme", addressed: true, token: "beta"},
		{variable: other, vendor: "beta", token: "beta"},
		{variable: other, vendor: "acme", err: "has no acme.licet and no default.licet"},
		{variable: named + "x", err: "LICET_CONNECTION: the connection file can't be read"},
		{variable: write(t, filepath.Join(other, "token"), "licet_secret"), err: "token is not a connection file"},
		{
			variable: write(t, filepath.Join(other, "cut"), `{"endpoints":["https://a:1"],"ca":"licet_secret"}`),
			err:      "its ca field contains no certificate",
		},
		{vendor: "../acme", err: "vendor: "},
	} {
		env[Variable] = tt.variable
		f, err := Find(getenv, tt.vendor, tt.addressed)
		if f.Token != tt.token || (err == nil) != (tt.err == "") ||
			err != nil && (!strings.Contains(err.Error(), tt.err) || strings.Contains(err.Error(), "secret")) {
			t.Errorf("%+v: got %+v, %v", tt, f, err)
		}
	}
}

func TestUsualPlaces(t *testing.T) {
	for system, want := range map[string][]string{
		"linux":   {"XDG_CONFIG_HOME/licet", "/etc/licet"},
		"darwin":  {"HOME/Library/Application Support/licet", "/Library/Application Support/licet"},
		"windows": {"APPDATA/licet", "ProgramData/licet"},
	} {
		if got := directories(system, func(name string) string { return name }); !slices.Equal(got, want) {
			t.Errorf("directories on %s = %q, want %q", system, got, want)
		}
	}
}

func TestNewLeavesOutWhatMustNotReachADesktop(t *testing.T) {
	node := httptest.NewTLSServer(nil)
	defer node.Close()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})
	key := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte("secret")})
	members := []apiv1.Member{{HTTP: "https://a:1"}, {}, {HTTP: "http://b:1"}, {HTTP: "https://c:1"}}
	made := New([]string{"https://localhost:1", "https://c:1"}, members, append(key, ca...), "t")
	f, err := Read(write(t, filepath.Join(t.TempDir(), DefaultName), string(made.Text())))
	if err != nil || !slices.Equal(f.Endpoints, []string{"https://c:1", "https://a:1"}) || f.CA != string(ca) ||
		f.Token != "t" || f.IsLoopbackOnly() {
		t.Errorf("Read = %+v, %v; want the endpoints c:1 and a:1, the CA and the token", f, err)
	}
	if f := New([]string{"http://127.0.0.1:1"}, nil, nil, "t"); !f.IsLoopbackOnly() || len(f.Endpoints) != 1 ||
		f.CACertificates() != nil {
		t.Errorf("New = %+v, want one local endpoint and no CA", f)
	}
}
