package fsm

import (
	"cmp"
	"fmt"
	"sync"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/fsm/usage"
)

// State is the state machine. It is not safe for concurrent use; readers use a View.
type State struct {
	tables
	// Current describes the command that is being applied.
	base.Current
	// seatState applies the commands of package seats, and points to the two fields above. The other packages' States
	// are built for each call, but seatState is kept because it collects data during a command.
	seatState seats.State
	// declared caches the result of collections.
	declared []store.Named
	// lastCommands are those of the last log entry.
	lastCommands []*fsmpb.Command
	// unreadableBackupErr is set by a command that this build can't apply but a newer build may.
	unreadableBackupErr error
	// While postponesRestocks is set, restock collects its pools in postponedRestocks.
	postponesRestocks bool
	postponedRestocks []postponedRestock
}

// New returns the empty state that every log starts from.
func New() *State {
	s := stateWith(new(tables))
	s.Declare(store.Named.Clear)
	s.base().Init()
	return s
}

// stateWith returns a State that shares its trees with t.
func stateWith(t *tables) *State {
	s := new(State)
	s.copyFrom(t)
	s.Writer = store.NewWriter(&s.Checksum)
	s.seatState = *seats.NewState(&s.Tables, &s.Current)
	s.seatState.Fork = func() *seats.State { return forkOf(&s.tables).seats() }
	return s
}

// forkOf returns a State that begins with the data of t, and changes independently of it.
func forkOf(t *tables) *State {
	s := stateWith(t)
	s.Declare(store.Named.Detach)
	return s
}

// These methods return the parts of the state machine that apply the commands of each package.

func (s *State) base() *base.State { return base.NewState(s.BaseTables(), &s.Current) }

func (s *State) trail() *trail.State { return trail.NewState(s.TrailTables(), &s.Current) }

func (s *State) contracts() *contracts.State {
	return contracts.NewState(s.ContractTables(), &s.Current)
}

func (s *State) tokens() *tokens.State { return tokens.NewState(s.TokenTables(), &s.Current) }

func (s *State) notices() *notices.State { return notices.NewState(s.NoticeTables(), &s.Current) }

func (s *State) accounts() *accounts.State { return accounts.NewState(s.AccountTables(), &s.Current) }

func (s *State) groups() *groups.State { return groups.NewState(s.GroupTables(), &s.Current) }

func (s *State) pools() *pools.State { return pools.NewState(s.PoolTables(), &s.Current) }

func (s *State) usage() *usage.State { return usage.NewState(s.UsageTables(), &s.Current) }

func (s *State) leases() *leases.State { return leases.NewState(s.LeaseTables(), &s.Current) }

func (s *State) queue() *queue.State { return queue.NewState(s.QueueTables(), &s.Current) }

func (s *State) seats() *seats.State { return &s.seatState }

// View returns an immutable view of the current state, in constant time.
func (s *State) View() *View {
	s.trackChanges()
	v := viewOf(&s.tables)
	// The view keeps the present trees, and the state continues with copies.
	for _, x := range s.collections() {
		x.Detach()
	}
	return v
}

func viewOf(t *tables) *View {
	v := new(View)
	v.copyFrom(t)
	return v
}

// LastCommands returns the commands of the last log entry. They are not part of snapshots.
func (s *State) LastCommands() []*fsmpb.Command { return s.lastCommands }

// OfferWaitsMs returns the waiting times of the tickets that got an offer in the last log entry, in wall clock
// milliseconds. It is meant for metrics. The result is valid until the next entry and is not part of snapshots.
func (s *State) OfferWaitsMs() []int64 {
	if len(s.seatState.OfferWaits) == 0 {
		return nil
	}
	return s.seatState.OfferWaits
}

