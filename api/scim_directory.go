package api

import (
	"cmp"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// maxSeated is how many of those who wait for a seat one change of a directory activates: a command must hold them.
const maxSeated = 1000

// directory is an area of an instance as one state has it.
type directory struct {
	view   *fsm.View
	serial uint64
	area   string
	totals fsm.Totals
}

// directory reads the area in the path. Writes read it too, before their commands are judged.
func (s *service) directory(c *call) (*directory, error) {
	n, err := serial(c)
	if err != nil {
		return nil, err
	}
	area := c.PathValue("area")
	if err := signed.CheckName("area", area); err != nil {
		return nil, malformed([]fault{{"area", clipped(err)}})
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	if !v.MayReach(c.principal, fsm.Reach{Right: fsm.MayReadInstance, Instance: n}) {
		return nil, forbidden(c.principal, "that is not its own")
	}
	return directoryOf(v, n, area)
}

func directoryOf(v *fsm.View, serial uint64, area string) (*directory, error) {
	// An instance that reports its accounts has none here.
	if _, refused := v.Accounts(serial, "", 1); refused != nil {
		return nil, refusal(refused)
	}
	all, refused := v.InstanceTotals(serial)
	if refused != nil {
		return nil, refusal(refused)
	}
	for _, totals := range all {
		if totals.Area == area {
			return &directory{v, serial, area, totals}, nil
		}
	}
	return nil, scimRefusal(fsm.AreaNotFound, serial, "area", area)
}

// sync is the command that lists accounts of the directory.
func (d *directory) sync(list []*fsmpb.ListedAccount) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_SyncAccounts{SyncAccounts: &fsmpb.SyncAccounts{Serial: d.serial, Accounts: list}}}
}

// each visits the accounts of the area in the order of their names, or only those that a filter can match.
func (d *directory) each(c *call, filter userFilter, visit func(*fsm.Account)) error {
	name, id := filter.equal["username"], filter.equal["id"]
	if name != "" || id != "" {
		a, refused := d.view.Account(d.serial, stored(d.view, d.serial, name))
		if id != "" {
			a, refused = d.view.AccountByID(d.serial, id)
		}
		if refused == nil && a.Area == d.area {
			visit(a)
		}
		return nil
	}
	term, text := fsm.InArea, d.area
	if id := filter.equal["externalid"]; id != "" {
		term, text = fsm.WithExternalID, id
	} else if email := cmp.Or(filter.equal["emails.value"], filter.equal["emails"]); email != "" {
		term, text = fsm.WithEmail, email
	}
	for a := range d.view.FindAccounts(d.serial, term, text, 0) {
		if err := c.ctx.Err(); err != nil {
			return err
		}
		if a.Area == d.area {
			visit(a)
		}
	}
	return nil
}

// page returns up to count accounts that a filter matches, without the first skip of them, and how many match in all.
func (d *directory) page(c *call, filter userFilter, skip, count int) (found []*fsm.Account, total int, err error) {
	if filter.match == nil {
		for a := range d.view.FindAccounts(d.serial, fsm.InArea, d.area, skip) {
			if len(found) == count {
				break
			}
			found = append(found, a)
		}
		return found, int(d.totals.Active + d.totals.Blocked), nil //nolint:gosec // G115: a count is far below 2^63
	}
	err = d.each(c, filter, func(a *fsm.Account) {
		if !filter.match(personOf(a)) {
			return
		}
		if total++; total > skip && len(found) < count {
			found = append(found, a)
		}
	})
	return found, total, err
}

// scimAccount reads the account in the path.
func (s *service) scimAccount(c *call) (*directory, *fsm.Account, error) {
	d, err := s.directory(c)
	if err != nil {
		return nil, nil, err
	}
	id := c.PathValue("user")
	a, refused := d.view.AccountByID(d.serial, id)
	if refused != nil || a.Area != d.area {
		return nil, nil, scimRefusal(fsm.AccountNotFound, d.serial, "account", clip(id))
	}
	return d, a, nil
}

// seatWaiting gives free seats to those whom the limit blocked, who have waited longest first. A directory that provisions
// sends no lists, so that each of its changes does what the next sync would (rule A3).
func (s *service) seatWaiting(c *call, d *directory) error {
	free := d.totals.Maximum - min(d.totals.Active, d.totals.Maximum)
	if c.dryRun || free == 0 || d.totals.Blocked == 0 {
		return nil
	}
	var list []*fsmpb.ListedAccount
	for a := range d.view.FindAccounts(d.serial, fsm.WaitingIn, d.area, 0) {
		if list = append(list, &fsmpb.ListedAccount{Name: a.Name, Area: a.Area}); uint64(len(list)) == min(free, maxSeated) {
			break
		}
	}
	if len(list) == 0 {
		return nil
	}
	o, err := s.decideBeside(c, ulid.Make().String(), d.sync(list))
	for i, result := range o.GetSynced().GetResults() {
		if err == nil && created(result) {
			// It was deleted since this node looked, and must not come back.
			_, err = s.decideBeside(c, ulid.Make().String(), &fsmpb.Body{Kind: &fsmpb.Body_DeleteAccount{DeleteAccount: &fsmpb.DeleteAccount{Serial: d.serial, Name: list[i].Name}}})
		}
	}
	return err
}

// seatFreed is seatWaiting after a change, which may have freed a seat, at an index. The change is done, and its answer must
// not read like a failure: what fails here is made up for by the next one.
func (s *service) seatFreed(c *call, d *directory, index uint64) {
	if c.dryRun {
		return
	}
	v, _, err := s.Node.Read(c.ctx, Read{Stale: true, MinIndex: index})
	if err == nil {
		var now *directory
		if now, err = directoryOf(v, d.serial, d.area); err == nil {
			err = s.seatWaiting(c, now)
		}
	}
	if err != nil {
		s.Log.Warn("whoever waits for a seat waits for the directory's next change", "instance", d.serial, "area", d.area, "error", err)
	}
}
