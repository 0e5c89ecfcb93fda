package api

import (
	"context"
	"errors"
	"strconv"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// view reads the state as the request asks, unless its parameters are malformed, and says in the headers what was read.
func (s *service) view(c *call) (*fsm.View, error) {
	if err := c.query.done(); err != nil {
		return nil, err
	}
	// A stream may last, but not the wait for its beginning.
	ctx, cancel := context.WithTimeout(c.ctx, s.RequestTimeout)
	defer cancel()
	v, age, err := s.Node.Read(ctx, c.read)
	if err != nil {
		return nil, err
	}
	c.sayView(v)
	if c.read.Stale {
		c.header.Set("Licet-Age-Ms", strconv.FormatInt(max(0, age.Milliseconds()), 10))
	}
	if v.ClusterID() == "" {
		return nil, notInitialised()
	}
	return v, c.reached(v)
}

// pageOf shows the rows of a page. One more than limit were looked for: if it is there, the last key shown leads to the next page.
func pageOf[T, Row any, K comparable](found []T, limit int, show func(T) Row, key func(Row) K) (rows []Row, next K) {
	rows = make([]Row, 0, min(limit, len(found)))
	for _, x := range found[:cap(rows)] {
		rows = append(rows, show(x))
	}
	if len(found) > limit {
		next = key(rows[limit-1])
	}
	return rows, next
}

// sayView says in the headers which state was read.
func (c *call) sayView(v *fsm.View) {
	c.header.Set("Licet-Index", strconv.FormatUint(v.Index(), 10))
	c.header.Set("Licet-Term", strconv.FormatUint(v.Term(), 10))
}

func notInitialised() *problem {
	return problemf(apiv1.CodeNotInitialised, "The cluster, or this node's copy of its state, has no identity yet.")
}

// identity is a view for what never changes after the cluster was initialised.
func (s *service) identity(c *call) (*fsm.View, error) {
	v, _, err := s.Node.Read(c.ctx, Read{Stale: true})
	if err != nil {
		return nil, err
	}
	if v.ClusterID() == "" {
		return nil, notInitialised()
	}
	return v, nil
}

// decide has a command decided, or tried if it is a dry run, and says in the
// headers what came of it. A refusal is an error.
func (s *service) decide(c *call, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	spell(s.Node.View(), body)
	command, err := fsm.NewCommand(c.actor, c.requestKey, body)
	if err != nil {
		return nil, err
	}
	if len(command.Body) > fsm.MaxBody {
		return nil, problemf(apiv1.CodeBodyTooLarge, "The request makes a command of %d bytes; the maximum is %d.", len(command.Body), fsm.MaxBody).
			with("limit", apiv1.Number(fsm.MaxBody))
	}
	if err := c.judge(s.Node.View(), body); err != nil {
		return nil, err
	}
	c.header.Set("Idempotency-Key", c.requestKey)
	o, err := s.propose(c, command)
	if err == nil && o.GetRefusal().GetCode() == string(fsm.IdempotencyMismatch) {
		if before := s.answeredAs(c, o.Index, body); before != nil {
			command.Body = before
			o, err = s.propose(c, command)
		}
	}
	if err != nil {
		return nil, err
	}
	c.header.Set("Licet-Index", strconv.FormatUint(o.Index, 10))
	c.header.Set("Licet-Term", strconv.FormatUint(o.Term, 10))
	if o.Repeated {
		c.header.Set("Licet-Repeated", "true")
	} else if c.seen > o.Index && !c.dryRun {
		s.noteSetback(c, o.Index)
	}
	if o.Refusal != nil {
		p := refusal(o.Refusal)
		p.rows = rejectedRows(o)
		return nil, p
	}
	return o, nil
}

// decideExtra decides a further command of a request, under a request id of its own.
func (s *service) decideExtra(c *call, requestKey string, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	extra := *c
	extra.requestKey = requestKey
	o, err := s.decide(&extra, body)
	c.header.Set("Idempotency-Key", c.requestKey)
	return o, err
}

func (s *service) propose(c *call, command *fsmpb.Command) (*fsmpb.Outcome, error) {
	if c.dryRun {
		c.header.Set("Licet-Dry-Run", "true")
		return s.Node.DryRun(c.ctx, command)
	}
	o, err := s.Node.ProposeFor(c.ctx, c.principal, command)
	return o, unknown(err, hints[apiv1.CodeOutcomeUnknown])
}

// unknown reports a change that time ran out on as of unknown outcome (rule E2).
func unknown(err error, next string) error {
	var known NodeError
	if errors.As(err, &known) || !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, context.Canceled) {
		return err
	}
	p := problemf(apiv1.CodeOutcomeUnknown, "The time for the request ran out before its outcome was known.")
	p.next, p.cause = next, err
	return p
}

// after is the state with an outcome in it, or else what the node has: the write is done, and must not read like a failure.
func (s *service) after(c *call, o *fsmpb.Outcome) *fsm.View {
	if v, _, err := s.Node.Read(c.ctx, Read{Stale: true, MinIndex: o.Index}); err == nil {
		return v
	}
	return s.Node.View()
}
