package main

import (
	"bytes"
	"context"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/internal/testsupport/race"
)

var run = commandtest.ProgramRunner(program())

// verbs are all commands that do something, by their words.
func verbs(commands []*cli.Command, path ...string) [][]string {
	var all [][]string
	for _, c := range commands {
		words := append(append([]string{}, path...), c.Name)
		if len(c.Subcommands) > 0 {
			all = append(all, verbs(c.Subcommands, words...)...)
			continue
		}
		all = append(all, words)
	}
	return all
}

func TestEveryVerbRefusesWhatItDoesNotKnow(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it runs every command many times")
	}
	race.SkipSequential(t)
	f := commandtest.NewFake(t, 200, "{}")
	for _, words := range verbs(program().App(command.Streams{}).Commands) {
		name := strings.Join(words, " ")
		if name == "help" || name == "completion" { // they take any words
			continue
		}
		arguments := strings.Fields(strings.NewReplacer("...", "", "[", "", "]", "").Replace(find(t, words).ArgsUsage))
		open := strings.Contains(find(t, words).ArgsUsage, "...")
		if name == "run" {
			arguments = nil // without --, it refuses them; see TestRunNeedsDashes
		}
		for what, more := range map[string][]string{
			"an unknown flag":      {"--no-such-flag"},
			"an unknown flag's =":  {"--no-such-flag=x"},
			"an unknown letter":    {"-x"},
			"a flag without value": {"--endpoints"},
			"a flag twice":         {"-o", "json", "--output", "json"},
			"an unknown form":      {"-o", "xml"},
			"an empty form":        {"-o", ""},
			"no time":              {"--timeout", "soon"},
			"a negative time":      {"--timeout", "-1s"},
			"a long time":          {"--timeout", "2h"},
		} {
			got := run(
				t,
				commandtest.EnvironFor(f.Server),
				append(append(append([]string{}, words...), arguments...), more...)...)
			if got.Code != command.ExitUsage || got.Out != "" ||
				!strings.Contains(got.Err, name) && !strings.Contains(got.Err, `"detail":"`+name) {
				t.Errorf("%s with %s: exit %d, %q, %q", name, what, got.Code, got.Out, got.Err)
			}
		}
		for i := range arguments {
			if strings.Contains(find(t, words).ArgsUsage, "["+arguments[i]) {
				continue // it may be left out
			}
			if i == 1 && strings.HasPrefix(find(t, words).ArgsUsage, "[") && name != "run" {
				continue // one argument is enough
			}
			for _, short := range [][]string{arguments[:i], append(append([]string{}, arguments[:i]...), "")} {
				got := run(t, commandtest.EnvironFor(f.Server), append(append([]string{}, words...), short...)...)
				want := name + ": " + arguments[i] + " is missing\n"
				if got.Code != command.ExitUsage ||
					!strings.Contains(got.Err, want) && !strings.Contains(got.Err, "is missing") {
					t.Errorf("%s %q: exit %d, %q, want %q", name, short, got.Code, got.Err, want)
				}
			}
		}
		if !open && find(t, words).Flags == nil {
			got := run(
				t,
				commandtest.EnvironFor(f.Server),
				append(append(append([]string{}, words...), arguments...), "extra")...)
			if got.Code != command.ExitUsage || !strings.Contains(got.Err, `"extra" is one argument too many`) {
				t.Errorf("%s with one too many: exit %d, %q", name, got.Code, got.Err)
			}
		}
	}
	if len(f.Requests) > 0 {
		t.Errorf("requests were sent: %v", f.Requests)
	}
}

func find(t *testing.T, words []string) *cli.Command {
	t.Helper()
	commands := program().App(command.Streams{}).Commands
	var c *cli.Command
	for _, word := range words {
		for _, candidate := range commands {
			if candidate.Name == word {
				c = candidate
			}
		}
		commands = c.Subcommands
	}
	return c
}

