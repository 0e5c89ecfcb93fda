package certs

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/transport"
)

func TestTLS(t *testing.T) {
	t.Chdir(t.TempDir())
	got := run.Want(t, command.ExitOK, "", "cluster", "tls", "init", "--nodes", "bordeaux,lyon", "--clients", "backup",
		"--hosts",
		"localhost,127.0.0.1", "--dir", "tls")
	if got.Out != "tls/ca.pem\ntls/gossip.key\ntls/bordeaux.pem\ntls/lyon.pem\ntls/client-backup.pem\n" {
		t.Errorf("cluster tls init: got %+v, want a list of the CA, the gossip key and three certificates", got)
	}
	ca, _ := os.ReadFile("tls/ca.pem")
	run.Want(t, command.ExitUsage, "tls/ca.pem already exists", "cluster", "tls", "init", "--nodes", "nice", "--dir",
		"tls")
	run.Want(t, command.ExitOK, "tls/nice.pem", "cluster", "tls", "node", "nice", "--dir", "tls")
	run.Want(t, command.ExitUsage, "tls/nice.pem already exists", "cluster", "tls", "node", "nice", "--dir", "tls")
	if again, _ := os.ReadFile("tls/ca.pem"); string(again) != string(ca) {
		t.Error("the authority was overwritten")
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	for name, role := range map[string]transport.Identity{
		"bordeaux": {Role: transport.RoleNode, Name: "bordeaux"}, "nice": {Role: transport.RoleNode, Name: "nice"},
		"client-backup": {Role: transport.RoleClient, Name: "backup"},
	} {
		if got := commandtest.FileMode(t, filepath.Join("tls", name+"-key.pem")); got != 0o600 {
			t.Errorf("the key of %s has mode %o", name, got)
		}
		text, err := os.ReadFile(filepath.Join("tls", name+".pem"))
		if err != nil {
			t.Fatal(err)
		}
		block, _ := pem.Decode(text)
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		_, err = certificate.Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
		if err != nil {
			t.Error(err)
		}
		if id, err := transport.IdentityOf(certificate); err != nil || id != role {
			t.Errorf("identity of %s = %v, %v; want %v", name, id, err, role)
		}
	}
	// One bad name of many, and nothing is there afterwards.
	for _, args := range []string{"--nodes a,B", "--nodes a --clients x/y", "--nodes a --hosts x:1"} {
		run.Want(t, command.ExitUsage, "",
			append([]string{"cluster", "tls", "init", "--dir", "half"}, strings.Fields(args)...)...)
		if _, err := os.Stat("half"); err == nil {
			t.Errorf("%s left something behind", args)
		}
	}
	commandtest.WriteFile(t, "plain", "")
	run.Want(t, command.ExitUsage, "plain/ca.pem: not a directory", "cluster", "tls", "init", "--nodes", "a", "--dir",
		"plain")
}

// TestTLSFromElsewhere: requests that an authority signs, and what the check says of certificates.
func TestTLSFromElsewhere(t *testing.T) {
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "", "cluster", "tls", "init", "--nodes", "bordeaux", "--dir", "pki")
	got := run.Want(t, command.ExitOK, "", "cluster", "tls", "request", "lyon@east", "--hosts", "lyon.example", "--dir",
		"lyon")
	if got.Out != "lyon/lyon.csr\nlyon/lyon-key.pem\n" || commandtest.FileMode(t, "lyon/lyon-key.pem") != 0o600 {
		t.Errorf("cluster tls request: got %+v, want a CSR and a key with mode 0600", got)
	}
	run.Want(t, command.ExitUsage, "lyon/lyon.csr already exists", "cluster", "tls", "request", "lyon", "--dir", "lyon")
	run.Want(t, command.ExitUsage, "the request is for", "cluster", "tls", "sign", "lyon", "lyon/lyon.csr", "--dir",
		"pki")
	run.Want(t, command.ExitUsage, "the request is for", "cluster", "tls", "sign", "paris", "lyon/lyon.csr", "--dir",
		"pki")
	run.Want(t, command.ExitUsage, "contains no PEM certificate request", "cluster", "tls", "sign", "paris",
		"pki/ca.pem", "--dir", "pki")
	run.Want(t, command.ExitOK, "pki/lyon.pem", "cluster", "tls", "sign", "lyon@east", "lyon/lyon.csr", "--dir", "pki")
	run.Want(t, command.ExitUsage, "pki/lyon.pem already exists", "cluster", "tls", "sign", "lyon@east",
		"lyon/lyon.csr", "--dir", "pki")

	check := func(code int, contains string, args ...string) commandtest.Result {
		t.Helper()
		return run.Want(t, code, contains,
			append([]string{"cluster", "tls", "check", "--authority", "pki/ca.pem"}, args...)...)
	}
	checked := check(command.ExitOK, "node lyon\nsite      east\n", "pki/lyon.pem", "--key", "lyon/lyon-key.pem")
	if !strings.Contains(checked.Out, "hosts     lyon.example") || !strings.Contains(checked.Out, "issuer    CN=licet") {
		t.Errorf("cluster tls check: got %+v, want host lyon.example and issuer CN=licet", checked)
	}
	check(command.ExitOK, "site      any", "pki/bordeaux.pem")
	check(command.ExitOK, `"role":"node","id":"lyon","site":"east"`, "pki/lyon.pem", "-o", "json")
	check(command.ExitUsage, "bordeaux-key.pem", "pki/lyon.pem", "--key", "pki/bordeaux-key.pem")
	check(command.ExitRefused, "certificate has no licet role", "pki/ca.pem")
	check(command.ExitUsage, "contains no PEM certificate", "lyon/lyon.csr")
	run.Want(t, command.ExitOK, "", "cluster", "tls", "init", "--nodes", "paris", "--dir", "other")
	refused := check(command.ExitRefused,
		"Nodes will reject this certificate: other/paris.pem: certificate is not signed by the cluster's CA", "other/paris.pem")
	if !strings.Contains(refused.Err, "next: ") {
		t.Errorf("cluster tls check of a foreign certificate: got %+v, want a next step", refused)
	}

	run.Want(t, command.ExitOK, "tls/client-desk.csr", "cluster", "tls", "request", "--client", "desk", "--dir", "tls")
	run.Want(t, command.ExitOK, "pki/client-desk.pem", "cluster", "tls", "sign", "--client", "desk",
		"tls/client-desk.csr", "--dir", "pki")
	check(command.ExitOK, "client desk", "pki/client-desk.pem", "--key", "tls/client-desk-key.pem")
	run.Want(t, command.ExitOK, "pki/client-printer.pem", "cluster", "tls", "client", "printer", "--dir", "pki")
	check(command.ExitOK, "client printer", "pki/client-printer.pem")
}

func TestTaskAloneGivesAClientItsRole(t *testing.T) {
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "", "cluster", "tls", "init", "--nodes", "lyon", "--dir", "tls")
	run.Want(t, command.ExitOK, "", "cluster", "tls", "client", "finance", "--only", "reports", "--dir", "tls")
	text, err := os.ReadFile("tls/client-finance.pem")
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(text)
	if want := "licet-role:auditor?only=reports"; !strings.Contains(string(block.Bytes), want) {
		t.Errorf("the certificate lacks %s", want)
	}
}
