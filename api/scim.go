package api

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

const (
	// scimPath is where directories provision accounts, scimType what they send and get (RFC 7644, sections 3.1 and 8.1).
	scimPath, scimType = "/scim/v2/", "application/scim+json"
	scimArea           = scimPath + "instances/{serial}/{area}"
)

// isScim reports a path below which requests, answers and errors are SCIM's.
func isScim(path string) bool { return strings.HasPrefix(path, scimPath) }

// joined is a path that a provider put behind an address which had been entered with a slash at its end.
func joined(path string) string { return strings.TrimSuffix(strings.ReplaceAll(path, "//", "/"), "/") }

func (s *service) listScimUsers(c *call) (*answer, error) {
	var filter userFilter
	var err error
	if text := c.query.values.Get("filter"); text != "" {
		if filter, err = parseUserFilter(text); err != nil {
			return nil, err
		}
	}
	start, err := c.query.place("startIndex", 1)
	if err != nil {
		return nil, err
	}
	count, err := c.query.place("count", defaultLimit)
	if err != nil {
		return nil, err
	}
	d, err := s.directory(c)
	if err != nil {
		return nil, err
	}
	start, count = max(start, 1), min(max(count, 0), maxLimit)
	shape, page := c.scimShape(), apiv1.ScimUserList{Schemas: []string{listSchema}, StartIndex: start, Resources: []apiv1.ScimUser{}}
	found, total, err := d.page(c, filter, start-1, count)
	for _, a := range found {
		page.Resources = append(page.Resources, shape.user(a, s.loginOf(d.view, d.serial, a)))
	}
	page.TotalResults, page.ItemsPerPage = total, len(found)
	return ok(page), err
}

// listScimGroups answers providers that look for groups though none are provisioned.
func (s *service) listScimGroups(c *call) (*answer, error) {
	if _, err := s.directory(c); err != nil {
		return nil, err
	}
	return ok(apiv1.ScimUserList{Schemas: []string{listSchema}, StartIndex: 1, Resources: []apiv1.ScimUser{}}), nil
}

func (s *service) getScimUser(c *call) (*answer, error) {
	d, a, err := s.scimAccount(c)
	if err != nil {
		return nil, err
	}
	return ok(c.scimShape().user(a, s.loginOf(d.view, d.serial, a))), nil
}

func (s *service) createScimUser(c *call) (*answer, error) {
	asked, err := readScimUser(c.form.fields, nil)
	if err != nil {
		return nil, err
	}
	if asked.fault != nil {
		return nil, asked.fault
	}
	d, err := s.directory(c)
	if err != nil {
		return nil, err
	}
	wanted := !asked.leaves()
	if wanted {
		// Whoever waits goes before who is new.
		if err := s.seatWaiting(c, d); err != nil {
			return nil, err
		}
	}
	a, err := s.provision(c, d, asked.name, wanted)
	if err != nil {
		return nil, err
	}
	a = s.describe(c, a, asked.profile)
	if c.dryRun {
		return ok(c.scimShape().user(a, s.loginOf(d.view, d.serial, a))), nil
	}
	c.header.Set("Location", scimLocation(a))
	return &answer{http.StatusCreated, c.scimShape().user(a, s.loginOf(d.view, d.serial, a))}, nil
}

func (s *service) replaceScimUser(c *call) (*answer, error) { return s.changeScim(c, readScimUser) }
func (s *service) changeScimUser(c *call) (*answer, error)  { return s.changeScim(c, readScimPatch) }

func (s *service) deleteScimUser(c *call) (*answer, error) {
	d, a, err := s.scimAccount(c)
	if err != nil {
		return nil, err
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_DeleteAccount{DeleteAccount: &fsmpb.DeleteAccount{Serial: a.Serial, Name: a.Name}}})
	if err != nil {
		return nil, err
	}
	s.seatFreed(c, d, o.Index)
	return &answer{status: http.StatusNoContent}, nil
}

