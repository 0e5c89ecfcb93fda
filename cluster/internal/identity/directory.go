package identity

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Directory says which node and cluster a data directory belongs to.
type Directory struct {
	Node, Cluster string
	// Left is true once the node left its cluster or was removed from it.
	Left bool
	// IsCopy is true if the directory was copied from where the node last ran.
	IsCopy bool
	// JoinIncomplete is true if a leader has added the node, but no list of members has reached it since.
	JoinIncomplete bool
	// FormerMembers lists the former members that the node knows of.
	FormerMembers []string
}

// DirectoryOf reads a data directory's identity without locking it. It returns the zero value if
// the directory has no identity yet.
func DirectoryOf(dir string) (Directory, error) {
	text, err := os.ReadFile(filepath.Join(dir, File))
	if errors.Is(err, fs.ErrNotExist) {
		return Directory{}, nil
	}
	var doc Document
	if err == nil {
		err = json.Unmarshal(text, &doc)
	}
	inode, _ := inodeOf(filepath.Join(dir, LockFile)) // a copy may lack the file
	addedByLeader := doc.Cluster != "" && doc.Admission != 0
	knowsMembers := doc.MembersIndex != 0
	return Directory{
		Node:           doc.Node,
		Cluster:        doc.Cluster,
		Left:           doc.Left,
		IsCopy:         inode != doc.LockInode,
		JoinIncomplete: addedByLeader && !knowsMembers,
		FormerMembers:  append(doc.Removed, doc.DroppedByRecovery...),
	}, err
}

// SigningKeyFile returns the path of the cluster's private signing keys in a data directory.
func SigningKeyFile(dir string) string { return filepath.Join(dir, signingFile) }
