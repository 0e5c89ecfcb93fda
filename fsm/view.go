package fsm

import (
	"cmp"
	"sync"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// View is the state at one log index. It is immutable and safe for concurrent use, so readers and
// snapshots can use it while the state applies further entries. Its tables are copy-on-write trees.
//
// Nodes keep some seats on standby for a network partition, and the cluster recalls those when a command needs them. So
// the methods that predict a command's outcome run it on a private copy in which such seats are free.
type View struct {
	tables
	// forkMu serialises Fork, which marks the trees as shared.
	forkMu sync.Mutex
	// unfiltered is set by ForCustomer. It is the view with which this one shares its trees.
	unfiltered *View
	// standbyFree caches the tables in which the standby seats are free. standbyFreeOnce guards it.
	standbyFree     *tables
	standbyFreeOnce sync.Once
}

// DryRun returns the outcome that a command would have at wall time nowMs. It changes nothing (rule K7).
func (v *View) DryRun(c *fsmpb.Command, nowMs int64) (*fsmpb.Outcome, error) {
	body, err := DecodeBody(c.Body)
	if err != nil {
		return nil, err
	}
	s := v.forkWithStandbyFree()
	s.base().Tick(nowMs, 0)
	outcome := s.Step(c, body)
	if outcome.Repeated {
		// Leave the outcome of a retry as it was recorded, because its pool may no longer exist.
		return outcome, nil
	}
	// For each changed pool, add to the outcome the holders whom the new definition excludes.
	for _, item := range outcomeAndBulkItems(outcome) {
		if changed := item.GetPool(); changed != nil && !changed.Deleted {
			definition := changed.Pool.Pool
			p, _ := s.PoolTable.Get(definition.Name)
			s.seats().FindExcludedHolders(p, changed)
		}
	}
	return outcome, nil
}

// outcomeAndBulkItems returns an outcome and, if it is a bulk, its items.
func outcomeAndBulkItems(o *fsmpb.Outcome) []*fsmpb.Outcome {
	return append([]*fsmpb.Outcome{o}, o.GetBulk().GetOutcomes()...)
}

// After returns the view that a command would leave at wall time nowMs.
func (v *View) After(c *fsmpb.Command, body *fsmpb.Body, nowMs int64) *View {
	s := v.forkWithStandbyFree()
	s.base().Tick(nowMs, 0)
	s.Step(c, body)
	return s.View()
}

// Fork returns a new State that starts from the view. Changes to it don't affect the view.
func (v *View) Fork() *State {
	if v.unfiltered != nil {
		return v.unfiltered.Fork()
	}
	// Copying a tree marks it as shared, which is a write and needs the lock.
	v.forkMu.Lock()
	defer v.forkMu.Unlock()
	s := &State{tables: v.tables}
	s.Detach(s.Each) // give s its own copy-on-write tree of each table
	s.linkSeats()
	return s
}

// StartLocally answers a checkout at an isolated node by extending an existing lease (rule S7). The outcome has that
// lease, or a denial if the pool's rules exclude the request. It is nil if the lease can't serve the request.
func (v *View) StartLocally(x seats.LocalStart) *fsmpb.Outcome {
	return v.Fork().seats().StartLocally(x)
}

// Explain checks all conditions of an actor's checkout at wall time nowMs, and continues after a
// failure where it can (rule K7). It takes the caller's IP address and verified groups from cmd. It returns
// an error for a malformed request.
func (v *View) Explain(cmd *fsmpb.Checkout, actor string, nowMs int64) ([]seats.Condition, error) {
	return v.forkWithStandbyFree().seats().ExplainCheckout(cmd, actor, nowMs)
}

// ExplainChoice is Explain for a checkout that names no pool. It returns the answer of each pool in
// the order of trying, or a refusal if the request is malformed or no pool can be chosen.
func (v *View) ExplainChoice(cmd *fsmpb.Checkout, actor string, nowMs int64) ([]seats.PoolAnswer, *fsmpb.Refusal) {
	return v.forkWithStandbyFree().seats().ExplainPoolChoice(cmd, actor, nowMs)
}

// At returns a copy of the view with its clock advanced to wall time nowMs.
func (v *View) At(nowMs int64) *View {
	s := v.Fork()
	s.base().Tick(nowMs, 0)
	return &View{tables: s.tables}
}

// ForCustomer returns a view whose lists have only what belongs to a customer, without a scan of the other customers'
// rows. An empty customer stands for all. Lookups by name or number still find everything, so the caller must
// still check the customer's rights.
func (v *View) ForCustomer(customer string) *View {
	switch customer {
	case v.OnlyCustomer:
		return v
	case "":
		return v.unfiltered
	}
	filtered := &View{tables: v.tables, unfiltered: cmp.Or(v.unfiltered, v)}
	filtered.OnlyCustomer = customer
	return filtered
}

// WithoutCredentials returns the view to back up for a read-only caller. Anybody with a webhook's
// URL can post there, so the result has only the host of each URL, and its webhooks are disabled.
func (v *View) WithoutCredentials() *View {
	s := v.Fork()
	for _, old := range v.Webhooks() {
		webhook := store.Edit(old)
		host := notices.StripURLPaths(old.URL)
		maxHostLength := notices.MaxWebhookURL - len(notices.WithheldPath)
		webhook.URL = host[:min(len(host), maxHostLength)] + notices.WithheldPath
		webhook.DisabledMs = max(old.DisabledMs, v.Now.WallMs)
		s.WebhookTable.Set(&s.Checksum, webhook.Name, webhook)
	}
	return s.View()
}
