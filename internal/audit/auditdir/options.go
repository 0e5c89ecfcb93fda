package auditdir

import (
	"crypto/ed25519"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/audit/auditfile"
)

// SignPackFunc signs a packed (compacted) audit file, and returns the signed checkpoint. seq, index and chain are the
// number, the Raft index and the hash chain of the file's last entry. kept is the hash of the entries that packing did
// not drop. The document is empty while the node has no key.
type SignPackFunc func(seq, index uint64, chain, kept auditfile.Hash) (document string, err error)

// Options configure a node's audit directory. All fields except the functions are required.
type Options struct {
	Dir string
	// Node is the node that owns the files.
	Node string
	// MaxFileBytes is the size at which a file is followed by the next one; MaxTotalBytes bounds all files together.
	MaxFileBytes, MaxTotalBytes int64
	// ErasureKey returns the key that signs entries whose names were erased before they were written.
	ErasureKey func(*fsm.View) ed25519.PrivateKey
	// SignPack signs packed files. If it is nil, nothing is packed.
	SignPack SignPackFunc
	// OnDeleted is called with the last entry of the files that were deleted to stay within MaxTotalBytes.
	OnDeleted func(upTo uint64)
	// OnDiscontinuity is called when earlier entries no longer show who holds seats: with the last entry of a gap in
	// the trail, and with the entry that records the restore of a backup.
	OnDiscontinuity func(seq uint64)
}

// MaxUnpackedBytes returns how much space closed files may take before they are packed early.
func (o Options) MaxUnpackedBytes() int64 { return o.MaxTotalBytes / 8 }
