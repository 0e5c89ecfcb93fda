package seats_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func featureName(i int) string { return fmt.Sprintf("Layout_Suite_Option_%04d", i) }

func orderName(i int) string { return fmt.Sprintf("PO-2026-%06d", i) }

// featureOrder loads a revision of a contract for count features.
func featureOrder(t TB, order int, revision uint64, first, count int) *fsmpb.Body {
	c := SeatContract(orderName(order), map[string]signed.Product{})
	c.Revision = revision
	for i := range count {
		c.Products[featureName(first+i)] = signed.Product{Model: signed.Floating, Quantity: 10 + revision}
	}
	body := ContractBody(MustSign(t, c, VendorKey))
	body.GetPutContract().Waits = true
	return body
}

func featurePool(orders, features int) *fsmpb.Pool {
	p := &fsmpb.Pool{Name: "tools", Contract: orderName(0), Size: 10}
	for i := 1; i < orders; i++ {
		p.MoreContracts = append(p.MoreContracts, orderName(i))
	}
	for i := range features {
		p.Products = append(p.Products, &fsmpb.PoolProduct{Name: featureName(i)})
	}
	return p
}

func wantLimitError(t *testing.T, refusal *fsmpb.Refusal, detail, next string) {
	t.Helper()
	got := refusals.Detail(refusal) + " " + refusals.Next(refusal)
	if !strings.HasPrefix(got, refusals.ExceedsLimit) || !strings.Contains(got, detail) ||
		!strings.Contains(got, next) {
		t.Errorf("the error is %q, want a limit with %q and %q", got, detail, next)
	}
}

func limitUse(r *Replica, what string) string {
	for _, x := range r.State.View().LimitUses() {
		if x.What == what {
			return fmt.Sprintf("%s %d/%d", x.Fullest, x.Used, x.Max)
		}
	}
	return ""
}

// C1, U1: the earlier limits and their refusals hold until the upgrade is finalised.
func TestLimitsRiseWithTheRules(t *testing.T) {
	t.Parallel()
	r := NewReplica(t)
	r.SetRules(rules.Revision8)
	r.Must(featureOrder(t, 0, 1, 0, 1000))
	for i := 1; i < 17; i++ {
		r.Must(featureOrder(t, i, 1, 0, 1))
	}
	r.Must(PoolBody(featurePool(16, 256), true))

	invalid, malformed := refusals.New(refusals.Invalid), refusals.New(refusals.DocumentInvalid, "reason", "malformed")
	cases := []struct {
		body   *fsmpb.Body
		want   *fsmpb.Refusal
		detail string
	}{
		{PoolBody(featurePool(17, 1), false), invalid, "17 contracts in a pool exceed the limit of 16"},
		{PoolBody(featurePool(1, 257), false), invalid, "257 products in a pool exceed the limit of 256"},
		{featureOrder(t, 20, 1, 0, 1001), malformed, "1001 products in a contract exceed the limit of 1000"},
		{featureOrder(t, 21, 1, 0, 4000), malformed, "bytes in a contract exceed the limit of 262144"},
	}
	for _, c := range cases {
		refusal := r.MustFail(refusals.Code(c.want.Code), c.body)
		wantLimitError(t, refusal, c.detail, "`licet cluster finalise`")
		refusal.Hint = ""
		SameMessage(t, "the recorded refusal", refusal, c.want)
		Equal(t, "the size of a command", r.State.View().MaxBodyFor(c.body), fsm.MaxBody)
	}

	r.SetRules(rules.Revision9)
	for _, c := range cases {
		r.Must(c.body)
	}
}

