package identity

import (
	"maps"
	"slices"
)

// Member is a member in a configuration.
type Member struct {
	ID, Address string
	Voter       bool
}

// maxRemoved limits how many removed members a node remembers. The oldest are forgotten first.
const maxRemoved = 1000

// Follow saves the configuration committed at index, unless a newer one is known. It returns the
// members that this removes.
func (i *Identity) Follow(index uint64, members []string) (gone []string, err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if index <= i.is.MembersIndex {
		return nil, nil
	}
	for _, node := range i.is.Members {
		if !slices.Contains(members, node) {
			gone = append(gone, node)
		}
	}
	known := func(node string) bool { return slices.Contains(members, node) || slices.Contains(gone, node) }
	removed := append(slices.DeleteFunc(slices.Clone(i.is.Removed), known), gone...)
	i.is.Removed = removed[max(0, len(removed)-maxRemoved):]
	i.is.Dropped = slices.DeleteFunc(i.is.Dropped, func(node string) bool { return slices.Contains(members, node) })
	maps.DeleteFunc(i.is.DroppedAt, func(node, _ string) bool { return !slices.Contains(i.is.Dropped, node) })
	i.is.Members = members
	i.is.MembersIndex = index
	return gone, i.save()
}

// Barred reports whether a node must be refused, because it was removed or was dropped by a
// recovery.
func (i *Identity) Barred(node string) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Contains(i.is.Removed, node) || slices.Contains(i.is.Dropped, node)
}

// Readmit unbars the former members that appear in a newer configuration than this node's.
func (i *Identity) Readmit(index uint64, members []string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	member := func(node string) bool { return slices.Contains(members, node) }
	if index <= i.is.MembersIndex || !slices.ContainsFunc(slices.Concat(i.is.Removed, i.is.Dropped), member) {
		return nil
	}
	i.is.Removed = slices.DeleteFunc(i.is.Removed, member)
	i.is.Dropped = slices.DeleteFunc(i.is.Dropped, member)
	return i.save()
}

// Admission returns the node's admission number. It is 0 for a founder, and for a node without a
// cluster.
func (i *Identity) Admission() uint64 {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.is.Cluster == "" {
		return 0
	}
	return i.is.Admission
}

// Offered returns the admission number that a leader has offered, or 0.
func (i *Identity) Offered() uint64 {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.is.Admission
}

// Offer saves an offered admission number before it is used.
func (i *Identity) Offer(admission uint64) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.is.Admission = admission
	return i.save()
}
