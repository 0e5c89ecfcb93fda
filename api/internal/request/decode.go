package request

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/intake"
)

// maxDepth limits the nesting of a JSON body. The deepest schema, PoolBatch, has 9 levels.
const maxDepth = 12

// Limits on the values in a body. A decoded value takes far more memory than its text, especially
// an object. The longest account list has 50,000 objects with five fields each.
const maxValues, maxContainers = 320_000, 60_000

type bodyDecoder struct {
	*jsontext.Decoder
	values, containers int
}

// ReadBody reads at most limit bytes of a body, and converts them to UTF-8.
func ReadBody(w http.ResponseWriter, reader io.ReadCloser, limit int64) ([]byte, error) {
	body, err := io.ReadAll(http.MaxBytesReader(w, reader, limit))
	switch _, tooLarge := errors.AsType[*http.MaxBytesError](err); {
	case tooLarge:
		return nil, problems.Newf(apiv1.CodeBodyTooLarge,
			"The body is larger than the limit of %d bytes.", limit).WithFact("limit", apiv1.Number(limit))
	case errors.Is(err, intake.ErrFull):
		return nil, problems.Newf(apiv1.CodeOverloaded,
			"The node is receiving too many large requests: it accepts %d MiB at a time, and at most %d MiB from one "+
				"token or customer. Nothing was changed.", intake.MaxTotalBytes>>20, intake.MaxSenderBytes>>20).
			WithNext("Try again in a moment, or use another node.")
	case err != nil:
		return nil, problems.Newf(apiv1.CodeBadRequest, "The body ended early, after %d bytes.", len(body)).
			WithCause(err)
	}
	return text.Decode(body), nil
}

// CheckMediaType rejects a body that is compressed or has none of the wanted media types.
func CheckMediaType(r *http.Request, want ...string) error {
	types := r.Header["Content-Type"]
	if len(types) != 1 {
		return problems.Newf(apiv1.CodeUnsupportedMediaType,
			"There are %d Content-Type headers instead of one.", len(types))
	}
	if encoding := r.Header.Get("Content-Encoding"); encoding != "" && !strings.EqualFold(encoding, "identity") {
		// The size of a compressed body is unknown until it has been unpacked.
		return problems.Newf(apiv1.CodeUnsupportedMediaType,
			"The body is compressed (Content-Encoding: %.40q); send it uncompressed.", encoding)
	}
	if slices.Contains(want, types[0]) {
		return nil
	}
	kind, params, err := mime.ParseMediaType(types[0])
	isPlainUTF8 := len(params) == 0 || len(params) == 1 && strings.EqualFold(params["charset"], "utf-8")
	if err != nil || !slices.Contains(want, kind) || !isPlainUTF8 {
		return problems.Newf(apiv1.CodeUnsupportedMediaType,
			"The body is %.80q instead of %s.", types[0], strings.Join(want, " or "))
	}
	return nil
}

// Object is a JSON object.
type Object = map[string]any

