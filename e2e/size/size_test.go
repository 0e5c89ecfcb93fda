//go:build suites

package size

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/e2e/company"
	. "github.com/licet/licet/e2e/harness"
)

// sized is a node with the usual company, or a multiple of it.
type sized struct {
	*Cluster
	times  int
	filled time.Time
}

// newSized plays three days of a company, and adds a contract with room for whatever is tried.
func newSized(t *testing.T, times int) sized {
	c := sized{
		Cluster: StartCluster(t,
			Setup{
				Nodes: Sites[:1], Set: map[string]string{
					"raft.snapshot_threshold": "1000", "raft.snapshot_interval": "2s",
				},
			}), times: times, filled: time.Now(),
	}
	size := company.Large
	size.People, size.Pools = size.People*times, size.Pools*times
	c.Fill(company.Options{Size: size, From: c.filled.AddDate(0, 0, -3), Until: c.filled, Busy: true})
	c.StartAll()
	c.licet("contract apply " +
		c.Write("many.contract",
			c.Sign(ContractYAML("many", 1, 1_000_000)+
				"products:\n  cad: {model: floating, quantity: 100000}\n  team: {model: team, quantity: 100000}\n")))
	for _, pool := range []string{"pool-3", "pool-4"} {
		c.licet("pool create --contract many --size 20000 --product cad --product team " + pool)
	}
	for i := range 10 {
		c.licet(fmt.Sprint("checkout pool-3 team --project atlas --ttl 3600 --client ws --user member-", i))
	}
	var list, group strings.Builder
	for i := range 5100 * times {
		fmt.Fprintf(&list, "user-%d@acme.example,primary\n", i)
		fmt.Fprintf(&group, "GROUP all u%d\n", i)
	}
	c.Write("all.opt", group.String()+"INCLUDE cad GROUP all\n")
	c.licet("instance create many portal --allocate primary=1000000")
	c.licet("account import 4 " + c.Write("all.csv", "name,area\n"+list.String()))
	c.licet("account block 4 user-1@acme.example")
	c.awaitIndex()
	return c
}

func (c sized) awaitIndex() {
	Eventually(c.T, "the trail is indexed", func() error {
		if a, err := c.Client.Audit(c.T.Context(), client.AuditPage{RequestID: "unknown"}); err != nil ||
			a.Value.Previous != 0 {
			return fmt.Errorf("not yet: %w", err)
		}
		return nil
	})
}

func (c sized) licet(line string) string { return c.On(c.Nodes[0], strings.Fields(line)...) }

func (c sized) ago(d time.Duration) string { return c.filled.Add(-d).UTC().Format(time.RFC3339) }

// request fails if the answer says that more rows were read than the most.
func (c sized) request(method, path, body string, most int) {
	r := MustAsk(c.T, method, c.Nodes[0].URL()+path, body)
	read := 0
	if m := rowsRead.FindStringSubmatch(r.Body[max(0, len(r.Body)-200):]); m != nil {
		read, _ = strconv.Atoi(m[1])
	}
	if r.Status >= 300 || read > most || most > 0 && read == 0 {
		c.T.Fatalf("%s: %d rows were read, at most %d may be: %.300s", path, read, most, r)
	}
}

var rowsRead = regexp.MustCompile(`"(?:rows|searched)":(\d+)`)

// command is a run of licet on another machine, which takes no processor from the node.
func (c sized) command(line string) *exec.Cmd {
	command := exec.Command("nice", append([]string{"-n", "19", Program}, strings.Fields(line)...)...)
	command.Env = append(CleanEnvironment(), "LICET_ENDPOINTS="+c.Nodes[0].URL(), "LICET_TOKEN="+Token)
	return command
}

const scimUsers = "/scim/v2/instances/4/primary/Users"

var questions = []struct {
	name string
	ask  func(c sized)
}{
	{"`report usage` of one pool's last hour", func(c sized) {
		c.request("GET", "/v1/reports/usage?by=hour&pool=cad-lyon&from="+c.ago(time.Hour), "", 0)
	}},
	{"`audit export` of five minutes", func(c sized) { c.licet("audit export --from " + c.ago(5*time.Minute)) }},
	{"an old request id", func(c sized) { c.request("GET", "/v1/audit?request_id=setup-20", "", 3000) }},
	{"an unknown request id", func(c sized) { c.request("GET", "/v1/audit?request_id=unknown", "", 2000) }},
	{"a FlexNet file with a group of everybody", func(c sized) {
		_, _, errs := RunLicet(c.T, nil, "pool", "from-flexnet", c.Path("all.opt"), "--name", "all", "--contract",
			"many", "--size", "9", "--domain", "acme.example")
		if !strings.Contains(errs, "1000") {
			c.T.Fatalf("got the error %q, want it to mention 1000", errs)
		}
	}},
	{"SCIM: create beside a blocked account", func(c sized) {
		c.request("POST", scimUsers,
			fmt.Sprintf(`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"new-%d","emails":[{"value":"new@acme.example"}]}`,
				time.Now().UnixNano()), 0)
	}},
	{"SCIM: filter by e-mail", func(c sized) {
		c.request("GET", scimUsers+"?filter="+url.QueryEscape(`emails.value eq "new@acme.example"`), "", 0)
	}},
	{"SCIM: one page", func(c sized) { c.request("GET", fmt.Sprint(scimUsers, "?startIndex=", 4000*c.times), "", 0) }},
	{"leases of a user", func(c sized) { c.request("GET", "/v1/leases?user=user-4000@acme.example", "", 0) }},
	{"leases of a project", func(c sized) { c.request("GET", "/v1/leases?project=atlas", "", 0) }},
	{"leases of a pool", func(c sized) { c.request("GET", "/v1/leases?pool=mesh-bordeaux&limit=10", "", 0) }},
}

