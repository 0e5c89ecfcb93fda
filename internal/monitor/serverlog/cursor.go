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
	// MaxFollowed is how many files a cursor knows. Those that grew last stay.
	MaxFollowed = 24
	// maxDaemons and maxDaemonName bound the rest of a cursor.
	maxDaemons, maxDaemonName = 16, 32
	// headBytes is how much of a file's beginning identifies it, whatever it is called after rotation. A restarted
	// server writes a new date within that.
	headBytes = 4096
)

// cursor says how far each file of a live log has been read. The cluster stores it as JSON.
type cursor struct {
	// Written is when the files had last been written, in Unix nanoseconds. Older files have nothing new.
	Written int64      `json:"written"`
	Files   []position `json:"files"`
	// Daemons are the vendor daemons whose checkouts have appeared in the log.
	Daemons []string `json:"daemons"`
}

type position struct {
	// Head is a hash of the file's first bytes, up to Offset at most.
	Head   string `json:"head"`
	Offset int64  `json:"offset"`
}

// fileHead identifies a file by its first text. If a log is truncated while the server goes on writing at its old
// offset, that text follows a hole of NULs.
type fileHead struct {
	hole int64
	text []byte
}

// readHead leaves the reader at the end of the hole.
func readHead(r *bufio.Reader) (head fileHead, err error) {
	for {
		text, err := r.Peek(headBytes)
		nuls := len(text) - len(bytes.TrimLeft(text, "\x00"))
		if nuls == 0 {
			if errors.Is(err, io.EOF) {
				err = nil
			}
			return fileHead{head.hole, bytes.Clone(text)}, err
		}
		_, _ = r.Discard(nuls) // they are in the buffer
		head.hole += int64(nuls)
	}
}

func positionIn(head fileHead, offset int64) position {
	sum := sha256.Sum256(head.text[:min(offset-head.hole, int64(len(head.text)))])
	return position{base64.RawURLEncoding.EncodeToString(sum[:9]), offset}
}

// belongsTo reports whether the position belongs to the file that begins with head.
func (p position) belongsTo(head fileHead) bool {
	if p.Offset <= head.hole || int64(len(head.text)) < min(p.Offset-head.hole, headBytes) {
		return false
	}
	// Release 0.5.0 hashed the hole too.
	withHole := append(make([]byte, min(head.hole, headBytes)), head.text...)
	earlier := fileHead{text: withHole[:min(len(withHole), headBytes)]}
	return positionIn(head, p.Offset) == p || positionIn(earlier, p.Offset) == p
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
	if offset <= max(c.offsetIn(head), head.hole) {
		return c
	}
	others := slices.DeleteFunc(slices.Clone(c.Files), func(p position) bool { return p.belongsTo(head) })
	c.Files = append([]position{positionIn(head, offset)}, others[:min(len(others), MaxFollowed-1)]...)
	return c
}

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
