package api

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// This file serves named users, which the code calls accounts. They belong to an instance, which is an installation of
// the vendor's application with a serial number. An instance's licenses are divided into areas, and each account is in
// one area.

// listAccounts handles GET /v1/instances/{serial}/accounts. It lists the named users of an instance, sorted by
// name (rule A1).
func (s *service) listAccounts(c *call) (*response, error) {
	serial := c.pathNumber("serial")
	after := c.query.Text("after", accounts.CheckAccountName)
	limit := c.query.PageSize()
	matches := readSearchMatcher(c.query)
	dormantDays := c.query.Uint32("dormant_days", accounts.MaxDormantDays)
	waitingArea := c.query.Text("waiting_in", signed.CheckName)
	if waitingArea != "" && after != "" {
		c.query.Reject("after", "after: it can't be combined with waiting_in, whose result is a single page")
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	if waitingArea != "" {
		// dormant_days selects only active accounts, so it matches none of those that wait for a license.
		wanted := func(x *accounts.Account) bool { return matches(x.Name) && dormantDays == 0 }
		return s.listWaitingAccounts(v, serial, waitingArea, limit, wanted)
	}
	now := s.Node.Wall().UnixMilli()
	wanted := func(account *accounts.Account) bool {
		if !matches(account.Name) {
			return false
		}
		return dormantDays == 0 || account.IdleFor(dormantDays, now)
	}
	found, refusal := fetchMatchingAccounts(v, serial, after, limit, wanted)
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	var page apiv1.AccountList
	cursorOf := func(x apiv1.Account) string { return x.Name }
	page.Accounts, page.Next = buildPage(found, limit, s.accountConverter(v), cursorOf)
	return okResponse(page), nil
}

// fetchMatchingAccounts returns the wanted accounts that follow the name after. It returns up to limit+1 of them, so
// that the caller can tell whether there is another page.
func fetchMatchingAccounts(
	v *fsm.View, serial uint64, after string, limit int, wanted func(*accounts.Account) bool,
) (found []*accounts.Account, refusal *fsmpb.Refusal) {
	fetchPage := func(after string, maximum int) (page []*accounts.Account) {
		page, refusal = v.Accounts(serial, after, maximum) // a refusal comes with no accounts, which ends the search
		return page
	}
	nameOf := func(account *accounts.Account) string { return account.Name }
	found = fetchMatching(after, limit, fetchPage, nameOf, wanted)
	return found, refusal
}

// listWaitingAccounts lists the first accounts that are blocked until a license is free in an area (rule A3).
func (s *service) listWaitingAccounts(
	v *fsm.View, serial uint64, area string, limit int, matches func(*accounts.Account) bool,
) (*response, error) {
	// Requesting no accounts only checks that the instance exists.
	if _, refusal := v.Accounts(serial, "", 0); refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	page := apiv1.AccountList{Accounts: []apiv1.Account{}}
	const skipNone = 0
	for account := range v.FindAccounts(serial, accounts.WaitingIn, area, skipNone) {
		if matches(account) {
			page.Accounts = append(page.Accounts, s.accountConverter(v)(account))
		}
		if len(page.Accounts) == limit {
			break
		}
	}
	return okResponse(page), nil
}

// getAccount handles GET /v1/instances/{serial}/accounts/{account}. It returns a named user.
func (s *service) getAccount(c *call) (*response, error) {
	serial := c.pathNumber("serial")
	name := c.PathValue("account")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	account, refusal := v.Account(serial, spelling.StoredAccountName(v, serial, name))
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	out := s.accountConverter(v)(account)
	out.Revision = account.Revision()
	return c.responseWithETag(out.Revision, out), nil
}

// createAccount handles POST /v1/instances/{serial}/accounts. It creates a named user.
func (s *service) createAccount(c *call) (*response, error) {
	serial := c.pathNumber("serial")
	command := &fsmpb.CreateAccount{
		Serial: serial,
		Name:   c.form.Text("name", checkAccountName),
		Area:   c.form.Text("area", signed.CheckName),
	}
	if c.form.Has("state") {
		command.Blocked = readBlockedState(c.form)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	changed, err := s.runAccountCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_CreateAccount{CreateAccount: command}})
	if err != nil || c.dryRun {
		return okResponse(changed), err
	}
	instancePath := "/v1/instances/" + strconv.FormatUint(serial, 10)
	c.responseHeader.Set("Location", instancePath+"/accounts/"+url.PathEscape(changed.Account.Name))
	return &response{http.StatusCreated, changed}, nil
}

// readBlockedState reads the field "state" of an account, and reports whether it is "blocked".
func readBlockedState(f *request.Form) bool {
	const active, blocked = string(apiv1.AccountStateActive), string(apiv1.AccountStateBlocked)
	return f.OneOf("state", active, blocked) == blocked
}

