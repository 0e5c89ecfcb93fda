package sales

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// seatHolder is a program that holds a seat through licet-seat, as the libraries do.
type seatHolder struct {
	t     *testing.T
	lines chan string
	// heard has all lines so far.
	heard []string
}

func startHolder(t *testing.T, request string) *seatHolder {
	t.Helper()
	keep := exec.CommandContext(t.Context(), SeatProgram(t), "keep", "1")
	keep.Env = []string{"HOME=" + t.TempDir()}
	in, err := keep.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := keep.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := keep.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = keep.Wait() })
	if _, err := io.WriteString(in, request+"\n"); err != nil {
		t.Fatal(err)
	}
	a := &seatHolder{t: t, lines: make(chan string, 1000)}
	go func() {
		defer close(a.lines)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			a.lines <- lines.Text()
		}
	}()
	return a
}

// await returns the next line that has all the parts.
func (a *seatHolder) await(parts ...string) string {
	a.t.Helper()
	ctx, cancel := context.WithTimeout(a.t.Context(), 3*Patience)
	defer cancel()
	for {
		select {
		case line, open := <-a.lines:
			if !open {
				a.t.Fatalf("licet-seat has ended before %q:\n%s", parts, strings.Join(a.heard, "\n"))
			}
			a.heard = append(a.heard, line)
			if !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) }) {
				return line
			}
		case <-ctx.Done():
			a.t.Fatalf("the application has not heard %q:\n%s", parts, strings.Join(a.heard, "\n"))
		}
	}
}

// webShop sends each request twice, through two nodes, as webhooks arrive.
type webShop struct {
	*Cluster
	nodes []*client.Client
}

func openWebShop(c *Cluster) *webShop {
	c.Fails(0, "token", "create", "shop", "--role", "operator", "--only", "shop", "--out", c.Path("shop.token"))
	token, err := os.ReadFile(c.Path("shop.token"))
	if err != nil {
		c.T.Fatal(err)
	}
	s := &webShop{Cluster: c}
	for _, endpoint := range c.Endpoints()[:2] {
		s.nodes = append(s.nodes,
			c.NewClient(client.Options{Endpoints: []string{endpoint}, Token: strings.TrimSpace(string(token))}))
	}
	return s
}

// sold is what a contract of the test says.
type sold struct {
	id, customer, expiry, more string
	revision, seats            int
}

func (x sold) yaml() string {
	edition := map[bool]string{true: "trial", false: "full"}[x.id == "trial"]
	return fmt.Sprintf("{id: %s, revision: %d, customer: %s, email: it@bolt.example, start: 2026-01-01, expiry: %s, %s"+
		"products: {cad: {model: floating, quantity: %d, values: {edition: %s}}}}",
		x.id, x.revision, x.customer, x.expiry, x.more, x.seats, edition)
}

func (s *webShop) order(x sold, existing bool) apiv1.CustomerSetup {
	s.T.Helper()
	order := apiv1.CustomerOrder{Document: s.Sign(x.yaml()), Existing: existing}
	var answers []apiv1.CustomerSetup
	for _, node := range s.nodes {
		a, err := node.AddCustomer(s.T.Context(), order)
		if err != nil {
			s.T.Fatalf("placing the order %+v: %v", x, err)
		}
		answers = append(answers, a.Value)
	}
	if !answers[1].Repeated || len(answers[0].Pools) != len(answers[1].Pools) {
		s.T.Fatalf("first %+v, then %+v", answers[0], answers[1])
	}
	return answers[1]
}

func (s *webShop) wantPool(x apiv1.CustomerSetup, size uint64) {
	s.T.Helper()
	if len(x.Pools) != 1 || x.Pools[0].Definition.Name != "trial" || x.Pools[0].Definition.Size != size {
		s.T.Fatalf("contract %s has the pools %+v", x.Contract, x.Pools)
	}
}

func (s *webShop) twice(send func(*client.Client) error) {
	s.T.Helper()
	for _, node := range s.nodes {
		if err := send(node); err != nil {
			s.T.Fatal(err)
		}
	}
}

