package api

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/sheet"
)

// This part serves named users, which the code calls accounts.

// listAccounts lists the named users of an instance, sorted by name (rule A1).
func (s *service) listAccounts(c *call) (any, error) {
	serial := c.pathNumber("serial")
	after := c.query.Text("after", accounts.CheckAccountName)
	limit := c.query.PageSize()
	matches := readSearchMatcher(c.query)
	dormantDays := c.query.Uint32("dormant_days", accounts.MaxDormantDays)
	waitingArea := c.query.Name("waiting_in")
	if waitingArea != "" && after != "" {
		c.query.Reject("after", "after: it can't be combined with waiting_in, whose result is a single page")
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	if _, refusal := v.Accounts(serial, "", 0); refusal != nil { // only checks that the instance exists
		return nil, problems.FromRefusal(refusal)
	}
	instance, _ := v.Instance(serial)
	domain := v.LoginDomainOf(v.CustomerOf(instance.Contract))
	toAPI := func(x *accounts.Account) apiv1.Account { return s.accountWithLogin(v, x) }
	page := apiv1.AccountList{Accounts: []apiv1.Account{}}
	if waitingArea != "" {
		// These accounts are blocked until a license is free in the area (rule A3).
		for account := range v.FindAccounts(serial, accounts.WaitingIn, waitingArea, 0) {
			if matches(domain.Address(account.Name)) && dormantDays == 0 { // dormant_days selects only active accounts
				page.Accounts = append(page.Accounts, toAPI(account))
			}
			if len(page.Accounts) == limit {
				break
			}
		}
		return page, nil
	}
	now := s.nowMs()
	fetch := func(after string, n int) []*accounts.Account {
		list, _ := v.Accounts(serial, after, n)
		return list
	}
	wanted := func(x *accounts.Account) bool {
		return matches(domain.Address(x.Name)) && (dormantDays == 0 || x.IdleFor(dormantDays, now))
	}
	found := fetchMatching(c.ctx, after, limit, fetch, func(x *accounts.Account) string { return x.Name }, wanted)
	page.Accounts, page.Next, err = buildPage(c.ctx, found, limit, toAPI,
		func(x apiv1.Account) string { return x.Name })
	return page, err
}

func (s *service) getAccount(c *call, v *fsm.View) (any, error) {
	serial := c.pathNumber("serial")
	account, refusal := v.Account(serial, spelling.FindAccountName(v, c.PathValue("account"), serial))
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	out := s.accountWithLogin(v, account)
	out.Revision = account.Revision()
	return c.withETag(out.Revision, out), nil
}

func (s *service) createAccount(c *call) (any, error) {
	serial := c.pathNumber("serial")
	changed, err := s.runAccountCommand(c, &fsmpb.CreateAccount{
		Serial:  serial,
		Name:    c.form.Text("name", checkAccountName),
		Area:    c.form.Name("area"),
		Blocked: readBlockedState(c.form),
	})
	if err != nil {
		return nil, err
	}
	c.created(fmt.Sprintf("/v1/instances/%d/accounts/%s", serial, url.PathEscape(changed.Account.Name)))
	return changed, nil
}

// readBlockedState reads the optional field "state" of an account, and reports whether it is "blocked".
func readBlockedState(f *request.Form) bool {
	const active, blocked = string(apiv1.AccountStateActive), string(apiv1.AccountStateBlocked)
	return f.Has("state") && f.OneOf("state", active, blocked) == blocked
}

// changeAccount makes only one kind of change in a request, so that the request has a single outcome.
func (s *service) changeAccount(c *call) (any, error) {
	serial := c.pathNumber("serial")
	name := c.PathValue("account")
	var command proto.Message
	isAbsent := func(field string) bool { return !c.form.Has(field) }
	present := slices.DeleteFunc([]string{"state", "area", "name", "exempt"}, isAbsent)
	switch {
	case len(present) != 1:
		c.form.Rejectf("body", "set exactly one of state, area, name and exempt")
	case present[0] == "exempt":
		command = &fsmpb.ExemptAccount{
			Serial:  serial,
			Name:    name,
			Exempt:  c.form.Bool("exempt"),
			UntilMs: c.form.OptionalEndMillis("exempt_until"),
		}
	case present[0] == "name":
		command = &fsmpb.RenameAccount{
			Serial:  serial,
			Name:    name,
			NewName: c.form.Text("name", checkAccountName),
			Merge:   c.form.Bool("merge"),
			KeepId:  true, // the account keeps its id in the user directory
		}
	case present[0] == "area":
		command = &fsmpb.MoveAccount{Serial: serial, Name: name, Area: c.form.Name("area")}
	case readBlockedState(c.form):
		command = &fsmpb.BlockAccount{Serial: serial, Name: name}
	default:
		command = &fsmpb.UnblockAccount{Serial: serial, Name: name}
	}
	return s.runAccountCommand(c, command)
}

// deleteAccount deletes a named user. An administrator can undo what an application deletes (rule A4).
func (s *service) deleteAccount(c *call) (any, error) {
	command := &fsmpb.DeleteAccount{Serial: c.pathNumber("serial"), Name: c.PathValue("account")}
	if c.principal.Role == roles.Instance {
		var err error
		if command.Undoable, err = s.clusterSupports(c, rules.RemovalsCanBeUndone); err != nil {
			return nil, err
		}
	}
	return s.runAccountCommand(c, command)
}

// moveAccounts moves named users to another instance (rule A13).
func (s *service) moveAccounts(c *call) (any, error) {
	const maxSerial = 1<<53 - 1
	users := c.form.Texts("users", accounts.MaxTransferred, checkAccountName)
	if len(users) == 0 {
		c.form.Rejectf("users", "users: name at least one user")
	}
	outcome, err := s.submit(c, &fsmpb.TransferAccounts{
		Serial:       c.pathNumber("serial"),
		To:           c.form.RequiredNumber("to", maxSerial),
		Users:        users,
		Area:         c.form.OptionalName("area"),
		WithLicenses: c.form.Bool("with_licenses"),
	})
	if err != nil {
		return nil, err
	}
	return apiv1.Imported{Active: outcome.GetImported().GetActive(), Blocked: outcome.GetImported().GetBlocked()}, nil
}

func (s *service) runAccountCommand(c *call, command proto.Message) (apiv1.AccountChanged, error) {
	outcome, err := s.submit(c, command)
	if err != nil {
		return apiv1.AccountChanged{}, err
	}
	result := outcome.GetAccount()
	return apiv1.AccountChanged{
		Account: s.convertAccount(accounts.AccountFromProto(result.GetAccount())),
		Deleted: result.GetDeleted(),
		Totals: apiv1.AreaTotals{
			Maximum: result.GetAllocation(),
			Active:  result.GetActive(),
			Blocked: result.GetBlocked(),
		},
	}, nil
}

// accountWithLogin is like convertAccount, and adds whether the account may log in (rule A8).
func (s *service) accountWithLogin(v *fsm.View, a *accounts.Account) apiv1.Account {
	out := s.convertAccount(a)
	out.Login = s.loginStatusOf(v, a.Serial, a)
	out.LastLogin = convert.OptionalTime(a.LastLoginDayMs)
	out.ExternalID = a.Profile.GetExternalId()
	if other := v.OtherSpelling(a.Serial, a.Name); other != nil {
		out.SameAs = other.Name
	}
	return out
}

func (s *service) convertAccount(account *accounts.Account) apiv1.Account {
	out := apiv1.Account{
		Serial:  account.Serial,
		Name:    account.Name,
		Area:    account.Area,
		State:   apiv1.AccountStateActive,
		Created: convert.Time(account.CreatedMs),
		Changed: convert.Time(account.ChangedMs),
	}
	exempt, until := account.Exempt(s.nowMs())
	out.Exempt = exempt
	out.ExemptUntil = convert.OptionalTime(until)
	if !account.Active() {
		out.State = apiv1.AccountStateBlocked
		out.Reason = account.Reason()
		out.Deactivated = account.Deactivated()
		out.Removed = convert.OptionalTime(account.RemovedMs)
	}
	if account.Dormant() {
		// Released programs may rely on the fixed list of reasons, which has none for a lack of logins.
		out.Reason = "admin"
		out.Dormant = true
	}
	return out
}

// getInstanceTotals returns the maximum, active and blocked named users in each area of an instance (rule A5).
func (s *service) getInstanceTotals(c *call, v *fsm.View) (any, error) {
	return totalsResponse(v.InstanceTotals(c.pathNumber("serial")))
}

// getContractTotals is like getInstanceTotals, for all instances of a contract (rule A5).
func (s *service) getContractTotals(c *call, v *fsm.View) (any, error) {
	return totalsResponse(v.ContractTotals(c.PathValue("id")))
}

func totalsResponse(list []accounts.Totals, refusal *fsmpb.Refusal) (any, error) {
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	out := apiv1.Totals{Areas: make(map[string]apiv1.AreaTotals, len(list))}
	for _, x := range list {
		out.Areas[x.Area] = apiv1.AreaTotals{Maximum: x.Maximum, Active: x.Active, Blocked: x.Blocked}
	}
	return out, nil
}

func checkColumnOptionLength(field, value string) error {
	const maxBytes = 1000
	if value == "" || len(value) > maxBytes {
		return fmt.Errorf("%s: it has %d bytes, but must have 1 to %d", field, len(value), maxBytes)
	}
	return nil
}

func (s *service) readInstanceAreaNames(c *call, serial uint64) ([]string, error) {
	v, err := s.leaderView(c)
	if err != nil {
		return nil, err
	}
	totals, refusal := v.InstanceTotals(serial)
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	return convert.List(totals, func(x accounts.Totals) string { return x.Area }), nil
}

// readAccounts parses an account list, and reports which columns it used. Its error lists the invalid rows.
func readAccounts(file []byte, options accountlist.Options) ([]*fsmpb.ListedAccount, apiv1.Imported, error) {
	parsed, err := accountlist.Read(file, options)
	if err != nil {
		return nil, apiv1.Imported{}, malformedListProblem(err)
	}
	list := convert.List(parsed.Accounts, func(account accountlist.Account) *fsmpb.ListedAccount {
		return &fsmpb.ListedAccount{
			Name:       names.Person(account.Name),
			Area:       account.Area,
			Blocked:    account.Blocked,
			Inactive:   account.Inactive,
			ExternalId: account.ExternalID,
			Line:       uint32(account.Line), //nolint:gosec // G115: a body has far fewer than 2^32 lines
		}
	})
	return list, apiv1.Imported{Columns: parsed.ColumnSummary, Note: strings.Join(parsed.Notes, "; ")}, nil
}

const maxRejectedRows = 1000 // in an error response

// malformedListProblem lists the rejected rows of an account list. It returns any other error unchanged.
func malformedListProblem(err error) error {
	listFaults, ok := errors.AsType[accountlist.Faults](err)
	if !ok {
		return err
	}
	faults := make([]request.Fault, len(listFaults))
	var rows []apiv1.RejectedRow
	for i, fault := range listFaults {
		faults[i] = request.Fault{Field: "body", Message: fault.String()}
		if fault.Line == 0 {
			continue // the fault is about the whole file
		}
		faults[i].Field = fmt.Sprint("line ", fault.Line)
		if len(rows) < maxRejectedRows {
			line := uint32(fault.Line) //nolint:gosec // G115: a body has far fewer than 2^32 lines
			rows = append(rows, apiv1.RejectedRow{Line: line, Code: apiv1.CodeInvalid})
		}
	}
	err = request.Malformed(faults)
	if p, ok := errors.AsType[*problems.Problem](err); ok {
		p.Rows = rows
	}
	return err
}

// exportAccounts streams CSV from one view, a page at a time, to keep memory use low.
func (s *service) exportAccounts(c *call, v *fsm.View) (any, error) {
	serial := c.pathNumber("serial")
	// Check that the instance exists, because an error can't be sent once the stream has begun.
	if _, refusal := v.Accounts(serial, "", 1); refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	s.recordAccess(c, trail.AccessAccounts, fmt.Sprint("instance ", serial))
	write := func(w io.Writer) error { return writeAccounts(s.Node.Pacer().Writer(w), v, serial) }
	return c.withETag(v.AccountsRevision(serial), streamedBody{"text/csv; charset=utf-8", write}), nil
}

func writeAccounts(w io.Writer, v *fsm.View, serial uint64) error {
	out := bufio.NewWriter(w) // Flush returns any write error
	_, _ = out.WriteString(sheet.CSVRow(accountlist.Columns) + "\r\n")
	for after := ""; ; {
		page, _ := v.Accounts(serial, after, request.MaxPageSize)
		for _, account := range page {
			row := accountlist.Account{Name: account.Name, Area: account.Area, Blocked: !account.Active()}
			_, _ = out.WriteString(sheet.CSVRow(row.Record()) + "\r\n")
		}
		if len(page) < request.MaxPageSize {
			return out.Flush()
		}
		after = page[len(page)-1].Name
	}
}

// blockDormant refuses to block anybody until a login is on record (rule A9). If the application never reports logins,
// everybody looks dormant, and nobody would get a license back.
func (s *service) blockDormant(c *call) (any, error) {
	serial, days := c.pathNumber("serial"), readDormantDays(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	v, err := s.leaderView(c)
	if err != nil {
		return nil, err
	}
	if v.HasIdleAccounts(serial, days, s.nowMs()) && !v.HasRecordedLogins(serial) {
		return nil, problems.FromRefusal(refusals.New(refusals.NoLogins, "serial", serial))
	}
	return s.runDormancyCommand(c, &fsmpb.BlockDormant{Serial: serial, Days: days})
}

func (s *service) setDormancyRule(c *call) (any, error) {
	command := &fsmpb.PutDormancyRule{Serial: c.pathNumber("serial"), Days: readDormantDays(c.form)}
	return s.runDormancyCommand(c, command)
}

// removeDormancyRule removes the rule that blocks dormant users automatically (rule A9).
func (s *service) removeDormancyRule(c *call) (any, error) {
	_, err := s.submit(c, &fsmpb.PutDormancyRule{Serial: c.pathNumber("serial")})
	return nil, err
}

func readDormantDays(f *request.Form) uint32 {
	return uint32(f.RequiredNumber("days", accounts.MaxDormantDays)) //nolint:gosec // G115: at most MaxDormantDays
}

func (s *service) runDormancyCommand(c *call, command proto.Message) (any, error) {
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}
	result := outcome.GetDormant()
	v := s.viewAfter(c, outcome)
	out := apiv1.DormantAccounts{
		Accounts: append([]string{}, result.GetNames()...),
		Total:    result.GetTotal(),
		NoLogins: !v.HasRecordedLogins(c.pathNumber("serial")),
	}
	// A rule blocks nobody until the instance has recorded a login.
	_, isRule := command.(*fsmpb.PutDormancyRule)
	out.Waits = out.NoLogins && isRule
	return out, nil
}
