package main

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func TestCompletion(t *testing.T) {
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = commandtest.JSONHandler(map[string]string{
		"/v1/pools?consistency=stale":     `{"pools":[` + commandtest.PoolAnswer + `,{"definition":{"name":"$(reboot)"}}]}`,
		"/v1/contracts?consistency=stale": `{"contracts":[` + commandtest.ContractAnswer + `]}`,
		"/v1/instances?consistency=stale": `{"instances":[` + commandtest.InstanceAnswer + `]}`,
	})
	for _, tt := range []struct{ typed, want string }{
		{"cont", "contract"},
		{"contract ", "apply list show contact request quota vendor"},
		{"contract show ", "themis"},
		{"instance show ", "bordeaux"},
		{"pool update d", "design"},
		{"pool show d", "design"},
		{"pool show x", ""},
		{"pool show ", "design"},
		{"checkout design ", "cad viewer"},
		{"checkout elsewhere ", ""},
		{"explain design v", "viewer"},
		{"lease list --pool=de", "--pool=design"},
		{"pool show design --mi", "--min-index"},
		{"pool show --stale design --sta", ""},
		{"pool list --output ", "short wide json yaml csv"},
		{"pool list -o j", "json"},
		{"pool list --output=w", "--output=wide"},
		{"--output json pool li", "list"},
		{"token create x --role site", "site-operator"},
		{"run a b --on-loss ", "terminate warn"},
		{"run a b --leftovers ", "wait end leave"},
		{"run a b --leftovers=e", "--leftovers=end"},
		{"contract apply ", ":files"},
		{"contract apply --token-file x", ":files"},
		{"contract apply --token-file=x", ":files"},
		{"run design cad --user ann -- make", ":files"},
		{"run design cad --user ann -- make --st", ":files"},
		{"help pool cr", "create"},
		{"completion z", "zsh"},
		{"nonsense ", ""},
		{"pool list --nonsense ", ""},
		{"pool list --nonsense=", ""},
		{"pool list --help ", ""},
	} {
		got := run(
			t,
			commandtest.EnvironFor(f.Server),
			append([]string{"completion", "bash", "--"}, strings.Split(tt.typed, " ")...)...)
		if words := strings.Join(
			strings.Fields(got.Out),
			" ",
		); words != tt.want || got.Err != "" ||
			got.Code != command.ExitOK {
			t.Errorf("%q: %+v, want %s", tt.typed, got, tt.want)
		}
	}
	for shell, want := range map[string]string{"fish": "--stale\taccept data", "zsh": "--stale:accept data"} {
		if got := run(
			t,
			commandtest.EnvironFor(f.Server),
			"completion",
			shell,
			"--",
			"pool",
			"list",
			"--st",
		); !strings.HasPrefix(
			got.Out,
			want,
		) {
			t.Errorf("%s completion of --st: got %+v, want the prefix %q", shell, got, want)
		}
	}
}

// Whoever types does not wait for a cluster that does not answer, and reads nothing of it.
func TestCompletionWithoutACluster(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	for _, environ := range [][]string{
		{"LICET_ENDPOINTS=http://" + silent.Addr().String()},
		{"LICET_ENDPOINTS=http://127.0.0.1:1"},
		{"LICET_ENDPOINTS=nonsense"},
		{"LICET_TOKEN_FILE=nowhere"},
	} {
		began := time.Now()
		got := run(t, environ, "completion", "bash", "--", "pool", "show", "--timeout", "1h", "")
		if took := time.Since(began); got != (commandtest.Result{}) || took >= client.DefaultTimeout {
			t.Errorf("%v: %+v after %s", environ, got, took)
		}
	}
}