// changeScim makes of an account what a directory asks. What it does not ask stays.
func (s *service) changeScim(c *call, read func(object, *fsmpb.Profile) (*scimChange, error)) (*answer, error) {
	if _, err := read(c.form.fields, nil); err != nil {
		return nil, err
	}
	d, a, err := s.scimAccount(c)
	if err != nil {
		return nil, err
	}
	asked, err := read(c.form.fields, a.Profile)
	if err != nil {
		return nil, err
	}
	// A leaver loses his seat first, whoever else may have his new name.
	if !asked.leaves() {
		if a, err = s.renameScim(c, a, asked.name); err != nil {
			return nil, err
		}
	}
	if a, err = s.seatScim(c, d, a, asked.active); err != nil {
		return nil, err
	}
	if asked.leaves() {
		a, _ = s.renameScim(c, a, asked.name)
	}
	a = s.describe(c, a, asked.profile)
	if c.dryRun && asked.name != "" {
		a = edited(a, func(a *fsm.Account) { a.Name = asked.name })
	}
	return ok(c.scimShape().user(a, s.loginOf(d.view, d.serial, a))), nil
}

// seatScim makes an account active or not, if a directory says which.
func (s *service) seatScim(c *call, d *directory, a *fsm.Account, active *bool) (*fsm.Account, error) {
	switch {
	case active == nil, *active && a.Active(), !*active && a.Reason() == "admin":
		s.seatFreed(c, d, 0)
		return a, nil
	case *active:
		return s.unblockScim(c, d, a)
	}
	return s.blockScim(c, d, a)
}

// renameScim gives an account another name, if it is one; it stays as it is if that is refused. A dry run only tells whether it would be.
func (s *service) renameScim(c *call, a *fsm.Account, name string) (*fsm.Account, error) {
	if name == "" || name == a.Name {
		return a, nil
	}
	o, err := s.decideBeside(c, besideKey(c, "name"), &fsmpb.Body{Kind: &fsmpb.Body_RenameAccount{RenameAccount: &fsmpb.RenameAccount{
		Serial: a.Serial, Name: a.Name, NewName: name, KeepId: true,
	}}})
	if err != nil || c.dryRun {
		return a, err
	}
	return decidedAccount(o, a.Profile), nil
}

// decidedAccount is what a command made of an account. Outcomes have no profiles.
func decidedAccount(o *fsmpb.Outcome, p *fsmpb.Profile) *fsm.Account {
	return edited(fsm.AccountFromProto(o.GetAccount().GetAccount()), func(a *fsm.Account) { a.Profile = p })
}

// edited is a copy: accounts are shared with the state.
func edited(a *fsm.Account, edit func(*fsm.Account)) *fsm.Account {
	next := *a
	edit(&next)
	return &next
}

// describe gives an account a profile. It is the last part of a change, whose answer must not read like a failure: without the
// profile it tells the directory what is kept.
func (s *service) describe(c *call, a *fsm.Account, p *fsmpb.Profile) *fsm.Account {
	p = fitting(p)
	if sameProfile(a.Profile, p) {
		return a
	}
	if c.dryRun {
		return edited(a, func(a *fsm.Account) { a.Profile = p })
	}
	o, err := s.decideBeside(c, besideKey(c, "profile"), &fsmpb.Body{Kind: &fsmpb.Body_PutProfile{PutProfile: &fsmpb.PutProfile{Serial: a.Serial, Name: a.Name, Profile: p}}})
	if err != nil {
		s.Log.Warn("what a directory says of a person is not kept", "instance", a.Serial, "area", a.Area, "error", err)
		return a
	}
	return decidedAccount(o, p)
}

// besideKey is the request id of a command that a request needs besides its own: the same if the request is repeated (rule E1).
func besideKey(c *call, what string) string {
	sum := sha256.Sum256([]byte(what + " " + c.requestKey))
	return hex.EncodeToString(sum[:16])
}

