package accounts

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/store"
)

// Rename says that a person has given up a name (rule R10). Like a block, it has the hash of that name, so that it
// outlasts an erasure. It is immutable.
type Rename struct {
	*fsmpb.RenameRecord
	store.Hashed
}

// Message implements store.Row.
func (x *Rename) Message(*store.Encoder) store.Message { return x.RenameRecord }

// Key returns the rename's key in RenameTable. Several people can give up the same name, one after the other.
func (x *Rename) Key() string { return fmt.Sprintf("%s/%d", BlockKey(x.Customer, x.Hash), x.Row) }

// SetRename stores a rename.
func (s *State) SetRename(r *fsmpb.RenameRecord) {
	x := &Rename{RenameRecord: r}
	s.SetRow(&s.RenameTable, x.Key(), x)
}

// RenamesOf returns the renames that were made for a customer, or for the cluster's own people, oldest first.
func (t *Tables) RenamesOf(customer string) []*Rename { return t.renamesWithPrefix("", customer) }

// RenamesFrom returns the renames of a customer's company whose old name has the login of a name, oldest first.
func (t *Tables) RenamesFrom(customer, name string) []*Rename {
	if t.RenameTable.Len() == 0 {
		return nil
	}
	owners := slices.Compact([]string{customer, t.CompanyOf(customer)})
	return t.renamesWithPrefix(person.Hash(person.Login(name)), owners...)
}

func (t *Tables) renamesWithPrefix(hash string, customers ...string) (list []*Rename) {
	for _, customer := range customers {
		list = slices.AppendSeq(list, store.RowsWithPrefix(t.RenameTable, BlockKey(customer, hash)))
	}
	slices.SortStableFunc(list, func(a, b *Rename) int { return cmp.Compare(a.Row, b.Row) })
	return list
}

// KeepLatestRenames forgets a customer's oldest renames, until at most n are left.
func (s *State) KeepLatestRenames(customer string, n int) {
	list := s.RenamesOf(customer)
	for _, x := range list[:max(0, len(list)-n)] {
		s.DeleteRow(&s.RenameTable, x.Key())
	}
}

// RenameAccounts renames an instance's accounts at once, so that one can take the name that another gives up. An
// account keeps its name if the new one is invalid or stays in use.
func (s *State) RenameAccounts(i *Instance, newNames map[*Account]string) {
	isRenamed := func(a *Account) bool { return CheckAccountName("name", newNames[a]) == nil }
	renamed := slices.Collect(lists.Where(s.InstanceAccounts(i.Serial), isRenamed))
	for hasShrunk := true; hasShrunk; {
		leaving, taken := lists.Set(renamed), map[string]bool{}
		renamed = slices.DeleteFunc(renamed, func(a *Account) bool {
			owner := s.AccountOfPerson(i.Serial, newNames[a])
			isInUse := taken[newNames[a]] || owner != nil && !leaving[owner]
			taken[newNames[a]] = true
			return isInUse
		})
		hasShrunk = len(renamed) < len(leaving)
	}

	for _, a := range renamed {
		s.dropAndUncountAccount(i, a)
	}
	for _, a := range renamed {
		next := store.Edit(a)
		s.setName(next, a.Name, newNames[a])
		next.FixedDirectoryID = a.DirectoryID()
		s.storeAndCountAccount(i, nil, next)
	}
}

// EraseAccount deletes the account of an erased person (rule R4). Its instance may have been removed.
func (s *State) EraseAccount(a *Account) {
	s.DropAccount(a)
	if i, ok := s.InstanceTable.Get(a.Serial); ok {
		s.SubtractAccountCounts(i, CountsOf(a))
		s.EndEpisodeIfLicenseFree(i, a.Area) // a free license ends any series of denials
	}
}
