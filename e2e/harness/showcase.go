package harness

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/catalog"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/e2e/company"
)

// The names in a showcase that are hard to fit into a table. Each Japanese character takes two columns.
const (
	JapaneseName = "山田太郎"
	LongName     = "maximiliane.featherstonehaugh-cholmondeley@labs.acme.example"
)

// ReadingCommands are command lines that only read, with at least one for each such command of licet. They run in a
// Showcase, which fills in the variables.
//
//nolint:dupword // a command is followed by the same one with flags
var ReadingCommands = lines(`
	status
	status --all
	doctor
	version
	help
	completion bash
	explain cad --user $USER
	explain solver-bordeaux solver --user $JAPANESE
	lease list
	lease list --pool studio
	lease list --user nobody
	lease show $LEASE
	lease mine --token-file $DIR/personal.token
	lease project list studio
	queue list
	queue list mesh
	queue show $TICKET
	queue wait $TICKET --for 0s
	denials
	denials --summary
	contract list
	contract list --ending 90
	contract show alpha
	contract show studio-2026
	contract contact alpha
	contract request list
	contract request show 1
	contract quota list alpha
	contract quota list beta
	contract vendor list
	contract vendor key list
	pool list
	pool show solver-bordeaux
	pool show studio
	pool show rigs
	pool show cae.stress
	pool seat list rigs
	pool example
	pool from-flexnet $DIR/cad.opt --name cad --contract beta --size 10
	group list
	group show design
	instance list
	instance show portal-lyon
	instance key portal-lyon
	account list portal-lyon
	account show portal-lyon $LONG
	account totals portal-lyon
	account totals --contract alpha
	account export portal-lyon
	account dormant list portal-lyon --days 7
	person blocked
	person show $USER
	person show $JAPANESE
	report usage
	report usage --pool cad-lyon --by day
	report seat-hours
	report seat-hours --by group
	report seat-hours --by cost-centre
	report week --product cad
	report idle
	report idle --all
	report forecast
	report sessions --product cad
	report named-users
	report what-if --pool cad-lyon
	report recommend
	report recommend --details
	report billing alpha
	report logs $DIR/lmgrd.log
	audit list
	audit list --changes
	audit show 5
	audit verify --dir $DIR/bordeaux
	diff -f $DIR/config
	vendor verify $DIR/contracts/studio.contract --public-key $DIR/vendor.pub
	vendor list $DIR/contracts
	customer list
	customer show ann@example.com
	customer export ann@example.com
	verify $DIR/portal.key --public-key $DIR/cluster.pub
	cluster members
	cluster alive
	cluster ready
	cluster keys
	cluster signing-key show
	cluster gossip-key show
	cluster config check $DIR/lyon.yaml
	cluster config example
	cluster tls check $DIR/lyon.pem --authority $DIR/ca.pem
	cluster debug backup $DIR/licet.backup
	cluster debug data $DIR/stopped
	token list
	token show auditors
	token self
	settings show
	settings price list
	settings webhook list
	settings notification list
	settings notification deliveries`)

// showcaseSetup adds what a simulated company lacks. Nothing that it creates ends while a test runs.
var showcaseSetup = lines(`
	vendor sign $DIR/studio.yaml --key $DIR/vendor.key --out $DIR/contracts/studio.contract
	contract apply $DIR/contracts/studio.contract
	contract quota set alpha lyon --area staff=70
	pool create studio --contract studio-2026
	pool create rigs --resources rig-a,rig-b,rig-c
	pool seat disable rigs rig-c --reason broken
	checkout studio studio-team --project bridge --user $JAPANESE --client ws-1 --ttl 12h
	checkout studio studio-team --project bridge --user $LONG --client ws-2 --ttl 12h
	checkout rigs --user $JAPANESE --client ws-1 --ttl 12h
	group add design $JAPANESE $LONG
	account create portal-lyon $JAPANESE $LONG --area staff
	person block eve@acme.example
	person block $LONG --after 2098-12-31
	customer add ann@example.com --product sketch --expires 2098-12-31 --key $DIR/vendor.key --connection $DIR/ann.licet
	token create personal --role client --pools * --user $JAPANESE --out $DIR/personal.token
	settings webhook create chat $HOOK --kinds seats_denied
	settings webhook test chat
	instance key portal-lyon --out $DIR/portal.key
	cluster keys --out $DIR/cluster.pub
	cluster backup $DIR/licet.backup
	export $DIR/config
	pool update rigs --note changed-since-the-export`)

