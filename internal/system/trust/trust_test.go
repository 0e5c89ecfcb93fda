package trust

import (
	"crypto/x509"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestVariablesAddToTheStore(t *testing.T) {
	defer func(saved bool) { hasStore = saved }(hasStore)
	own := x509.NewCertPool()
	for _, variable := range []string{"SSL_CERT_FILE", "SSL_CERT_DIR"} {
		t.Setenv("SSL_CERT_FILE", "")
		t.Setenv("SSL_CERT_DIR", "")
		hasStore = true
		if Roots(nil) != nil {
			t.Error("without the variables, Go's default is replaced")
		}

		t.Setenv(variable, "missing")
		fromVariables, err := x509.SystemCertPool()
		if err != nil {
			t.Fatal(err)
		}
		withStore := fromVariables.Clone()
		addStore(withStore)
		if withStore.Equal(fromVariables) { // Equal compares whether the pools ask the operating system
			t.Fatal("addStore has no effect with this release of Go")
		}
		if !Config(nil).RootCAs.Equal(withStore) || !System().Equal(withStore) {
			t.Errorf("%s replaces the store", variable)
		}
		if Config(own).RootCAs != own || !own.Equal(x509.NewCertPool()) {
			t.Errorf("with %s, a client trusts more than its own CAs", variable)
		}
		if again, _ := x509.SystemCertPool(); !again.Equal(fromVariables) {
			t.Error("the rest of the process trusts other CAs than before")
		}

		hasStore = false
		if Roots(nil) != nil || !System().Equal(fromVariables) {
			t.Errorf("on Linux, %s doesn't mean what it does in Go", variable)
		}
	}
}

func TestNoClientChoosesItsOwnCAs(t *testing.T) {
	ownChoice := regexp.MustCompile(`x509\.SystemCertPool|tls\.Config\{|http\.Default(Client|Transport)`)
	source := os.DirFS("../../..")
	for _, root := range []string{"admin", "api", "client", "cmd", "console", "internal"} {
		err := fs.WalkDir(source, root, func(path string, _ fs.DirEntry, err error) error {
			isExempt := path == "internal/system/trust/trust.go" || path == "cmd/licet/server/listen.go" // a server
			if err != nil || isExempt || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(source, path)
			if found := ownChoice.Find(text); found != nil {
				t.Errorf("%s has %s: use package trust", path, found)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
