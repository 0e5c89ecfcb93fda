package fsm

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// A log entry passes through these layers: Apply decodes it, Step handles each command's retries and audit row, execute
// selects the revision of the rules, and decide calls the handler for the kind of command.

// Apply applies the log entry at the given Raft index and term, and returns an outcome for each command.
//
// An error means that this build can't understand the entry. It wraps store.ErrUnknown if a newer build
// wrote the entry. The state is then unchanged, and the caller must stop applying entries.
func (s *State) Apply(index, term uint64, data []byte) ([]*fsmpb.Outcome, error) {
	entry, err := DecodeEntry(data)
	if err != nil {
		return nil, fmt.Errorf("index %d: %w", index, err)
	}
	bodies := make([]*fsmpb.Body, len(entry.Commands))
	for i, c := range entry.Commands {
		if bodies[i], err = DecodeBody(c.Body); err != nil {
			return nil, fmt.Errorf("index %d, command %d: %w", index, i, err)
		}
	}
	indexBefore, termBefore := s.LastIndex, s.LastTerm
	clockBefore := s.Now
	s.LastIndex, s.LastTerm, s.lastCommands = index, term, entry.Commands
	s.seats().OfferWaits = s.seats().OfferWaits[:0] // these waiting times are collected anew for each entry
	if entry.Term != term {
		// A leader prepared the entry in an earlier term, so its time and its PauseMs are out of date (rule D2).
		return lists.Map(bodies, func(*fsmpb.Body) *fsmpb.Outcome {
			return s.base().RefusedOutcome(refusals.New(refusals.Superseded, "stamped", entry.Term, "landed", term))
		}), nil
	}
	s.base().Tick(entry.WallMs, entry.PauseMs)
	outcomes := make([]*fsmpb.Outcome, len(bodies))
	for i, body := range bodies {
		s.PositionInEntry = uint32(i)
		outcomes[i] = s.Step(entry.Commands[i], body)
		if s.unreadableBackupErr != nil {
			// The command restores a backup that this build can't read. A restore is always the first command of
			// its entry, so no other command needs to be undone.
			s.LastIndex, s.LastTerm = indexBefore, termBefore
			s.Now = clockBefore
			return nil, fmt.Errorf("index %d, command %d: %w", index, i, s.unreadableBackupErr)
		}
	}
	return outcomes, nil
}

// Step applies one command at the state's current index and clock. It always returns an outcome. body must be the
// decoded c.Body.
func (s *State) Step(c *fsmpb.Command, body *fsmpb.Body) *fsmpb.Outcome {
	s.Actor = c.Actor
	s.Command = c
	// A whole restore leaves one audit row. A refusal leaves none, so the caller can retry with the same request id.
	switch k := body.Kind.(type) {
	case *fsmpb.Body_StageRestoration:
		return &fsmpb.Outcome{Index: s.LastIndex, Term: s.LastTerm, Refusal: s.stageRestoration(k.StageRestoration)}
	case *fsmpb.Body_CompleteRestoration:
		return s.completeRestoration(c, k.CompleteRestoration)
	case *fsmpb.Body_Use, *fsmpb.Body_SettleUses:
		return s.stepUse(c, body)
	}
	byOperator := c.Actor != "" && rules.OperatorsFinalise.In(body.GetAdoptRules().GetRules())
	if kindFor(body).leaderOnly && !byOperator {
		return s.stepInternalCommand(c, body)
	}
	if body.GetObserve().GetDelta() != nil {
		return s.stepShortObservation(c, body.GetObserve())
	}
	return s.stepRequest(c, body)
}

