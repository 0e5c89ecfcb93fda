package audittest

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/verify"
)

// WantEntries fails the test unless a directory has exactly the entries first to last, undamaged.
func WantEntries(t testing.TB, dir string, first, last uint64) *verify.Report {
	t.Helper()
	r, err := verify.Check(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	hasFaults := len(r.Faults) > 0 || len(r.Gaps) > 0 || r.UnfinishedSeq != 0
	hasRange := r.FirstSeq == first && r.LastSeq == last && r.StoredEntries == last-first+1
	if hasFaults || !hasRange {
		t.Fatalf("%+v; want rows %d to %d without fault", r, first, last)
	}
	return r
}

// ClusterKey is the test cluster's signing key, and StrangerKey is a key that the cluster doesn't trust.
var (
	ClusterKey  = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{7}, ed25519.SeedSize))
	StrangerKey = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{8}, ed25519.SeedSize))
)

// SignCheckpoint returns a checkpoint: a document in which a node signs the hash chain of a view's audit entries.
func SignCheckpoint(t testing.TB, v *fsm.View, node string, key ed25519.PrivateKey) string {
	t.Helper()
	last, head, _ := v.Chain()
	c := &signed.Checkpoint{
		Cluster: "c", Node: node, Issued: time.UnixMilli(v.Clock().WallMs).UTC().Truncate(time.Second),
		Index: v.Index(), Row: last, Chain: fmt.Sprintf("%x", head),
	}
	document, err := c.Sign(key)
	if err != nil {
		t.Fatal(err)
	}
	return document
}

// AddCheckpoint stores a checkpoint in a directory.
func AddCheckpoint(t testing.TB, dir, document string) {
	t.Helper()
	if err := auditdir.AppendCheckpoint(dir, document); err != nil {
		t.Fatal(err)
	}
}

// ClusterAnchors returns the trust anchors for a verification: ClusterKey, and the given checkpoints.
func ClusterAnchors(checkpoints ...string) *verify.TrustAnchors {
	return &verify.TrustAnchors{
		Keys:                []ed25519.PublicKey{ClusterKey.Public().(ed25519.PublicKey)},
		ExternalCheckpoints: checkpoints,
	}
}

// SealWith returns a function that signs the checkpoint of a packed (compacted) audit file with a key.
func SealWith(key ed25519.PrivateKey) auditdir.SignPackFunc {
	return func(lastSeq, index uint64, chain, keptEntriesHash auditfile.Hash) (string, error) {
		return (&signed.Checkpoint{
			Cluster: "c", Node: "lyon", Issued: time.Unix(1e9, 0).UTC(), Index: index, Row: lastSeq,
			Chain: hex.EncodeToString(chain[:]), Kept: hex.EncodeToString(keptEntriesHash[:]),
		}).Sign(key)
	}
}

// MustVerify verifies paths, and fails the test if they cannot be read.
func MustVerify(t testing.TB, a *verify.TrustAnchors, paths ...string) *verify.Summary {
	t.Helper()
	sum, err := verify.All(paths, a)
	if err != nil {
		t.Fatal(err)
	}
	return sum
}

// WantIntact fails the test if the paths have damage or gaps. It returns the report of the first path.
func WantIntact(t testing.TB, paths ...string) *verify.Report {
	t.Helper()
	sum := MustVerify(t, ClusterAnchors(), paths...)
	if sum.Damaged() || sum.Incomplete() {
		t.Fatalf("verification: got %+v, %+v; want no damage or gap", sum, sum.Reports[0])
	}
	return sum.Reports[0]
}
