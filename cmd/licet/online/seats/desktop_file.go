package seats

import (
	"errors"
	"slices"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/desktop"
	"github.com/licet/licet/internal/humanize"
)

// A computer without a network borrows a seat through files. It writes a request file (writeRequest), a connected
// computer exchanges that for a response file (sendRequest), and the offline computer loads the response
// (loadResponse). Returning the seat works likewise, with writeReturn and sendReturn.

// transferFileMode keeps the files from other users, because their tokens can return a seat.
const transferFileMode = 0o600

// readTransferFile reads the request, response or return file that a flag names. The file identifies the seat, so
// the flags that describe a seat or another step are rejected, except those in allowed.
func readTransferFile(s *command.Session, flag string, allowed ...string) ([]byte, error) {
	if len(s.Args) > 0 {
		return nil, s.Usagef("omit %.60q: the --%s file already names the product", s.Args[0], flag)
	}
	for _, name := range []string{
		"days", "count", "groups", "cost-centre", "move", "move-from", "pool", "user", "client",
		"request", "for", "load", "out",
	} {
		if s.IsSet(name) && name != flag && !slices.Contains(allowed, name) {
			return nil, s.Usagef("--%s can't be used with --%s", name, flag)
		}
	}
	s.Vendor = s.String("vendor")
	return s.ReadFile("--"+flag, s.String(flag), command.MaxInputSize)
}

// explainFileError is like seatrequest.ForEndUser. It keeps the advice about a bad file, which names the right command.
func explainFileError(err error) error {
	var e *client.Error
	if errors.As(err, &e) && e.Code == desktop.CodeBadFile {
		return &command.Failure{Exit: command.ExitRefused, Code: string(e.Code), Detail: e.Detail, Next: e.Next}
	}
	return seatrequest.ForEndUser(err)
}

func writeRequest(s *command.Session, r desktop.Request) error {
	file, err := desktop.Open(s.Getenv).WriteRequest(s.Ctx(), r)
	if err != nil {
		return seatrequest.ForEndUser(err)
	}
	name := s.String("request")
	if err := s.Save(name, file, transferFileMode); err != nil {
		return err
	}
	return s.PrintValue(map[string]string{"file": name}, func(p *command.Page) {
		p.Line("The request is in %s. On a connected machine, "+
			"run `licet-seat borrow --for %[1]s --out RESPONSE`.", name)
	})
}

// sendRequest runs on the connected computer. It borrows the seat for a request file, and writes the response
// file.
func sendRequest(s *command.Session) error {
	request, err := readTransferFile(s, "for", "out")
	if err != nil {
		return err
	}
	name := s.String("out")
	if name == "" {
		return s.Usagef("--out is missing: name the response file")
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	// A file that can't be written should fail before a seat is taken.
	out, err := s.OpenOutput(name, transferFileMode)
	if err != nil {
		return command.SaveError(name, err)
	}
	defer out.Discard()
	lease, response, err := desktop.RespondToRequestFile(s.Ctx(), c, request)
	if err != nil {
		return adviseMove(explainFileError(err), "write the request again, with %s added to that command.")
	}
	if err := out.WriteAndCommit(name, response); err != nil {
		return err
	}
	return printBorrow(s, lease, "Take "+name+" to that computer, and run `licet-seat borrow --load "+name+"` there.")
}

func loadResponse(s *command.Session) error {
	response, err := readTransferFile(s, "load")
	if err != nil {
		return err
	}
	var endpoints []string
	if c, err := s.Client(); err == nil { // the computer needs no connection file
		endpoints = c.Endpoints()
		c.Close()
	}
	lease, err := desktop.Open(s.Getenv).Load(s.Ctx(), response, endpoints)
	if err != nil {
		return explainFileError(err)
	}
	return printBorrow(s, lease, "")
}

func writeReturn(s *command.Session, r desktop.Request) error {
	name := s.String("out")
	write := func(file []byte) error { return s.Save(name, file, transferFileMode) }
	leases, err := desktop.Open(s.Getenv).WriteReturn(s.Ctx(), r, write)
	if err != nil {
		return seatrequest.ForEndUser(err)
	}
	return s.PrintValue(toLeaseList(leases), func(p *command.Page) {
		p.Line("This computer no longer uses %s. To free the seat, "+
			"run `licet-seat return --for %s` on a connected machine.",
			r.Checkout.Product, name)
	})
}

func sendReturn(s *command.Session) error {
	file, err := readTransferFile(s, "for")
	if err != nil {
		return err
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	returned, ended, err := desktop.SendReturn(s.Ctx(), c, file)
	if err != nil {
		return explainFileError(err)
	}
	if len(returned) == 0 && len(ended) > 0 {
		s.Note("lease %s had already ended, so this file freed no seat. If the offline computer has not loaded its "+
			"latest response file, the seat is still borrowed: load that file, and return the seat again",
			humanize.FormatUint(ended[0].ID))
	}
	return printReturned(s, returned)
}
