package server

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/atomicfile"
)

// LastFailure says why a node last stopped. It stays in the data directory until the node runs again, so that
// `licet doctor` can name the cause without access to the log.
type LastFailure struct {
	At     time.Time `json:"at"`
	Reason string    `json:"reason"`
}

func lastFailureFile(c config.Config) string {
	return filepath.Join(c.Node.DataDir, "last-failure.json")
}

// ReadLastFailure returns nil if the node didn't fail, or couldn't record it.
func ReadLastFailure(c config.Config) *LastFailure {
	text, err := os.ReadFile(lastFailureFile(c))
	var last LastFailure
	if err != nil || json.Unmarshal(text, &last) != nil {
		return nil
	}
	return &last
}

// recordExit records the error with which a node has stopped, or removes the record if the error is nil. It leaves
// alone a directory that doesn't have this node's data.
func recordExit(c config.Config, reason error) {
	if reason == nil {
		_ = os.Remove(lastFailureFile(c)) // usually there is none
		return
	}
	identity, err := cluster.DirectoryOf(c.Node.DataDir)
	if err != nil || identity.Node != c.Node.ID || identity.Cluster == "" {
		return
	}
	text, _ := json.Marshal(LastFailure{time.Now().UTC(), reason.Error()}) // a time and a text can be encoded
	_ = atomicfile.WriteDurably(lastFailureFile(c), text)                  // the disk may be why the node has stopped
}