// stepShortObservation applies the observation that a delta stands for. A delta that doesn't fit leaves no audit entry,
// so that its node can send the whole observation with the same request id (rule O11).
func (s *State) stepShortObservation(c *fsmpb.Command, short *fsmpb.Observe) *fsmpb.Outcome {
	s.Command = store.Clone(c)
	s.Command.Body = monitoring.Expand(&s.Tables, short, MaxBody)
	body, err := DecodeBody(s.Command.Body)
	if err != nil || body.GetObserve() == nil {
		result := &fsmpb.Outcome_Observed{Observed: &fsmpb.Observed{SendWhole: true}}
		return &fsmpb.Outcome{Index: s.LastIndex, Term: s.LastTerm, Result: result}
	}
	return s.stepRequest(s.Command, body)
}

// ShortenObservation returns a command that has only the changes of cmd, which is c's body, or nil if that saves too
// little. If its outcome says SendWhole, the caller must propose c itself (rule O11).
func (v *View) ShortenObservation(c *fsmpb.Command, cmd *fsmpb.Observe) *fsmpb.Command {
	if !v.HasRule(rules.StatusesAreStored) {
		return nil
	}
	body := monitoring.Shorten(&v.Tables, cmd, c.Body)
	size := body.SizeVT()
	if size > len(c.Body)/2 {
		return nil
	}
	short := store.Clone(c)
	short.Body = store.AppendSized(nil, body, size)
	return short
}

// stepInternalCommand applies a command that the cluster has issued itself, without a caller or a request id.
func (s *State) stepInternalCommand(c *fsmpb.Command, body *fsmpb.Body) *fsmpb.Outcome {
	s.trail().DropOldWrites() // makes room for the audit row
	outcome := s.execute(c, body)
	// Nodes renew their standby seats every few seconds. The audit trail leaves out a renewal that has changed no other
	// seats and no pools.
	if outcome.GetStandbyKept() == nil || len(outcome.SeatChanges) > 0 || len(outcome.Followed) > 0 {
		s.trail().RecordWrite(trail.RequestKey("", ""), "", c.Body, outcome, false)
	}
	return outcome
}

// stepRequest applies a command that has a caller and a request id.
func (s *State) stepRequest(c *fsmpb.Command, body *fsmpb.Body) *fsmpb.Outcome {
	if err := trail.CheckCaller(c); err != nil {
		return s.base().RefusedOutcome(refusals.BadInput(err))
	}
	if s.Meta.ClusterID == "" {
		return s.base().RefusedOutcome(refusals.New(refusals.NotInitialised))
	}
	key := trail.RequestKey(c.Actor, c.RequestId)
	// A retry gets its earlier outcome. If a different request has already used the id, RecordedOutcome returns a
	// refusal, which goes into the audit trail below.
	outcome, idReused := s.trail().RecordedOutcome(c, key)
	if outcome != nil && !idReused {
		return outcome
	}
	s.trail().DropOldWrites() // makes room for the audit row
	if outcome == nil {
		if recalled := s.recallStandby(c, body); recalled != nil {
			return recalled
		}
		revisions := s.appliedRevisions(body)
		outcome = s.execute(c, body)
		s.noteHandChanges(revisions, outcome)
	}
	s.recordRequest(c, key, outcome, idReused)
	return outcome
}

// recordRequest adds a command and its sender to the audit trail. key and ignoredByRetries are as in RecordWrite.
func (s *State) recordRequest(c *fsmpb.Command, key string, outcome *fsmpb.Outcome, ignoredByRetries bool) {
	if s.HasRule(rules.OutcomesTellMore) && c.ActorName != "" && plain.CheckLine("actor name", c.ActorName) == nil {
		outcome.ActorName = c.ActorName
	}
	if s.HasRule(rules.CustomersAreApart) {
		outcome.ActorCustomer = c.Customer
	}
	s.trail().RecordWrite(key, c.Actor, c.Body, outcome, ignoredByRetries)
}

