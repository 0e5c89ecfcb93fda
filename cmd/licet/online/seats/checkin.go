package seats

import (
	"context"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// Checkin is `licet checkin`.
func Checkin() *cli.Command {
	return command.Verb{
		Name: "checkin", Usage: "check in a seat that you checked out or borrowed", Args: []string{"[LEASE|TOKEN]"},
		Flags: command.WriteFlags(handleFlag()), Run: checkin, BriefInPipes: true,
		About: "Pass the --handle-file that you gave to `licet checkout`. licet ends the lease, or leaves the\n" +
			"queue if the checkout was still waiting. It is not an error if there is nothing left to check in.\n" +
			"With any other handle, such as one from --out, also pass the lease's number.\n" +
			"To return a borrowed seat, pass its token or a file that contains it (- reads standard input).\n" +
			"To take back somebody else's seat, use `licet lease revoke`.",
	}.Command()
}

// checkin releases a seat. The argument is a lease's number, a handle file or a borrow token, and can be omitted if
// --handle-file names the lease. A handle is the secret that a checkout returns.
func checkin(s *command.Session) error {
	if len(s.Args) == 0 {
		handle, err := readNumberedHandle(s)
		if err != nil {
			return err
		}
		return checkinHandle(s, handle)
	}
	_, statErr := os.Stat(s.Args[0])
	// A number means a lease, unless a file has that name and the user gave no handle. The file then holds a token.
	isNumber := humanize.IsDigits(humanize.StripSeparators(s.Args[0]))
	isTokenFile := statErr == nil && !hasHandle(s)
	if isNumber && !isTokenFile {
		return checkinLease(s)
	}
	return checkinFileOrToken(s)
}

// checkinFileOrToken handles an argument that is a borrow token, or a file with a token or a handle.
func checkinFileOrToken(s *command.Session) error {
	// readErr is checked last, because the usage error gives better advice for a mistyped argument.
	text, readErr := s.ReadInlineOrFile("TOKEN", s.Args[0])
	// A handle file has the form KIND:NUMBER:SECRET. Any other text parses as kindBare.
	if handle := parseHandle([]byte(text)); handle.kind != kindBare {
		return checkinHandle(s, handle)
	}
	mayContainToken := strings.Contains(text, "licet-") // every token has this prefix
	// Under its name from before 0.5.0 (LegacyOutput), the command keeps its old error messages.
	if !s.LegacyOutput && !mayContainToken {
		return command.Usagef("Pass the lease number from `licet lease list` and the handle: "+
			"`licet checkin LEASE --handle-file FILE`.",
			"%s: %.60q is neither the number of a lease nor a file with a borrow token", s.Name(), s.Args[0])
	}
	if readErr != nil {
		return readErr
	}
	return checkinBorrowToken(s, text)
}

// checkinBorrowToken returns the borrowed seat whose token is in text.
func checkinBorrowToken(s *command.Session, text string) error {
	token, err := s.ExtractDocument("TOKEN", text, signed.BorrowKind)
	if err != nil {
		return err
	}
	if token == "" {
		return s.Usagef("TOKEN: %s is empty", s.Args[0])
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
		return c.ReturnBorrow(ctx, token)
	}
	answer, err := command.SendChange(s, send)
	return printLeaseEnded(s, answer, err)
}

func checkinLease(s *command.Session) error {
	lease, err := readLease(s)
	if err != nil {
		return err
	}
	if !hasHandle(s) {
		return command.Usagef("Pass the handle with --handle-file or LICET_HANDLE. If you don't have it, "+
			"an administrator can run `licet lease revoke "+humanize.FormatUint(lease.id)+"`.",
			"%s: --handle-file is missing; checking in lease %d requires the handle from its checkout",
			s.Name(), lease.id)
	}
	return checkinHandle(s, lease)
}

// checkinHandle releases whatever a checkout has got, so that a pipeline needs only one command to clean up.
func checkinHandle(s *command.Session, handle savedHandle) error {
	switch handle.kind {
	case kindNone:
		return s.PrintValue(map[string]bool{"already": true}, func(p *command.Page) {
			p.Line("There is nothing to check in, because the checkout saved no lease or ticket.")
		})
	case kindTicket:
		leave := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.TicketLeft], error) {
			return c.LeaveQueue(ctx, handle.id, handle.secret)
		}
		answer, err := command.SendChange(s, leave)
		return printTicketLeft(s, answer, err)
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
		return c.Return(ctx, handle.id, handle.secret)
	}
	answer, err := command.SendChange(s, send)
	return printLeaseEnded(s, answer, err)
}