// Bad values of every kind: nothing is sent, and the message says which it is.
var misuse = []struct {
	args string
	want string
}{
	{"", "licet: a command is missing: dev,"},
	{"frobnicate", `licet: there is no command "frobnicate"; the commands are dev,`},
	{"contrct list", `did you mean "contract"?`},
	{"completion", "completion: SHELL is missing"},
	{"completion tcsh", `"tcsh" is not one of the shells bash, zsh and fish`},
	{"contract", "contract: a command is missing: apply, list, show"},
	{"contract lst", `contract has no command "lst"; did you mean "list"?`},
	{"vendor add", `vendor has no command "add"; did you mean "licet contract vendor add"?`},
	{"contract vendor sign", `contract vendor has no command "sign"; did you mean "licet vendor sign"?`},
	{"contract list extra", `contract list: "extra" is one argument too many`},
	{"contract list --stael", "did you mean --stale?"},
	{"contract show", "contract show: CONTRACT is missing"},
	{"contract show ../keys", `CONTRACT: "../keys" is not a valid name`},
	{"contract show a b", `"b" is one argument too many`},
	{"doctor --set log.level=debug", "--set requires --config, whose settings it overrides"},
	{"contract apply", "contract apply: FILE is missing"},
	{"contract apply no-such-file", "FILE: no-such-file: no such file or directory"},
	{"contract apply .", "FILE: .: is a directory"},
	{"contract apply -", "- contains no signed contract"},
	{"contract list --every 5s", "contract list: --every requires --watch"},
	{"contract list --watch --every 999ms", `--every: "999ms" is not a duration from 1 second to 1 hour`},
	{"contract list --watch --every 2h", "is not a duration from 1 second to 1 hour"},
	{"contract list --min-index -1", `--min-index: "-1" is not a whole number from 0`},
	{"contract list --min-index 1e3", `"1e3" is not a whole number`},
	{"instance create", "instance create: CONTRACT is missing"},
	{"instance create themis", "instance create: NAME is missing"},
	{"instance create themis bordeaux", "--allocate NUMBER is missing"},
	{"instance create themis bordeaux nice --allocate primary=1", `"nice" is one argument too many`},
	{"instance create themis bordeaux --allocate primary", `--allocate: "primary" is not of the form AREA=NUMBER`},
	{"instance create themis bordeaux --allocate primary=", `primary: "" is not a whole number`},
	{
		"instance create themis bordeaux --allocate primary=-1",
		`primary: "-1" is not a whole number from 0 to 1000000000`,
	},
	{"instance create themis bordeaux --allocate primary=1.5", `primary: "1.5" is not a whole number`},
	{"instance create themis bordeaux --allocate primary=99999999999999999999", "is not a whole number"},
	{"instance create themis bordeaux --allocate primary=1000000001", "is not a whole number from 0 to 1000000000"},
	{"instance create themis bordeaux --allocate primary=1,primary=2", "area primary is given twice"},
	{"instance create themis bordeaux --allocate primary=1 --allocate primary=2", "area primary is given twice"},
	{"instance create themis bordeaux --allocate =1", "area: the value is missing"},
	{"instance create themis bordeaux --allocate a/b=1", `area: "a/b" is not a valid name`},
	{"instance create themis bordeaux --allocate primary=1,", `"" is not of the form`},
	{"instance create themis ../x --allocate primary=1", `NAME: "../x" is not a valid name`},
	{"instance create themis bordeaux --allocate primary=1 --request-id=", "--request-id: \"\" is not a request id"},
	{
		"instance create themis bordeaux --allocate primary=1 --request-id a/b",
		`--request-id: "a/b" is not a request id`,
	},
	{"instance list --contract", "--contract needs a value"},
	{"instance list --contract=", "--contract: the value is missing"},
	{"instance show 0", `INSTANCE: "0" is neither a name nor a serial number`},
	{"instance show -- -7", `INSTANCE: "-7" is neither`},
	{"instance show -7", "instance show has no flag -7"},
	{"instance show 007", `INSTANCE: "007" is neither`},
	{"instance show 9007199254740992", "is neither a name nor a serial number"},
	{"instance update 1", "--allocate NUMBER is missing"},
	{"instance update 1 --site a/b", `--site: "a/b" is not a valid name`},
	{"instance create themis bordeaux --allocate primary=1 --site a/b", `--site: "a/b" is not a valid name`},
	{"instance update x/y --allocate primary=1", `INSTANCE: "x/y"`},
	{"instance delete", "INSTANCE is missing"},
	{"instance delete *", `INSTANCE: "*"`},
	{"instance key", "INSTANCE is missing"},
	{"instance key x/y", `INSTANCE: "x/y"`},
	{"instance activate", "--key is missing"},
	{"instance activate --key no-such-file", "--key: no-such-file: no such file"},
	{"instance activate --key -", "--key: - is empty"},
	{"instance activate --key licet-key-v1.x --active primary=x", `--active: primary: "x"`},
	{"instance activate --key licet-key-v1.x --active=", `--active: "" is not of the form`},
	{"cluster remove", "cluster remove: ID is missing"},
	{"cluster remove Lyon", `ID: "Lyon" is not a valid node id`},
	{"cluster remove ../../instances/7", "is not a valid node id"},
	{"cluster transfer --to=", `--to: "" is not a valid node id`},
	{"cluster transfer lyon", `"lyon" is one argument too many`},
	{
		"cluster leave --endpoints http://a:1,http://b:1",
		"there are 2 endpoints, so it is unclear which node should leave",
	},
	{"token create", "token create: NAME is missing"},
	{"token create farm", "token create: --role is missing"},
	{"token create ../farm --role auditor", `NAME: "../farm" is not a valid name`},
	{"token create farm --role boss", `--role: "boss" is not one of operator, site-operator`},
	{"token create farm --role root", `--role: "root" is not one of`},
	{"token create farm --role client", "--pools: the role client needs one"},
	{"token create farm --role client --pools=", "--pools: an item is empty"},
	{"token create farm --role client --pools a,a", `--pools: "a" is given twice`},
	{"token create farm --role client --pools a/b", `--pools: "a/b" is not a valid name`},
	{"token create farm --role client --pools a --user=", "--user is empty"},
	{"token create farm --role operator --site lyon", "--site: the role operator does not support it"},
	{"token create farm --role site-operator", "--site: the role site-operator needs one"},
	{"token create farm --role site-operator --site=", "--site is empty"},
	{"token create farm --role site-operator --site a/b", `--site: "a/b" is not a valid name`},
	{"token create farm --role instance", "--instance: the role instance needs one"},
	{"token create farm --role instance --instance a/b", `--instance: "a/b" is not a whole number`},
	{"token create farm --role auditor --expires soon", `--expires: "soon" is neither a date`},
	{"token bootstrap now", `"now" is one argument too many`},
	{"token bootstrap --name a/b", `--name: "a/b" is not a valid name`},
	{"token revoke", "token revoke: TOKEN is missing"},
	{"token revoke *", `TOKEN: "*" is not a whole number from 1`},
	{"token revoke licet_7_geheim", "not the token itself"},
	{"token show licet_7_geheim", "not the token itself"},
	{"token show 0", `TOKEN: "0" is not a whole number from 1`},
	{"settings set", "settings set: NAME=VALUE is missing"},
	{"settings set request_limit", `"request_limit" is not of the form NAME=VALUE`},
	{"settings set request_limit=many", `request_limit: "many" is not a whole number`},
	{"settings set request_limits=1000", `there is no setting "request_limits"`},
	{"settings set request_limit=1000 request_limit=2000", "request_limit is given twice"},
	{"cluster keys extra", `"extra" is one argument too many`},
	{"verify", "verify: KEY is missing"},
	{"verify licet-key-v1.x", "verify: --public-key is missing"},
	{"verify licet-key-v1.x --public-key no-such-file", "--public-key: no-such-file: no such file"},
	{"verify licet-key-v1.x --public-key - --at soon", `--at: "soon" is neither a date`},
	{"verify licet-key-v1.x --public-key -", `--public-key: -: public key: no PEM block "PUBLIC KEY" found`},
	{"vendor sign", "CONTRACT.yaml is missing"},
	{"vendor sign -", "vendor sign: --key is missing"},
	{"vendor sign - --key no-such-file", "-: the file is empty"},
	{"vendor verify -", "--public-key is missing"},
	{"vendor keygen extra", `"extra" is one argument too many`},
	{"cluster tls init", "cluster tls init: --nodes is missing"},
	{"cluster tls init --nodes=", "--nodes: an item is empty"},
	{"cluster tls init --nodes a,,b", "--nodes: an item is empty"},
	{"cluster tls init --nodes a,a", `--nodes: "a" is given twice`},
	{"cluster tls init --nodes ../a", `"../a" is not a valid node id`},
	{"cluster tls init --nodes a --hosts x:1", "is neither an IP address nor a host name"},
	{"cluster tls init --nodes a --days 0", `--days: "0" is not a duration from 1 day`},
	{"cluster tls init --nodes a@", `"" is not a valid site name`},
	{"cluster tls init --nodes a@east,a@west", "a is given twice"},
	{"cluster tls init --nodes a --clients A", "client name"},
	{"cluster tls node", "cluster tls node: ID[@SITE] is missing"},
	{"cluster tls node a", "ca.pem"},
	{"cluster tls client a --role boss", "ca.pem"},
	{"cluster tls client", "cluster tls client: NAME is missing"},
	{"cluster tls client a", "ca.pem"},
	{"cluster tls client a --hosts b", "cluster tls client has no flag --hosts"},
	{"cluster tls request ../a", `"../a" is not a valid node id`},
	{"cluster tls request a --hosts x:1", "is neither an IP address nor a host name"},
	{"cluster tls request --client A", "client name"},
	{"cluster tls sign a", "cluster tls sign: FILE is missing"},
	{"cluster tls sign a b", "ca.pem"},
	{"cluster tls check", "cluster tls check: FILE is missing"},
	{"cluster tls check a", "ca.pem: no such file"},
	{"cluster gossip-key create", "cluster gossip-key create: FILE is missing"},
	{"cluster gossip-key rotate now", `"now" is one argument too many`},
	{"cluster config check", "FILE is missing"},
	{"cluster config check no-such-file", "no-such-file: no such file"},
	{"server", "server: --config is missing"},
	{
		"server --config no-such-file",
		"no-such-file: no such file or directory\nnext: Specify a configuration file that licet can read",
	},
	{"help frobnicate", `licet: there is no command "frobnicate"`},
	{"pool get design", `did you mean "show"?`},
	{"quota", `did you mean "contract quota"?`},
	{"ready", `there is no command "ready"; did you mean "cluster ready"?`},
	{"pool change design", `did you mean "update"?`},
	{"pool create", "NAME is missing"},
	{"pool create design.yaml --size 1 --product cad", "use `licet pool apply -f FILE`"},
	{"pool create rigs --resources 2 --size 3", "omit --size"},
	{"pool update design", "nothing to change; pass a flag"},
	{"pool update design.yaml", "design.yaml is not the name of a pool"},
	{"pool update design --name other", "has no flag --name"},
	{"pool update design --reserve staff=2", "did you mean --reserve-user or --reserve-group?"},
	{"pool apply", "-f FILE is missing"},
	{"pool apply -f .", "has no .yaml, .yml or .json file"},
	{"checkin 7", "--handle-file is missing"},
	{"lease revoke", "LEASE or --user is missing"},
	{"lease revoke 7 --user ann", "either LEASE, or --user"},
	{"contract list --endpoints=", `"" is neither http://host:port`},
	{"contract list --endpoints ftp://a", `"ftp://a" is neither http://host:port`},
	{"contract list --endpoints http://u:geheim@a", "may contain only a scheme, host and port"},
	{"contract list --token-file no-such-file", "--token-file: no-such-file: no such file"},
	{"contract list --token geheim", "contract list has no flag --token"},
	{"contract list --ca no-such-file", "--ca: no-such-file: no such file"},
	{"contract list --ca -", "ca: no certificate found"},
}

