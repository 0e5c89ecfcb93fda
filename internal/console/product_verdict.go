package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/system/lazy"
)

// advice is the recommendation in a few words, with how much attention it needs.
func (x *product) advice() (level, words string) {
	level, words = x.action()
	if x.verdict != nil && x.verdict.Range != nil {
		if level != "fail" {
			level = "warn"
		}
		words += x.uncertainty()
	}
	return level, words
}

// uncertainty continues a sentence with the recommendation's range, if it has one.
func (x *product) uncertainty() string {
	if x.verdict.Range == nil {
		return ""
	}
	return fmt.Sprintf(", but check first: you need %s in all", x.verdict.Range)
}

func (x *product) action() (level, words string) {
	switch verdict := x.verdict; {
	case verdict == nil && len(x.pools) == 0:
		return "", "Not in any pool"
	case verdict == nil:
		return "", ""
	case verdict.Advice == recommend.Move:
		drop := ""
		if verdict.Drop > 0 {
			drop = fmt.Sprint(", and drop ", verdict.Drop)
		}
		return "warn", x.moving() + drop
	case verdict.Advice == recommend.Buy && len(verdict.Moves) > 0:
		return "fail", fmt.Sprintf("%s, and buy %d more", x.moving(), verdict.Buy)
	case verdict.Advice == recommend.Buy:
		return "fail", "Buy " + humanize.Plural(verdict.Buy, "more "+x.measure())
	case verdict.Advice == recommend.HardlyUsed, verdict.Advice == recommend.Drop:
		return "", "You could drop " + humanize.Plural(verdict.Drop, x.measure())
	case verdict.Advice == recommend.Keep && x.judgedByPolling():
		return "", "No shortage was seen"
	case verdict.Advice == recommend.Keep:
		return "ok", "You have enough " + x.measure() + "s"
	case verdict.Advice == recommend.TooEarly:
		return "", "It is too early for a recommendation"
	}
	return "warn", x.describeWhatToCheck()
}

// describeWhatToCheck summarises a recommendation that leaves the decision to the reader.
func (x *product) describeWhatToCheck() string {
	switch {
	case x.neediest() != "":
		return "Allocate more of your " + x.measure() + "s to " + x.neediest()
	case x.judgedByPolling():
		return "All seats were often in use"
	}
	return "Some requests went unserved: check the denials"
}

func (x *product) judgedByPolling() bool {
	return slices.ContainsFunc(x.verdict.Pools, recommend.PoolResult.Polled)
}

// amount says what the advice costs or saves in a year. Of products that share units, the one that grants them has it.
func (x *product) amount() string {
	v := x.verdict
	if v == nil || v.Product != x.name {
		return ""
	}
	return reportnoun.TotalOf(*v).Effect()
}

// tradeOff is the waiting that pays for the product's saving.
func (x *product) tradeOff() string {
	if x.verdict == nil || x.verdict.Product != x.name {
		return ""
	}
	return recommend.TradeOff(*x.verdict)
}

// noteBusyNow explains why more seats can be in use than the recommendation keeps.
func (x *product) noteBusyNow(p *page, used uint64) {
	if x.verdict != nil && x.verdict.Product == x.name && x.verdict.Drop > 0 && used > x.verdict.Needed() {
		p.note("warn", nil, "Current usage (%d) is above the recommended %s. Some requests would have to wait "+
			"at times like this, which your target allows.", used, humanize.Plural(x.verdict.Needed(), x.measure()))
	}
}

// curves draws the verdict's curve of one pool, or of the first few, and returns those pools.
func (x *product) curves(p *page, only string) (drawn []recommend.PoolResult) {
	for _, pool := range cmp.Or(x.verdict, new(recommend.Recommendation)).Pools {
		if pool.Trial != nil && cmp.Or(only, pool.Pool) == pool.Pool && (len(drawn) < fewRows || pool.Shortfall > 0) {
			s := p.table("How many "+x.measure()+"s "+pool.Pool+" needs", "")
			s.Lead = reportnoun.PoolSentence(pool)
			s.Half = true
			s.Figure = chart.Curve(pool, x.verdict.Target, x.measure())
			drawn = append(drawn, pool)
		}
	}
	return drawn
}

// reasons is the recommendation in full.
func (x *product) reasons() string {
	v := x.verdict
	certainty := ""
	if v.Advice != recommend.TooEarly {
		certainty = " Certainty: " + v.Sure + "."
	}
	return spokenDates(v.Sentence+" "+v.Why) + certainty
}

