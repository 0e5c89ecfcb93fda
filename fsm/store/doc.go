// Package store provides the in-memory tables and indexes of the state machine. It knows nothing about the rules.
// It is not a stable API.
//
// A [Table] holds rows by key, and is written to snapshots. A stored [Row] never changes. To change one, copy it
// with [Edit] and store the copy with [Writer.SetRow]. Each change updates a checksum of all rows, from which the
// state's [Digest] is computed. Replicas compare their digests to detect that they have diverged.
//
// An [Index] is a sorted set of keys, and an [Ordered] is a sorted map. Both hold data that is derived from the
// rows, so they are in neither the snapshots nor the checksum. The code that maintains them usually takes a
// [Direction], so that one function handles both adding and removing a row.
//
// All three are copy-on-write B-trees. A copy takes constant time, which gives readers an unchanging view while
// further commands are applied. Only a [Writer] can change them, and it has no lock. Each package of the state machine
// declares its collections to a [Visitor].
package store
