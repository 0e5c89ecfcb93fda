package scim

import (
	"cmp"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/refusals"
)

// directory is the set of named users (accounts) that a SCIM request is about: one area of an instance, in one view
// of the state.
type directory struct {
	*Request
	view   *fsm.View
	serial uint64
	area   string
	totals accounts.Totals
}

// lookUpDirectory looks up the area named in the path. Writes call it too, before they propose anything.
func (r *Request) lookUpDirectory() (*directory, error) {
	v, serial, area, err := r.Cluster.LookUpArea()
	if err != nil {
		return nil, err
	}
	return r.directoryIn(v, serial, area)
}

// directoryIn looks up an instance's area in a view.
func (r *Request) directoryIn(v *fsm.View, serial uint64, area string) (*directory, error) {
	// An instance that reports its own counts has no accounts in licet. Trying to list one account detects that.
	if _, refusal := v.Accounts(serial, "", 1); refusal != nil {
		return nil, &Error{Refusal: refusal}
	}
	all, refusal := v.InstanceTotals(serial)
	if refusal != nil {
		return nil, &Error{Refusal: refusal}
	}
	for _, totals := range all {
		if totals.Area == area {
			return &directory{Request: r, view: v, serial: serial, area: area, totals: totals}, nil
		}
	}
	return nil, newRefusal(refusals.AreaNotFound, serial, "area", area)
}

// lookUpAccount looks up the account named in the path. It also finds an account that the area doesn't list, as long as
// the account's id is valid there (KnownAt).
func (r *Request) lookUpAccount() (*directory, *accounts.Account, error) {
	d, err := r.lookUpDirectory()
	if err != nil {
		return nil, nil, err
	}
	id := r.PathValue("user")
	a, refusal := d.view.AccountByID(d.serial, id)
	if refusal != nil || !a.KnownAt(d.area) {
		const maxQuotedBytes = 80
		return nil, nil, newRefusal(refusals.AccountNotFound, d.serial, "account", id[:min(len(id), maxQuotedBytes)])
	}
	return d, a, nil
}

// findPage returns up to count accounts that match a filter, after skipping some, and how many match in all.
func (d *directory) findPage(f filter, skip, count int) (found []*accounts.Account, total int, err error) {
	if f.match == nil {
		// Without a filter, the area's index supplies both the page and the total.
		for account := range d.view.FindAccounts(d.serial, accounts.ListedIn, d.area, skip) {
			if len(found) == count {
				break
			}
			found = append(found, account)
		}
		listed := d.view.CountAccounts(d.serial, accounts.ListedIn, d.area)
		return found, int(listed), nil //nolint:gosec // G115: a count is far below 2^63
	}
	err = d.visitCandidates(f, func(account *accounts.Account) {
		if !account.ListedAt(d.area) || !f.match(candidateOf(account, d.area)) {
			return
		}
		total++
		if total > skip && len(found) < count {
			found = append(found, account)
		}
	})
	return found, total, err
}

// visitCandidates visits the accounts that may match a filter, in the order of their names.
func (d *directory) visitCandidates(f filter, visit func(*accounts.Account)) error {
	// An id or a name leaves one candidate.
	if id := f.requiredValues["id"]; id != "" {
		if account, refusal := d.view.AccountByID(d.serial, id); refusal == nil {
			visit(account)
		}
		return nil
	}
	if name := f.requiredValues["username"]; name != "" {
		storedName := d.Cluster.StoredName(d.view, d.serial, name)
		if account, refusal := d.view.Account(d.serial, storedName); refusal == nil {
			visit(account)
		}
		return nil
	}
	term, text := bestIndex(f, d.area)
	for account := range d.view.FindAccounts(d.serial, term, text, 0) {
		if err := d.Context.Err(); err != nil {
			return err
		}
		visit(account)
	}
	return nil
}

// bestIndex chooses the index of accounts that leaves the fewest candidates for a filter.
func bestIndex(f filter, area string) (accounts.Term, string) {
	if id := f.requiredValues["externalid"]; id != "" {
		return accounts.WithExternalID, id
	}
	if email := cmp.Or(f.requiredValues["emails.value"], f.requiredValues["emails"]); email != "" {
		return accounts.WithEmail, email
	}
	return accounts.ListedIn, area
}
