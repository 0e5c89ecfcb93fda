package uses_test

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

// X2, X6: whatever the other settings of a pool are, a counted product and its limit change no answer about seats, and
// only the pool's access rules, the limit and the balance deny a use.
func TestUsesBesideMixedSettings(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := WorldOf(t, Epoch)
		without, with := &shop{Replica: NewReplica(t)}, &shop{Replica: NewReplica(t)}
		seat := Pick(t, "seat", seatmix.Seats...)
		for _, id := range w.Contracts {
			doc := w.Contract(id, seat)
			without.revise(doc)
			doc.Products[product] = signed.Product{Model: signed.Counted}
			doc.Uses = map[string]signed.Allowance{product: {Quantity: 1000}}
			with.revise(doc)
		}

		p := w.Pool("mix", seatmix.Settings)
		counted := proto.CloneOf(p)
		counted.Products = append(counted.Products, &fsmpb.PoolProduct{Name: product})
		limit := &fsmpb.Limit{Name: "uses", Product: product, Uses: 6, Each: "machine"}
		counted.Limits = append(counted.Limits, limit)
		code := refusals.Code(without.Do(PoolBody(p, true)).Refusal.GetCode())
		with.want(code, with.Do(PoolBody(counted, true)))
		if code != granted {
			return
		}
		without.Must(ActivatePoolBody("mix", true))
		with.Must(ActivatePoolBody("mix", true))

		hasOwnRules := slices.ContainsFunc(p.Products, hasRestriction) || len(p.Guests) > 0
		spent := map[string]uint64{}
		for i := range byte(12) {
			ask := w.Checkout(p)
			ask.Holder = Holder(i + 1)
			code := refusals.Code(without.Do(CheckoutBody(ask)).Refusal.GetCode())
			with.want(code, with.Do(CheckoutBody(ask)))

			use := with.ask(ask.User, ask.Count)
			use.Pool, use.Client, use.Groups = "mix", ask.Client, ask.Groups
			o := with.send(fsm.BodyOf(&fsmpb.Use{Ask: use}))
			switch {
			case code == refusals.PoolEnded:
				with.want(code, o)
			case o.Refusal.GetCode() == string(refusals.UserBarred):
				Equal(t, "the seat is denied too", code != granted || hasOwnRules, true)
			case code == refusals.UserBarred && !hasOwnRules:
				with.want(code, o)
			case spent[use.Client]+use.Count > limit.Uses:
				with.want(refusals.UseLimitReached, o)
			default:
				with.want(granted, o)
				spent[use.Client] += use.Count
			}
		}
	})
}

func hasRestriction(x *fsmpb.PoolProduct) bool { return x.Restriction != nil }
