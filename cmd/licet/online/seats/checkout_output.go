package seats

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// This file prints the result of a checkout: a lease, or a ticket if the request waits in the queue.

// printCheckout prints the lease or the ticket that a checkout got. With --out, it saves the secret to that file.
func printCheckout(s *command.Session, answer *client.Answer[apiv1.CheckoutDone]) error {
	secret, kind := checkoutSecret(s, answer.Value)
	file := s.String("out")
	if file != "" && secret != "" {
		if err := s.Save(file, []byte(secret+"\n"), command.SecretMode); err != nil {
			next := "The checkout itself succeeded. Fix --out, and run the command again with --request-id " +
				answer.RequestID + " to get the " + kind + "."
			return command.Failf(command.ExitInternal, next, "%v", err)
		}
	}
	err := command.PrintAnswer(s, answer, func(p *command.Page, result apiv1.CheckoutDone) {
		showCheckout(p, result)
		if secret != "" {
			showSecret(s, p, result)
		}
	})
	if err != nil {
		return err
	}
	return checkGranted(s, answer, cmp.Or(file, s.String("handle-file")))
}

// checkoutSecret returns the secret of a checkout, and its kind. A borrowed seat has a signed "token", which works
// offline. Any other lease, and a ticket in the queue, has a "handle".
func checkoutSecret(s *command.Session, result apiv1.CheckoutDone) (secret, kind string) {
	switch {
	case result.Lease != nil && result.Lease.Borrow:
		return s.WithProof(result.Lease.Proof+" "+result.Lease.SignedValidity, result.Lease.Token), "token"
	case result.Lease != nil:
		return command.Sanitise(result.Lease.Handle), "handle"
	case result.Ticket != nil:
		return command.Sanitise(result.Ticket.Handle), "handle"
	}
	return "", ""
}

func showCheckout(p *command.Page, result apiv1.CheckoutDone) {
	switch {
	case result.Lease != nil && p.Brief:
		confirmLease(p, *result.Lease)
	case result.Lease != nil:
		showLease(p, *result.Lease)
	case result.Ticket != nil && p.Brief:
		p.Confirm("create", "ticket %d in the queue of pool %s", result.Ticket.ID, result.Ticket.Pool)
	case result.Ticket != nil:
		showTicket(p, *result.Ticket)
	}
}

// showSecret prints the handle or the token, or says which file has it. For an ordinary lease, brief output shows the
// command that checks it in instead.
func showSecret(s *command.Session, p *command.Page, result apiv1.CheckoutDone) {
	secret, kind := checkoutSecret(s, result)
	outFile := command.Sanitise(s.String("out"))
	handleFile := command.Sanitise(s.String("handle-file"))
	// fileHasID is true if --handle-file has the id of the lease or the ticket as well as its handle. The kind is
	// kindBare if the file has only a handle, or if there is no file.
	fileHasID := peekHandleFile(s).kind != kindBare
	if p.Brief && result.Lease != nil && !result.Lease.Borrow {
		switch secretFile := cmp.Or(outFile, handleFile); {
		case fileHasID:
			p.Line("Check it in with: licet checkin --handle-file %s", handleFile)
		case secretFile != "":
			p.Line("Check it in with: licet checkin %d --handle-file %s", result.Lease.ID, secretFile)
		default:
			p.Line("Check it in with: LICET_HANDLE=%s licet checkin %d", secret, result.Lease.ID)
		}
		return
	}
	switch {
	case outFile != "":
		p.Paragraph("The %s is in %s.", kind, outFile)
	case fileHasID:
		p.Paragraph("The %s is in %s.", kind, handleFile)
	case handleFile != "":
		// `licet queue claim` has read the ticket's handle from this file, and the lease has the same handle.
		p.Paragraph("The %s is in %s, as before.", kind, handleFile)
	default:
		p.Paragraph("%s\n%s", kind, secret)
	}
}

func confirmLease(p *command.Page, lease apiv1.Lease) {
	granted := humanize.JoinNonEmpty(
		", seat ",
		noun.DescribeSeats(lease.Product, lease.Project, lease.Count),
		noun.SeatNames(lease),
	)
	until := humanize.FormatTime(lease.Ends) + " unless it is renewed"
	if lease.Borrow {
		until = humanize.FormatTime(lease.Ends) + ", for offline use"
	}
	p.Confirm("grant", "%s from pool %s to %s as lease %d, until %s", granted, lease.Pool, lease.User, lease.ID, until)
}

// checkGranted returns an error if the request is still in the queue, or if the proof for --proof is missing. file is
// where the handle was saved, or "".
func checkGranted(s *command.Session, answer *client.Answer[apiv1.CheckoutDone], file string) error {
	if lease := answer.Value.Lease; lease != nil && lease.Token != "" && lease.Proof == "" && s.Bool("proof") {
		return command.NoProofError("the token of lease " + humanize.FormatUint(lease.ID))
	}
	if ticket := answer.Value.Ticket; ticket != nil && ticket.State == apiv1.TicketStateWaiting && !answer.DryRun {
		next := fmt.Sprintf("Wait with `licet queue wait %d`, "+
			"and claim the seats with `licet queue claim %d --handle-file %s`.",
			ticket.ID, ticket.ID, cmp.Or(command.Sanitise(file), "FILE"))
		return command.Failf(command.ExitQueued, next,
			"no seats yet: ticket %d is waiting in the queue with %d ahead of it%s", ticket.ID, ticket.Ahead,
			seatrequest.CommaClause(noun.FormatEstimatedWait(*ticket)))
	}
	return nil
}