// execute runs a command that is not a retry, and meters its effects.
//
// A command that uses a newer feature raises the revision of the rules, but only if the command succeeds. Up to
// revision 6, restoring s.Meta undoes that. From revision 7 on, rows are migrated too, so all tables must be restored.
func (s *State) execute(c *fsmpb.Command, body *fsmpb.Body) *fsmpb.Outcome {
	o := &fsmpb.Outcome{Index: s.LastIndex, Term: s.LastTerm}
	// Clear the lists that the previous command has collected.
	s.seats().FreedContracts = nil
	s.ChangedContracts = nil
	s.AccountCountsBefore = s.AccountCountsBefore[:0]
	metaBefore := s.Meta
	revision := RulesFor(body)
	var beforeMigration *View
	if revision > s.Meta.Rules && revision >= rules.Revision7 {
		beforeMigration = s.View()
	}
	s.adoptRules(revision)
	switch {
	case !s.HasRule(rules.OutcomesTellMore):
		s.decide(o, body)
	case isHeartbeat(body):
		s.decideHeartbeat(o, body)
	default:
		s.decideAndRecordChanges(o, c, body)
	}
	// These steps act only on what was changed, so they need no check for a refusal.
	s.accounts().UpdateChangedGroups(nil) // nil leaves any blocking of users to the next Expire command
	s.accounts().EndSharedEpisodes()
	s.usage().MeterAccounts()
	s.usage().MeterRevised(o.GetExpired().GetLines()) // the contracts whose extra seats have begun or ended
	if o.Refusal == nil {
		s.accounts().ScheduleReviews() // a later command gives any freed licenses to waiting users
		return o
	}
	// A refused command must not raise the rules revision, so undo adoptRules.
	if beforeMigration != nil {
		s.copyFrom(&beforeMigration.tables)
		// The migration's changes to seats and pools are undone too, so the outcome must not report them.
		o.SeatChanges = nil
		o.Followed = nil
	} else if s.Meta != metaBefore {
		s.SetMetaAndRules(metaBefore)
	}
	return o
}

// decide applies one command and fills in its outcome.
func (s *State) decide(o *fsmpb.Outcome, body *fsmpb.Body) {
	if handler := kindFor(body).decide; handler != nil {
		handler(s, o, body)
	}
	if s.NewlyHosted != "" {
		s.applyLoginDomain(s.NewlyHosted)
		s.NewlyHosted = ""
	}
	s.resizeFollowingPools()
	s.seats().FinishCommand(o, body)
	// Serving the queues can end a lease that kept a following pool from shrinking, so repeat both steps.
	for len(s.seats().FollowMarks) > 0 {
		s.resizeFollowingPools()
		s.seats().FinishCommand(o, body)
	}
}

// MaxBulk is the maximum number of commands in one Bulk.
const MaxBulk = 1000

// applyBulk applies its items in order. Each succeeds or fails on its own.
func (s *State) applyBulk(cmd *fsmpb.Bulk) (fsmpb.Result, *fsmpb.Refusal) {
	if n := len(cmd.Items); n == 0 || n > MaxBulk {
		return nil, refusals.BadInput(fmt.Errorf("items: the list has %d entries, but must have 1 to %d", n, MaxBulk))
	}
	for i, item := range cmd.Items {
		if !kindFor(item).inBulk {
			return nil, refusals.BadInput(fmt.Errorf("items: item %d is not a checkout, renewal or check-in", i+1))
		}
	}
	done := &fsmpb.BulkDone{Outcomes: make([]*fsmpb.Outcome, len(cmd.Items))}
	for i, item := range cmd.Items {
		done.Outcomes[i] = new(fsmpb.Outcome)
		s.seats().Recorder.SwitchTo(done.Outcomes[i])
		s.decide(done.Outcomes[i], item)
	}
	return &fsmpb.Outcome_Bulk{Bulk: done}, nil
}