// DecodeBody decodes a body that holds one JSON object. It is stricter than encoding/json: field
// names are case-sensitive, and it rejects duplicate fields, invalid UTF-8, trailing data and deep
// nesting. Values are Object, []any, string, json.Number, bool or nil.
func DecodeBody(body []byte) (Object, error) {
	if len(bytes.TrimSpace(body)) == 0 {
		return nil, errors.New("the body is empty; a JSON object is expected")
	}
	if err := text.Check(body); err != nil {
		return nil, err
	}
	if !utf8.Valid(body) {
		return nil, errors.New("the body is not UTF-8")
	}
	// decodeObject detects duplicate names itself. Unpaired surrogates become U+FFFD, as in encoding/json.
	d := jsontext.NewDecoder(bytes.NewBuffer(body), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	value, err := decodeValue(&bodyDecoder{Decoder: d}, 1)
	if err == nil {
		err = decodeEnd(d)
	}
	switch syntax, isSyntax := errors.AsType[*jsontext.SyntacticError](err); {
	case isSyntax:
		return nil, fmt.Errorf("the body is not JSON: %w (at byte %d)", syntax.Err, syntax.ByteOffset+1)
	case errors.Is(err, io.EOF):
		return nil, errors.New("the body is not JSON: it ends early")
	case err != nil:
		return nil, err
	}
	object, ok := value.(Object)
	if !ok {
		return nil, fmt.Errorf("the body is %s instead of an object", TypeName(value))
	}
	return object, nil
}

func decodeEnd(d *jsontext.Decoder) error {
	_, err := d.ReadToken()
	switch {
	case errors.Is(err, io.EOF):
		return nil
	case err == nil:
		return fmt.Errorf("the body is not JSON: there is extra data after the value (at byte %d)", d.InputOffset())
	}
	return err
}

func decodeValue(d *bodyDecoder, depth int) (any, error) {
	token, err := d.ReadToken()
	if err != nil {
		return nil, err
	}
	d.values++
	if d.values > maxValues {
		return nil, fmt.Errorf("the body exceeds the limit of %d values", maxValues)
	}
	switch kind := token.Kind(); kind {
	case '{', '[':
		d.containers++
		if d.containers > maxContainers {
			return nil, fmt.Errorf("the body exceeds the limit of %d objects and arrays", maxContainers)
		}
		if depth > maxDepth {
			return nil, fmt.Errorf("the body nests deeper than %d levels", maxDepth)
		}
		if kind == '[' {
			return decodeArray(d, depth)
		}
		return decodeObject(d, depth)
	case '"':
		return token.String(), nil
	case '0': // any number
		return json.Number(token.String()), nil
	case 'n': // null
		return nil, nil
	default:
		return token.Bool(), nil
	}
}

func decodeArray(d *bodyDecoder, depth int) (any, error) {
	list := []any{}
	for d.PeekKind() != ']' {
		value, err := decodeValue(d, depth+1)
		if err != nil {
			return nil, err
		}
		list = append(list, value)
	}
	_, err := d.ReadToken()
	return list, err
}

func decodeObject(d *bodyDecoder, depth int) (any, error) {
	object := Object{}
	for d.PeekKind() != '}' {
		token, err := d.ReadToken()
		if err != nil {
			return nil, err
		}
		name := token.String()
		fieldsBefore := len(object)
		if object[name], err = decodeValue(d, depth+1); err != nil {
			return nil, err
		}
		if len(object) == fieldsBefore {
			return nil, fmt.Errorf("field %.80q appears twice", name)
		}
	}
	_, err := d.ReadToken()
	return object, err
}

// TypeName names the JSON type of a decoded value for a message, such as "an array".
func TypeName(value any) string {
	switch value.(type) {
	case Object:
		return "an object"
	case []any:
		return "an array"
	case string:
		return "a string"
	case json.Number:
		return "a number"
	case bool:
		return "a boolean"
	default:
		return "null"
	}
}

// Check validates a text. Its error begins with the name of the field.
type Check = func(field, text string) error

// Normalised wraps check so that it validates the normalised form of a name.
func Normalised(check Check) Check {
	return func(field, text string) error { return check(field, names.Person(text)) }
}

// NumberUpTo returns a check for a whole number from 1 to maximum.
func NumberUpTo(maximum uint64) Check {
	return func(field, text string) error {
		if _, err := ParseUint(text, 1, maximum); err != nil {
			return errors.New(field + ": " + err.Error())
		}
		return nil
	}
}

// OneOf returns a check that accepts only the given words.
func OneOf(words []string) Check {
	return func(field, text string) error {
		if !slices.Contains(words, text) {
			return fmt.Errorf("%s: %.40q is not one of %v", field, text, words)
		}
		return nil
	}
}

// WithClippedError shortens the error of a check that may quote a long input.
func WithClippedError(check Check) Check {
	return func(field, text string) error {
		if err := check(field, text); err != nil {
			return errors.New(ClipError(err))
		}
		return nil
	}
}

// CheckNodeID validates a node id. It may contain a-z, 0-9 and hyphens, but may not start with a hyphen.
func CheckNodeID(field, id string) error {
	const maxNodeID = 63
	if id == "" || len(id) > maxNodeID {
		return fmt.Errorf("%s: it has %d bytes, but must have 1 to %d", field, len(id), maxNodeID)
	}
	if strings.Trim(id, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" || id[0] == '-' {
		return fmt.Errorf("%s: %q is not a node id; use a-z, 0-9 and hyphens, and don't start with a hyphen", field, id)
	}
	return nil
}

// CheckGroup validates the name of a group as it was typed.
func CheckGroup(field, name string) error { return plain.CheckGroup(field, names.Person(name)) }

// CheckPerson validates the name of a person as it was typed.
func CheckPerson(field, name string) error { return plain.CheckLine(field, names.Person(name)) }

// CheckHost validates a host name both as typed and as normalised, because normalising can leave it empty.
func CheckHost(field, name string) error {
	return cmp.Or(plain.CheckLine(field, name), plain.CheckLine(field, names.Machine(name)))
}

// CheckAreas validates a comma-separated list of areas.
func CheckAreas(field, text string) error {
	areas := strings.Split(text, ",")
	if len(areas) > signed.MaxAreas {
		return fmt.Errorf("%s: %d entries exceed the limit of %d", field, len(areas), signed.MaxAreas)
	}
	for _, area := range areas {
		if err := signed.CheckName(field, area); err != nil {
			return err
		}
	}
	return nil
}

// CheckWord validates an identifier such as the kind of a command or a problem code.
func CheckWord(field, text string) error {
	if text == "" || len(text) > 64 || strings.Trim(text, "abcdefghijklmnopqrstuvwxyz_") != "" || text[0] == '_' {
		return fmt.Errorf("%s: it must be 1 to 64 lower-case letters or underscores, starting with a letter", field)
	}
	return nil
}

// CheckWords validates a comma-separated list of the identifiers that CheckWord accepts.
func CheckWords(field, text string) error {
	const maxWordListBytes = 1000
	if len(text) > maxWordListBytes {
		return fmt.Errorf("%s: %d bytes exceed the limit of %d", field, len(text), maxWordListBytes)
	}
	for word := range strings.SplitSeq(text, ",") {
		if err := CheckWord(field, word); err != nil {
			return err
		}
	}
	return nil
}

// CheckRequestID validates the request id of a write.
func CheckRequestID(field, text string) error {
	if err := trail.CheckRequestID(text); err != nil {
		return fmt.Errorf("%s: %w", field, err)
	}
	return nil
}

// Fault is one mistake in a request. Field names the body field, query parameter or header that has it.
type Fault struct{ Field, Message string }

// FaultsOf returns err as the only fault of a field, or nil if err is nil.
func FaultsOf(field string, err error) []Fault {
	if err == nil {
		return nil
	}
	return []Fault{{field, fmt.Sprintf("%s: %v", field, err)}}
}

// Malformed combines faults into one bad_request problem. It returns nil if there are none.
func Malformed(faults []Fault) error {
	if len(faults) == 0 {
		return nil
	}
	const maxFaults = 5
	texts := make([]string, 0, maxFaults)
	for _, x := range faults[:min(len(faults), maxFaults)] {
		texts = append(texts, x.Message)
	}
	if more := len(faults) - maxFaults; more > 0 {
		texts = append(texts, fmt.Sprintf("%d more errors", more))
	}
	field := cmp.Or(faults[0].Field, "body")
	if len(field) > signed.MaxName {
		field = strings.ToValidUTF8(field[:signed.MaxName], "")
	}

	reason := strings.Join(texts, "; ")
	p := problems.Newf(apiv1.CodeBadRequest, "%s: %s.", refusals.NotValid, reason)
	if next := refusals.NextAtLimit(texts[0]); next != "" {
		p = problems.Newf(apiv1.CodeBadRequest, "%s: %s.", refusals.ExceedsLimit, reason).WithNext(next)
	}
	return p.WithFact("field", apiv1.Text(field))
}

// MalformedField returns the bad_request problem for a single invalid field.
func MalformedField(field, message string) error {
	return Malformed([]Fault{{field, message}})
}

// Quote quotes up to 80 bytes of input for a message.
func Quote(text string) string { return strconv.QuoteToASCII(text[:min(len(text), 80)]) }

// ClipError returns an error's text, cut to 200 bytes because it may quote input of any length.
func ClipError(err error) string {
	text := err.Error()
	return strings.ToValidUTF8(text[:min(len(text), 200)], "")
}