func TestMisuse(t *testing.T) {
	f := commandtest.NewFake(t, 200, "{}")
	t.Chdir(t.TempDir())
	for _, tt := range misuse {
		t.Run(tt.args, func(t *testing.T) {
			args := strings.Fields(tt.args)
			got := run(t, commandtest.EnvironFor(f.Server), args...)
			if got.Code != command.ExitUsage || got.Out != "" || !strings.Contains(got.Err, tt.want) ||
				!strings.HasPrefix(got.Err, "licet: ") || !strings.Contains(got.Err, "\nnext: ") {
				t.Errorf("exit %d, %q, %q, want %q", got.Code, got.Out, got.Err, tt.want)
			}
			asJSON := run(t, append(commandtest.EnvironFor(f.Server), "LICET_OUTPUT=json"), args...)
			if asJSON.Code != command.ExitUsage || !strings.HasPrefix(asJSON.Err, `{"code":"usage",`) ||
				strings.Count(asJSON.Err, "\n") != 1 {
				t.Errorf("as JSON: exit %d, %q", asJSON.Code, asJSON.Err)
			}
			if strings.Contains(got.Err, "geheim") {
				t.Errorf("a secret is shown: %q", got.Err)
			}
		})
	}
	if entries, err := os.ReadDir("."); err != nil || len(entries) > 0 || len(f.Requests) > 0 {
		t.Errorf("something was done all the same: %v %v, requests %v", entries, err, f.Requests)
	}
}

