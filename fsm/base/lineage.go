package base

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// If a backup has a token or a named user that the cluster lacks, then either the cluster has removed it since, or it
// has never known it. To tell which, a state records the branches of history that it continues (rule B5). A branch
// begins when a cluster is created or recovered:
//
//	Monday: backup      Tuesday: the server is lost, and rebuilt from that backup      Friday: a second restore
//	cluster A, row 90   cluster B has the ancestor "A up to row 90 and token 7"        B knows all that the backup has

// MaxAncestors is how many branches a state remembers besides its own. A further one displaces the oldest.
const MaxAncestors = 100

// branches returns the state's ancestors, and then its own branch.
func (t *Tables) branches() []*fsmpb.Branch {
	return append(slices.Clone(t.Meta.Lineage.GetAncestors()), t.ownBranch())
}

func (t *Tables) ownBranch() *fsmpb.Branch {
	return &fsmpb.Branch{
		Cluster: t.Meta.ClusterID, AfterToken: t.Meta.Lineage.GetAfterToken(), LastToken: t.Counters.LastToken,
		LastRow: t.Counters.LastAuditRow, LastMs: t.Now.WallMs,
	}
}

func isSameBranch(a, b *fsmpb.Branch) bool {
	return a.Cluster == b.Cluster && a.AfterToken == b.AfterToken
}

// findBranch returns a list's version of a branch, or nil.
func findBranch(list []*fsmpb.Branch, wanted *fsmpb.Branch) *fsmpb.Branch {
	for _, x := range list {
		if isSameBranch(x, wanted) {
			return x
		}
	}
	return nil
}

// DescendsFrom reports whether the state continues a backup's, so that it has removed whatever only the backup has.
func (t *Tables) DescendsFrom(backup *Tables) bool {
	last := backup.ownBranch()
	if isSameBranch(last, t.ownBranch()) && last.LastRow < t.Meta.Lineage.GetReplacedAtRow() {
		return false
	}
	known := findBranch(t.branches(), last)
	return known != nil && last.LastRow <= known.LastRow
}

// CommonHistoryEndMs returns the wall time at which the state's history parted from that of a backup that it doesn't
// descend from. It is 0 if they have no history in common, or if nothing has recorded when they parted.
func (t *Tables) CommonHistoryEndMs(backup *Tables) (ms int64) {
	theirs := backup.branches()
	if isSameBranch(backup.ownBranch(), t.ownBranch()) {
		theirs = backup.Meta.Lineage.GetAncestors()
	}
	ours := t.branches()
	for _, x := range theirs {
		ms = max(ms, min(x.LastMs, findBranch(ours, x).GetLastMs()))
	}
	return ms
}

// HasKnownToken reports whether the state has, or has ever had, the token that a cluster has created with an id.
func (t *Tables) HasKnownToken(cluster string, id uint64) bool {
	hasIssued := func(x *fsmpb.Branch) bool { return x.Cluster == cluster && x.AfterToken < id && id <= x.LastToken }
	return hasIssued(t.ownBranch()) || slices.ContainsFunc(t.Meta.Lineage.GetAncestors(), hasIssued)
}

// LineageAfterRecovery returns the lineage of a recovered state, whose token ids continue above afterToken.
func (t *Tables) LineageAfterRecovery(afterToken uint64) *fsmpb.Lineage {
	return &fsmpb.Lineage{
		Ancestors: newestBranches(t.branches()), AfterToken: afterToken, Inherited: t.InheritedTrail(),
	}
}

// LineageAfterRestoring returns the state's lineage once it has restored a backup that it doesn't descend from. Its
// data then has the backup's history, but it still knows its tokens.
func (t *Tables) LineageAfterRestoring(backup *Tables) *fsmpb.Lineage {
	own, theirs := t.ownBranch(), backup.branches()
	var list []*fsmpb.Branch
	for _, x := range t.Meta.Lineage.GetAncestors() {
		if findBranch(theirs, x) == nil {
			list = append(list, &fsmpb.Branch{Cluster: x.Cluster, AfterToken: x.AfterToken, LastToken: x.LastToken})
		}
	}
	for _, x := range theirs {
		if !isSameBranch(x, own) {
			next := store.Clone(x)
			next.LastToken = max(x.LastToken, findBranch(t.Meta.Lineage.GetAncestors(), x).GetLastToken())
			list = append(list, next)
		}
	}
	return &fsmpb.Lineage{
		Ancestors: newestBranches(list), AfterToken: own.AfterToken, ReplacedAtRow: own.LastRow + 1,
		Inherited: t.InheritedTrail(),
	}
}

// InheritedTrail says whose audit trail the cluster has continued in a rebuild (rule B7). It is nil if the trail is all
// its own.
func (t *Tables) InheritedTrail() *fsmpb.InheritedTrail { return t.Meta.Lineage.GetInherited() }

func newestBranches(list []*fsmpb.Branch) []*fsmpb.Branch {
	return list[max(0, len(list)-MaxAncestors):]
}

// BaseTables returns the part of larger tables that this package has.
func (t *Tables) BaseTables() *Tables { return t }
