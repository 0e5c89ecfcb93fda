package api

import (
	"context"
	"fmt"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/api/internal/support"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/input/names"
)

// This part sends the handlers' writes to the state machine. A write's body says what to change. Its command holds the
// encoded body, the sender and the request id. runCommand passes the command through these layers, in order:
//
//   - proposeOrRepeatFirstAttempt recognises retries.
//   - proposeAfterRecall gets back seats that a node keeps on standby for a network partition.
//   - proposeWithinQuota enforces a customer's quota of writes.
//   - proposeCommand sends the command to the leader.
//
// During a rolling upgrade, a command may use a new field only once all nodes can read it, which View.HasRule reports.

// submit reports the faults of the request's body, or else runs the command that the handler has read from it.
func (s *service) submit(c *call, command proto.Message) (*fsmpb.Outcome, error) {
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return s.runCommand(c, fsm.BodyOf(command))
}

// runCommand proposes a command, or tries it in a dry run, and sets the response's headers. A refusal is an error.
func (s *service) runCommand(c *call, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	command, err := s.prepareCommand(c, body)
	if err != nil {
		return nil, err
	}
	outcome, err := s.proposeOrRepeatFirstAttempt(c, command, body)
	if err != nil {
		return nil, err
	}
	c.setLogPosition(outcome.Index, outcome.Term)
	if outcome.Repeated {
		c.responseHeader.Set("Licet-Repeated", "true")
	} else if c.seenIndex > outcome.Index && !c.dryRun {
		// The caller has seen a later entry than this new one, so the cluster runs on an older copy of its data.
		s.recordDataSetback(c, outcome.Index)
	}
	if outcome.Refusal != nil {
		p := problems.FromRefusal(outcome.Refusal)
		for _, row := range outcome.GetImported().GetRejected() {
			p.Rows = append(p.Rows, apiv1.RejectedRow{Line: row.Line, Code: apiv1.Code(row.Code)})
		}
		return nil, p
	}
	if outcome.Overridden != "" { // in a header, because many responses have no body or no field for warnings
		c.responseHeader.Set("Licet-Warning", warnings.Overridden(outcome.Overridden))
	}
	return outcome, nil
}

// proposeOrRepeatFirstAttempt proposes a command. The state machine rejects a command whose request id was already used
// with another body. But a genuine retry can have another body too, for example if the state now spells a user's name
// differently. Such a retry is proposed again with the body of its first attempt, and so gets that attempt's outcome.
func (s *service) proposeOrRepeatFirstAttempt(
	c *call, command *fsmpb.Command, body *fsmpb.Body,
) (*fsmpb.Outcome, error) {
	if body.GetObserve() != nil && !c.dryRun {
		return s.proposeObservation(c, command, body)
	}
	outcome, err := s.proposeAfterRecall(c, command, body)
	if err != nil || outcome.GetRefusal().GetCode() != string(refusals.IdempotencyMismatch) {
		return outcome, err
	}
	firstBody := s.bodyOfFirstAttempt(c, outcome.Index, body)
	if firstBody == nil {
		return outcome, nil // it really is a different request
	}
	command.Body = firstBody
	return s.proposeWithinQuota(c, command, body)
}

// bodyOfFirstAttempt returns the command recorded for this request id if it is the same request as body (rule E1), or
// else nil. The two may differ in the spelling of names, and in fields that the API derives from the state.
func (s *service) bodyOfFirstAttempt(c *call, index uint64, body *fsmpb.Body) []byte {
	v, err := s.viewAt(c.ctx, index)
	if err != nil {
		return nil
	}
	entry := v.WriteForRequest(c.actor, c.requestID)
	if entry == nil || len(entry.Body()) == 0 {
		return nil
	}
	recorded, err := fsm.DecodeBody(entry.Body())
	if err != nil {
		return nil
	}
	current := proto.CloneOf(body)
	for _, command := range []*fsmpb.Body{recorded, current} {
		spelling.Canonicalise(command)
		for _, put := range request.PutPoolCommands(command) {
			put.Rules = 0 // a node of 0.9.0 may have set it, and it says nothing about the request
		}
	}
	matchRestagedList(recorded.GetSyncAccounts().GetStaged(), current.GetSyncAccounts().GetStaged())
	matchRestagedList(recorded.GetImportAccounts().GetStaged(), current.GetImportAccounts().GetStaged())
	if !proto.Equal(recorded, current) {
		return nil
	}
	return entry.Body()
}