// What is pasted in the place of a name is not repeated in whole.
func TestLongNamesAreCut(t *testing.T) {
	f := commandtest.NewFake(t, 200, "{}")
	long := strings.Repeat("x", 20<<10)
	for _, args := range []string{
		"contract apply ", "contract show ", "instance activate --key ", "instance list --contract ",
		"contract list --token-file ", "contract list --ca ",
		"cluster config check ", "server --config ", "vendor sign --key vendor.key ", "contract list ",
	} {
		got := run(t, commandtest.EnvironFor(f.Server), strings.Fields(args+long)...)
		if got.Code != command.ExitUsage || len(got.Err) > 600 {
			t.Errorf("%s: exit %d, an error of %d bytes: %.300s", args, got.Code, len(got.Err), got.Err)
		}
	}
}

// Flags mean the same before, between and after arguments.
func TestFlagsStandAnywhere(t *testing.T) {
	const body = `{"serial":7,"areas":{}}`
	for _, args := range []string{
		"-o json instance create themis bordeaux --allocate primary=15 --request-id one",
		"instance -o json create --allocate primary=15 themis --request-id one bordeaux",
		"instance create themis bordeaux --allocate primary=15 --request-id one -o json",
		"instance create themis --request-id=one bordeaux --output=json --allocate=primary=15",
		"instance create --allocate primary=15 --request-id one -o=json -- themis bordeaux",
	} {
		f := commandtest.NewFake(t, 201, body)
		got := run(t, commandtest.EnvironFor(f.Server), strings.Fields(args)...)
		if got.Code != command.ExitOK || got.Out != body+"\n" || got.Err != "" || f.RequestIDs[0] != "one" ||
			f.Requests[0] != "POST /v1/instances" ||
			f.Bodies[0] != `{"allocation":{"primary":15},"contract":"themis","name":"bordeaux"}` {
			t.Errorf("%s: %+v, asked %v %v", args, got, f.Requests, f.Bodies)
		}
	}
}

