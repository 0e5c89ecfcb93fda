package command

import (
	"encoding/json"

	"github.com/licet/licet/client"
)

// FetchAllPages fetches every page of a paginated list, and merges them into one response. nextCursor returns the
// cursor of the following page, or the zero value after the last page.
func FetchAllPages[T any, K comparable](
	fetch func(after K) (*client.Answer[T], error), nextCursor func(*T) K,
) (*client.Answer[T], error) {
	var noCursor, after K
	var first *client.Answer[T]
	var parts []json.RawMessage
	for {
		page, err := fetch(after)
		if err != nil {
			return nil, err
		}
		if first == nil {
			first = page
		}
		parts = append(parts, page.Raw)
		previous := after
		after = nextCursor(&page.Value)
		if after == noCursor {
			return joinPages(first, parts)
		}
		if after == previous {
			return nil, Failf(ExitInternal, "Check that the endpoint is a licet node.",
				"%s: the next page of the list is one that was already read", page.Endpoint)
		}
	}
}

// joinPages concatenates the array fields of the pages' JSON objects. It drops other fields, such as the cursor.
func joinPages[T any](first *client.Answer[T], parts []json.RawMessage) (*client.Answer[T], error) {
	if len(parts) == 1 {
		return first, nil
	}
	joined := map[string][]json.RawMessage{}
	for _, part := range parts {
		var fields map[string]json.RawMessage
		if err := json.Unmarshal(part, &fields); err != nil {
			return nil, err
		}
		for name, field := range fields {
			var list []json.RawMessage
			if json.Unmarshal(field, &list) == nil {
				joined[name] = append(joined[name], list...)
			}
		}
	}
	text, err := json.Marshal(joined)
	if err != nil {
		return nil, err
	}
	all := &client.Answer[T]{Meta: first.Meta, Raw: text}
	return all, json.Unmarshal(text, &all.Value)
}
