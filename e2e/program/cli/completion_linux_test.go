package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// interactive are shells with the script that completes licet's command line, without what else their user has.
var interactive = map[string][]string{
	"bash": {"--norc", "--noprofile", "-i"},
	"zsh":  {"-f", "-i"},
	"fish": {"--no-config", "-i"},
}

// TestCompletionInAShell types at a shell's own prompt. What is not installed is not tried.
func TestCompletionInAShell(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"pools":[{"definition":{"name":"design","products":{"cad":{}}}},{"definition":{"name":"tokens"}}]}`)
	}))
	defer node.Close()
	for shell, args := range interactive {
		t.Run(shell, func(t *testing.T) {
			path, err := exec.LookPath(shell)
			if err != nil {
				t.Skipf("%v: its completion is not tried", err)
			}
			dir := t.TempDir()
			script := filepath.Join(dir, "script")
			if err := os.WriteFile(script, []byte(MustRun(t, "completion", shell)), 0o600); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, "acme.contract"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			env := []string{
				"PATH=" + filepath.Dir(Program) + ":" + os.Getenv("PATH"), "HOME=" + dir, "LICET_ENDPOINTS=" + node.URL,
			}
			x := StartTerminal(t, 40, 200, env, append([]string{path}, args...)...)
			if shell == "zsh" {
				x.Press("autoload -Uz compinit && compinit -u -D\r")
			}
			x.Press("cd " + dir + " && . ./script && echo loa''ded\r")
			x.Reads("loaded")
			for _, test := range []struct{ typed, becomes string }{
				{"contract li", "contract list"},
				{"pool show des", "pool show design"},
				{"checkout design c", "checkout design cad"},
				{"pool list --st", "pool list --stale"},
				{"pool list --output=c", "pool list --output=csv"},
				{"--endpoints " + node.URL + " pool show to", "pool show tokens"},
				{"contract apply ac", "contract apply acme.contract"},
			} {
				// What the shell made of the line echo tells, put before it (Ctrl-A): on the screen it is drawn piece by piece.
				x.Press("licet " + test.typed + "\t\x01echo became \r")
				x.Reads(`[\r\n]became licet .*` + test.becomes + `\s`)
			}
		})
	}
}
