package request

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/intake"
)

// maxDepth limits the nesting of a JSON body. The deepest schema, PoolBatch, has 9 levels.
const maxDepth = 12

// Limits on the values in a body. A decoded value takes far more memory than its text, especially
// an object. The longest account list has 50,000 objects with five fields each.
const maxValues, maxContainers = 320_000, 60_000

// bodyDecoder is a JSON decoder that counts values and containers.
type bodyDecoder struct {
	*jsontext.Decoder
	values, containers int
}

// ReadBody reads at most limit bytes of a body, and converts them to UTF-8.
func ReadBody(w http.ResponseWriter, reader io.ReadCloser, limit int64) ([]byte, error) {
	body, err := io.ReadAll(http.MaxBytesReader(w, reader, limit))
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		return nil, problems.Newf(apiv1.CodeBodyTooLarge,
			"The body is larger than the limit of %d bytes.", limit).WithFact("limit", apiv1.Number(limit))
	case errors.Is(err, intake.ErrFull):
		p := problems.Newf(apiv1.CodeOverloaded,
			"The node is receiving too many large requests: it accepts %d MiB at a time, and at most %d MiB from one "+
				"token or customer. Nothing was changed.", intake.MaxTotalBytes>>20, intake.MaxSenderBytes>>20)
		p.Next = "Try again in a moment, or use another node."
		p.RetryAfter = time.Second
		return nil, p
	case err != nil:
		p := problems.Newf(apiv1.CodeBadRequest, "The body ended early, after %d bytes.", len(body))
		p.Cause = err
		return nil, p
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
	if err != nil || !slices.Contains(want, kind) || !isPlainUTF8(params) {
		return problems.Newf(apiv1.CodeUnsupportedMediaType,
			"The body is %.80q instead of %s.", types[0], strings.Join(want, " or "))
	}
	return nil
}

// isPlainUTF8 reports whether a media type has no parameter except charset=utf-8.
func isPlainUTF8(params map[string]string) bool {
	for name, value := range params {
		if name != "charset" || !bytes.EqualFold([]byte(value), []byte("utf-8")) {
			return false
		}
	}
	return true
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
	if !utf8.Valid(body) {
		return nil, errors.New("the body is not UTF-8")
	}
	// decodeObject detects duplicate names itself. Unpaired surrogates become U+FFFD, as in
	// encoding/json.
	d := jsontext.NewDecoder(bytes.NewBuffer(body), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	value, err := decodeValue(&bodyDecoder{Decoder: d}, 1)
	if err == nil {
		err = decodeEnd(d)
	}
	var syntax *jsontext.SyntacticError
	switch {
	case errors.As(err, &syntax):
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

// decodeEnd rejects any data after the top-level value.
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

// decodeValue decodes the next JSON value, and enforces the limits on size and depth.
func decodeValue(d *bodyDecoder, depth int) (any, error) {
	token, err := d.ReadToken()
	if err != nil {
		return nil, err
	}
	d.values++
	if d.values > maxValues {
		return nil, fmt.Errorf("the body has more than %d values", maxValues)
	}
	switch kind := token.Kind(); kind {
	case '{', '[':
		d.containers++
		if d.containers > maxContainers {
			return nil, fmt.Errorf("the body has more than %d objects and arrays", maxContainers)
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
		if _, duplicate := object[name]; duplicate {
			return nil, fmt.Errorf("field %.80q appears twice", name)
		}
		if object[name], err = decodeValue(d, depth+1); err != nil {
			return nil, err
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