func TestHelp(t *testing.T) {
	for _, args := range []string{"help", "--help", "-h"} {
		got := run(t, nil, args)
		if got.Code != command.ExitOK || !strings.Contains(got.Out, "\nUse seats:\n") ||
			strings.Count(got.Out, "\n") > 53 || got.Err != "" {
			t.Errorf("licet %s: got %+v, want the main help in at most 53 lines", args, got)
		}
	}
	if got := run(t, nil, "help", "exit-codes"); got.Out != command.ExitCodesHelp {
		t.Errorf("help exit-codes: got %+v, want the list of exit codes", got)
	}
	for _, words := range verbs(program().App(command.Streams{}).Commands) {
		name := strings.Join(words, " ")
		before := run(t, nil, append([]string{"help"}, words...)...)
		after := run(t, nil, append(words, "x", "--help")...)
		if before.Code != command.ExitOK || before != after || !strings.HasPrefix(before.Out, "licet "+name+" - ") {
			t.Errorf("help %s: got %+v, want the command's help, and the same as from --help: %+v", name, before, after)
		}
	}
}

type closedPipe struct{}

func (closedPipe) Write([]byte) (int, error) { return 0, syscall.EPIPE }

func TestClosedOutput(t *testing.T) {
	f := commandtest.NewFake(t, 200, `{"contracts":[]}`)
	for _, args := range [][]string{
		{"contract", "list"},
		{"contract", "list", "-o", "json"},
		{"help"},
		{"version"},
		{"cluster", "config", "example"},
	} {
		var err bytes.Buffer
		code := program().Run(context.Background(), append([]string{"licet"}, args...),
			command.Streams{Out: closedPipe{}, Err: &err, Environ: commandtest.EnvironFor(f.Server)})
		if code != command.ExitInternal || !strings.Contains(err.String(), "broken pipe") {
			t.Errorf("%v: exit %d, %q", args, code, err.String())
		}
		code = program().Run(context.Background(), append([]string{"licet"}, args...), command.Streams{
			Out: closedPipe{}, Err: closedPipe{}, Environ: commandtest.EnvironFor(f.Server),
		})
		if code != command.ExitInternal {
			t.Errorf("%v: exit %d", args, code)
		}
	}
}
