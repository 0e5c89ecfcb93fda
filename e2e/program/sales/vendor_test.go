package sales

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// editorYAML is a contract with seats, for a cluster if a key is named.
func editorYAML(id string, revision, seats int, clusterKey string) string {
	yaml := ContractYAML(id, revision, 5) + fmt.Sprintf("products:\n  editor: {model: floating, quantity: %d}\n", seats)
	if clusterKey != "" {
		yaml += "cluster_key: " + clusterKey + "\n"
	}
	return yaml
}

// TestVendorsProgram: C6: a program that knows its vendor's key runs on seats of that vendor's contract, through
// failures and rotations. It does not run on what a customer signs with a key of his own, nor at a server that says yes
// to everything.
func TestVendorsProgram(t *testing.T) {
	t.Parallel()
	own := t.TempDir()
	MustRun(t, "vendor", "keygen", "--dir", own)
	c := StartCluster(t, Setup{Set: map[string]string{"cluster.vendor_keys": "[vendor.pub, " + own + "/vendor.pub]"}})
	vendor, err := os.ReadFile(c.Path("vendor.pub"))
	if err != nil {
		t.Fatal(err)
	}
	program := c.NewClient(client.Options{Endpoints: c.Endpoints(), VendorKeys: vendor})
	ask := apiv1.Checkout{Pool: "desk", Product: "editor", User: "ann", Client: "ws-1", TTL: 30}
	taken := func(what string) {
		t.Helper()
		a, err := program.Checkout(t.Context(), ask)
		if err == nil {
			_, err = program.Renew(t.Context(), a.Value.Lease.ID, a.Value.Lease.Handle, 0)
		}
		if err == nil {
			_, err = program.Return(t.Context(), a.Value.Lease.ID, a.Value.Lease.Handle)
		}
		if err != nil {
			t.Fatalf("%s: checking a seat out and in: %v", what, err)
		}
	}
	refused := func(what string) {
		t.Helper()
		if _, err := program.Checkout(t.Context(), ask); client.CodeOf(err) != client.CodeUnproven {
			t.Errorf("%s: got error %v, want the code %s", what, err, client.CodeUnproven)
		}
		if left := c.Open("desk"); len(left.Leases) > 0 {
			t.Errorf("%s: a seat was not given back: %s", what, left)
		}
	}
	put := func(document string) {
		t.Helper()
		if _, err := c.Client.PutContract(t.Context(), document); err != nil {
			t.Fatal(err)
		}
	}

	put(c.Sign(editorYAML("acme", 1, 2, "")))
	c.Fails(0, "pool", "create", "desk", "--contract", "acme", "--size", "1", "--product", "editor")
	refused("a contract for any cluster")

	// The customer sends what `licet cluster keys` prints, and the vendor signs the contract for it.
	key := regexp.MustCompile(`cluster_key: (\S+)`).FindStringSubmatch(c.Fails(0, "cluster", "keys"))
	if key == nil {
		t.Fatal("`licet cluster keys` prints no key for the vendor")
	}
	put(c.Sign(editorYAML("acme", 1, 2, key[1])))
	taken("the vendor's contract")

	// With a vendor key of his own, the customer signs a thousand seats.
	forged := MustRun(t, "vendor", "sign",
		c.Write("forged.yaml", editorYAML("pirate", 1, 1000, strings.TrimSpace(key[1]))), "--key", own+"/vendor.key")
	put(forged)
	c.Fails(0, "pool", "create", "free", "--contract", "pirate", "--size", "1000", "--product", "editor")
	taken("the vendor's contract, beside the customer's")
	ask.Pool = "free"
	refused("the customer's contract")

	ask.Pool = "desk"

	seat, err := program.Hold(t.Context(), ask)
	if err != nil {
		t.Fatal(err)
	}
	c.Fails(0, "cluster", "signing-key", "rotate")
	leader := c.Leader()
	leader.Kill()
	Eventually(t, "the seat was renewed with the new key, by the nodes that are left", func() error {
		x, err := program.Lease(t.Context(), seat.Lease().ID)
		if err == nil && x.Value.Renewals == 0 {
			err = errors.New("it was not renewed")
		}
		return err
	})
	if err := seat.Close(); err != nil || !strings.Contains(fmt.Sprint(seat.Err()), "released") {
		t.Errorf("Close = %v and Err = %v, want nil and a released seat", err, seat.Err())
	}

	// Thirty lines that say yes to everything.
	fake := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if strings.HasSuffix(r.URL.Path, "/return") {
			_, _ = fmt.Fprint(w, `{"lease":1,"already":false}`)
			return
		}
		_, _ = fmt.Fprintf(w,
			`{"lease":{"id":1,"pool":"free","product":"editor","user":"ann","client":"ws-1","count":1,"ttl":300,"since":%q,"ends":%[1]q,"handle":"h","borrow":false,"lingering":false,"renewals":0}}`,
			time.Now().UTC().Format(time.RFC3339))
	}))
	defer fake.Close()
	gullible, careful := client.Options{Endpoints: []string{fake.URL}}, client.Options{
		Endpoints: []string{fake.URL}, VendorKeys: vendor, Timeout: time.Second,
	}
	if _, err := c.NewClient(gullible).Checkout(t.Context(), ask); err != nil {
		t.Errorf("the fake server does not even fool a program without the vendor's key: %v", err)
	}
	if _, err := c.NewClient(careful).Checkout(t.Context(), ask); client.CodeOf(err) != client.CodeUnproven {
		t.Errorf("a fake server: %v", err)
	}
}
