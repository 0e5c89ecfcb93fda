package fsm

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/fsm/uses"
)

// This file connects package uses with the other subjects.

func (s *State) uses() *uses.State { return uses.NewState(&s.Uses, s.seats()) }

// stepUse applies a Use or a SettleUses. It leaves no audit entry, and package uses answers its retries (rule X3).
func (s *State) stepUse(c *fsmpb.Command, body *fsmpb.Body) *fsmpb.Outcome {
	switch err := trail.CheckCaller(c); {
	case err != nil:
		return s.base().RefusedOutcome(refusals.BadInput(err))
	case s.Meta.ClusterID == "":
		return s.base().RefusedOutcome(refusals.New(refusals.NotInitialised))
	case !s.HasRule(rules.UsesAreCounted):
		refusal := refusals.BadInputf("product: the cluster can't count uses until its upgrade is finalised")
		return s.base().RefusedOutcome(refusal)
	}
	return s.uses().Once(c, func() *fsmpb.Outcome { return s.execute(c, body) })
}

// ExplainUses is ExplainChoice for a counted product, in a named pool too. It also returns the balance, or nil if the
// user has no access.
func (v *View) ExplainUses(cmd *fsmpb.Checkout, nowMs int64) ([]seats.PoolAnswer, *fsmpb.UseBalance, *fsmpb.Refusal) {
	return v.Fork().uses().Explain(cmd, nowMs)
}

func useTarget(v *View, cmd *fsmpb.Use) target { return checkoutTarget(v, cmd.GetAsk()) }

// settlementTarget returns the pool and the user of a reservation. If that or its pool is gone, only the secret handle
// protects it.
func settlementTarget(v *View, cmd *fsmpb.SettleUses) target {
	x := v.Uses.Reservation(cmd.GetHolder())
	if v.Uses.PoolOf(x) == nil {
		return target{needsHandle: true}
	}
	return target{pool: x.Pool, user: x.Spender.GetUser(), needsHandle: true}
}

// renameInUses lets a person's monthly counts and reservations follow them to their new name (rule X6).
func (r *renaming) renameInUses(s *State) {
	isTheirs := func(x *fsmpb.UseDaysRecord) bool { return x.Customer == r.company && r.isOld(r.domain, x.User) }
	s.uses().RewriteSpenders(isTheirs, func(x *fsmpb.UseDaysRecord) { x.User = r.newName })
}

// keepUses keeps what was spent and reserved since the backup (rule X5).
func (r *restoration) keepUses() {
	r.uses().TakeOverFrom(&r.present.Uses, r.isAncestor(), r.backup.Now.WallMs)
}

// eraseInUses replaces the names in the statistics of uses, in reservations and in the answers for retries.
func (f *erasurePass) eraseInUses() {
	erased := map[string]string{} // by the customer and the name
	matches := func(x *fsmpb.UseDaysRecord) (found bool) {
		f.location = &trail.Location{Customer: x.Customer}
		erase(f, x, func(r *fsmpb.UseDaysRecord) {
			erased[x.Customer+"\x00"+x.User], found = r.User, r.User != x.User
		})
		return found
	}
	f.uses().RewriteSpenders(matches, func(x *fsmpb.UseDaysRecord) { x.User = erased[x.Customer+"\x00"+x.User] })

	// A refusal doesn't always say whose it is, and needs no name to answer a retry.
	f.uses().RewriteRefusals(func(refusal *fsmpb.Refusal) bool {
		user := refusals.Fact(refusal, "user")
		if user != nil {
			user.Value = &fsmpb.Fact_Text{Text: "the user"}
		}
		return user != nil
	})
}