// moving says what the verdict moves, and where. People call a pool by its site, if that has no other.
func (x *product) moving() string {
	seats := uint64(0)
	to := map[string]bool{}
	for _, m := range x.verdict.Moves {
		seats += m.Seats
		to[m.To] = true
	}
	var names []string
	for _, pool := range x.verdict.Pools {
		beside := func(p recommend.PoolResult) bool { return p.Site == pool.Site && p.Pool != pool.Pool }
		switch {
		case !to[pool.Pool]:
		case pool.Site == "" || slices.ContainsFunc(x.verdict.Pools, beside):
			names = append(names, pool.Pool)
		default:
			names = append(names, strings.TrimSuffix(sentence(pool.Site), "."))
		}
	}
	destination := strings.Join(names, " and ")
	if len(names) > 2 {
		destination = humanize.Plural(len(names), "pool")
	}
	return fmt.Sprintf("Move %s to %s", humanize.Plural(seats, x.measure()), destination)
}

var isoDate = lazy.Regexp(`\b\d{4}-\d\d-\d\d(T[\d:]+Z)?\b`)

// spokenDates writes the dates in a report's sentences as the console does.
func spokenDates(text string) string {
	return isoDate().ReplaceAllStringFunc(text, func(date string) string {
		if at, err := time.Parse(time.RFC3339, date); err == nil {
			return at.Format("2 Jan 2006, 15:04 UTC")
		}
		if at, err := time.Parse(time.DateOnly, date); err == nil {
			return at.Format("2 Jan 2006")
		}
		return date
	})
}

// judge begins a product's page with its verdict, and with what the visitor may do about it.
func (v *visit) judge(p *page, x *product) {
	level, words := x.advice()
	if x.verdict == nil {
		if len(x.pools) == 0 && len(x.contracts) > 0 && v.may(roles.MayList) {
			create := link{Text: "Create a pool", To: "/new/pool" + asking("contract", x.contracts[0].ID, "product", x.name)}
			p.Verdict = &verdict{
				Level:   "warn",
				Title:   words + ".",
				Text:    "Nobody can check out this product until you add it to a pool.",
				Actions: v.offer(roles.MayManagePools, create),
			}
		}
		return
	}
	p.Verdict = &verdict{Level: level, Title: words + ".", Text: x.reasons()}
	priceLabel := "Set the price"
	if x.verdict.Price > 0 {
		priceLabel = "Edit the price"
	}
	price := link{
		Text: priceLabel,
		To:   address("products", x.line(), "price") + asking("vendor", x.vendor),
	}
	p.Actions = v.offer(roles.MayAdminister, price)
	if x.verdict.Price > 0 {
		p.Lead = humanize.JoinNonEmpty(" ", p.Lead, "A "+x.measure()+" costs "+recommend.Money(x.verdict.Price, x.verdict.Currency)+" a year.")
	}
	if x.verdict.Advice == recommend.Move {
		p.Verdict.Title = fmt.Sprintf("You don't need more %ss. %s.", x.measure(), words)
	}
	if len(x.verdict.Moves) > 0 {
		p.Verdict.Actions = v.offer(roles.MayManagePools, link{Text: x.moving(), To: x.moveAddress()})
	}
	// The first action becomes the main button. "Request more" may be first only if a purchase is recommended.
	if ask := v.askForMore(p, x); x.verdict.Buy > 0 || len(p.Verdict.Actions) > 0 {
		p.Verdict.Actions = append(p.Verdict.Actions, ask...)
	} else {
		x.actions = ask
	}
}

// askForMore links to a license request for the recommended purchase. It adds a note about open requests.
func (v *visit) askForMore(p *page, x *product) []link {
	if len(x.contracts) == 0 || !v.may(roles.MayReadRequests) {
		return nil
	}
	contract := x.contracts[0].ID
	pool := x.pool(x.neediest())
	isPoolsContract := func(c apiv1.Contract) bool { return c.ID == pool.Definition.Contract }
	if pool != nil && slices.ContainsFunc(x.contracts, isPoolsContract) {
		contract = pool.Definition.Contract
	}
	// Without the list, the page only lacks a reminder.
	if a, err := v.api.LicenseRequests(v.ctx, contract, client.NumberPage{Limit: mostListed}, local); err == nil {
		for _, r := range a.Value.Requests {
			if r.State == "open" && r.Product == x.line() {
				p.note("ok", []link{{Text: "View requests", To: "/requests"}},
					"You have already asked the vendor for %s.", humanize.Plural(r.Seats, "more "+x.measure()))
			}
		}
	}
	seats := ""
	if x.verdict.Buy > 0 {
		seats = fmt.Sprint(x.verdict.Buy)
	}
	query := asking("contract", contract, "product", x.line(), "seats", seats)
	return v.offer(roles.MayOpenRequests, link{Text: "Request more", To: "/new/request" + query})
}

