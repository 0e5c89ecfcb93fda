package uses_test

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// product is the counted product of all tests, and the name of its pool.
const product = "export"

// shop is a replica with a pool that has all of its contracts.
type shop struct {
	*Replica
	docs   []*signed.Contract
	limits []*fsmpb.Limit
	serial int
}

func date(month time.Month, day int) time.Time {
	return time.Date(2026, month, day, 0, 0, 0, 0, time.UTC)
}

// plan returns a contract that starts on 1 January 2026, which is Epoch.
func plan(a signed.Allowance) *signed.Contract {
	c := NewContract("plan", 0, nil)
	c.Expiry = Epoch.AddDate(20, 0, 0)
	c.Products = map[string]signed.Product{product: {Model: signed.Counted}}
	c.Uses = map[string]signed.Allowance{product: a}
	return c
}

func monthly(quantity, overdraft uint64) *signed.Contract {
	return plan(signed.Allowance{Quantity: quantity, Overdraft: overdraft, Every: signed.EveryMonth})
}

func pack(reference string, uses uint64, end time.Time) signed.Order {
	return signed.Order{Reference: reference, AddedUses: uses, Placed: Epoch, Start: Epoch, End: end}
}

func packs(orders ...signed.Order) *signed.Contract {
	c := plan(signed.Allowance{})
	c.ID, c.Expiry, c.Sale = "packs", signed.Never, &signed.Sale{Product: product, Orders: orders}
	return c
}

func newShop(t TB, docs ...*signed.Contract) *shop {
	t.Helper()
	s := &shop{Replica: NewReplica(t), docs: docs}
	for _, doc := range docs {
		s.revise(doc)
	}
	s.openPool()
	return s
}

// revise loads a contract as its next revision.
func (s *shop) revise(doc *signed.Contract) {
	s.T.Helper()
	doc.Revision++
	body := ContractBody(MustSign(s.T, doc, VendorKey))
	body.GetPutContract().Rules = contracts.RulesForContract(body.GetPutContract().Document)
	s.Must(body)
}

func (s *shop) pool() *fsmpb.Pool {
	p := &fsmpb.Pool{
		Name: product, Contract: s.docs[0].ID, Size: 1, Products: []*fsmpb.PoolProduct{{Name: product}},
		Limits: s.limits, TrustCallerGroups: new(true),
	}
	for _, doc := range s.docs[1:] {
		p.MoreContracts = append(p.MoreContracts, doc.ID)
	}
	return p
}

func (s *shop) openPool() {
	s.T.Helper()
	s.Must(PoolBody(s.pool(), true))
	s.Must(ActivatePoolBody(product, true))
}

func (s *shop) replacePool() {
	s.T.Helper()
	s.Must(fsm.BodyOf(&fsmpb.DeletePool{Pool: product}))
	s.openPool()
}

func (s *shop) limit(limits ...*fsmpb.Limit) {
	s.T.Helper()
	s.limits = limits
	s.Must(PoolBody(s.pool(), false))
}

// at lets time pass, and ends what is due.
func (s *shop) at(now time.Time) {
	s.T.Helper()
	s.Now = now
	for more := true; more; {
		more = s.Must(ExpireBody()).GetExpired().More
	}
}

// idAt returns a new version 7 UUID.
func (s *shop) idAt(at time.Time) string {
	s.serial++
	return fmt.Sprintf("%08x-%04x-7000-8000-%012x", at.UnixMilli()>>16, at.UnixMilli()&0xffff, s.serial)
}

func (s *shop) ask(user string, count uint64) *fsmpb.Checkout {
	s.serial++
	holder := fmt.Appendf(nil, "%0*d", leases.HandleHashSize, s.serial)
	return &fsmpb.Checkout{Pool: product, Product: product, User: user, Client: "ws", Count: count, Holder: holder}
}

func (s *shop) useBody(user string, count uint64) *fsmpb.Body {
	return fsm.BodyOf(&fsmpb.Use{Ask: s.ask(user, count)})
}

func (s *shop) send(body *fsmpb.Body) *fsmpb.Outcome {
	s.T.Helper()
	return s.Send(s.idAt(s.Now), body)
}

func (s *shop) want(code refusals.Code, o *fsmpb.Outcome) {
	s.T.Helper()
	if o.Refusal.GetCode() != string(code) {
		s.T.Fatalf("the outcome is %v, want the code %q", o, code)
	}
}

// granted is the code of an outcome without a refusal.
const granted refusals.Code = ""

func (s *shop) use(user string, count uint64, code refusals.Code) *fsmpb.Refusal {
	s.T.Helper()
	o := s.send(s.useBody(user, count))
	s.want(code, o)
	return o.Refusal
}

// reserve returns the holder.
func (s *shop) reserve(count uint64, ttl uint32) []byte {
	s.T.Helper()
	ask := s.ask("ann", count)
	ask.Ttl = ttl
	s.want(granted, s.send(fsm.BodyOf(&fsmpb.Use{Ask: ask, Reserve: true})))
	return ask.Holder
}

func (s *shop) settle(holder []byte, count uint64, code refusals.Code) {
	s.T.Helper()
	s.want(code, s.send(fsm.BodyOf(&fsmpb.SettleUses{Holder: holder, Count: count})))
}

// batch applies commands in one entry, and fails unless all are granted.
func (s *shop) batch(n int, body func(i int) *fsmpb.Body) {
	s.T.Helper()
	commands := make([]*fsmpb.Command, n)
	for i := range commands {
		commands[i] = MustCommand(s.T, s.idAt(s.Now), body(i))
	}
	outcomes, err := s.State.Apply(s.State.LastIndex+1, 1, MustEntry(s.T, 1, s.Now, commands...))
	if err != nil {
		s.T.Fatal(err)
	}
	for _, o := range outcomes {
		s.want(granted, o)
	}
}

func (s *shop) balance() *fsmpb.UseBalance {
	v := s.State.View()
	var list []*contracts.Contract
	for _, doc := range s.docs {
		list = append(list, v.ContractNamed(doc.ID))
	}
	return v.Uses.Balance(list, product, s.Now.UnixMilli())
}

// wantBalance compares a text such as "left 7+2, used 3-0, reserved 0". The overdraft follows the plus, and the overage
// the minus.
func (s *shop) wantBalance(want string) {
	s.T.Helper()
	b := s.balance()
	Equal(s.T, "the balance", describe(b.Left, b.OverdraftLeft, b.Used, b.Overage, b.Reserved), want)
}

func describe(left, overdraftLeft, used, overage, reserved uint64) string {
	return fmt.Sprintf("left %d+%d, used %d-%d, reserved %d", left, overdraftLeft, used, overage, reserved)
}

// bill returns a contract's uses in the calendar month of a time.
func (s *shop) bill(contract string, at time.Time) (usage signed.CountedUsage, mayBeLow bool) {
	v := s.State.View()
	month := int64(at.Year()*12 + int(at.Month()) - 1)
	bill, mayBeLow := v.Uses.Bill(v.ContractNamed(contract), month, s.Now.UnixMilli())
	return bill[product], mayBeLow
}

func (s *shop) backup() []byte { return SnapshotBytes(s.T, s.State.View()) }