// View is the state at one log index. It is safe for concurrent use, so readers and snapshots can use it while the
// state applies further entries. Its tables are copy-on-write trees, and it has no store.Writer to change them.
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
	var recalled []*leases.Lease
	if MayNeedStandby(body) {
		recalled = v.RecallableStandby()
	}
	s := v.forkWithoutLeases(recalled)
	s.base().Tick(nowMs, 0)
	outcome := s.Step(c, body)
	if outcome.Repeated {
		// Leave the outcome of a retry as it was recorded, because its pool may no longer exist.
		return outcome, nil
	}
	// For each changed pool, add to the outcome the holders whom the new definition excludes.
	for _, item := range outcomeAndBulkItems(outcome) {
		if changed := item.GetPool(); changed != nil && !changed.Deleted {
			s.FindExcludedHolders(s.PoolDefinition(changed.Pool.Pool.Name), changed)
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
	s := v.copyForForecast(nowMs)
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
	return forkOf(&v.tables)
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

// ExplainTicket returns the conditions that keep a ticket waiting in one of its pools, at wall time nowMs.
func (v *View) ExplainTicket(pool string, ticket *queue.Ticket, nowMs int64) []seats.Condition {
	return v.At(nowMs).Tables.ExplainTicket(pool, ticket)
}

// At returns a copy of the view with its clock advanced to wall time nowMs.
func (v *View) At(nowMs int64) *View {
	s := v.Fork()
	s.base().Tick(nowMs, 0)
	return viewOf(&s.tables)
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
	filtered := viewOf(&v.tables)
	filtered.unfiltered, filtered.OnlyCustomer = cmp.Or(v.unfiltered, v), customer
	return filtered
}

// WithoutSales returns a view whose lists of contracts leave out those of hosted customers.
func (v *View) WithoutSales() *View {
	filtered := viewOf(&v.tables)
	filtered.HidesSales = true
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
		s.SetRow(&s.WebhookTable, webhook.Name, webhook)
	}
	return s.View()
}

// Count is the number of rows of one kind.
type Count struct {
	Name string `json:"name"`
	N    int    `json:"n"`
}

// Counts returns the number of rows of each kind, for diagnostics.
func (v *View) Counts() []Count {
	useRows, useRequests := v.Uses.Len()
	return []Count{
		{"contracts", v.ContractTable.Len()},
		{"instances", v.InstanceTable.Len()},
		{"accounts", v.AccountTable.Len()},
		{"pools", v.PoolTable().Len()},
		{"leases", v.LeaseTable().Len()},
		{"projects", v.ProjectCount()},
		{"tickets", v.TicketTable().Len()},
		{"license requests", v.RequestTable.Len()},
		{"notices", v.NoticeTable.Len()},
		{"deliveries", v.DeliveryTable.Len()},
		{"webhooks", v.WebhookTable.Len()},
		{"tokens", v.TokenTable.Len()},
		{"staged lists", v.Stagings.Len()},
		{"hours of usage", v.UsageTable.Len()},
		{"months of usage", v.MeterTable.Len()},
		{"counts of uses", useRows},
		{"request ids of uses", useRequests},
		{"audit rows", v.WriteTable.Len()},
	}
}

// initialise sets the cluster's id and keys. It works only once. After that, only the first vendor's
// key rotation record can change its keys (rule C2).
func (s *State) initialise(cmd *fsmpb.Initialise) *fsmpb.Refusal {
	if s.Meta.ClusterID != "" {
		return refusals.New(refusals.AlreadyInitialised, "cluster", s.Meta.ClusterID)
	}
	if err := signed.CheckName("cluster_id", cmd.ClusterId); err != nil {
		return refusals.BadInput(err)
	}
	n := len(cmd.VendorKeys)
	// Under the older rules, vendors can't be added later, so the cluster must start with a key.
	if n == 0 && !s.HasRule(rules.VendorsAreMany) || n > base.MaxKeys {
		err := fmt.Errorf("vendor_keys: the list has %d keys, but must have 1 to %d", n, base.MaxKeys)
		return refusals.BadInput(err)
	}
	vendors, err := base.InitialVendorKeys(cmd.VendorKeys)
	if err != nil {
		return refusals.BadInput(fmt.Errorf("vendor_keys: %w", err))
	}
	signing, err := base.PublicKeys([][]byte{cmd.SigningKey})
	if err != nil {
		return refusals.BadInput(fmt.Errorf("signing_key: %w", err))
	}
	m := store.Edit(s.Meta)
	m.ClusterID = cmd.ClusterId
	m.VendorKeys = vendors
	m.SigningKeys = signing
	s.SetMetaAndRules(m)
	return nil
}