// TestSizeTenfold prints times, and fails on counts alone.
func TestSizeTenfold(t *testing.T) {
	usual, large := newSized(t, 1), newSized(t, 10)
	fmt.Println("| question | usual | ten times | ratio |\n| --- | --- | --- | --- |")
	for _, q := range questions {
		var ms [2][]float64
		for range 11 {
			for i, c := range []sized{usual, large} {
				began := time.Now()
				q.ask(c)
				ms[i] = append(ms[i], time.Since(began).Seconds()*1000)
				slices.Sort(ms[i])
			}
		}
		fmt.Printf("| %s | %.1f ms | %.1f ms | %.1f |\n", q.name, ms[0][5], ms[1][5], ms[1][5]/ms[0][5])
	}
	large.besideLongWork()
	large.wholeSite()
}

// peak is the most memory that the node has had since the last call, in MiB.
func (c sized) peak() int { return peakOf(c.Nodes[0]) }

func peakOf(n *Node) int {
	dir := fmt.Sprint("/proc/", n.Cmd.Process.Pid)
	status, err := os.ReadFile(dir + "/status")
	if err = errors.Join(err, os.WriteFile(dir+"/clear_refs", []byte("5"), 0o600)); err != nil {
		n.Cluster.T.Fatal(err)
	}
	kib, _ := strconv.Atoi(string(regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)[1]))
	return kib >> 10
}

// besideLongWork times 100 checkouts a second, each from when it was due.
func (c sized) besideLongWork() {
	var over atomic.Bool
	var work, asks sync.WaitGroup
	for _, line := range []string{
		"report usage", "audit export --from " + c.ago(48*time.Hour), "cluster backup " + c.Path("size.backup"),
	} {
		work.Go(func() {
			for !over.Load() {
				if err := c.command(line).Run(); err != nil {
					c.T.Errorf("running %s: %v", line, err)
					return
				}
			}
		})
	}
	took, began := make([]time.Duration, 3000), time.Now()
	for i := range took {
		due := began.Add(time.Duration(i) * 10 * time.Millisecond)
		<-time.After(time.Until(due))
		asks.Go(func() {
			_, err := c.Client.Checkout(c.T.Context(),
				apiv1.Checkout{Pool: "pool-3", Product: "cad", User: "ann", Client: "ws"})
			if err != nil {
				c.T.Error(err)
			}
			took[i] = time.Since(due)
		})
	}
	asks.Wait()
	over.Store(true)
	work.Wait()
	slices.Sort(took)
	fmt.Printf("checkouts beside reports, exports, backups and snapshots: median %s, p99 %s\n", took[1500], took[2970])
}

// wholeSite has 10,000 applications start within five seconds, each with a client of its own and default settings.
func (c sized) wholeSite() {
	made, err := c.Client.CreateToken(c.T.Context(), apiv1.TokenCreation{
		Name: "site", Role: apiv1.AccessRoleClient, Pools: []string{"pool-4"},
	})
	if err != nil {
		c.T.Fatal(err)
	}
	var all sync.WaitGroup
	var first sync.Once
	began := time.Now()
	for i := range 10_000 {
		<-time.After(time.Until(began.Add(time.Duration(i) * 500 * time.Microsecond)))
		all.Go(func() {
			own, err := client.New(client.Options{Endpoints: c.Endpoints(), Token: made.Value.Token})
			if err == nil {
				_, err = own.Checkout(c.T.Context(), apiv1.Checkout{
					Pool: "pool-4", Product: "cad", User: fmt.Sprint("user-", i), Client: "ws",
				})
			}
			if err != nil {
				first.Do(func() { c.T.Error(err) })
			}
		})
	}
	c.licet("status")
	all.Wait()
	fmt.Printf("10,000 applications behind one address have their seats after %.1f s\n", time.Since(began).Seconds())
}