// neediest names the pool that lacks the most, if any does.
func (x *product) neediest() string {
	if x.verdict == nil {
		return ""
	}
	pool := slices.MaxFunc(x.verdict.Pools, func(a, b recommend.PoolResult) int { return cmp.Compare(a.Shortfall, b.Shortfall) })
	if pool.Shortfall > 0 {
		return pool.Pool
	}
	return ""
}

func (x *product) pool(name string) *apiv1.Pool {
	if i := slices.IndexFunc(x.pools, func(p apiv1.Pool) bool { return p.Definition.Name == name }); i >= 0 {
		return &x.pools[i]
	}
	return nil
}

// moveFormat encodes a move in a URL: the seats, the source pool and its revision, and the target pool and
// its revision. A dash means no pool, because it is not a valid name.
const moveFormat = "%d %s %d %s %d"

// moveAddress names the verdict's moves with the revisions of their pools, so that the form carries
// out what the visitor has read, or nothing (rule E4).
func (x *product) moveAddress() string {
	revision := func(name string) uint64 { return cmp.Or(x.pool(name), new(apiv1.Pool)).Revision }
	q := url.Values{}
	for _, m := range x.verdict.Moves {
		q.Add("move", fmt.Sprintf(moveFormat, m.Seats, cmp.Or(m.From, "-"), revision(m.From), m.To, revision(m.To)))
	}
	if x.shared {
		q.Set("vendor", x.vendor)
	}
	return address("products", x.verdict.Product, "move") + "?" + q.Encode()
}

func moveSeats(v *visit) (*form, error) {
	x := &product{name: v.r.PathValue("product"), vendor: v.query.Get("vendor"), shared: v.query.Has("vendor")}
	moves := []apiv1.SeatMove{}
	for _, text := range v.query["move"] {
		var m apiv1.SeatMove
		if _, err := fmt.Sscanf(text, moveFormat, &m.Seats, &m.From, &m.FromRevision, &m.To, &m.ToRevision); err != nil {
			return nil, errNoPage
		}
		m.From = strings.TrimPrefix(m.From, "-")
		moves = append(moves, m)
	}
	if len(moves) == 0 {
		_, err := v.redirect(x.address())
		return nil, err
	}
	f := &form{
		Title:  "Move " + x.name + " between pools?",
		Lead:   "All these pools are changed in one step, and nobody loses a seat that is in use.",
		Verb:   "Move the seats",
		Back:   x.address(),
		atOnce: true,
	}
	move := func(ctx context.Context) ([]string, error) {
		a, err := v.api.MoveSeats(ctx, x.name, moves...)
		switch {
		case client.CodeOf(err) == apiv1.CodePoolChanged:
			return nil, refuse(http.StatusPreconditionFailed, "Somebody has changed pool %s since the "+
				"recommendation was made, so nothing was moved. Open the page of %s again for a new recommendation.",
				problemOf(err).Facts["pool"], x.name)
		case err != nil:
			return nil, err
		}
		return append(moved(x.name, moves, a.Value.Pools), withoutCommands(a.Value.Warnings)...), nil
	}
	// With the form's request ID, a second click gets the first one's response instead of an error.
	f.try = func(dry context.Context) ([]string, error) {
		return move(client.WithRequestID(dry, cmp.Or(v.r.PostForm.Get("_id"), f.ID)))
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := move(ctx)
		return "The seats were moved. Waiting requests get the new seats first.", err
	}
	return f, nil
}

// moved says what each pool has after some moves, and had before.
func moved(product string, moves []apiv1.SeatMove, pools []apiv1.Pool) (words []string) {
	for _, x := range pools {
		_, has := noun.ProductUsage(x, product)
		had := has
		for _, m := range moves {
			if m.From == x.Definition.Name {
				had += m.Seats
			}
			if m.To == x.Definition.Name {
				had -= m.Seats
			}
		}
		words = append(words, fmt.Sprintf("Pool %s will have %s of %s instead of %d.",
			x.Definition.Name, humanize.Plural(has, noun.UnitName(x)), product, had))
	}
	if slices.ContainsFunc(moves, func(m apiv1.SeatMove) bool { return m.From == "" }) {
		words = append(words, "This uses seats of the contract that aren't allocated to any pool.")
	}
	return words
}
