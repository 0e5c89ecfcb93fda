package api

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/input/names"
)

// readSearch reads the "search" parameter. It returns a function that reports whether a text contains
// it, ignoring case.
func readSearch(q *query) func(text string) bool {
	part := strings.ToLower(names.Person(q.name("search", typed(plain.CheckLine))))
	return func(text string) bool { return part == "" || strings.Contains(strings.ToLower(text), part) }
}

// topic selects audit rows by the pool, user or lease that they affect. An empty field matches
// every row.
type topic struct {
	pool, user      string
	lease           uint64
	withoutRenewals bool
}

func (t topic) fits(w *trail.Write) bool {
	if t.withoutRenewals && fold.IsHeartbeat(w) {
		return false
	}
	if t.pool == "" && t.user == "" && t.lease == 0 {
		return true
	}
	list, err := subject.References(w)
	return err == nil && slices.ContainsFunc(list, t.takes)
}

func (t topic) takes(m subject.Reference) bool {
	return (t.pool == "" || m.Pool == t.pool) &&
		(t.user == "" || names.Key(m.User) == t.user) &&
		(t.lease == 0 || m.Lease == t.lease)
}
