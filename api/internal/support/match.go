package support

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/internal/convert"
)

// MaxMatches is the length of each list that a search returns.
const MaxMatches = 25

// Best keeps the best matches of a search: an equal name, then those that begin with the text, then the shortest.
type Best[T any] struct {
	List      []*Match[T]
	Truncated bool
}

// Match is a name that a search has found.
type Match[T any] struct {
	rank int // lower is better
	// Customer tells the namesakes of hosted customers apart.
	Name, Customer string
	Value          T
}

// FindOrInsert returns the value that is kept for a name, or nil if there are enough better matches.
func (t *Best[T]) FindOrInsert(rank int, name, customer string) *T {
	i, known := slices.BinarySearchFunc(t.List, name, func(m *Match[T], name string) int {
		return cmp.Or(m.rank-rank, len(m.Name)-len(name), cmp.Compare(m.Name, name), cmp.Compare(m.Customer, customer))
	})
	if known {
		return &t.List[i].Value
	}
	if len(t.List) == MaxMatches {
		t.Truncated = true
		if i == MaxMatches {
			return nil
		}
		t.List = t.List[:MaxMatches-1] // the worst match makes room
	}
	t.List = slices.Insert(t.List, i, &Match[T]{rank: rank, Name: name, Customer: customer})
	return &t.List[i].Value
}

// Improve is FindOrInsert for an object that can match in several ways. It returns nil if one was at least as good.
func (t *Best[T]) Improve(rank int, name string) *T {
	t.List = slices.DeleteFunc(t.List, func(m *Match[T]) bool { return m.Name == name && m.rank > rank })
	if slices.ContainsFunc(t.List, func(m *Match[T]) bool { return m.Name == name }) {
		return nil
	}
	return t.FindOrInsert(rank, name, "")
}

// Names returns the names, the best first.
func (t *Best[T]) Names() []string {
	return convert.List(t.List, func(m *Match[T]) string { return m.Name })
}
