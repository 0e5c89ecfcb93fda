package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/usage"
	"github.com/licet/licet/internal/report"
)

// This file serves counted products (rules X1 to X6).

func (s *service) use(c *call) (any, error) {
	f := c.form
	ask := &fsmpb.Checkout{
		Pool:       f.OptionalName("pool"),
		Product:    f.Name("product"),
		User:       f.Text("user", request.CheckPerson),
		Client:     f.Text("client", plain.CheckLine),
		Count:      f.Number("count", 1, signed.MaxQuantity),
		Ttl:        f.Uint32("ttl", base.MaxTTL),
		Groups:     f.Texts("groups", maxGroups, request.CheckGroup),
		ReleasedMs: f.OptionalMillis("released"),
		Choice:     readPoolChoice(f),
		Holder:     make([]byte, leases.HandleHashSize),
	}
	command := &fsmpb.Use{Ask: ask, Reserve: f.Bool("reserve")}
	if err := f.Finish(); err != nil {
		return nil, err
	}
	s.dateRequestID(c)
	err := s.preparePoolChoice(c, ask)

	var handle string
	if err == nil && command.Reserve {
		handle, err = s.Node.Handle(c.actor, c.requestID, 0)
		ask.Holder = hashHandle(handle)
	}
	if err != nil {
		return nil, err
	}
	return s.countUses(c, &fsmpb.Body{Kind: &fsmpb.Body_Use{Use: command}}, handle)
}

func (s *service) settleUses(c *call) (any, error) {
	c.form.Require("count")
	checkHandle := func(field, text string) error { return signed.CheckText(field, text, maxHandleBytes) }
	command := &fsmpb.SettleUses{
		Holder: hashHandle(c.form.Text("reservation", checkHandle)),
		Count:  c.form.Number("count", 0, signed.MaxQuantity),
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	s.dateRequestID(c)
	return s.countUses(c, &fsmpb.Body{Kind: &fsmpb.Body_SettleUses{SettleUses: command}}, "")
}

// dateRequestID gives a request without an Idempotency-Key an id whose time the cluster accepts (rule X3).
func (s *service) dateRequestID(c *call) {
	if c.Header.Get("Idempotency-Key") == "" {
		ms := max(s.Node.View().Uses.UsableMs(s.nowMs()), 0)
		c.requestID = ulid.MustNew(uint64(ms), ulid.DefaultEntropy()).String()
	}
}

// countUses runs a command about uses, and proves its result if the caller asks for that (rule C6).
func (s *service) countUses(c *call, body *fsmpb.Body, reservation string) (any, error) {
	outcome, err := s.runCommand(c, body)
	if err != nil {
		return nil, err
	}
	done := outcome.GetUses()
	out := apiv1.UsesDone{
		Pool: done.Pool, Product: done.Product, Count: done.Count, Balance: convert.UseBalance(done.Balance),
		Reservation: c.secretUnlessDryRun(reservation), ReservedUntil: convert.OptionalTime(done.ReservedUntilMs),
	}
	if c.dryRun || !c.wantsProof {
		return out, nil
	}

	out.Asked = c.requestHash
	v, err := s.viewAt(c.ctx, outcome.Index)
	if err != nil {
		return nil, missingProofProblem(outcome, err)
	}
	return s.encodeWithProof(c, v, out, outcome)
}

// explainUses is poolAnswers for a counted product. It also returns the balance, if the user has access to it.
func (v *visibility) explainUses(checkout *fsmpb.Checkout) ([]seats.PoolAnswer, *apiv1.UseBalance, error) {
	answers, balance, refusal := v.view.ExplainUses(checkout, v.nowMs())
	switch {
	case refusal != nil:
		return nil, nil, problems.FromRefusal(refusal)
	case balance == nil:
		return answers, nil, nil
	}
	return answers, new(convert.UseBalance(balance)), nil
}

func (s *service) reportUses(c *call) (any, error) {
	now := s.Node.Wall().UTC()
	question := report.Question{
		Kind:          "uses",
		Product:       c.query.Name("product"),
		GroupBy:       cmp.Or(c.query.Text("by", request.OneOf([]string{"day", "user", "department"})), "day"),
		To:            c.query.Time("to", now.Add(time.Millisecond)).UTC(),
		ShowRealNames: c.query.Bool("names"),
	}
	month := usage.MonthBegins(base.MonthOf(question.To.Add(-time.Millisecond)))
	question.From = c.query.Time("from", month).UTC().Truncate(24 * time.Hour)
	if !question.From.Before(question.To) {
		c.query.Reject("from", "from: it must be before to")
	}
	if err := s.selectCustomerFromQuery(c); err != nil {
		return nil, err
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}

	if c.principal.Scope.Site != "" {
		return nil, problems.Forbidden(c.principal, "uses belong to a customer as a whole, and not to one site")
	}
	if c.customer != "" {
		if _, refusal := v.FindCustomer(c.customer); refusal != nil {
			return nil, problems.FromRefusal(refusal)
		}
	}
	name, err := s.newReportNamer(c, v, question)
	if err != nil {
		return nil, err
	}
	return convert.UseReport(v, c.customer, question, name, now), nil
}

// withBalances adds the present balances to a contract with counted products, and what was spent to its orders.
func (s *service) withBalances(v *fsm.View, out apiv1.Contract) apiv1.Contract {
	if c := v.ContractNamed(out.ID); c != nil && slices.ContainsFunc(c.ProductNames(), c.Doc.Counts) {
		convert.AddBalances(&out, v, c, s.nowMs())
	}
	return out
}

// checkModel refuses a new license for seats of a product that the vendor sells by uses. The seller has forgotten to
// say how many, and the seats would keep the buyer from buying uses later.
func (o *order) checkModel() error {
	doc := o.contract.Doc
	if o.previousRevision != nil || doc.Sale == nil || doc.Products[doc.Sale.Product].Quantity == 0 ||
		!o.initialState.IsSoldByUses(o.contract.Vendor, doc.Sale.Product) {
		return nil
	}
	return invalidFieldProblem("document",
		"Use `licet customer add` with --add-uses. To sell seats of it all the same, sign a contract file.",
		"Product %s is sold by the number of uses, and this order has seats.", doc.Sale.Product)
}
