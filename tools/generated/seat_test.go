// Package generated shows that a generator makes a working client of api/openapi.yaml. `make
// generated-client` writes that client into this directory, and runs the test.
package generated

import (
	"bufio"
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const (
	program = "../../licet"
	port    = "17801"
	node    = "http://127.0.0.1:" + port
)

// startCluster starts three nodes with a pool of one seat, and returns a token.
func startCluster(t *testing.T) string {
	dir := filepath.Join(t.TempDir(), "cluster")
	dev := exec.CommandContext(t.Context(), program, "dev", "--dir", dir, "--base-port", port)
	dev.Cancel = func() error { return dev.Process.Signal(os.Interrupt) }
	dev.Stderr = os.Stderr
	out, err := dev.StdoutPipe()
	if err == nil {
		err = dev.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = dev.Wait() })
	for lines := bufio.NewScanner(out); lines.Scan() && !strings.HasPrefix(lines.Text(), "Token: "); {
	}
	file := filepath.Join(dir, "token")
	for _, args := range [][]string{
		{"contract", "apply", filepath.Join(dir, "themis.contract")},
		{"pool", "create", "desk", "--contract", "themis", "--size", "1", "--product", "editor"},
	} {
		if said, err := exec.CommandContext(t.Context(), program,
			append(args, "--endpoints", node, "--token-file", file)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, said)
		}
	}
	token, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(token))
}

func TestGeneratedClientTakesASeat(t *testing.T) {
	token := startCluster(t)
	c, err := NewClientWithResponses(node, WithRequestEditorFn(func(_ context.Context, r *http.Request) error {
		r.Header.Set("Authorization", "Bearer "+token)
		return nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	checkout := func(user string) *CheckoutResponse {
		t.Helper()
		a, err := c.CheckoutWithResponse(t.Context(), nil, Checkout{Product: "editor", User: user, Client: "ws-1"})
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	ann := checkout("ann")
	if ann.JSON201 == nil || ann.JSON201.Lease == nil {
		t.Fatalf("ann got no seat: %s", ann.Body)
	}
	if bob := checkout("bob"); bob.ApplicationproblemJSON409 == nil || bob.ApplicationproblemJSON409.Code == "" {
		t.Fatalf("bob was not refused: %s", bob.Body)
	}
	lease := ann.JSON201.Lease
	if a, err := c.ReturnLeaseWithResponse(t.Context(), lease.Id, nil, Held{Handle: lease.Handle}); err != nil || a.JSON200 == nil {
		t.Fatalf("the return: %+v, %v", a, err)
	}
	if bob := checkout("bob"); bob.JSON201 == nil {
		t.Fatalf("bob got no seat after the return: %s", bob.Body)
	}
}
