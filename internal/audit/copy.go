package audit

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
)

// Copy formats rows as the lines of a copy, which can be read and verified on its own: each line also has the hash
// chain, the request, and the facts of a refusal. The zero value starts with whichever row comes first. Not safe for
// concurrent use.
type Copy struct {
	// Node is the node that the rows come from.
	Node string
	// Next is the row that comes next; 0 takes any.
	Next uint64
}

// Header appends the first line of a file. It has the first row's number and the chain before that row, so that the
// row can be verified.
func (c *Copy) Header(b []byte, first uint64, before Hash) []byte {
	return appendHeader(b, header{Version: firstVersion, Node: c.Node, First: first, Before: hexHash(before), Oldest: first})
}

// Row appends the line of a row, preceded by a gap record if rows are missing. before is the chain before w.First(),
// or nil if it is not known.
func (c *Copy) Row(b []byte, w *trail.Write, before *Hash) ([]byte, error) {
	if c.Next != 0 && w.FirstSeq() > c.Next {
		b = appendGap(b, Gap{From: c.Next, To: w.FirstSeq() - 1, after: before})
	}
	c.Next = w.Seq + 1
	return appendCopy(b, w, subject.Of, nil)
}

// appendCopy appends a row as a line of a copy. If this build can't decode the request, the line gets fallback as
// its subject.
func appendCopy(
	b []byte, w *trail.Write, about func(*trail.Write) (json.RawMessage, error), fallback json.RawMessage,
) ([]byte, error) {
	o, err := w.DecodeOutcome()
	if err != nil {
		return nil, err
	}
	l := rowLine{
		Seq:       w.Seq,
		Time:      timeOf(w),
		Index:     w.Index,
		Actor:     w.Actor(),
		RequestID: w.RequestID(),
		Kind:      kindOf(w),
		Outcome:   outcomeOf(w),
		Facts:     facts(o.GetRefusal()),
		Chain:     hex.EncodeToString(w.Chain[:]),
		Row:       new(trail.RowEncoder).Encode(w),
	}
	l.Folded, l.Repeats = w.Seq-w.FirstSeq(), w.Occurrences()-1
	if l.Folded > 0 {
		l.Before = (*hexHash)(&w.Fold.Before)
	}
	if l.Subject, err = about(w); errors.Is(err, store.ErrUnknown) {
		l.Subject = fallback
		err = nil
	}
	if err == nil && l.Subject != nil && !json.Valid(l.Subject) {
		err = fmt.Errorf("entry %d: its request is not valid JSON", w.Seq)
	}
	if err != nil {
		return nil, err
	}
	return appendJSON(b, l), nil
}

func timeOf(w *trail.Write) string { return time.UnixMilli(w.WallMs).UTC().Format(timeLayout) }

// shortCopy returns a row's line without the newline, the request and the encoded row. The chain still identifies
// the row.
func shortCopy(w *trail.Write) []byte {
	text := appendJSON(nil, rowLine{
		Seq: w.Seq, Time: timeOf(w), Index: w.Index, Actor: w.Actor(), RequestID: w.RequestID(),
		Kind: kindOf(w), Outcome: outcomeOf(w), Chain: hex.EncodeToString(w.Chain[:]), Row: []byte{},
	})
	return text[:len(text)-1]
}

// facts are nil if nothing was refused.
func facts(r *fsmpb.Refusal) map[string]any {
	all := make(map[string]any)
	for _, f := range r.GetFacts() {
		if n, ok := f.Value.(*fsmpb.Fact_Number); ok {
			all[f.Name] = n.Number
		} else {
			all[f.Name] = f.GetText()
		}
	}
	if len(all) == 0 {
		return nil
	}
	return all
}
