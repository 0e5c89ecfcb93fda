package serverlog

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"slices"
)

const (
	// MaxCursorFiles is how many files a cursor remembers. It keeps those that grew most recently.
	MaxCursorFiles = 24
	// maxDaemons and maxDaemonName limit the size of a cursor's list of daemons.
	maxDaemons    = 16
	maxDaemonName = 32
	// hashBytes is how much of the hash of a file's head a cursor stores.
	hashBytes = 9
	// headBytes is the length of a file's head: its first bytes, which identify the file even after it was renamed. The
	// log of a restarted server has a different date within these bytes.
	headBytes = 4096
)

// cursor says how far each file of a live log has been read. The cluster stores it as JSON.
type cursor struct {
	// LastWriteNs is when the files had last been written, in Unix nanoseconds. Older files have nothing new.
	LastWriteNs int64      `json:"written"`
	Files       []position `json:"files"`
	// Daemons are the vendor daemons whose checkouts have appeared in the log.
	Daemons []string `json:"daemons"`
}

// position is the offset up to which one file has been read.
type position struct {
	// HeadHash is a hash of the file's first bytes, up to Offset at most.
	HeadHash string `json:"head"`
	Offset   int64  `json:"offset"`
}

// fileHead identifies a file by its first text. If a log is truncated while the server goes on writing at its old
// offset, that text follows a hole of NULs.
type fileHead struct {
	leadingNULs int64
	text        []byte
}

// readHead skips the leading NULs of a file, and returns its head without consuming the text.
func readHead(r *bufio.Reader) (head fileHead, err error) {
	for {
		text, err := r.Peek(headBytes)
		nuls := len(text) - len(bytes.TrimLeft(text, "\x00"))
		if nuls == 0 {
			if errors.Is(err, io.EOF) {
				err = nil
			}
			return fileHead{head.leadingNULs, bytes.Clone(text)}, err
		}
		_, _ = r.Discard(nuls) // they are in the buffer
		head.leadingNULs += int64(nuls)
	}
}

// positionIn returns the position at an offset of a file. It hashes only text before the offset, so the hash stays the
// same when the file grows.
func positionIn(head fileHead, offset int64) position {
	length := min(offset-head.leadingNULs, int64(len(head.text)))
	sum := sha256.Sum256(head.text[:length])
	return position{base64.RawURLEncoding.EncodeToString(sum[:hashBytes]), offset}
}

// belongsTo reports whether the position belongs to the file that begins with head.
func (p position) belongsTo(head fileHead) bool {
	hashedBytes := min(p.Offset-head.leadingNULs, headBytes)
	if p.Offset <= head.leadingNULs || int64(len(head.text)) < hashedBytes {
		return false
	}
	// Release 0.5.0 included the leading NULs in the hash, so also accept a position that it has stored.
	withHole := append(make([]byte, min(head.leadingNULs, headBytes)), head.text...)
	legacyHead := fileHead{text: withHole[:min(len(withHole), headBytes)]}
	return positionIn(head, p.Offset) == p || positionIn(legacyHead, p.Offset) == p
}

// offsetIn returns how far a file has been read, or 0 if the cursor doesn't know it.
func (c cursor) offsetIn(head fileHead) (offset int64) {
	for _, p := range c.Files {
		if p.belongsTo(head) {
			offset = max(offset, p.Offset)
		}
	}
	return offset
}

// withOffset returns the cursor after a file has been read up to an offset.
func (c cursor) withOffset(head fileHead, offset int64) cursor {
	if offset <= max(c.offsetIn(head), head.leadingNULs) {
		return c
	}
	others := slices.DeleteFunc(slices.Clone(c.Files), func(p position) bool { return p.belongsTo(head) })
	others = others[:min(len(others), MaxCursorFiles-1)]
	c.Files = append([]position{positionIn(head, offset)}, others...)
	return c
}

// addDaemon adds a new name if it fits. It measures the name as JSON, because the cursor is stored in that form.
func (c *cursor) addDaemon(name string) {
	quoted, _ := json.Marshal(name) // a string can always be encoded
	if len(c.Daemons) < maxDaemons && len(quoted) <= maxDaemonName && !slices.Contains(c.Daemons, name) {
		c.Daemons = append(c.Daemons, name)
	}
}

func (c cursor) String() string {
	text, _ := json.Marshal(c) // strings and numbers can always be encoded
	return string(text)
}
