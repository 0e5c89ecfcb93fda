package api

import (
	"cmp"
	"slices"
	"strings"
)

// maxMatches is the length of each list that a search returns.
const maxMatches = 25

// topMatches keeps the best matches of a search: an equal name, then those that begin with the text, then
// the shortest.
type topMatches[T any] struct {
	list      []*match[T]
	truncated bool
}

type match[T any] struct {
	rank  int // lower is better
	name  string
	value T
}

// findOrInsert returns the value that is kept for a name, or nil if there are enough better matches.
func (t *topMatches[T]) findOrInsert(rank int, name string) *T {
	i, known := slices.BinarySearchFunc(t.list, name, func(m *match[T], name string) int {
		return cmp.Or(m.rank-rank, len(m.name)-len(name), strings.Compare(m.name, name))
	})
	if known {
		return &t.list[i].value
	}
	if len(t.list) == maxMatches {
		t.truncated = true
		if i == maxMatches {
			return nil
		}
		t.list = t.list[:maxMatches-1] // the worst match makes room
	}
	t.list = slices.Insert(t.list, i, &match[T]{rank: rank, name: name})
	return &t.list[i].value
}

func (t *topMatches[T]) names() []string {
	list := make([]string, len(t.list))
	for i, m := range t.list {
		list[i] = m.name
	}
	return list
}