// decideAndRecordChanges decides a command, and adds what it changed to its outcome, for the audit trail. It refuses
// the command if somebody has edited the object since the caller read it (rule E4).
//
// Suppose that an administrator enlarges a pool from 5 to 6 seats, and a ticket is offered the new seat. Before and
// After then have the sizes 5 and 6, and package seats adds the offer through the Recorder.
func (s *State) decideAndRecordChanges(o *fsmpb.Outcome, c *fsmpb.Command, body *fsmpb.Body) {
	o.Rules = s.Meta.Rules
	s.seats().Recorder = seats.ChangeRecorder{Outcome: o, CommandTooLong: len(c.Body) > trail.MaxKeptBody}
	kind := kindFor(body)
	var before *fsmpb.Version
	if kind.versionBefore != nil {
		before = kind.versionBefore(&s.tables, body)
	}
	if expected := s.Command.GetExpected(); expected != 0 {
		o.Refusal = s.OutdatedRefusal(body, expected)
	}
	if o.Refusal == nil {
		s.decide(o, body)
	}
	s.seats().Recorder = seats.ChangeRecorder{}
	if before != nil && o.Refusal == nil {
		o.Before, o.After = store.Difference(before, kind.versionAfter(&s.tables, body))
	}
}

// isHeartbeat reports whether a command only keeps leases or tickets alive.
func isHeartbeat(body *fsmpb.Body) bool {
	switch k := body.Kind.(type) {
	case *fsmpb.Body_Renew, *fsmpb.Body_KeepTicket:
		return true
	case *fsmpb.Body_Bulk:
		return !slices.ContainsFunc(k.Bulk.GetItems(), func(item *fsmpb.Body) bool { return item.GetRenew() == nil })
	}
	return false
}

// decideHeartbeat decides a heartbeat. Normally it changes no seats, so its outcome gets no details, not even Rules.
// But a renewal can move seats to another contract, and the Recorder then notes any new cost or resulting offer.
func (s *State) decideHeartbeat(o *fsmpb.Outcome, body *fsmpb.Body) {
	if s.HasRule(rules.QueuesAreServedLast) { // before that revision, heartbeats recorded nothing
		s.seats().Recorder = seats.ChangeRecorder{Outcome: o}
	}
	s.decide(o, body)
	if s.seats().Recorder.Bytes > 0 {
		o.Rules = s.Meta.Rules
	}
	s.seats().Recorder = seats.ChangeRecorder{}
}

// The functions below return a version: a copy of the values that a command can edit, or nil if the object doesn't
// exist. command_kinds.go assigns them to the kinds of command.

func settingsVersion(t *tables, cmd *fsmpb.PutSettings) *fsmpb.Version {
	settings := t.Meta.Settings
	record := settings.Proto()
	// Proto omits some settings while they have their default. Fill these six in, so that a change of WarnPercent reads
	// "from 80 to 90". For the other omitted settings, the default means "none" or "off".
	// Older builds that lack a setting still write the same entry, as they must, because it has only changed values.
	record.WarnPercent = settings.WarnPercent
	record.AlarmPercent = settings.AlarmPercent
	record.OfflineHours = settings.OfflineHours
	record.MissedPerThousand = &settings.MissedPerThousand
	record.JobWaitMinutes = &settings.JobWaitMinutes
	record.Currency = &settings.Currency
	// Include only the prices that the command sets.
	for _, price := range cmd.GetSettings().GetPrices() {
		name := price.GetName()
		record.Prices = append(record.Prices, &fsmpb.Quantity{Name: name, N: t.Meta.Prices.Get(name)})
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Settings{Settings: record}}
}

// datedSettingsVersion adds the date that a command has given its values.
func datedSettingsVersion(t *tables, cmd *fsmpb.PutSettings) *fsmpb.Version {
	version := settingsVersion(t, cmd)
	version.GetSettings().AppliesFromMs = cmd.GetFromMs()
	return version
}

// contactVersion returns a contract's contact address, which the protocol calls Responsible.
func contactVersion(t *tables, cmd *fsmpb.SetResponsible) *fsmpb.Version {
	r := &fsmpb.ResponsibleStatus{Address: t.ContractContact(cmd.GetContract())}
	return &fsmpb.Version{Kind: &fsmpb.Version_Responsible{Responsible: r}}
}

