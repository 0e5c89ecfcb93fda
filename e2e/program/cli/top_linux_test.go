package cli

import (
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// TestTopInATerminal: the view fits the window and goes on while a node dies; whoever ends it has the terminal as it
// was.
func TestTopInATerminal(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	signed := c.Sign(ContractYAML("load", 1, 30) + "products: {cad: {model: floating, quantity: 9}}\n")
	c.On(c.Nodes[0], "contract", "apply", c.Write("load.contract", signed))
	for _, name := range []string{"empty", "full"} {
		c.On(c.Nodes[0], "pool", "create", name, "--contract", "load",
			"--size", "1", "--product", "cad", "--queue-limit", "9")
	}
	c.On(c.Nodes[0], "checkout", "full", "cad", "--user", "ann", "--client", "a")
	env := []string{"LICET_ENDPOINTS=" + strings.Join(c.Endpoints(), ","), "LICET_TOKEN_FILE=" + c.Path("token")}
	for _, end := range []string{"q", "\x03"} {
		x := StartTerminal(t, 24, 100, append(env, "NO_COLOR=1"), Program, "top")
		before := x.Found
		x.Reads(`(?s)2 pools, 0 waiting; 3 of 3 nodes are healthy.*NODE .*POOL .*full +100 %.*empty +0 %`)
		x.Resize(8, 100)
		frame := x.Reads(`(?s)\x1b\[H2 pools.*\x1b\[J.*\x1b\[H2 pools[^J]*\x1b\[J`)
		if strings.Contains(frame[strings.LastIndex(frame, "\x1b[H"):], "NODE ") {
			t.Errorf("it does not fit: %q", frame)
		}
		x.Press(end)
		x.Reads(`\x1b\[\?1049l$`)
		if code := x.ExitCode(); code != 0 || x.Settings() != before {
			t.Errorf("%q: exit code %d, the terminal was %+v, is %+v", end, code, before, x.Settings())
		}
	}
}