// matchRestagedList makes current equal to recorded if recorded refers to the restaged copy of the same list.
func matchRestagedList(recorded, current *fsmpb.StagedList) {
	if recorded != nil && current != nil && recorded.Staging == restagedName(current) {
		current.Staging = recorded.Staging
		current.Parts = recorded.Parts
		current.Sha256 = recorded.Sha256
	}
}

// prepareCommand normalises body in place, checks its size and the caller's rights, and wraps it in a command.
func (s *service) prepareCommand(c *call, body *fsmpb.Body) (*fsmpb.Command, error) {
	if err := s.normaliseCommand(c, body); err != nil {
		return nil, err
	}
	support.MaskKeys(body)
	command, err := fsm.NewCommand(c.actor, c.requestID, body)
	if err != nil {
		return nil, err
	}
	limit := fsm.MaxBody
	if c.principal.Scope.Customer == "" { // a hosted customer must not hold up the log for the others (rule M6)
		limit = s.Node.View().MaxBodyFor(body)
	}
	if len(command.Body) > limit {
		return nil, problems.Newf(apiv1.CodeBodyTooLarge,
			"The request is too large: it needs %d bytes in the cluster's log, and the maximum is %d.",
			len(command.Body), limit).
			WithFact("limit", apiv1.Number(int64(limit)))
	}
	if err := s.authoriseLocally(c, body); err != nil {
		return nil, err
	}
	s.addOrigin(c, command, body)
	s.setHomeNode(c, command)
	c.responseHeader.Set("Idempotency-Key", c.requestID)
	if body.GetPutPool() == nil { // PutPool has its own field for the revision in If-Match (rule E4)
		command.Expected = c.expectedRevision
	}
	return command, nil
}

// normaliseCommand gives the contracts, people and areas in a body the names that the state uses.
func (s *service) normaliseCommand(c *call, body *fsmpb.Body) error {
	if err := s.resolveContractsInCommand(c, body); err != nil {
		return err
	}
	if err := spelling.ExpandPastedRecipients(s.Node.View(), body); err != nil {
		return err
	}
	spelling.NormaliseCommand(s.Node.View(), body)
	return nil
}

// runExtraCommand proposes an additional command for a request, under a separate request id.
func (s *service) runExtraCommand(c *call, requestID string, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	extra := *c
	extra.requestID = requestID
	extra.expectedRevision = 0 // If-Match applies only to the request's own command
	outcome, err := s.runCommand(&extra, body)
	// Both calls share their headers, so put the request's own key back.
	c.responseHeader.Set("Idempotency-Key", c.requestID)
	return outcome, err
}

// runPrerequisite runs a command that the request's own command depends on. A dry run applies it to a
// private copy of the state, and tries the later commands on that copy (rule K7).
func (s *service) runPrerequisite(c *call, requestID string, body *fsmpb.Body) error {
	if !c.dryRun {
		_, err := s.runExtraCommand(c, requestID, body)
		return err
	}
	command, err := fsm.NewCommand(c.actor, requestID, body)
	if err != nil {
		return err
	}
	if c.dryRunState == nil {
		v, err := s.leaderView(c)
		if err != nil {
			return err
		}
		c.dryRunState = v.Fork()
	}
	c.addSender(command)
	if refusal := c.dryRunState.Step(command, body).Refusal; refusal != nil {
		return problems.FromRefusal(refusal)
	}
	return nil
}

// actorName returns the name of a caller with a company sign-in for the audit trail.
func (c *call) actorName() string {
	if !isCompanySignIn(c.principal) {
		return ""
	}
	return names.Person(c.principal.Person)
}

// addSender adds the caller's name, customer and site to a command. Commands about seats don't need the customer or
// the site.
func (c *call) addSender(command *fsmpb.Command) {
	command.ActorName = c.actorName()
	if c.requiredRight != roles.MayHaveSeats {
		command.Customer, command.Site = c.principal.Scope.Customer, c.principal.Scope.Site
	}
}