func poolDefinitionVersion(t *tables, cmd *fsmpb.PutPool) *fsmpb.Version {
	return t.PoolVersion(cmd.GetPool().GetName())
}

func namedPoolVersion[C interface{ GetPool() string }](t *tables, cmd C) *fsmpb.Version {
	return t.PoolVersion(cmd.GetPool())
}

func instanceVersion[C interface{ GetSerial() uint64 }](t *tables, cmd C) *fsmpb.Version {
	i, ok := t.InstanceTable.Get(cmd.GetSerial())
	if !ok {
		return nil
	}
	r := &fsmpb.InstanceRecord{Allocation: i.Allocation.Proto(), Site: i.Site, Note: i.Note, DormantDays: i.DormantDays}
	return &fsmpb.Version{Kind: &fsmpb.Version_Instance{Instance: r}}
}

// renamedAccountVersion finds the account under its new name.
func renamedAccountVersion(t *tables, cmd *fsmpb.RenameAccount) *fsmpb.Version {
	return accountVersion(t, &fsmpb.RenameAccount{Serial: cmd.GetSerial(), Name: cmd.GetNewName()})
}

func accountVersion[C accountCommand](t *tables, cmd C) *fsmpb.Version {
	a, ok := t.AccountTable.Get(accounts.AccountKey(cmd.GetSerial(), cmd.GetName()))
	if !ok {
		return nil
	}
	r := &fsmpb.AccountRecord{Name: a.Name, Area: a.Area, Blocked: a.Blocked}
	return &fsmpb.Version{Kind: &fsmpb.Version_Account{Account: r}}
}

// siteQuotaVersion returns a site's quota, which the protocol calls a Share. It is empty if there is none.
func siteQuotaVersion(t *tables, cmd *fsmpb.PutShare) *fsmpb.Version {
	share := cmd.GetShare()
	r := new(fsmpb.ShareRecord)
	if stored, ok := t.SiteQuotaTable.Get(store.NameKey(share.GetContract(), share.GetSite())); ok {
		r.Areas = stored.Areas.Proto()
		r.Products = stored.Products.Proto()
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Share{Share: r}}
}

// tokenVersion returns an API token's limits, and also its pools and expiry if the command sets them.
func tokenVersion(t *tables, cmd *fsmpb.LimitToken) *fsmpb.Version {
	token, ok := t.TokenTable.Get(cmd.GetToken())
	if !ok {
		return nil
	}
	r := &fsmpb.TokenRecord{MaxLeases: token.MaxLeases, MaxTickets: token.MaxTickets, MaxHeadStart: token.MaxHeadStart}
	if len(cmd.GetPools()) > 0 {
		r.Scope = &fsmpb.TokenScope{Pools: token.Scope.Pools}
	}
	if cmd.GetNeverExpires() || cmd.GetExpiryMs() != 0 {
		r.ExpiryMs = token.ExpiryMs
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Token{Token: r}}
}

// webhookVersion returns a webhook's kinds of notification and its host. The rest of its URL is secret, so a few
// digits of its hash stand for it.
func webhookVersion(t *tables, cmd *fsmpb.PutWebhook) *fsmpb.Version {
	w, ok := t.WebhookTable.Get(cmd.GetName())
	if !ok {
		return nil
	}
	r := &fsmpb.WebhookRecord{Url: notices.StripURLPaths(w.URL), Kinds: w.Proto().Kinds}
	if t.HasRule(rules.WebhookChangesAreRecorded) {
		r.EndedMs = w.DisabledMs
		hash := sha256.Sum256([]byte(w.URL))
		r.Url += fmt.Sprintf(" (secret #%x)", hash[:3])
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Webhook{Webhook: r}}
}
