package people

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// R4
func TestForget(t *testing.T) {
	t.Parallel()
	const zoe, part = "zoe.quistgaard@acme.example", "quistgaard"
	c := StartCluster(t, Setup{Set: map[string]string{"log.level": "debug"}})
	old := filepath.Join(t.TempDir(), "old.backup")
	do := func(line string, wants ...string) string {
		t.Helper()
		out := c.On(c.Leader(), strings.Fields(strings.ReplaceAll(line, "ZOE", zoe))...)
		for _, want := range wants {
			if !strings.Contains(out, want) {
				t.Errorf("%s: no %q in %s", line, want, out)
			}
		}
		return out
	}
	do("contract apply " + c.Write("many.contract",
		c.Sign(ContractYAML("many", 1, 5)+"products:\n  cad: {model: floating, quantity: 5}\n")))
	err := ServePool(c.Client, apiv1.PoolDefinition{
		Name: "design", Size: 2, Note: "Ask " + zoe + ".",
		Restriction: &apiv1.Restriction{IncludeEmails: []string{zoe, "bob@acme.example"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"instance create many portal --allocate primary=2", "account create 1 ZOE --area primary", "account block 1 ZOE",
		"token create desk --role client --pools design --user ZOE", "settings set operator_address=ZOE",
		"checkout design cad --user ZOE --client quistgaard-laptop", "checkout design cad --user bob@acme.example --client ws",
		"cluster backup " + old, "lease revoke 1",
	} {
		do(line)
	}
	if _, err := c.Client.TestNotice(t.Context(), apiv1.NoticeTest{Address: zoe}); err != nil {
		t.Fatal(err)
	}
	file := do("person show ZOE", `"kind":"account"`, `"kind":"token"`, `"kind":"pool"`, `"kind":"notice"`,
		`"kind":"revoke"`, "quistgaard-laptop")
	if strings.Contains(file, "bob@") || !json.Valid([]byte(file)) {
		t.Errorf("not to be handed over: %s", file)
	}
	Eventually(t, "the mail was tried", func() error {
		if !strings.Contains(do("settings notification deliveries"), "dead") {
			return errors.New("it waits")
		}
		return nil
	})
	c.Settled()
	away := c.Follower()
	away.Stop()
	if files := FilesWith(t, away.DataDir(), part); len(files) < 2 {
		t.Fatalf("the search finds the name only in %v", files)
	}

	do("person forget ZOE", "disks cleared", "TAKEN BY")
	away.Start()
	c.WaitReady(away)
	do("cluster backup " + c.Path("new.backup"))
	do("audit export --out " + c.Path("export.jsonl"))
	c.Forgotten(part)
	do("audit verify --file "+c.Path("export.jsonl")+" --public-key "+c.Path("cluster.pem"), "whole")

	// An older backup does not bring the name back, and reports go on with its other seats.
	do("cluster restore " + old + " --into " + c.Leader().MustStatus().Cluster)
	Eventually(t, "the report has the restored seat", func() error {
		if out := do("report idle --all -o json", "a backup was restored"); !strings.Contains(out, "bob@") {
			return errors.New(out)
		}
		return nil
	})
	c.Kill(c.Nodes...)
	for _, n := range c.Nodes {
		n.Start()
	}
	c.WaitReady(c.Nodes...)
	c.Forgotten(part)
}

// R4, M1: also on a node that was away, and in a restored backup.
func TestForgetForOneCustomer(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	do := func(line string) string { return c.On(c.Leader(), strings.Fields(line)...) }
	tokens := map[string]string{}
	for i, customer := range []string{"rose", "tulip"} {
		contract := strings.Replace(ContractYAML(customer, 1, 5), "ACME SARL", customer, 1) +
			"products:\n  cad: {model: floating, quantity: 5}\n"
		do("contract apply " + c.Write("own.contract", c.Sign(contract)))
		_, err := c.Client.CreatePool(t.Context(), apiv1.PoolDefinition{
			Name: customer, Contract: customer, Size: 2, Products: map[string]apiv1.PoolProduct{"cad": {}},
		})
		made, refused := c.Client.CreateToken(t.Context(),
			apiv1.TokenCreation{Name: "admin", Role: "site-operator", Customer: customer})
		if err := errors.Join(err, refused); err != nil {
			t.Fatal(err)
		}
		tokens[customer] = c.Write(customer+".token", made.Value.Token)
		do("pool activate " + customer)
		do(fmt.Sprintf("checkout %s cad --user jdoe --client %[1]s-laptop", customer))
		do(fmt.Sprintf("instance create %s portal --allocate primary=2", customer))
		do(fmt.Sprintf("account create %d jdoe --area primary", i+1))
	}
	old := filepath.Join(t.TempDir(), "old.backup")
	do("cluster backup " + old)
	do("lease revoke 1")
	do("lease revoke 2")
	if refused := c.Fails(3, "person", "forget", "jdoe"); !strings.Contains(refused, "rose, tulip") {
		t.Errorf("got %q without a customer, want rose and tulip", refused)
	}
	all, one := do("person forget jdoe --dry-run --everywhere"), do("person forget jdoe --dry-run --customer rose")
	if !strings.Contains(all, "rose, tulip") || strings.Contains(one, "tulip") {
		t.Errorf("got %q for all customers and %q for one; want rose and tulip, and then no tulip", all, one)
	}
	c.Settled()
	away := c.Follower()
	away.Stop()
	code, out, errs := RunLicet(t,
		[]string{"LICET_ENDPOINTS=" + c.Leader().URL(), "LICET_TOKEN_FILE=" + tokens["rose"]}, "person",
		"forget", "jdoe")
	if code != 0 || !strings.Contains(out, "rose-laptop") || strings.Contains(out, "tulip") ||
		strings.Contains(out, c.Leader().ID) {
		t.Errorf("got exit %d, output %q and errors %q; want rose-laptop, without tulip or the leader's id",
			code, out, errs)
	}
	away.Start()
	c.WaitReady(away)
	c.Forgotten("rose-laptop")
	do("cluster restore " + old + " --into " + c.Leader().MustStatus().Cluster)
	c.Forgotten("rose-laptop")
	if strings.Contains(do("account list 1"), "jdoe") || !strings.Contains(do("account list 2"), "jdoe") {
		t.Error("the backup has brought back the wrong accounts")
	}
	for _, n := range c.Nodes {
		file := c.On(n, "person", "show", "jdoe", "--customer", "tulip")
		if !strings.Contains(file, `"kind":"checkout"`) || strings.Contains(file, "forgotten") {
			t.Errorf("person show on %s printed %q, want the checkout of tulip's jdoe, who is not forgotten",
				n.ID, file)
		}
	}
}

func TestEventsEndWithTheirToken(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	made, err := c.Client.CreateToken(t.Context(), apiv1.TokenCreation{Name: "reader", Role: apiv1.AccessRoleAuditor})
	if err != nil {
		t.Fatal(err)
	}
	r, _ := http.NewRequestWithContext(t.Context(), "GET", c.Nodes[0].URL()+"/v1/events", nil)
	r.Header.Set("Authorization", "Bearer "+made.Value.Token)
	stream, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Body.Close()
	c.On(c.Nodes[0], "token", "revoke", "1")
	text, err := io.ReadAll(stream.Body)
	if err != nil || stream.StatusCode != http.StatusOK || bytes.Contains(text, []byte("revoke_token")) {
		t.Errorf("stream of a revoked token: error %v, body %q; want status 200 and an end before revoke_token",
			err, text)
	}
}
