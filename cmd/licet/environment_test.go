package main

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/config"
)

// A node starts in a shell that is set up for the command line, or below `licet run`.
func TestNodesAcceptTheVariablesOfTheHelp(t *testing.T) {
	named := regexp.MustCompile(`LICET_\w+`).FindAllString(run(t, nil, "help", "environment").Out, -1)
	if !slices.Contains(named, "LICET_TOKEN_FILE") {
		t.Fatalf("the help names only %v", named)
	}
	t.Chdir(t.TempDir())
	commandtest.WriteFile(t, "licet.yaml", config.Example())
	for _, name := range append(named, "LICET_WEBHOOK_OPS", "LICET_NODE_IDS") {
		got := run(t, []string{name + "="}, "cluster", "config", "check", "licet.yaml")
		if refused := strings.Contains(got.Err, "environment "+name); refused != (name == "LICET_NODE_IDS") {
			t.Errorf("cluster config check with %s set: got %+v, want only LICET_NODE_IDS to be rejected", name, got)
		}
	}
}

// Scripts for the releases know a missing authority by the exit code of an unreachable cluster.
func TestMissingAuthorityKeepsItsExitCode(t *testing.T) {
	node := httptest.NewTLSServer(http.NotFoundHandler())
	defer node.Close()
	got := run(t, commandtest.EnvironFor(node), "pool", "list", "-o", "json")
	if got.Code != command.ExitUnreachable || !strings.Contains(got.Err, `"untrusted"`) {
		t.Errorf("pool list at an untrusted node: got %+v, want exit 6 and the code untrusted", got)
	}
}
