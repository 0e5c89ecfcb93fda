package api

import (
	"errors"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

func (s *service) confirmBorrow(c *call) (*answer, error) {
	command := readConfirmation(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	err := s.requireRules(c, rules.BorrowsSurviveRestores, "confirming a borrowed seat", "read the lease instead")
	if err != nil {
		return nil, err
	}
	v := s.Node.View()
	ask := command.Ask
	// The state machine refuses an invalid token.
	if b, err := signed.VerifyBorrow(command.Token, v.SigningKeys()); err == nil {
		ask.Pool = b.Pool
		ask.Product = b.Product
		ask.User = b.User
		ask.Client = b.Client
		spelling.NormaliseCheckout(v, ask)
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_ConfirmBorrow{ConfirmBorrow: command}})
	if err != nil {
		return nil, err
	}
	if x := o.GetBorrow(); x != nil {
		return ok(apiv1.BorrowStatus{Lease: x.Lease, State: apiv1.BorrowState(x.State)}), nil
	}
	return ok(apiv1.BorrowStatus{Lease: o.GetLease().GetLease().GetId(), State: apiv1.BorrowStateCounted}), nil
}

func readConfirmation(f *request.Form) *fsmpb.ConfirmBorrow {
	x := &fsmpb.ConfirmBorrow{Token: f.Document("token", signed.BorrowKind), Ask: &fsmpb.Checkout{
		Holder:      readHandleHash(f),
		Fingerprint: f.OptionalText("fingerprint", signed.CheckFingerprint),
		Groups:      f.Texts("groups", maxGroups, request.CheckGroup),
		CostCentre:  f.OptionalText("cost_centre", seats.CheckCostCentre),
		Replaces:    &fsmpb.Replaced{SeatNumbers: readSeatNumbers(f)},
	}}
	if x.Token != "" {
		// A damaged lock counts as missing.
		x.Lock, _ = signed.ReceivedBeside(f.TextUpTo("token", signed.MaxDocument), signed.LockKind)
	}
	return x
}

// movableFrom names the machines from which the caller could move the user's seat, apart from those of the move that
// gave the lease. The node adds the names, so that they stay out of the audit trail.
func (s *service) movableFrom(c *call, ask *fsmpb.Checkout, lease apiv1.Lease) string {
	var hosts []string
	for _, l := range s.Node.View().MovableBorrows(ask, c.principal.MayRevoke()) {
		if l.ID != lease.ID && l.ID != lease.Replaced {
			hosts = append(hosts, l.Client)
		}
	}
	return strings.Join(hosts, ", ")
}

// withMachines names the user's machines in a denial that a move could avoid (rule K13).
func (s *service) withMachines(c *call, ask *fsmpb.Checkout, err error) error {
	p, ok := errors.AsType[*problems.Problem](err)
	if !ok || p.Facts["movable"] == (apiv1.Fact{}) && p.Code != apiv1.CodeBorrowNotMovable {
		return err
	}
	hosts := s.movableFrom(c, ask, apiv1.Lease{})
	if hosts == "" {
		return err
	}
	p.Detail += " You can move a seat from: " + hosts + "."
	if p.Code != apiv1.CodeBorrowNotMovable && strings.Contains(hosts, ", ") {
		p.Next = "Name the machine that no longer needs its seat: " +
			"`licet-seat borrow " + ask.Product + " --days longest --move-from HOST`."
	}
	return p.WithFact("machines", apiv1.Text(hosts))
}

// describeMove says which machine has given up its seat, and which others could have. The lease may be nil.
func (s *service) describeMove(c *call, ask *fsmpb.Checkout, o *fsmpb.Outcome, lease *apiv1.Lease) {
	if lease == nil || !lease.Moved {
		return
	}
	for _, change := range o.GetSeatChanges() {
		if change.Lease == lease.Replaced {
			lease.MovedFrom = change.Client
		}
	}
	if ask.MoveFrom == "" {
		lease.OtherMachines = s.movableFrom(c, ask, *lease)
	}
}