// proposeCommand sends a command to the leader, or only evaluates it in a dry run.
func (s *service) proposeCommand(c *call, command *fsmpb.Command) (outcome *fsmpb.Outcome, err error) {
	c.addSender(command)
	if c.dryRun {
		c.responseHeader.Set("Licet-Dry-Run", "true")
		if c.dryRunState != nil {
			return c.dryRunState.View().DryRun(command, s.nowMs())
		}
		return s.Node.DryRun(c.ctx, command)
	}
	if c.allowsBatchDelay { // several renewals can then share one log entry
		outcome, err = s.Node.ProposePatiently(c.ctx, c.principal, command)
	} else {
		outcome, err = s.Node.ProposeFor(c.ctx, c.principal, command)
	}
	return outcome, problems.AsUnknownOutcome(err, problems.DefaultAdvice[apiv1.CodeOutcomeUnknown])
}

// unfinishedf returns the problem for a write that succeeded, but whose response the node can't complete. It reports an
// unknown outcome instead of a failure, and a retry returns the whole response.
func unfinishedf(index uint64, cause error, format string, args ...any) error {
	return problems.Newf(apiv1.CodeOutcomeUnknown,
		"The request was applied at index %d, but %s.", index, fmt.Sprintf(format, args...)).WithCause(cause)
}

// readView returns the state at the requested consistency, and sets the headers that describe it. It
// fails if a query parameter is malformed or the object is outside the caller's scope.
func (s *service) readView(c *call) (*fsm.View, error) {
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	ctx := c.ctx
	deadline, _ := ctx.Deadline()
	if deadline.Sub(c.exchange.startTime) > s.RequestTimeout {
		// A stream may run for long, but its first read gets only the normal timeout.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, s.RequestTimeout)
		defer cancel()
	}
	v, age, err := s.Node.Read(ctx, c.consistency)
	if err != nil {
		return nil, err
	}
	if c.isRevokedIn(v) {
		return nil, unknownToken()
	}
	c.setViewHeaders(v)
	if c.consistency.Stale {
		c.responseHeader.Set("Licet-Age-Ms", strconv.FormatInt(max(0, age.Milliseconds()), 10))
	}
	if v.ClusterID() == "" {
		return nil, problems.NotInitialised()
	}
	return v.ForCustomer(c.customer), c.checkScope(v)
}

// isRevokedIn reports whether a view lacks the caller's token. This node may have accepted the token just before it
// learnt of the revocation.
func (c *call) isRevokedIn(v *fsm.View) bool {
	if c.principal.Kind != roles.ByToken {
		return false
	}
	id, _ := strconv.ParseUint(c.principal.ID, 10, 64)
	return v.Token(id) == nil
}

func (c *call) setLogPosition(index, term uint64) {
	c.responseHeader.Set("Licet-Index", strconv.FormatUint(index, 10))
	c.responseHeader.Set("Licet-Term", strconv.FormatUint(term, 10))
}

func (c *call) setViewHeaders(v *fsm.View) { c.setLogPosition(v.Index(), v.Term()) }

// localView returns a view without contacting the leader. Use it for data that never changes, such as the cluster id.
func (s *service) localView(c *call) (*fsm.View, error) {
	v, err := s.viewAt(c.ctx, 0)
	if err == nil && v.ClusterID() == "" {
		return nil, problems.NotInitialised()
	}
	return v, err
}

// leaderView returns a view that includes every committed write. Unlike readView, it only reads.
func (s *service) leaderView(c *call) (*fsm.View, error) {
	v, _, err := s.Node.Read(c.ctx, ReadConsistency{})
	return v, err
}

func (s *service) nowMs() int64 { return s.Node.Wall().UnixMilli() }

// viewAt returns this node's own state, once the node has applied the log up to index.
func (s *service) viewAt(ctx context.Context, index uint64) (*fsm.View, error) {
	v, _, err := s.Node.Read(ctx, ReadConsistency{Stale: true, MinIndex: index})
	return v, err
}

// viewAfter returns a view that includes the outcome. If that fails, it returns the node's current
// view, because a committed write must not look like a failure.
func (s *service) viewAfter(c *call, outcome *fsmpb.Outcome) *fsm.View {
	if v, err := s.viewAt(c.ctx, outcome.Index); err == nil {
		return v
	}
	return s.Node.View()
}

// viewWithChange is like viewAfter, but after a dry run it returns the state that the command would leave.
func (s *service) viewWithChange(c *call, change proto.Message, outcome *fsmpb.Outcome) *fsm.View {
	v := s.viewAfter(c, outcome)
	if !c.dryRun {
		return v
	}
	body := fsm.BodyOf(change)
	command, err := fsm.NewCommand(c.actor, c.requestID, body)
	if err != nil {
		return v
	}
	c.addSender(command)
	return v.After(command, body, s.nowMs())
}
