package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

const developersPage = "../docs/libraries.md"

// TestProgramOutsideTheSource does what docs/libraries.md says to somebody with a program of their own: in a directory
// outside the source, with the page's program and commands alone.
func TestProgramOutsideTheSource(t *testing.T) {
	t.Parallel()
	source, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	c := startCluster(t, setup{nodes: []string{"lyon"}})
	clusterKey := regexp.MustCompile(`cluster_key: \S+`).FindString(c.fails(0, "keys"))
	contract := contractYAML("themis", 1, 5) + clusterKey + "\nproducts:\n  cad: {model: floating, quantity: 1}\n"
	if _, err := c.http.PutContract(t.Context(), c.sign(contract)); err != nil {
		t.Fatal(err)
	}
	pool := apiv1.PoolDefinition{
		Name: "desk", Contract: "themis", Size: 1, Products: map[string]apiv1.PoolProduct{"cad": {}},
	}
	if _, err := c.http.CreatePool(t.Context(), pool); err != nil {
		t.Fatal(err)
	}
	if _, err := c.http.ActivatePool(t.Context(), "desk"); err != nil {
		t.Fatal(err)
	}
	c.fails(0, "token", "create", "app", "--role", "client", "--pools", "desk", "--connection", c.path("app.licet"))

	dir := t.TempDir()
	err = os.WriteFile(filepath.Join(dir, "main.go"),
		[]byte(strings.ReplaceAll(fenceWith(t, developersPage, "package main"), "YOUR-KEY", c.vendorKeyLine())), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	commands := strings.ReplaceAll(fenceWith(t, developersPage, "go mod init"), "=../licet\n", "='"+source+"'\n")
	shell := exec.Command("bash", "-euc", commands)
	shell.Dir, shell.Env = dir, append(cleanEnvironment(), "LICET_CONNECTION="+c.path("app.licet"))
	var errs strings.Builder
	shell.Stderr = &errs
	if out, err := shell.Output(); err != nil || string(out) != fenceWith(t, developersPage, "Drawing, with a seat.\n") {
		t.Errorf("the example: error %v, output %q; want the output that the manual shows\n%s", err, out, errs.String())
	}
}

// vendorKeyLine is the line of base64 in the vendor's public key.
func (c *Cluster) vendorKeyLine() string {
	c.t.Helper()
	key, err := os.ReadFile(c.path("vendor.pub"))
	if err != nil {
		c.t.Fatal(err)
	}
	return regexp.MustCompile(`(?m)^MC\S+`).FindString(string(key))
}

// fenceWith is the block of a page in which something stands.
func fenceWith(t *testing.T, page, what string) string {
	t.Helper()
	for _, part := range mustReadPage(t, page) {
		for _, f := range part.fences {
			if strings.Contains(f.text, what) {
				return f.text
			}
		}
	}
	t.Fatalf("%s has no block with %s", page, what)
	return ""
}