// changeAccount blocks, unblocks, moves, renames or exempts an account. A request may do only one of these,
// so that it has a single outcome.
func (s *service) changeAccount(c *call) (*response, error) {
	serial := c.pathNumber("serial")
	name := c.PathValue("account")
	body := new(fsmpb.Body)
	isAbsent := func(field string) bool { return !c.form.Has(field) }
	present := slices.DeleteFunc([]string{"state", "area", "name", "exempt"}, isAbsent)
	switch {
	case len(present) != 1:
		c.form.Rejectf("body", "set exactly one of state, area, name and exempt")
	case present[0] == "exempt":
		body.Kind = &fsmpb.Body_ExemptAccount{ExemptAccount: &fsmpb.ExemptAccount{
			Serial:  serial,
			Name:    name,
			Exempt:  c.form.Bool("exempt"),
			UntilMs: c.form.OptionalEndMillis("exempt_until"),
		}}
	case present[0] == "name":
		body.Kind = &fsmpb.Body_RenameAccount{RenameAccount: &fsmpb.RenameAccount{
			Serial:  serial,
			Name:    name,
			NewName: c.form.Text("name", checkAccountName),
			Merge:   c.form.Bool("merge"),
			KeepId:  true, // the account keeps its id in the user directory
		}}
	case present[0] == "area":
		body.Kind = &fsmpb.Body_MoveAccount{MoveAccount: &fsmpb.MoveAccount{
			Serial: serial,
			Name:   name,
			Area:   c.form.Text("area", signed.CheckName),
		}}
	case !readBlockedState(c.form): // the field is "state", with the value "active"
		body.Kind = &fsmpb.Body_UnblockAccount{UnblockAccount: &fsmpb.UnblockAccount{Serial: serial, Name: name}}
	default: // the field is "state", with the value "blocked"
		body.Kind = &fsmpb.Body_BlockAccount{BlockAccount: &fsmpb.BlockAccount{Serial: serial, Name: name}}
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	changed, err := s.runAccountCommand(c, body)
	return okResponse(changed), err
}

// deleteAccount handles DELETE /v1/instances/{serial}/accounts/{account}. It deletes a named user permanently
// (rule A4).
func (s *service) deleteAccount(c *call) (*response, error) {
	serial := c.pathNumber("serial")
	name := c.PathValue("account")
	command := &fsmpb.DeleteAccount{Serial: serial, Name: name}
	changed, err := s.runAccountCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_DeleteAccount{DeleteAccount: command}})
	return okResponse(changed), err
}

// runAccountCommand runs a command about one account, and returns the account with its area's totals.
func (s *service) runAccountCommand(c *call, body *fsmpb.Body) (apiv1.AccountChanged, error) {
	outcome, err := s.runCommand(c, body)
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

// accountConverter returns a function that converts an account for the API and adds whether it may log in
// (rule A8).
func (s *service) accountConverter(v *fsm.View) func(*accounts.Account) apiv1.Account {
	return func(a *accounts.Account) apiv1.Account {
		out := s.convertAccount(a)
		out.Login = s.loginStatusOf(v, a.Serial, a)
		out.LastLogin = convert.OptionalTime(a.LastLoginDayMs)
		out.ExternalID = a.Profile.GetExternalId()
		return out
	}
}

// convertAccount converts an account for the API, without its login status.
func (s *service) convertAccount(account *accounts.Account) apiv1.Account {
	out := apiv1.Account{
		Serial:  account.Serial,
		Name:    account.Name,
		Area:    account.Area,
		State:   apiv1.AccountStateActive,
		Created: time.UnixMilli(account.CreatedMs).UTC(),
		Changed: time.UnixMilli(account.ChangedMs).UTC(),
	}
	exempt, until := account.Exempt(s.Node.Wall().UnixMilli())
	out.Exempt = exempt
	out.ExemptUntil = convert.OptionalTime(until)
	if !account.Active() {
		out.State = apiv1.AccountStateBlocked
		out.Reason = account.Reason()
		out.Deactivated = account.Deactivated()
	}
	if account.Dormant() {
		// The account was blocked for lack of logins. Released programs may rely on the fixed list of reasons, which
		// has none for that. So the API gives the reason "admin", and sets a separate field.
		out.Reason = "admin"
		out.Dormant = true
	}
	return out
}

// getInstanceTotals handles GET /v1/instances/{serial}/totals. It returns the maximum, active and blocked named
// users in each area of an instance (rule A5).
func (s *service) getInstanceTotals(c *call) (*response, error) {
	serial := c.pathNumber("serial")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	list, refusal := v.InstanceTotals(serial)
	return totalsResponse(list, refusal)
}

// getContractTotals handles GET /v1/contracts/{id}/totals. It returns the maximum, active and blocked named users
// in each area, across all instances of a contract (rule A5).
func (s *service) getContractTotals(c *call) (*response, error) {
	id := c.PathValue("id")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	list, refusal := v.ContractTotals(id)
	return totalsResponse(list, refusal)
}

// totalsResponse builds the response with the number of active and blocked accounts in each area.
func totalsResponse(list []accounts.Totals, refusal *fsmpb.Refusal) (*response, error) {
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	out := apiv1.Totals{Areas: make(map[string]apiv1.AreaTotals, len(list))}
	for _, totals := range list {
		out.Areas[totals.Area] = apiv1.AreaTotals{
			Maximum: totals.Maximum,
			Active:  totals.Active,
			Blocked: totals.Blocked,
		}
	}
	return okResponse(out), nil
}
