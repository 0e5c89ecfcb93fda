package auditfile

import (
	"encoding/base64"
	"encoding/json"
	"strconv"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/trail"
)

// AppendHeader appends the first line of a file to b.
func AppendHeader(b []byte, h Header) []byte { return appendJSON(b, h) }

// AppendGap appends the line of a gap to b.
func AppendGap(b []byte, g Gap) []byte {
	var l gapLine
	l.Gap.From = g.From
	l.Gap.To = g.To
	l.Gap.After = (*HexHash)(g.HashAfter)
	return appendJSON(b, l)
}

func appendJSON(b []byte, v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		// Numbers, hashes and strings can always be encoded.
		panic("trail: " + err.Error())
	}
	return append(append(b, text...), '\n')
}

// LineEncoder formats entries as the JSON lines of a node's audit files, reusing its buffers. The zero value is ready.
type LineEncoder struct {
	encoder trail.RowEncoder
	// formattedTime caches the formatted wallMs, which is the same for all audit entries of one Raft log entry.
	wallMs        int64
	formattedTime []byte
}

// Append appends the line of an entry to b. It avoids encoding/json, because every node calls it for every write.
func (e *LineEncoder) Append(b []byte, entry *trail.Write) []byte {
	if entry.WallMs != e.wallMs || e.formattedTime == nil {
		e.wallMs = entry.WallMs
		e.formattedTime = time.UnixMilli(entry.WallMs).UTC().AppendFormat(e.formattedTime[:0], timeLayout)
	}
	b = strconv.AppendUint(append(b, `{"seq":`...), entry.Seq, 10)
	b = append(append(b, `,"time":"`...), e.formattedTime...)
	b = strconv.AppendUint(append(b, `","index":`...), entry.Index, 10)
	b = appendString(append(b, `,"actor":`...), entry.Actor())
	b = appendString(append(b, `,"request_id":`...), entry.RequestID())
	b = appendString(append(b, `,"kind":`...), kindName(entry))
	b = appendString(append(b, `,"outcome":`...), OutcomeCode(entry))
	b = base64.StdEncoding.AppendEncode(append(b, `,"row":"`...), e.encoder.Encode(entry))
	return append(b, "\"}\n"...)
}

// appendString appends a JSON string. It allocates only if the text needs escaping.
func appendString(b []byte, text string) []byte {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			quoted, err := json.Marshal(text)
			if err != nil {
				panic("trail: " + err.Error()) // a string can always be encoded
			}
			return append(b, quoted...)
		}
	}
	b = append(b, '"')
	b = append(b, text...)
	return append(b, '"')
}

func kindName(entry *trail.Write) string {
	if name := entry.KindName(); name != "" {
		return name
	}
	return "kind " + strconv.FormatUint(uint64(entry.Kind), 10)
}

// OutcomeCode returns "ok", or the error code if the entry's request was denied.
func OutcomeCode(entry *trail.Write) string {
	// A denial comes first in an encoded outcome. Decoding every outcome would double the cost of a line.
	const denialField = 1 // the field number of fsmpb.Outcome.Refusal
	if firstField, _, _ := protowire.ConsumeTag(entry.Outcome()); firstField != denialField {
		return "ok"
	}
	outcome, err := entry.DecodeOutcome()
	switch {
	case err != nil:
		return "unreadable"
	case outcome.Refusal != nil:
		return outcome.Refusal.Code
	}
	return "ok"
}