// unblockScim makes an account active. While no seat is free it stays as it is, which the answer tells: a provider takes
// errors for a fault of the connection, and ends up provisioning nobody (rule A3).
func (s *service) unblockScim(c *call, d *directory, a *fsm.Account) (*fsm.Account, error) {
	if err := s.seatWaiting(c, d); err != nil {
		return nil, err
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_UnblockAccount{UnblockAccount: &fsmpb.UnblockAccount{Serial: a.Serial, Name: a.Name}}})
	switch {
	case noSeat(err):
		return a, nil
	case err != nil:
		return nil, err
	}
	return decidedAccount(o, a.Profile), nil
}

// blockScim blocks an account, also one that waits for a seat: it is not wanted any more.
func (s *service) blockScim(c *call, d *directory, a *fsm.Account) (*fsm.Account, error) {
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_BlockAccount{BlockAccount: &fsmpb.BlockAccount{Serial: a.Serial, Name: a.Name}}})
	if err != nil {
		return nil, err
	}
	s.seatFreed(c, d, o.Index)
	return decidedAccount(o, a.Profile), nil
}

// noSeat reports the refusal for want of a seat.
func noSeat(err error) bool {
	var p *problem
	return errors.As(err, &p) && p.code == apiv1.CodeSeatLimitReached
}

// provision creates an account. Where no seat is free a sync of this one account creates it, which leaves it blocked until
// there is one (rule A3).
func (s *service) provision(c *call, d *directory, name string, active bool) (*fsm.Account, error) {
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_CreateAccount{CreateAccount: &fsmpb.CreateAccount{
		Serial: d.serial, Name: name, Area: d.area, Blocked: !active,
	}}})
	if err == nil {
		return fsm.AccountFromProto(o.GetAccount().GetAccount()), nil
	}
	if !noSeat(err) {
		return nil, err
	}
	o, err = s.decideBeside(c, besideKey(c, "sync"), d.sync([]*fsmpb.ListedAccount{{Name: name, Area: d.area}}))
	switch {
	case err != nil:
		return nil, err
	case !created(o.GetSynced().GetResults()[0]):
		// Somebody else created it in between.
		return nil, scimRefusal(fsm.AccountExists, d.serial, "account", name)
	case c.dryRun:
		now := s.Node.Wall().UnixMilli()
		return &fsm.Account{Serial: d.serial, Name: name, Area: d.area, Blocked: fsmpb.BlockReason_BLOCK_REASON_LIMIT, CreatedMs: now, ChangedMs: now}, nil
	}
	v, _, err := s.Node.Read(c.ctx, Read{Stale: true, MinIndex: o.Index})
	if err != nil {
		p := problemf(apiv1.CodeOutcomeUnknown, "The account was created at index %d, but can't be read.", o.Index)
		p.cause = err
		return nil, p
	}
	a, refused := v.Account(d.serial, name)
	if refused != nil {
		return nil, refusal(refused)
	}
	return a, nil
}

// created reports that a sync made the account.
func created(result byte) bool {
	r := fsmpb.SyncResult(result)
	return r == fsmpb.SyncResult_SYNC_RESULT_CREATED_ACTIVE || r == fsmpb.SyncResult_SYNC_RESULT_CREATED_BLOCKED
}

// decideBeside has a command decided that a request needs besides its own.
func (s *service) decideBeside(c *call, requestKey string, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	beside := *c
	beside.requestKey = requestKey
	o, err := s.decide(&beside, body)
	c.header.Set("Idempotency-Key", c.requestKey)
	return o, err
}

// scimRefusal is what the state would refuse, had it been asked.
func scimRefusal(code fsm.Code, serial uint64, what, name string) *problem {
	return refusal(&fsmpb.Refusal{Code: string(code), Facts: []*fsmpb.Fact{
		{Name: "serial", Value: &fsmpb.Fact_Number{Number: int64(serial)}}, //nolint:gosec // G115: it was held to its bounds when it was read
		{Name: what, Value: &fsmpb.Fact_Text{Text: name}},
	}})
}