var showcaseFiles = map[string]string{
	"studio.yaml": ContractYAML("studio-2026", 1, 5) +
		"products:\n  studio-team: {model: team, quantity: 1}\n  studio-mono: {model: mono, quantity: 2}\n",
	"cad.opt": "GROUP designers carol dave\nINCLUDE cad GROUP designers\nRESERVE 2 cad USER carol\n",
	"lmgrd.log": ` 6:00:00 (lmgrd) TIMESTAMP 3/2/2026
 9:00:00 (ansyslmd) OUT: "solver" ann@ws-17
10:00:00 (ansyslmd) DENIED: "solver" cho@ws-19  (Licensed number of users already reached. (-4,342))
16:00:00 (ansyslmd) IN: "solver" ann@ws-17
`,
}

func lines(text string) []string { return strings.Split(strings.TrimSpace(text), "\n\t") }

// Showcase is a cluster with some of everything that licet can show, in which nobody is working.
type Showcase struct {
	*Cluster
	variables map[string]string
}

// StartShowcase starts three nodes with five weeks of a company's history, and adds the rest with commands. The
// nodes advertise the HTTP addresses that advertise returns, such as (*Node).URL.
func StartShowcase(t *testing.T, advertise func(*Node) string) *Showcase {
	t.Helper()
	hook := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(hook.Close)
	hookCA := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: hook.Certificate().Raw})

	const day = 24 * time.Hour
	c, now := StartCluster(t, Setup{}), time.Now()
	c.Fill(company.Options{
		Size: company.Small, From: now.Add(-35 * day), Until: now, Busy: true, Model: true, Watched: day, Direct: true,
	})
	if err := os.CopyFS(c.Path("stopped"), os.DirFS(c.Nodes[0].DataDir())); err != nil {
		t.Fatal(err)
	}
	for _, n := range c.Nodes {
		set := map[string]string{"http.advertise": advertise(n), "webhooks.ca": c.Write("hook.pem", string(hookCA))}
		c.Write(n.ID+".yaml", n.Config(set))
	}
	c.StartAll()

	leases, tickets := c.Open("cad-lyon").Leases, c.Open("solver-bordeaux").Tickets
	s := &Showcase{Cluster: c, variables: map[string]string{
		"DIR": c.Dir, "USER": "user-60@acme.example", "JAPANESE": JapaneseName, "LONG": LongName, "HOOK": hook.URL,
		"LEASE": fmt.Sprint(leases[0].ID), "TICKET": fmt.Sprint(tickets[len(tickets)-1].ID),
	}}

	if err := os.Mkdir(c.Path("contracts"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range showcaseFiles {
		c.Write(name, text)
	}
	for _, line := range showcaseSetup {
		if code, out, errs := RunHere(c.OperatorEnv(), s.Args(line)...); code != 0 {
			t.Fatalf("licet %s: exit code %d\n%s%s", line, code, out, errs)
		}
	}
	c.Settled()
	return s
}

// Args returns the arguments of a command line, with its variables filled in.
func (s *Showcase) Args(line string) []string {
	args := strings.Fields(line)
	for i, arg := range args {
		args[i] = os.Expand(arg, func(name string) string { return s.variables[name] })
	}
	return args
}

// OperatorEnv is the environment in which licet's commands reach the cluster as its operator.
func (c *Cluster) OperatorEnv() []string {
	return []string{"LICET_ENDPOINTS=" + strings.Join(c.Endpoints(), ","), "LICET_TOKEN_FILE=" + c.Path("token")}
}

// CommandOf returns the name and the definition of the command that a command line calls.
func CommandOf(line string) (name string, c *cli.Command) {
	command.Walk(Catalog(), func(path string, found *cli.Command) {
		if strings.HasPrefix(line+" ", path+" ") {
			name, c = path, found
		}
	})
	return name, c
}

// Catalog returns licet's commands, which the caller must not change.
var Catalog = sync.OnceValue(func() []*cli.Command { return catalog.Program("").App(command.Streams{}).Commands })
