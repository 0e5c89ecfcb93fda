package selection

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// One request can ask for different resources of a pool, such as an STM32 and two nRF52 (rule V13). Its selection then
// has a part for each kind: "mcu=stm32, plus 2x mcu=nrf52". A part can also be "any", or begin with "seat rig-a". No
// key contains a space, so these words can't be mistaken for conditions.

// MaxInParts is the most resources that a request with several parts can ask for.
const MaxInParts = 32

const plus, anyResource, seatPrefix = separator + "plus ", "any", "seat "

// Part is one kind of resource in a request.
type Part struct {
	Count uint64
	Seat  string // the name or number of the only resource that will do, or ""
	Where Selection
}

// Join returns the selection with two or more parts, and the number of resources in them. field names it in an error.
func Join(field string, parts []Part) (_ Selection, total uint64, _ error) {
	texts := make([]string, len(parts))
	for i, part := range parts {
		where, err := Parse(field, part.Where.Conditions()...)
		if err := cmp.Or(err,
			plain.CheckOptional(signed.CheckName, field, part.Seat),
			plain.CheckRange(field+": count", part.Count, 1, MaxInParts),
			plain.ErrorIf(part.Seat != "" && part.Count > 1, "%s: count: it must be 1 for a named seat", field),
		); err != nil {
			return "", 0, err
		}
		part.Where = where
		texts[i] = part.String()
		total += part.Count
	}

	text := strings.Join(texts, plus)
	return Selection(text), total, cmp.Or(
		plain.ErrorIf(len(parts) < 2, "%s: there must be at least 2 parts", field),
		plain.ErrorIf(total > MaxInParts, "%s: their %d seats exceed the limit of %d", field, total, MaxInParts),
		plain.CheckNote(field, text))
}

// String returns the part as its selection has it.
func (p Part) String() string {
	text := cmp.Or(string(p.Where), anyResource)
	switch {
	case p.Seat != "":
		return strings.TrimSuffix(seatPrefix+p.Seat+separator+string(p.Where), separator)
	case p.Count > 1:
		return fmt.Sprint(p.Count, "x ", text)
	}
	return text
}

// HasParts reports whether a selection has several parts.
func (s Selection) HasParts() bool { return strings.Contains(string(s), plus) }

// Parts is the reverse of Join. It returns nil unless the selection has several parts.
func (s Selection) Parts() (parts []Part) {
	if !s.HasParts() {
		return nil
	}
	for text := range strings.SplitSeq(string(s), plus) {
		part := Part{Count: 1}
		digits, rest, _ := strings.Cut(text, "x ")
		if count, err := strconv.ParseUint(digits, 10, 32); err == nil {
			part.Count, text = count, rest
		}
		if rest, named := strings.CutPrefix(text, seatPrefix); named {
			part.Seat, text, _ = strings.Cut(rest, separator)
		}
		if text != anyResource {
			part.Where = Selection(text)
		}
		parts = append(parts, part)
	}
	return parts
}

// Normalise validates the selection of a request for count resources, and returns its one spelling.
func (s Selection) Normalise(field string, count uint64) (Selection, error) {
	if !s.HasParts() {
		return Parse(field, s.Conditions()...)
	}
	normal, total, err := Join(field, s.Parts())
	return normal, cmp.Or(err, plain.ErrorIf(total != count, "%s: it has %d seats, not %d", field, total, count))
}
