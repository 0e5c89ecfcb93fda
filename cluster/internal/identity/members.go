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

// SaveMembers saves the configuration committed at index, unless a newer one is known. It returns the
// members that this removes.
func (i *Identity) SaveMembers(index uint64, members []string) (newlyRemoved []string, err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if index <= i.doc.MembersIndex {
		return nil, nil
	}
	for _, node := range i.doc.Members {
		if !slices.Contains(members, node) {
			newlyRemoved = append(newlyRemoved, node)
		}
	}
	isMember := func(node string) bool { return slices.Contains(members, node) }
	// Removed is ordered by age, so the newly removed nodes go to its end.
	removed := slices.DeleteFunc(slices.Clone(i.doc.Removed), func(node string) bool {
		return isMember(node) || slices.Contains(newlyRemoved, node)
	})
	removed = append(removed, newlyRemoved...)
	excess := max(0, len(removed)-maxRemoved)
	i.doc.Removed = removed[excess:]

	// Some of the members that a recovery dropped may have rejoined.
	i.doc.DroppedByRecovery = slices.DeleteFunc(i.doc.DroppedByRecovery, isMember)
	hasRejoined := func(node, _ string) bool { return !slices.Contains(i.doc.DroppedByRecovery, node) }
	maps.DeleteFunc(i.doc.DroppedAddresses, hasRejoined)
	i.doc.Members = members
	i.doc.MembersIndex = index
	return newlyRemoved, i.save()
}

// IsFormerMember reports whether a node must be refused, because it was removed or was dropped by a
// recovery.
func (i *Identity) IsFormerMember(node string) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Contains(i.doc.Removed, node) || slices.Contains(i.doc.DroppedByRecovery, node)
}

// ReinstateMembers stops excluding the former members that appear in a newer configuration than this node's.
func (i *Identity) ReinstateMembers(index uint64, members []string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	isMember := func(node string) bool { return slices.Contains(members, node) }
	if index <= i.doc.MembersIndex ||
		!slices.ContainsFunc(slices.Concat(i.doc.Removed, i.doc.DroppedByRecovery), isMember) {
		return nil
	}
	i.doc.Removed = slices.DeleteFunc(i.doc.Removed, isMember)
	i.doc.DroppedByRecovery = slices.DeleteFunc(i.doc.DroppedByRecovery, isMember)
	return i.save()
}

// Admission returns the number that tells this node from earlier ones with the same id. It is 0 for the nodes that
// created the cluster, and for a node without a cluster.
func (i *Identity) Admission() uint64 {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.doc.Cluster == "" {
		return 0
	}
	return i.doc.Admission
}

// OfferedAdmission returns the admission number that a leader has offered, or 0.
func (i *Identity) OfferedAdmission() uint64 {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.doc.Admission
}

// SaveOfferedAdmission saves an offered admission number before it is used.
func (i *Identity) SaveOfferedAdmission(admission uint64) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.doc.Admission = admission
	return i.save()
}
