package store

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
)

// Digest identifies a state: replicas at the same index have the same digest.
type Digest [sha256.Size]byte

// String returns the digest in hex.
func (d Digest) String() string { return hex.EncodeToString(d[:]) }

// Lanes holds a 32-byte hash as four 64-bit numbers, called lanes. Hashes are added lane by lane, without carry.
type Lanes [4]uint64

// LanesOf splits a hash into four little-endian numbers.
func LanesOf(hash *[sha256.Size]byte) (l Lanes) {
	for i := range l {
		l[i] = binary.LittleEndian.Uint64(hash[8*i:])
	}
	return l
}

// Checksum is the sum of the SHA-256 hashes of all rows, in four lanes modulo 2^64. The sum does not
// depend on order, so each change only adds or subtracts one row's hash (AdHash: Bellare and
// Micciancio 1997). It detects replicas that diverged; it is no defence against a forger.
type Checksum struct {
	Lanes Lanes
	// Scratch is the reusable encoder. Copies of a state must not share it.
	Scratch *Encoder
	// LoadedRecord is nil except while a snapshot is loaded. It then holds the encoding of the row that is about to be
	// added, as read from the snapshot, so that Add need not encode the row again.
	LoadedRecord []byte
}

// Add hashes a row, stores the hash in the row, and adds it to the sum.
func (c *Checksum) Add(r Row) {
	record := c.LoadedRecord
	if record == nil {
		record = c.Encoder().Record(r)
	}
	hash := sha256.Sum256(record)
	r.SetRowHash(LanesOf(&hash))
	c.AddHashed(r)
}

// Encoder returns the reusable encoder, which it creates on first use.
func (c *Checksum) Encoder() *Encoder {
	if c.Scratch == nil {
		c.Scratch = new(Encoder)
	}
	return c.Scratch
}

// AddHashed adds a row whose hash is already known.
func (c *Checksum) AddHashed(r Row) {
	for i, lane := range r.RowHash() {
		c.Lanes[i] += lane
	}
}

// Remove subtracts a row that was added before.
func (c *Checksum) Remove(r Row) {
	for i, lane := range r.RowHash() {
		c.Lanes[i] -= lane
	}
}
