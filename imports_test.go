// Package licet_test checks which package may import which, and that the manual names only what
// exists.
package licet_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/licet/licet/"

// pure is the part of the standard library that knows neither the machine nor the time (rule D1).
// TestPure in fsm checks how package time is used.
const pure = `bufio bytes cmp compress/flate crypto crypto/ed25519 crypto/sha256 crypto/x509 encoding/base64
	encoding/binary encoding/hex encoding/json encoding/pem errors fmt hash hash/crc32 hash/fnv io iter maps math math/bits
	net/netip regexp slices sort strconv strings sync time unicode unicode/utf8`

// server are the packages that only a node needs.
const server = "api api/scim cluster/... transport cmd/licet/server"

// rules are lists of import paths, ours without the module. A path that ends in /... includes all
// packages below it. The rules add to the diagrams that TestPackagesAreAsPictured enforces.
var rules = []struct {
	packages, except string
	// only limits their direct imports; never forbids an import, however indirect.
	only, never string
	// direct limits never to direct imports.
	direct bool
	why    string
}{
	{
		packages: "fsm/...", except: "fsm/fsmpb",
		only: pure + " fsm/... google.golang.org/protobuf/... github.com/tidwall/btree" +
			" github.com/klauspost/compress/s2",
		why: "the state machine must compute the same bytes everywhere (rule D1)",
	},
	{packages: "fsm/signed", only: pure, why: "applications verify documents with it and the standard library alone"},
	{
		packages: "client/... api/apiv1 examples/...",
		never:    "fsm fsm/base fsm/fsmpb google.golang.org/... github.com/hashicorp/...",
		why:      "third parties build on the client, so it brings no server with it",
	},
	{
		packages: "cmd/licet-seat", never: server + " fsm fsm/base fsm/fsmpb config google.golang.org/... github.com/hashicorp/...",
		why: "vendors ship the program for desktops, so it is small and has neither a server nor the state machine",
	},
	{packages: "cluster/...", never: "api/apiv1", why: "a node doesn't know its API"},
	{packages: "transport config", never: "api/apiv1 fsm/...", why: "they know nothing of what they carry"},
	{
		packages: "cmd/licet/command/... cmd/licet/online/contracts cmd/licet/online/seats cmd/licet/online/seatrequest " +
			"cmd/licet/run cmd/licet/offline/...",
		except: "cmd/licet/offline/certs cmd/licet/offline/datadir", never: server,
		why: "a change of the server must not rebuild these commands",
	},
	{
		packages: "...", except: "cluster/... e2e/company", direct: true,
		never: "github.com/hashicorp/raft/... github.com/hashicorp/raft-boltdb/... github.com/hashicorp/memberlist",
		why:   "only the cluster knows Raft and gossip; the generator of a company writes a snapshot",
	},
	{
		packages: "cmd/...", except: "cmd/licet/command/commandtest",
		never: "internal/testsupport/... internal/audit/audittest",
		why:   "tests and their generators are not shipped",
	},
	{
		packages: "...", except: "cmd/licet/server console/...", never: "console/...", direct: true,
		why: "only a node serves the console; what the command line shares with it belongs in admin",
	},
	{packages: "...", never: "github.com/armon/go-metrics", why: "Raft's metrics would go there, where nobody reads them"},
}

func matches(patterns, name string) bool {
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		parent, all := strings.CutSuffix(pattern, "...")
		return name == pattern || all && strings.HasPrefix(name+"/", parent)
	})
}

func TestImports(t *testing.T) {
	const format = `{{.ImportPath}}|{{join .Imports " "}}|{{join .Deps " "}}`
	out, err := exec.CommandContext(t.Context(), "go", "list", "-tags", "hashicorpmetrics", "-f", format, "./...").Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range rules {
		checked := 0
		for line := range strings.Lines(strings.ReplaceAll(string(out), module, "")) {
			parts := strings.Split(line, "|")
			name, imports, deps := parts[0], strings.Fields(parts[1]), strings.Fields(parts[2])
			if !matches(r.packages, name) || matches(r.except, name) {
				continue
			}
			checked++
			for _, dep := range deps {
				direct := slices.Contains(imports, dep)
				if direct && r.only != "" && !matches(r.only, dep) || (direct || !r.direct) && matches(r.never, dep) {
					t.Errorf("%s must not depend on %s: %s", name, dep, r.why)
				}
			}
		}
		if checked == 0 {
			t.Errorf("no package matches %q", r.packages)
		}
	}
}
