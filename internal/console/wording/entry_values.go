package wording

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// This file looks up values in the JSON of an audit entry, and formats them for the sentences that describe the entry.

// decodeValues returns the fields of an entry's request (its Subject), with those of its result below "result".
func decodeValues(row apiv1.AuditRow) map[string]any {
	values := decodeObject(row.Subject)
	values["result"] = decodeObject(row.Result)
	return values
}

func decodeObject(text json.RawMessage) map[string]any {
	object := map[string]any{}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&object) // an entry may have no subject or result
	return object
}

// firstValue returns the first non-empty value among alternative paths, such as "pool.name|result.pool".
func (e *Entry) firstValue(paths string) any {
	for path := range strings.SplitSeq(paths, "|") {
		var value any = e.values
		for step := range strings.SplitSeq(path, ".") {
			inner, _ := value.(map[string]any)
			value = inner[step]
		}
		isEmpty := value == nil || value == "" || value == any(false)
		if !isEmpty {
			return value
		}
	}
	return nil
}

func (e *Entry) firstText(paths string) string { return formatJSON(e.firstValue(paths)) }

// formatJSON formats a decoded JSON value. A list of quantities reads "5 in primary, 2 in extranet".
func formatJSON(value any) string {
	switch x := value.(type) {
	case nil:
		return ""
	case []any:
		list := make([]string, len(x))
		for i, item := range x {
			list[i] = formatJSON(item)
		}
		return humanize.AbbreviateList(list)
	case map[string]any:
		return formatJSONObject(x)
	}
	return fmt.Sprint(value)
}

// formatJSONObject formats a move of seats, a quantity, or the members of a group. It tells them apart by their fields.
func formatJSONObject(object map[string]any) string {
	field := func(name string) string { return formatJSON(object[name]) }
	_, hasSeats := object["seats"]
	isMove := hasSeats && object["to"] != nil
	isQuantity := object["name"] != nil
	switch {
	case isMove: // "3 from pool a to pool b", or "3 unused to pool b"
		source := "unused"
		if object["from"] != nil {
			source = "from pool " + field("from")
		}
		return humanize.JoinNonEmpty(" ", field("seats"), source, "to pool "+field("to"))
	case isQuantity: // "5 in primary"
		return cmp.Or(field("n"), "0") + " in " + field("name")
	}
	return humanize.JoinNonEmpty(", ", field("users"), field("machines"), field("networks"))
}
