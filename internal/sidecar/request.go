package sidecar

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// maxBody is the size of the largest request, in bytes.
const maxBody = 16 << 10

type request struct {
	user, area string
	active     apiv1.Quantities
}

var examples = map[string]string{"user": `"ann"`, "area": `"primary"`, "active": `{"primary": 12}`}

// example returns a valid body with these fields.
func example(fields []string) string {
	var pairs []string
	for _, name := range fields {
		pairs = append(pairs, fmt.Sprintf("%q: %s", name, examples[name]))
	}
	return "{" + strings.Join(pairs, ", ") + "}"
}

// readRequest reads a body with exactly these fields. Ignoring others would be unsafe: a service that was started
// with --own-users by mistake would allow the login of any user.
func readRequest(body io.Reader, fields []string) (r request, err error) {
	given, err := readObject(body)
	if err != nil {
		return r, err
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !slices.Contains(fields, name) {
			return r, fmt.Errorf("the field %.80q is not expected", name)
		}
	}
	for _, name := range fields {
		err = cmp.Or(err, r.read(name, given[name]))
	}
	if _, counted := r.active[r.area]; err == nil && r.active != nil && r.area != "" && !counted {
		// A misspelt area would report 0 users for the real one.
		err = fmt.Errorf(`the field "active" has no count for the area %.80q`, r.area)
	}
	return r, err
}

func readObject(body io.Reader) (fields map[string]json.RawMessage, err error) {
	content, err := io.ReadAll(io.LimitReader(body, maxBody+1))
	switch {
	case len(content) > maxBody:
		return nil, fmt.Errorf("the body is longer than %d bytes", maxBody)
	case len(content) > 0 && (!utf8.Valid(content) || json.Unmarshal(content, &fields) != nil):
		return nil, errors.New("the body is not a JSON object in UTF-8")
	}
	return fields, err
}

func (r *request) read(field string, value json.RawMessage) error {
	if value == nil || string(value) == "null" || string(value) == `""` {
		return fmt.Errorf("the field %q is missing", field)
	}
	if field == "active" {
		return r.readCounts(value)
	}
	if json.Unmarshal(value, map[string]*string{"user": &r.user, "area": &r.area}[field]) != nil {
		return fmt.Errorf("the field %q is not a string", field)
	}
	return nil
}

// readCounts checks counts before the service remembers them. It doesn't take null for 0, which would free licenses.
func (r *request) readCounts(value json.RawMessage) (err error) {
	invalid := fmt.Errorf(`the field "active" must give up to %d areas a whole number from 0 to %d`,
		signed.MaxAreas, signed.MaxQuantity)
	var given map[string]*uint64
	if json.Unmarshal(value, &given) != nil || len(given) > signed.MaxAreas {
		return invalid
	}
	r.active = apiv1.Quantities{}
	for area, n := range given {
		if n == nil || *n > signed.MaxQuantity {
			return invalid
		}
		r.active[area] = *n
		err = cmp.Or(err, signed.CheckName("active", area))
	}
	return err
}
