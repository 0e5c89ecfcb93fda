package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// TestProgramOutsideTheSource does what docs/libraries.md says to somebody with a program of their own: in a directory
// outside the source, with the page's program and commands alone.
func TestProgramOutsideTheSource(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: []string{"lyon"}})
	clusterKey := regexp.MustCompile(`cluster_key: \S+`).FindString(c.Fails(0, "cluster", "keys"))
	contract := ContractYAML("themis", 1, 5) + clusterKey + "\nproducts:\n  cad: {model: floating, quantity: 1}\n"
	if _, err := c.Client.PutContract(t.Context(), c.Sign(contract)); err != nil {
		t.Fatal(err)
	}
	pool := apiv1.PoolDefinition{
		Name: "desk", Contract: "themis", Size: 1, Products: map[string]apiv1.PoolProduct{"cad": {}},
	}
	if _, err := c.Client.CreatePool(t.Context(), pool); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Client.ActivatePool(t.Context(), "desk"); err != nil {
		t.Fatal(err)
	}
	c.Fails(0, "token", "create", "app", "--role", "client", "--pools", "desk", "--connection", c.Path("app.licet"))

	dir := t.TempDir()
	err := os.WriteFile(filepath.Join(dir, "main.go"),
		[]byte(strings.ReplaceAll(FenceWith(t, DevelopersPage, "package main"), "YOUR-KEY", c.VendorKeyLine())), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	commands := strings.ReplaceAll(FenceWith(t, DevelopersPage, "go mod init"), "=../licet\n", "='"+Root+"'\n")
	shell := exec.Command("bash", "-euc", commands)
	shell.Dir, shell.Env = dir, append(CleanEnvironment(), "LICET_CONNECTION="+c.Path("app.licet"))
	var errs strings.Builder
	shell.Stderr = &errs
	if out, err := shell.Output(); err != nil ||
		string(out) != FenceWith(t, DevelopersPage, "Drawing, with a seat.\n") {
		t.Errorf("the example: error %v, output %q; want the output that the manual shows\n%s", err, out, errs.String())
	}
}
