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

func (s *service) listAccounts(c *call) (*answer, error) {
	n := c.pathNumber("serial")
	after := c.query.Text("after", accounts.CheckAccountName)
	limit := c.query.PageSize()
	matches := readSearch(c.query)
	days := c.query.Uint32("dormant_days", accounts.MaxDormantDays)
	area := c.query.Text("waiting_in", signed.CheckName)
	if area != "" && after != "" {
		c.query.Reject("after", "after: it can't be combined with waiting_in, whose result is a single page")
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	if area != "" {
		return s.listWaiting(v, n, area, limit, func(x *accounts.Account) bool { return matches(x.Name) && days == 0 })
	}
	var refused *fsmpb.Refusal
	now := s.Node.Wall().UnixMilli()
	fetch := func(after string, most int) (list []*accounts.Account) {
		list, refused = v.Accounts(n, after, most)
		return list
	}
	wanted := func(x *accounts.Account) bool { return matches(x.Name) && (days == 0 || x.IdleFor(days, now)) }
	found := visible(after, limit, fetch, func(x *accounts.Account) string { return x.Name }, wanted)
	if refused != nil {
		return nil, problems.FromRefusal(refused)
	}
	var page apiv1.AccountList
	page.Accounts, page.Next = pageOf(found, limit, s.withLogin(v), func(x apiv1.Account) string { return x.Name })
	return ok(page), nil
}

// listWaiting lists the first accounts that wait for a seat in an area (rule A3).
func (s *service) listWaiting(
	v *fsm.View, serial uint64, area string, limit int, takes func(*accounts.Account) bool,
) (*answer, error) {
	if _, refused := v.Accounts(serial, "", 0); refused != nil {
		return nil, problems.FromRefusal(refused)
	}
	page := apiv1.AccountList{Accounts: []apiv1.Account{}}
	for x := range v.FindAccounts(serial, accounts.WaitingIn, area, 0) {
		if takes(x) {
			page.Accounts = append(page.Accounts, s.withLogin(v)(x))
		}
		if len(page.Accounts) == limit {
			break
		}
	}
	return ok(page), nil
}

func (s *service) getAccount(c *call) (*answer, error) {
	n := c.pathNumber("serial")
	name := c.PathValue("account")
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	a, refused := v.Account(n, spelling.AccountName(v, n, name))
	if refused != nil {
		return nil, problems.FromRefusal(refused)
	}
	out := s.withLogin(v)(a)
	out.Revision = a.Revision()
	return c.tagged(out.Revision, out), nil
}

func (s *service) createAccount(c *call) (*answer, error) {
	n := c.pathNumber("serial")
	command := &fsmpb.CreateAccount{
		Serial: n,
		Name:   c.form.Text("name", request.Normalised(accounts.CheckAccountName)),
		Area:   c.form.Text("area", signed.CheckName),
	}
	if c.form.Has("state") {
		command.Blocked = readBlockedState(c.form)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	x, err := s.decideAccount(c, &fsmpb.Body{Kind: &fsmpb.Body_CreateAccount{CreateAccount: command}})
	if err != nil || c.dryRun {
		return ok(x), err
	}
	c.header.Set("Location", "/v1/instances/"+strconv.FormatUint(n, 10)+"/accounts/"+url.PathEscape(x.Account.Name))
	return &answer{http.StatusCreated, x}, nil
}

// readBlockedState reads the field "state" of an account, and reports whether it is "blocked".
func readBlockedState(f *request.Form) bool {
	const active, blocked = string(apiv1.AccountStateActive), string(apiv1.AccountStateBlocked)
	return f.OneOf("state", active, blocked) == blocked
}

// changeAccount blocks, unblocks, moves, renames or exempts an account. A request may do only one of these,
// so that it has a single outcome.
func (s *service) changeAccount(c *call) (*answer, error) {
	n := c.pathNumber("serial")
	name := c.PathValue("account")
	body := new(fsmpb.Body)
	absent := func(field string) bool { return !c.form.Has(field) }
	asked := slices.DeleteFunc([]string{"state", "area", "name", "exempt"}, absent)
	switch {
	case len(asked) != 1:
		c.form.Rejectf("body", "set exactly one of state, area, name and exempt")
	case asked[0] == "exempt":
		body.Kind = &fsmpb.Body_ExemptAccount{ExemptAccount: &fsmpb.ExemptAccount{
			Serial: n, Name: name, Exempt: c.form.Bool("exempt"), UntilMs: c.form.EndMillis("exempt_until"),
		}}
	case asked[0] == "name":
		body.Kind = &fsmpb.Body_RenameAccount{RenameAccount: &fsmpb.RenameAccount{
			Serial:  n,
			Name:    name,
			NewName: c.form.Text("name", request.Normalised(accounts.CheckAccountName)),
			Merge:   c.form.Bool("merge"),
			KeepId:  true,
		}}
	case asked[0] == "area":
		body.Kind = &fsmpb.Body_MoveAccount{MoveAccount: &fsmpb.MoveAccount{
			Serial: n,
			Name:   name,
			Area:   c.form.Text("area", signed.CheckName),
		}}
	case !readBlockedState(c.form):
		body.Kind = &fsmpb.Body_UnblockAccount{UnblockAccount: &fsmpb.UnblockAccount{Serial: n, Name: name}}
	default:
		body.Kind = &fsmpb.Body_BlockAccount{BlockAccount: &fsmpb.BlockAccount{Serial: n, Name: name}}
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	x, err := s.decideAccount(c, body)
	return ok(x), err
}

func (s *service) deleteAccount(c *call) (*answer, error) {
	n := c.pathNumber("serial")
	name := c.PathValue("account")
	command := &fsmpb.DeleteAccount{Serial: n, Name: name}
	x, err := s.decideAccount(c, &fsmpb.Body{Kind: &fsmpb.Body_DeleteAccount{DeleteAccount: command}})
	return ok(x), err
}

func (s *service) decideAccount(c *call, body *fsmpb.Body) (apiv1.AccountChanged, error) {
	o, err := s.decide(c, body)
	if err != nil {
		return apiv1.AccountChanged{}, err
	}
	x := o.GetAccount()
	return apiv1.AccountChanged{
		Account: s.accountOf(accounts.AccountFromProto(x.GetAccount())), Deleted: x.GetDeleted(),
		Totals: apiv1.AreaTotals{Maximum: x.GetAllocation(), Active: x.GetActive(), Blocked: x.GetBlocked()},
	}, nil
}

// withLogin returns a function that converts an account for the API and adds whether it may log in
// (rule A8).
func (s *service) withLogin(v *fsm.View) func(*accounts.Account) apiv1.Account {
	return func(a *accounts.Account) apiv1.Account {
		out := s.accountOf(a)
		out.Login = s.loginOf(v, a.Serial, a)
		out.LastLogin = convert.OptionalTime(a.LoginMs)
		out.ExternalID = a.Profile.GetExternalId()
		return out
	}
}

func (s *service) accountOf(a *accounts.Account) apiv1.Account {
	out := apiv1.Account{
		Serial: a.Serial, Name: a.Name, Area: a.Area, State: apiv1.AccountStateActive,
		Created: time.UnixMilli(a.CreatedMs).UTC(), Changed: time.UnixMilli(a.ChangedMs).UTC(),
	}
	exempt, until := a.Exempt(s.Node.Wall().UnixMilli())
	out.Exempt = exempt
	out.ExemptUntil = convert.OptionalTime(until)
	if !a.Active() {
		out.State = apiv1.AccountStateBlocked
		out.Reason = a.Reason()
		out.Deactivated = a.Deactivated()
	}
	if a.Dormant() {
		// Released programs may rely on the fixed list of reasons, so don't add one.
		out.Reason = "admin"
		out.Dormant = true
	}
	return out
}

func (s *service) getInstanceTotals(c *call) (*answer, error) {
	n := c.pathNumber("serial")
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	list, refused := v.InstanceTotals(n)
	return totalsOf(list, refused)
}

func (s *service) getContractTotals(c *call) (*answer, error) {
	id := c.PathValue("id")
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	list, refused := v.ContractTotals(id)
	return totalsOf(list, refused)
}

func totalsOf(list []accounts.Totals, refused *fsmpb.Refusal) (*answer, error) {
	if refused != nil {
		return nil, problems.FromRefusal(refused)
	}
	out := apiv1.Totals{Areas: make(map[string]apiv1.AreaTotals, len(list))}
	for _, x := range list {
		out.Areas[x.Area] = apiv1.AreaTotals{Maximum: x.Maximum, Active: x.Active, Blocked: x.Blocked}
	}
	return ok(out), nil
}
