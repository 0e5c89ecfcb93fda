package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/catalog"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	. "github.com/licet/licet/e2e/harness"
)

// badCall is a wrong use of a verb. Words are split at spaces; @name is a file of
// writeBadFiles, @long a word that is far too long, @none a word of no characters.
type badCall struct {
	code int
	args string
}

// badCalls are wrong uses of every verb, with the exit codes that are documented.
var badCalls = map[string][]badCall{
	"denials":                          {{2, "x"}, {2, "--pool a/b"}, {2, "--colour"}},
	"settings notification list":       {{2, "load"}, {2, "--min-index x"}, {2, "--colour"}},
	"settings notification deliveries": {{2, "x"}, {2, "--state lost"}, {2, "--notice 0"}, {2, "--colour"}},
	"settings notification resend": {
		{2, ""}, {2, "x"}, {2, "0"}, {2, "1 dead"}, {2, "dead --request-id a"}, {2, "1 2 --request-id a"}, {4, "99"},
	},
	"settings notification test": {
		{2, ""}, {2, "nobody"}, {2, "a@b.example c@d.example"}, {2, "a@b.example --colour"},
	},
	"settings webhook create": {
		{2, ""},
		{2, "ops"},
		{2, "a/b https://a.example/"},
		{2, "@long https://a.example/"},
		{2, "ops http://a.example/"},
		{2, "ops https://u:p@a.example/"},
		{2, "ops https://a.example/ --kinds x"},
		{2, "ops https://a.example/ --colour"},
	},
	"settings webhook list":   {{2, "x"}, {2, "--colour"}, {2, "--min-index x"}},
	"settings webhook delete": {{2, ""}, {2, "a/b"}, {2, "@long"}, {4, "nobody"}},
	"settings webhook test":   {{2, ""}, {2, "a/b"}, {2, "@long"}, {4, "nobody"}},
	"status": {
		{2, "bordeaux"}, {2, "--colour"}, {2, "--all=x"}, {2, "--every 1s"}, {2, "--watch --every 1ms"},
	},
	"top":               {{2, "design"}, {2, "--colour"}, {2, "-o csv"}},
	"cluster alive":     {{2, "bordeaux"}, {2, "--colour"}},
	"cluster ready":     {{2, "bordeaux"}, {2, "--colour"}, {6, "--endpoints http://127.0.0.1:1 --timeout 1s"}},
	"cluster members":   {{2, "bordeaux"}, {2, "--colour"}},
	"cluster mark-down": {{2, ""}, {2, "a/b"}, {2, "lyon paris"}, {2, "lyon --colour"}, {3, "atlantis"}},
	"cluster finalise":  {{2, "now"}, {2, "--dry-run=maybe"}, {2, "--colour"}},
	"cluster set-clock": {{2, "2026-01-01"}, {2, "--forward=maybe"}, {2, "--colour"}},
	"cluster transfer": {
		{2, "bordeaux"}, {2, "--to"}, {2, "--to @none"}, {2, "--to Bordeaux"}, {2, "--to @long"}, {4, "--to nobody"},
	},
	"cluster remove": {{2, ""}, {2, "Bordeaux"}, {2, "@long"}, {2, "nobody nowhere"}, {4, "nobody"}},
	"cluster replace": {
		{2, ""},
		{2, "A"},
		{2, "a --wait x"},
		{2, "A b"},
		{2, "a B"},
		{2, "a a"},
		{2, "a b c"},
		{2, "a b --wait"},
		{2, "a b --wait x"},
		{2, "a b --wait 0s"},
		{2, "a b --colour"},
	},
	"doctor": {{2, "x"}, {2, "--colour"}, {2, "--config"}},
	"cluster join-token": {
		{2, ""},
		{2, "A"},
		{2, "@long"},
		{2, "a b"},
		{2, "a --ttl x"},
		{2, "a --ttl 1s"},
		{2, "a --ttl 48h"},
		{2, "a --out"},
		{2, "a --colour"},
	},
	"cluster leave": {{2, ""}, {2, "bordeaux"}, {2, "--endpoints @none"}},
	"audit list": {
		{2, "x"},
		{2, "--limit 0"},
		{2, "--limit 1001"},
		{2, "--limit x"},
		{2, "--after -1"},
		{2, "--before 0"},
		{2, "--after 1 --before 2"},
		{2, "--actor @none"},
		{2, "--kind A"},
		{2, "--outcome @none"},
		{2, "--request-id a/b"},
		{2, "--colour"},
		{2, "--min-index x"},
	},
	"audit show": {{2, ""}, {2, "1 2"}, {2, "a/b"}, {2, "@long"}, {4, "99999999"}, {4, "no-such-request"}},
	"audit events": {
		{2, "x"},
		{2, "--since -1"},
		{2, "--since x"},
		{2, "--ticket 0"},
		{2, "--pool @none"},
		{2, "--pool a/b"},
		{2, "--kind A"},
		{2, "--colour"},
		{4, "--since 99999999"},
	},
	"report usage": {
		{2, "x"},
		{2, "--by week"},
		{2, "--per user"},
		{2, "--pool a/b"},
		{2, "--from soon"},
		{2, "--from 2027-01-01 --to 2026-01-01"},
		{2, "--picture a.gif"},
		{2, "--dir @nowhere"},
		{2, "--file @nowhere"},
		{2, "--file @key --dir @dir"},
		{2, "-o xml"},
	},
	"denials --summary": {
		{2, "x"}, {2, "--by colour"}, {2, "--within soon"}, {2, "--within 0s"}, {4, "--to 1999-01-01"},
	},
	"report idle":     {{2, "x"}, {2, "--idle -1h"}, {2, "--picture a.svg"}},
	"report forecast": {{2, "x"}, {2, "--per site"}, {2, "--product a/b"}},
	"report what-if": {
		{2, ""},
		{2, "--pool a/b"},
		{2, "--pool a --seats x"},
		{2, "--pool a --seats 1,2,3,4,5,6,7,8,9,10"},
		{4, "--pool nobody"},
	},
	"report recommend":   {{2, "x"}, {2, "--pool a"}, {2, "--product a/b"}},
	"report week":        {{2, "x"}, {2, "--zone Paris"}, {2, "--zone Local"}},
	"report sessions":    {{2, "x"}, {2, "--product a/b"}, {2, "--from never"}},
	"report named-users": {{2, "x"}, {2, "--colour"}},
	"report logs": {
		{2, ""},
		{2, "@nowhere"},
		{2, "@dir"},
		{3, "@empty"},
		{3, "@noise"},
		{3, "@key"},
		{2, "@empty --html page.pdf"},
		{2, "@empty --seats solver"},
		{2, "@empty --status @nowhere"},
		{3, "@empty --status @noise"},
		{2, "@empty --zone Paris"},
		{2, "@empty --features ["},
		{2, "@empty --from soon"},
	},
	"report recommend --html": {{2, "@none"}, {2, "page.pdf"}},
	"settings price list":     {{2, "x"}},
	"settings price set":      {{2, "cad"}, {2, "cad 4,200"}, {2, "cad much"}},
	"report seat-hours":       {{2, "x"}, {2, "--by colour"}, {2, "--from soon"}},
	"audit export": {
		{2, "x"},
		{2, "--after -1"},
		{2, "--from soon"},
		{2, "--to"},
		{2, "--from 2027-01-01 --to 2026-01-01"},
		{2, "--dir @nowhere"},
		{2, "--dir @dir"},
		{1, "--out @nowhere/x"},
		{2, "--colour"},
		{2, "--min-index x"},
	},
	"audit verify": {
		{2, ""},
		{2, "--dir @dir --checkpoints @noise"},
		{2, "--server --public-key @noise"},
		{2, "x"},
		{2, "--dir"},
		{2, "--dir @nowhere"},
		{2, "--dir @noise"},
		{2, "--dir @dir"},
		{2, "--dir @dirwithkeys"},
		{2, "--file"},
		{2, "--file @nowhere"},
		{2, "--file @dir"},
		{2, "--server=x"},
		{2, "--colour"},
	},
	"settings show":   {{2, "all"}, {2, "--min-index x"}},
	"token bootstrap": {{2, "x"}, {2, "--name a/b"}, {2, "--name"}, {2, "--name="}, {2, "--colour"}},
	"token create": {
		{2, ""},
		{2, "a"},
		{2, "a/b --role auditor"},
		{2, "@long --role auditor"},
		{2, "a --role"},
		{2, "a --role boss"},
		{2, "a --role root"},
		{2, "a --role client"},
		{2, "a --role client --pools a,,b"},
		{4, "a --role client --pools nowhere"},
		{2, "a --role instance"},
		{2, "a --role instance --instance x"},
		{4, "a --role instance --instance 99"},
		{2, "a --role operator --site lyon"},
		{2, "a --role site-operator --site a/b"},
		{2, "a --role auditor --expires x"},
		{3, "a --role auditor --expires 2020-01-01"},
		{2, "a b --role auditor"},
		{2, "a --role auditor --colour"},
	},
	"token list":             {{2, "x"}, {2, "--colour"}, {2, "--min-index x"}},
	"token show":             {{2, ""}, {2, "x"}, {2, "0"}, {2, "@long"}, {4, "99"}, {2, "1 2"}},
	"token self":             {{2, "x"}, {2, "--colour"}, {2, "--min-index x"}},
	"token update":           {{2, ""}, {2, "1"}, {2, "1 --max-leases x"}, {4, "99 --max-leases 1"}},
	"group list":             {{2, "more"}},
	"group show":             {{2, ""}, {2, "@long"}, {4, "nobody"}},
	"group create --replace": {{2, ""}, {2, "nobody"}, {2, "@long --user ann"}},
	"group add":              {{2, "nobody"}, {4, "nobody --user ann"}},
	"group remove":           {{2, "nobody"}, {4, "nobody --user ann"}},
	"group import":           {{2, ""}, {2, "no-such-file"}},
	"group delete":           {{2, ""}, {2, "@long"}, {4, "nobody"}},
	"contract quota list":    {{2, ""}, {2, "@long"}, {4, "nobody"}},
	"contract quota set": {
		{2, "nobody"}, {2, "nobody lyon"}, {2, "nobody lyon --product cad"}, {4, "nobody lyon --product cad=1"},
	},
	"contract quota delete": {{2, ""}, {2, "nobody @long"}, {4, "nobody lyon"}},
	"person show":           {{2, ""}, {2, "@long"}, {1, "ann --out @nowhere"}},
	"person forget":         {{2, ""}, {2, "@long"}, {2, "ann bob"}},

	"token lift-expiry": {{2, "x"}, {2, "--colour"}},

	"token revoke": {{2, ""}, {2, "x"}, {2, "-1"}, {2, "@long"}, {4, "99"}, {2, "1 2"}, {2, "1 --colour"}},
	"settings set": {
		{2, ""},
		{2, "request_limit"},
		{2, "request_limit="},
		{2, "request_limit=x"},
		{2, "request_limit=-1"},
		{2, "request_limit=1"},
		{2, "request_limit=99999999999"},
		{2, "request_ttl_seconds=1"},
		{2, "operator_address=nobody"},
		{2, "colour=red"},
		{2, "request_limit=2000 request_limit=3000"},
		{2, "request_limit=2000 colour=red"},
	},
	"cluster keys": {{2, "all"}, {2, "--out"}, {2, "--colour"}, {1, "--out @dir/no/where"}},
	"verify": {
		{2, ""},
		{2, "@key"},
		{2, "@key --public-key @nowhere"},
		{2, "@key --public-key @noise"},
		{2, "@key --public-key @dir"},
		{2, "@nowhere --public-key @public"},
		{2, "@big --public-key @public"},
		{2, "@key @key --public-key @public"},
		{2, "@key --public-key @public --at soon"},
		{2, "@noise --public-key @public"},
		{3, "@alteredkey --public-key @public"},
		{3, "@signed --public-key @public"},
		{3, "@key --public-key @foreignpub"},
		{2, "@key --public-key @public --mark mark --at 2026-12-31"},
		{3, "@key --public-key @public --at 2199-01-01"},
	},
	"vendor keygen": {{2, "x"}, {2, "--dir"}, {2, "--dir @dirwithkeys"}, {2, "--dir @yaml"}},
	"vendor sign": {
		{2, ""},
		{2, "@yaml"},
		{2, "@yaml --key"},
		{2, "@yaml --key @nowhere"},
		{2, "@yaml --key @noise"},
		{2, "@yaml --key @foreignpub"},
		{2, "@nowhere --key @foreignkey"},
		{2, "@empty --key @foreignkey"},
		{2, "@noise --key @foreignkey"},
		{2, "@big --key @foreignkey"},
		{2, "@dir --key @foreignkey"},
		{2, "@yaml @yaml --key @foreignkey"},
		{1, "@yaml --key @foreignkey --out @dir/no/where"},
	},
	"vendor list": {{2, "x y"}, {2, "@nowhere"}, {2, "@yaml"}},
	"vendor renew": {
		{2, ""},
		{2, "@yaml"},
		{2, "@yaml --key @nowhere"},
		{2, "@yaml --key @foreignkey"},
		{2, "@nowhere --key @foreignkey"},
		{2, "@empty --key @foreignkey"},
		{2, "@yaml --key @foreignkey --dir @nowhere"},
	},
	"vendor verify": {
		{2, ""},
		{2, "@signed"},
		{2, "@signed --public-key @nowhere"},
		{2, "@signed --public-key @noise"},
		{2, "@signed --public-key @foreignkey"},
		{2, "@nowhere --public-key @foreignpub"},
		{3, "@signed --public-key @foreignpub"},
		{2, "@noise --public-key @foreignpub"},
		{3, "@empty --public-key @foreignpub"},
		{3, "@key --public-key @foreignpub"},
	},
	"cluster tls init": {
		{2, ""},
		{2, "x --nodes a"},
		{2, "--nodes"},
		{2, "--nodes @none"},
		{2, "--nodes a,,b"},
		{2, "--nodes a,a"},
		{2, "--nodes A"},
		{2, "--nodes @long"},
		{2, "--nodes a --days 0"},
		{2, "--nodes a --days x"},
		{2, "--nodes a --days 99999999"},
		{2, "--nodes a --hosts ,"},
		{2, "--nodes a --clients A!"},
		{2, "--nodes a --dir @dirwithkeys"},
		{2, "--nodes a --dir @yaml"},
	},
	"cluster tls node": {
		{2, ""},
		{2, "a b"},
		{2, "a --dir @nowhere"},
		{2, "a --dir @dir"},
		{2, "A --dir @dirwithkeys"},
		{2, "bordeaux --dir @dirwithkeys"},
		{2, "a --dir @dirwithkeys --days 1.5"},
	},
	"cluster tls client": {
		{2, ""}, {2, "a b"}, {2, "a --dir @nowhere"}, {2, "A --dir @dirwithkeys"}, {2, "a --hosts b"},
	},
	"cluster tls request": {
		{2, ""},
		{2, "a b"},
		{2, "A"},
		{2, "a@"},
		{2, "@long"},
		{2, "a --dir @yaml"},
		{2, "a --hosts x:1"},
		{2, "--client A"},
	},
	"cluster tls sign": {
		{2, ""},
		{2, "a"},
		{2, "a @nowhere --dir @dirwithkeys"},
		{2, "a @big --dir @dirwithkeys"},
		{2, "a @noise --dir @dirwithkeys"},
		{2, "A @noise --dir @dirwithkeys"},
		{2, "a @noise --dir @nowhere"},
	},
	"cluster tls check": {
		{2, ""},
		{2, "a b"},
		{2, "@nowhere"},
		{2, "@noise --authority @noise"},
		{2, "@dir --authority @dir"},
		{2, "a --key"},
	},
	"cluster gossip-key create":  {{2, ""}, {2, "a b"}, {2, "@yaml"}, {2, "@dir"}, {2, "@yaml/x"}},
	"cluster gossip-key show":    {{2, "x"}, {2, "--colour"}},
	"cluster signing-key show":   {{2, "x"}, {2, "--colour"}},
	"cluster signing-key rotate": {{2, "x"}, {2, "--dry-run"}, {2, "--colour"}},
	"cluster signing-key retire": {
		{2, ""}, {2, "a b"}, {2, "a/b"}, {2, "@long"}, {4, "0123456789abcdef"}, {4, "0123456789abcdef --dry-run"},
	},
	"contract vendor list": {{2, "x"}, {2, "--colour"}},
	"contract vendor add": {
		{2, ""},
		{2, "north"},
		{2, "a:b @foreignpub"},
		{2, "north @nowhere"},
		{2, "north @noise"},
		{2, "north @empty"},
		{2, "north @foreignkey"},
	},
	"contract vendor rename": {{2, ""}, {2, "first"}, {2, "first a:b"}},
	"contract vendor remove": {{2, ""}, {2, "a b"}, {2, "a:b"}},
	"observe": {
		{2, ""},
		{2, "a:b @empty"},
		{2, "cae @nowhere"},
		{2, "cae @empty @empty"},
		{2, "cae @empty --valid-for 0"},
		{3, "cae @empty"},
		{3, "cae @noise"},
		{3, "cae @big"},
	},
	"slurm sync":               {{2, ""}, {2, "rigs --interval x"}, {2, "rigs --interval 2h"}, {2, "rigs --colour"}},
	"contract vendor key list": {{2, "x"}, {2, "--colour"}, {2, "--min-index x"}},
	"contract vendor key apply": {
		{2, ""},
		{2, "@signed @signed"},
		{2, "@nowhere"},
		{2, "@dir"},
		{2, "@empty"},
		{2, "@noise"},
		{2, "@big"},
		{2, "@signed"},
		{2, "@key"},
		{2, "@signed --colour"},
	},
	"vendor endorse": {
		{2, ""},
		{2, "x"},
		{2, "--key @nowhere --adds @foreignpub --name a"},
		{2, "--key @noise --adds @foreignpub --name a"},
		{2, "--key @foreignkey"},
		{2, "--key @foreignkey --adds @foreignpub"},
		{2, "--key @foreignkey --adds @noise --name a"},
		{2, "--key @foreignkey --revokes a/b"},
		{2, "--key @foreignkey --revokes 0123456789abcdef --days 0"},
		{2, "--key @foreignkey --revokes 0123456789abcdef --days 367"},
		{2, "--colour"},
	},
	"cluster gossip-key rotate": {{2, "x"}, {2, "--dry-run"}, {2, "--colour"}},
	"login":                     {{2, "@yaml"}, {2, "nowhere.licet"}, {2, "a b"}},
	"logout":                    {{2, "x"}},
	"pool apply": {
		{2, ""}, {2, "-f @nowhere"}, {2, "-f @noise"}, {2, "-f @big"}, {2, "-f @dir"}, {3, "-f @pool"},
	},
	"export": {{2, ""}, {2, "@none"}, {2, "a b"}, {2, "@noise"}},
	"diff":   {{2, ""}, {2, "-f @nowhere"}, {2, "-f @noise"}, {2, "-f @big"}, {2, "-f @dir"}},
	"apply": {
		{2, ""}, {2, "-f @noise"}, {2, "-f @dir --prune"}, {2, "-f @pool --recreate-token x"},
	},
	"pool edit":               {{2, ""}, {2, "a/b"}, {4, "nobody"}},
	"settings webhook update": {{2, "ops"}, {4, "nobody https://a.example/"}},
	"cluster config check": {
		{2, ""},
		{2, "@nowhere"},
		{2, "@dir"},
		{2, "@empty"},
		{2, "@noise"},
		{2, "@big"},
		{2, "@yaml"},
		{2, "@config @config"},
		{2, "@config --set"},
		{2, "@config --set x"},
		{2, "@config --set colour.red=1"},
		{2, "@config --set node.id=A"},
		{2, "@config --set node.id=@long"},
	},
	"cluster config example": {{2, "x"}, {2, "--colour"}},
	"server": {
		{2, ""},
		{2, "x"},
		{2, "--config"},
		{2, "--config @nowhere"},
		{2, "--config @dir"},
		{2, "--config @noise"},
		{2, "--config @big"},
		{2, "--config @config --set x"},
		{2, "--config @config --set node.id=A"},
	},
	"dev": {
		{2, "x"},
		{2, "--colour"},
		{2, "--cut nice"},
		{2, "--cut lyon"},
		{2, "--cut lyon --heal lyon"},
		{2, "--kill-leader"},
		{2, "--kill-leader --heal lyon"},
		{2, "--base-port x"},
		{2, "--base-port 0"},
		{2, "--base-port 65535"},
		{2, "--dir @dirwithkeys"},
	},
	"version":    {{2, "x"}, {2, "--colour"}},
	"completion": {{2, ""}, {2, "tcsh"}, {2, "bash --colour"}},
	"help":       {{2, "nothing"}, {2, "instance nothing"}, {2, "--colour"}},

	"person block":   {{2, ""}, {2, "@long"}, {2, "ann bob"}},
	"person unblock": {{2, ""}, {2, "@long"}, {2, "ann bob"}},
	"person rename":  {{2, "ann"}, {2, "ann @long"}, {2, "ann x@"}},
	"person blocked": {{2, "ann"}},
}