// U1: a pool can reach all its limits at once. Neither its definition nor a contract's revision takes it further.
func TestLargestPool(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it fills a pool")
	}
	t.Parallel()
	r := NewReplica(t)
	r.Must(featureOrder(t, 0, 1, 0, 4000))
	r.Must(featureOrder(t, 1, 1, 0, 187))
	for i := 2; i < 256; i++ {
		r.Must(featureOrder(t, i, 1, 15*i, 141))
	}
	wantLimitError(t, r.MustFail(refusals.Invalid, PoolBody(featurePool(256, 4000), true)),
		"40001 contract lines", "remove-contract")
	r.Must(featureOrder(t, 1, 2, 0, 186))
	r.Must(PoolBody(featurePool(256, 4000), true))

	wantLimitError(t, r.MustFail(refusals.Invalid, featureOrder(t, 1, 3, 0, 187)),
		"pool tools would have 40001 contract lines", "remove-contract")
	wantLimitError(t, r.MustFail(refusals.Invalid, PoolBody(featurePool(257, 1), false)),
		"257 contracts in a pool exceed the limit of 256", "remove-contract")
	wantLimitError(t, r.MustFail(refusals.Invalid, PoolBody(featurePool(1, 4001), false)),
		"4001 products in a pool exceed the limit of 4000", "another pool")

	r.Restart()
	Equal(t, "contracts", limitUse(r, "contracts in a pool"), "tools 256/256")
	Equal(t, "products", limitUse(r, "products in a pool"), "tools 4000/4000")
	Equal(t, "lines", limitUse(r, "contract lines in a pool"), "tools 40000/40000")
}

// P11: the products that a revision adds join the customer's pool together.
func TestThousandsOfProductsJoinAPool(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it needs thousands of products")
	}
	t.Parallel()
	r := NewReplica(t)
	order := featureOrder(t, 0, 1, 0, 300)
	order.GetPutContract().Order = &fsmpb.Order{Pool: "tools"}
	r.Must(order)
	r.Must(featureOrder(t, 0, 2, 0, 4000))

	Equal(t, "products", limitUse(r, "products in a pool"), "tools 4000/4000")
	Equal(t, "the size", r.State.PoolDefinition("tools").Size, 4000*12)
}

// W2: a group with the most members and long names survives a snapshot.
func TestLargestGroup(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it fills a group")
	}
	t.Parallel()
	r := NewReplica(t)
	cmd := &fsmpb.ChangeGroup{Group: "students", Replace: true, Add: new(fsmpb.Members)}
	for i := range 100_000 {
		cmd.Add.Users = append(cmd.Add.Users, fmt.Sprintf("firstname.lastname%06d@students.university.example", i))
	}
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: cmd}})

	r.Restart()
	Equal(t, "members", limitUse(r, "members in a group"), "students 100000/100000")
}

// M6: buyers get tokens beyond the earlier limit.
func TestTokensOfManyBuyers(t *testing.T) {
	t.Parallel()
	r := NewReplica(t)
	s := tokens.NewState(r.State.TokenTables(), &r.State.Current)
	for id := range uint64(100_000) {
		s.SetToken(&tokens.Token{ID: id + 1, Role: roles.Client, Scope: roles.Scope{Customer: "acme"}})
	}
	Equal(t, "the refusal", s.CheckTokenQuota("next").GetCode(), "")
	Equal(t, "tokens", limitUse(r, "tokens and license keys of customers"), " 100000/500000")

	r.SetRules(rules.Revision8)
	Equal(t, "the earlier refusal", s.CheckTokenQuota("next").GetCode(), string(refusals.TokenLimitReached))
}

// U1: contracts that renew at the same moment restock their pool once, and so cost no more than their lines.
func TestContractsRenewTogether(t *testing.T) {
	allocations := func(orders int) uint64 {
		r := NewReplica(t)
		nextYear := Epoch.AddDate(1, 0, 0)
		for i := range orders {
			body := featureOrder(t, i, 1, 0, 20)
			r.Must(body)
			c, _ := signed.ReadContract(featureOrder(t, i, 2, 0, 20).GetPutContract().Document)
			c.Start, c.Expiry = nextYear, nextYear.AddDate(1, 0, 0)
			body.GetPutContract().Document = MustSign(t, c, VendorKey)
			r.Must(body)
		}
		p := featurePool(orders, 20)
		p.Shared, p.Size = true, 1000
		r.Must(PoolBody(p, true))

		var before, after runtime.MemStats
		r.Now = nextYear
		runtime.ReadMemStats(&before)
		r.Must(ExpireBody())
		runtime.ReadMemStats(&after)
		for _, x := range r.State.PoolDefinition("tools").Stock.Allotments {
			Equal(t, "the allotment", x.N, 12)
		}
		return after.Mallocs - before.Mallocs
	}
	if few, many := allocations(6), allocations(60); many > 12*few {
		t.Errorf("6 contracts took %d allocations, and 60 took %d", few, many)
	}
}
