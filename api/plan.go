package api

import (
	"crypto/sha256"
	"fmt"
	"net/http"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// plan carries out one request with several ordinary commands. It tries all of them on a copy of the state first, so
// that a mistake leaves nothing behind.
type plan struct {
	*service
	call *call
	// plannedState is a copy of the state with the steps so far applied.
	plannedState *fsm.View
	steps        []planStep
	// interruptedMessage is added to the error if the request stops after its first step.
	interruptedMessage string
}

type planStep struct {
	requestID string
	body      *fsmpb.Body
	// outcome is the predicted outcome at first, and the real one once the step is committed.
	outcome *fsmpb.Outcome
}

// newPlan starts a plan from the current state of all customers.
func (s *service) newPlan(c *call, ifInterrupted string) (*plan, error) {
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	c.setWriteHeaders()
	return &plan{service: s, call: c, plannedState: v.ForCustomer(""), interruptedMessage: ifInterrupted}, nil
}

// setWriteHeaders sets the headers that a command would set, for a write that may need none.
func (c *call) setWriteHeaders() {
	c.responseHeader.Set("Idempotency-Key", c.requestID)
	if c.dryRun {
		c.responseHeader.Set("Licet-Dry-Run", "true")
	}
}

// addStep tries a command on the plan's copy of the state, and adds it to the plan unless it is refused.
func (p *plan) addStep(requestID string, step proto.Message) error {
	body := fsm.BodyOf(step)
	command, err := fsm.NewCommand(p.call.actor, requestID, body)
	if err != nil {
		return err
	}
	now := p.nowMs()
	outcome, err := p.plannedState.DryRun(command, now)
	if err != nil {
		return err
	}
	if outcome.Refusal != nil {
		return withUnknownKeyAdvice(problems.FromRefusal(outcome.Refusal))
	}
	p.plannedState = p.plannedState.After(command, body, now)
	p.steps = append(p.steps, planStep{requestID, body, outcome})
	return nil
}

// hashRequestID derives the request id of a step from a text, so that the cluster applies a repeated step only once.
func hashRequestID(text string) string {
	return fmt.Sprintf("customer-%.16x", sha256.Sum256([]byte(text)))
}

// commit runs the steps in the cluster, and then reads the resulting state. A dry run commits nothing.
func (p *plan) commit() (err error) {
	c := p.call
	if c.dryRun {
		return nil
	}
	index := p.plannedState.Index()
	// The header Licet-Repeated must describe all steps together, so each step's own header is removed.
	allRepeated := true
	revisions := map[string]uint64{}
	for i, step := range p.steps {
		outcome, err := p.runExtraCommand(c, step.requestID, p.adjustPoolStep(step.body, revisions))
		c.responseHeader.Del("Licet-Repeated")
		// If the first step fails, nothing is left half done, so its error needs no rewriting. The exception is a pool
		// that has changed since the plan was made: interruptedProblem then tells the client to try again.
		if err != nil && i == 0 && problems.From(err).Code != apiv1.CodePoolChanged {
			return err
		}
		if err != nil {
			return p.interruptedProblem(err)
		}
		p.steps[i].outcome = outcome
		index = max(index, outcome.Index)
		allRepeated = allRepeated && outcome.Repeated
		if pool := outcome.GetPool().GetPool(); pool != nil {
			revisions[pool.GetPool().GetName()] = pool.Revision
		}
	}
	if p.plannedState, err = p.viewAt(c.ctx, index); err != nil {
		return p.interruptedProblem(err)
	}
	c.setViewHeaders(p.plannedState)
	if allRepeated {
		c.responseHeader.Set("Licet-Repeated", "true")
	}
	return nil
}

// adjustPoolStep adapts a PutPool command for runCommand, and returns other commands unchanged. revisions has the pool
// revisions that earlier steps produced. They differ from the planned ones if other requests came in between.
func (p *plan) adjustPoolStep(body *fsmpb.Body, revisions map[string]uint64) *fsmpb.Body {
	if body.GetPutPool() == nil {
		return body
	}
	body = proto.CloneOf(body)
	command := body.GetPutPool()
	if revision, changed := revisions[command.Pool.Name]; changed && command.Expected != 0 {
		command.Expected = revision
	}
	// runCommand expects contract names instead of keys, and another vendor may use the same id (rule V2).
	nameOf := p.plannedState.ContractNames(p.call.principal)
	command.Pool.Contract = nameOf(command.Pool.Contract)
	editEach(command.Pool.MoreContracts, func(key *string) { *key = nameOf(*key) })
	return body
}

// interruptedProblem rewrites an error so that it doesn't claim that nothing was changed (rule E2).
func (p *plan) interruptedProblem(err error) error {
	out := problems.From(err)
	// Repeating the request helps after a server error. It also helps if another request has changed the pool since the
	// plan was made, because the repeat makes a new plan.
	if out.Status() >= http.StatusInternalServerError || out.Code == apiv1.CodePoolChanged {
		out = problems.Newf(apiv1.CodeOutcomeUnknown, "The request was interrupted (%s).", out.Code).
			WithNext("Send the request again to any node.").WithCause(err)
	}
	out.Detail += " " + p.interruptedMessage
	return out
}