// M1, M8 to M11, U3: this follows docs/hosting.md through one customer's year, while a program runs.
func TestYearOfACustomer(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:3]})
	shop, ctx := openWebShop(c), t.Context()

	trial := sold{id: "trial", revision: 1, customer: "Bolt", expiry: "2090-12-31", seats: 3, more: "trial_days: 30, "}
	first := shop.order(trial, false)
	administrator := []string{"--token-file", c.Write("bolt.token", first.Administrator.Token)}
	pool := "{name: trial, contract: trial, size: 3, shared: true, ttl_min: 10, products: {cad: {}}, restriction: {exclude_users: [intern]}}"
	c.Fails(0, append(administrator, "pool", "apply", "-f", c.Write("pool.yaml", pool))...)
	app := startHolder(t, "take\tproduct=cad\tuser=ann\tttl=10\tconnection="+first.ConnectionString)
	app.await("held", "trial=1", "value.edition=trial")

	bought := sold{id: "order-77", revision: 1, customer: "Bolt", expiry: "2090-12-31", seats: 5}
	shop.wantPool(shop.order(bought, true), 3+5)
	if line := app.await("held", "value.edition=full"); strings.Contains(line, "trial=1") {
		t.Errorf("after the purchase: %s", line)
	}
	// The test can't wait for 30 days.
	trial.revision, trial.expiry = 2, "2026-01-02"
	c.Fails(0, "contract", "apply", c.Write("trial.contract", c.Sign(trial.yaml())))

	shop.wantPool(shop.order(sold{id: "order-90", revision: 1, customer: "Bolt", expiry: "2095-12-31", seats: 2}, true), 7)
	c.Fails(3, append(administrator, "checkout", "cad", "--user", "intern", "--client", "ws")...)
	app.await("held", "contract_ends=2096-01-01") // the second purchase has room for the only program
	bought.revision, bought.expiry = 2, "2096-12-31"
	shop.wantPool(shop.order(bought, true), 7)
	app.await("held", "contract_ends=2097-01-01")
	if i := slices.IndexFunc(app.heard, func(line string) bool { return !strings.HasPrefix(line, "held") }); i >= 0 {
		t.Errorf("the paying customer's program has heard: %s", app.heard[i])
	}

	suspension := apiv1.CustomerSuspension{Contact: "billing@north.example"}
	shop.twice(func(n *client.Client) error { return ErrorOf(n.SuspendCustomer(ctx, first.Customer, suspension)) })
	app.await("notice", "save your work", "billing@north.example")
	app.await("lost", "code=customer_suspended", "billing@north.example")
	c.Fails(3, append(administrator, "customer", "resume", "Bolt")...)
	shop.twice(func(n *client.Client) error { return ErrorOf(n.ResumeCustomer(ctx, first.Customer)) })
	app.await("held", "value.edition=full")

	said := c.Fails(0, "customer", "update", "Bolt", "--name", "Bolt Group")
	if !strings.Contains(said, "Bolt -> Bolt Group") {
		t.Errorf("customer update printed %q, want the old and the new name", said)
	}
	bought.revision, bought.customer, bought.expiry = 3, "Bolt Group", "2097-12-31"
	shop.wantPool(shop.order(bought, true), 7)
	app.await("held", "contract_ends=2098-01-01")

	leave(c, "Bolt Group")
	app.await("lost")
	if late := shop.order(bought, true); late.State != apiv1.CustomerRemoved {
		t.Errorf("a late webhook gets %+v", late)
	}
	list := c.Fails(0, "customer", "list") + c.Fails(0, "pool", "list")
	if strings.Contains(list, "Bolt") || strings.Contains(list, "trial") {
		t.Errorf("after the removal:\n%s", list)
	}
}

func leave(c *Cluster, customer string) {
	c.T.Helper()
	var export apiv1.CustomerExport
	text := c.Fails(0, "customer", "export", customer)
	if err := json.Unmarshal([]byte(text), &export); err != nil || len(export.Contracts) != 3 || len(export.Leases) != 1 {
		c.T.Errorf("the export is %s: %v", text, err)
	}
	for _, x := range [][]string{{"Would remove", "--dry-run"}, {"Removed"}} {
		said := c.Fails(0, append([]string{"customer", "remove", customer}, x[1:]...)...)
		if !strings.Contains(said, x[0]+" customer "+customer+" (pool trial, 2 tokens)") || !strings.Contains(said, "What remains") {
			c.T.Errorf("customer remove printed %q, want %q with the pool and tokens, and what remains", said, x[0])
		}
	}
}
