package api

import (
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// confirmBorrow reports the state of a borrowed seat, and counts the seat again if a restore has lost it (rule K15).
func (s *service) confirmBorrow(c *call) (any, error) {
	command := readBorrowConfirmation(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	v := s.Node.View()
	checkout := command.Ask
	// Complete the checkout from the token. If the token is invalid, the state machine rejects the command.
	if borrow, err := signed.VerifyBorrow(command.Token, v.SigningKeys()); err == nil {
		checkout.Pool = borrow.Pool
		checkout.Product = borrow.Product
		checkout.User = borrow.User
		checkout.Client = borrow.Client
		spelling.NormaliseCheckout(v, checkout)
	}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_ConfirmBorrow{ConfirmBorrow: command}})
	if err != nil {
		return nil, err
	}
	if status := outcome.GetBorrow(); status != nil {
		unpaid := s.Node.View().TokenIsUnpaid(command)
		return apiv1.BorrowStatus{Lease: status.Lease, State: apiv1.BorrowState(status.State), Unpaid: unpaid}, nil
	}
	// A restore had lost the seat, and the command has created a lease for it again.
	lease := outcome.GetLease().GetLease().GetId()
	return apiv1.BorrowStatus{Lease: lease, State: apiv1.BorrowStateCounted}, nil
}

// readBorrowConfirmation reads the borrow token to confirm, and the details of its checkout that the token lacks.
func readBorrowConfirmation(f *request.Form) *fsmpb.ConfirmBorrow {
	command := &fsmpb.ConfirmBorrow{Token: f.Document("token", signed.BorrowKind), Ask: &fsmpb.Checkout{
		Holder:      readHandleHash(f),
		Fingerprint: f.OptionalText("fingerprint", signed.CheckFingerprint),
		Groups:      f.Texts("groups", maxGroups, request.CheckGroup),
		CostCentre:  f.OptionalText("cost_centre", seats.CheckCostCentre),
		Replaces:    &fsmpb.Replaced{SeatNumbers: readSeatNumbers(f)},
	}}
	if command.Token != "" {
		// The text may include a lock, which ties the seat to one host. A damaged lock counts as missing.
		command.Lock, _ = signed.ReceivedBeside(f.TextUpTo("token", signed.MaxDocument), signed.LockKind)
	}
	return command
}

// movableHosts lists the hosts from which the caller could move the user's seat. It leaves out the given lease and
// the lease that it replaced. The node adds the names, so that they stay out of the audit trail.
func (s *service) movableHosts(c *call, checkout *fsmpb.Checkout, lease apiv1.Lease) string {
	var hosts []string
	for _, borrow := range s.Node.View().MovableBorrows(checkout, c.principal.MayRevoke()) {
		if borrow.ID != lease.ID && borrow.ID != lease.Replaced {
			hosts = append(hosts, borrow.Client)
		}
	}
	return strings.Join(hosts, ", ")
}

// addMovableHosts names the user's hosts in a denial that a move could avoid (rule K13).
func (s *service) addMovableHosts(c *call, checkout *fsmpb.Checkout, p *problems.Problem) {
	if p.Facts["movable"] == (apiv1.Fact{}) && p.Code != apiv1.CodeBorrowNotMovable {
		return
	}
	if p.Facts["field"] == apiv1.Text("move_from") {
		s.explainOtherLogin(checkout, p)
	}
	hosts := s.movableHosts(c, checkout, apiv1.Lease{}) // a denial has no lease to leave out
	if hosts == "" {
		return
	}
	p.Detail += " You can move a seat from: " + hosts + "."
	if p.Code != apiv1.CodeBorrowNotMovable && strings.Contains(hosts, ", ") {
		p.Next = "Name the machine that no longer needs its seat: " +
			"`licet-seat borrow " + checkout.Product + " --days longest --move-from HOST`."
	}
	_ = p.WithFact("machines", apiv1.Text(hosts))
}

// explainOtherLogin rewords the denial of a move if the named machine has a borrowed seat, but under another user's
// name. It doesn't reveal that name.
func (s *service) explainOtherLogin(checkout *fsmpb.Checkout, p *problems.Problem) {
	view := s.Node.View()
	list := []string{checkout.Pool}
	if checkout.Choice != nil {
		list = view.CandidatePoolNames(checkout)
	}
	host := func(name string) string { return plain.ShortHostName(plain.Lower(name)) }
	from, user := host(checkout.MoveFrom), plain.Lower(checkout.User)
	isOthers := func(l *leases.Lease) bool {
		return l.Borrow && l.Product == checkout.Product && l.User != user && host(l.Client) == from
	}
	for _, pool := range list {
		if found := view.Leases(leases.LeaseFilter{Pool: pool, Selects: isOthers, Limit: 1}); len(found) > 0 {
			p.Detail = fmt.Sprintf("Another user has borrowed %s on the machine that you named, as lease %d.",
				checkout.Product, found[0].Lease.Id)
			p.Next = "Ask your license administrator to revoke that lease, and then borrow without a move."
			return
		}
	}
}

// describeMove adds to a moved lease which host has given up its seat, and which others could have. lease may be nil.
func (s *service) describeMove(c *call, checkout *fsmpb.Checkout, outcome *fsmpb.Outcome, lease *apiv1.Lease) {
	if lease == nil || !lease.Moved {
		return
	}
	for _, change := range outcome.GetSeatChanges() {
		if change.Lease == lease.Replaced {
			lease.MovedFrom = change.Client
		}
	}
	if checkout.MoveFrom == "" {
		lease.OtherMachines = s.movableHosts(c, checkout, *lease)
	}
}