// TestBadCalls: every verb refuses wrong input with the documented exit code, one
// line that says why and nothing on its output, and changes nothing.
func TestBadCalls(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	c.PutContract("load", 30)
	a, err := c.Client.CreateInstance(t.Context(), "load", "one", apiv1.Quantities{"primary": 3})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Client.Activate(t.Context(), a.Value.Key, apiv1.Quantities{"primary": 3}); err != nil {
		t.Fatal(err)
	}
	files := writeBadFiles(c, a.Value.Key)
	before := c.Contents()
	env := []string{"LICET_ENDPOINTS=" + strings.Join(c.Endpoints(), ","), "LICET_TOKEN_FILE=" + c.Path("token")}

	t.Run("every verb is tried", func(t *testing.T) {
		app := catalog.Program("").App(command.Streams{})
		tried := map[*cli.Command]bool{}
		for verb := range badCalls {
			verb, _, _ = strings.Cut(verb, " --")
			c, err := command.ResolveCommand(app, strings.Fields(verb)...)
			if err != nil {
				t.Errorf("licet %s is tried and is not there: %v", verb, err)
			}
			tried[c] = true
		}
		command.Walk(app.Commands, func(verb string, c *cli.Command) {
			if len(c.Subcommands) == 0 && !tried[c] {
				t.Errorf("licet %s is not tried", verb)
			}
		})
	})
	for verb, calls := range badCalls {
		t.Run(verb, func(t *testing.T) {
			for i, call := range calls {
				forms := []string{call.args, call.args + " -o json"}
				if i > 0 {
					forms = forms[:1] // one function writes all errors of a verb, in either form
				}
				for _, args := range forms {
					words := append(strings.Fields(verb), files.words(args)...)
					code, out, errs := RunHere(env, words...)
					shown := verb + " " + args
					for _, fault := range commandtest.AdviceFaults(catalog.Program(""), words, errs) {
						t.Errorf("%s: %s", shown, fault)
					}
					switch {
					case code != call.code:
						t.Errorf("%s: exit code %d instead of %d: %.300s", shown, code, call.code, errs)
					case out != "" && !strings.Contains(args, "--at "):
						t.Errorf("%s: an error, and the output has %.300q", shown, out)
					case !strings.HasPrefix(errs, "licet: ") && !strings.HasPrefix(errs, "{"):
						t.Errorf("%s: the error is %.300q", shown, errs)
					case len(errs) > 50_000 || strings.Contains(errs, "goroutine ") || strings.Contains(errs, Token):
						t.Errorf("%s: the error says too much: %.300s", shown, errs)
					}
				}
			}
		})
	}
	if after := c.Contents(); after != before {
		t.Errorf("the state has changed to\n%s\nfrom\n%s", after, before)
	}
}

