package admin

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/cmd/licet/offline/signing"
	"github.com/licet/licet/fsm/signed"
)

// A node of 0.7.0 lists the contracts of all customers, and the sale must start only from the buyer's.
func TestSaleOnEarlierNode(t *testing.T) {
	t.Chdir(t.TempDir())
	run := commandtest.CommandRunner(Customer, signing.Vendor)
	_, pem := run.KeyPair(t)
	public, err := signed.ParsePublicKey([]byte(pem))
	if err != nil {
		t.Fatal(err)
	}
	key := fmt.Sprintf(`[{"id":%q,"pem":%q}]`, signed.KeyID(public), pem)
	contract := func(id, customer string) string {
		return fmt.Sprintf(`{"id":%q,"customer":%q,"products":{"cad":{"quantity":1}}}`, id, customer)
	}
	first, second := contract("a", "ann@example.com"), contract("b", "ann@example.com")
	node := httptest.NewServer(commandtest.JSONHandler(map[string]string{
		"/v1/keys":        `{"vendor_keys":` + key + `,"signing_keys":` + key + `}`,
		"/v1/contracts":   `{"contracts":[` + first + "," + second + `]}`,
		"/v1/contracts/a": first,
		"/v1/contracts/b": second,
	}))
	defer node.Close()

	for buyer, want := range map[string]string{
		"Ann@example.com": "has several contracts",
		"bob@example.com": "give either --expires",
	} {
		got := run(t, commandtest.EnvironFor(node), "customer", "add", buyer, "--product=cad", "--key=pair/vendor.key")
		if got.Code == command.ExitOK || !strings.Contains(got.Err, want) {
			t.Errorf("%s: got %+v, want %q", buyer, got, want)
		}
	}
}
