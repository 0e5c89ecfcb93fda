package seats

import (
	"hash/fnv"
	"iter"
)

// This file has the index that finds leases by the name of their user or project.

// leaseNameKey is the key of Tables.leaseTerms, which finds a lease by the name of its user or project. Hashes can
// collide, so a search must also compare the lease.
type leaseNameKey struct{ hash, id uint64 }

// newLeaseNameKey returns the index key of a lease for a user's or project's name. It uses FNV-1a, which is cheaper
// than store.Hash64. An attacker could slow a search down with colliding names, but could do the same by checking out
// many leases under the name itself.
func newLeaseNameKey(name string, id uint64) leaseNameKey {
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(name)) // it never fails
	return leaseNameKey{hash.Sum64(), id}
}

// idsPerRun is the length of a run, which is a block of consecutive lease ids. The index is sorted by run, then by
// hash, then by id. All new leases thus go into the last run, whose part of the index stays in the processor's cache.
// In return, a search needs one look-up for each run that still has a lease.
const idsPerRun = 2048

func (a leaseNameKey) less(b leaseNameKey) bool {
	sameRun := a.id/idsPerRun == b.id/idsPerRun
	if sameRun && a.hash != b.hash {
		return a.hash < b.hash
	}
	return a.id < b.id
}

// leasesByName yields the leases whose user or project has the same hash as name, in id order and starting after the
// given id.
func (t *Tables) leasesByName(name string, after uint64) iter.Seq[*Lease] {
	return func(yield func(*Lease) bool) {
		want := newLeaseNameKey(name, after+1)
		for {
			k, found := t.leaseTerms.FirstFrom(want) // the first key at or after want
			if !found {
				return
			}
			runStart := k.id - k.id%idsPerRun
			switch {
			case k.hash == want.hash:
				if l, _ := t.LeaseTable.Get(k.id); !yield(l) {
					return
				}
				want.id = k.id + 1
			case k.hash < want.hash:
				// The look-up has landed in a later run, before the name's place. Look for the name in that run.
				want.id = runStart
			default:
				// The look-up has passed the name's place in k's run. Continue with the next run.
				want.id = runStart + idsPerRun
			}
		}
	}
}