// badFiles are the files that badCalls names.
type badFiles map[string]string

func writeBadFiles(c *Cluster, key string) badFiles {
	c.T.Helper()
	f := badFiles{
		"none": "", "long": strings.Repeat("x", 20_000), "nowhere": c.Path("no/where"), "public": c.Path("cluster.pub"),
		"config": c.Path("bordeaux.yaml"), "month": time.Now().UTC().Format("2006-01"),
	}
	write := func(name, text string) { f[name] = c.Write("bad-"+name, text) }
	yaml := ContractYAML("load", 2, 40)
	signed := strings.TrimSpace(c.Sign(ContractYAML("load", 1, 30)))
	write("empty", "")
	write("noise", "\xff\x00\xfe noise \x1b[31m\n")
	write("big", strings.Repeat("x", 3<<20))
	write("yaml", yaml)
	write("key", key+"\n")
	write("handle", "not-that-of-any-lease\n")
	write("pool", "name: design\ncontract: load\nsize: 1\nproducts: {cad: {}}\n")
	write("alteredkey", altered(key))
	write("signed", signed)
	write("altered", altered(signed))
	for _, dir := range []string{"dir", "dirwithkeys"} {
		f[dir] = c.Path(dir)
		if err := os.Mkdir(f[dir], 0o700); err != nil {
			c.T.Fatal(err)
		}
	}
	InitTLS(c.T, f["dirwithkeys"], "bordeaux")
	MustRun(c.T, "vendor", "keygen", "--dir", f["dirwithkeys"])
	f["foreignkey"], f["foreignpub"] = filepath.Join(f["dirwithkeys"], "vendor.key"), filepath.Join(f["dirwithkeys"], "vendor.pub")
	write("foreign", MustRun(c.T, "vendor", "sign", f["yaml"], "--key", f["foreignkey"]))
	c.On(c.Nodes[0], "cluster", "keys", "--out", f["public"])
	return f
}

// altered has another character in its signature.
func altered(document string) string {
	text := []byte(strings.TrimSpace(document))
	at := len(text) - 20
	if text[at] == 'A' {
		text[at] = 'B'
	} else {
		text[at] = 'A'
	}
	return string(text) + "\n"
}

// words are a call's arguments.
func (f badFiles) words(args string) []string {
	words := strings.Fields(args)
	for i, word := range words {
		words[i] = regexp.MustCompile(`@[a-z]+`).ReplaceAllStringFunc(word, func(name string) string { return f[name[1:]] })
	}
	return words
}
