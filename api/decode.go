package api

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
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/text"
)

// maxDepth bounds how deep a body nests; no schema comes near it.
const maxDepth = 8

// readBody returns the whole body of a request, which must be of one of the wanted types and UTF-8.
func readBody(w http.ResponseWriter, r *http.Request, limit int64, want ...string) ([]byte, error) {
	if err := checkType(r, want...); err != nil {
		return nil, err
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, limit))
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		return nil, problemf(apiv1.CodeBodyTooLarge, "The body is longer than %d bytes.", limit).with("limit", apiv1.Number(limit))
	case err != nil:
		p := problemf(apiv1.CodeBadRequest, "The body ended early, after %d bytes.", len(body))
		p.cause = err
		return nil, p
	}
	return text.Decode(body), nil
}

// checkType refuses bodies of other types than the wanted ones.
func checkType(r *http.Request, want ...string) error {
	types := r.Header.Values("Content-Type")
	if len(types) != 1 {
		return problemf(apiv1.CodeUnsupportedMediaType, "There are %d Content-Type headers instead of one.", len(types))
	}
	if encoding := r.Header.Get("Content-Encoding"); encoding != "" && !strings.EqualFold(encoding, "identity") {
		// What a body comes to that has to be unpacked is not known before.
		return problemf(apiv1.CodeUnsupportedMediaType, "The body is packed (Content-Encoding: %.40q); send it as it is.", encoding)
	}
	kind, params, err := mime.ParseMediaType(types[0])
	if err != nil || !slices.Contains(want, kind) || !plainCharset(params) {
		return problemf(apiv1.CodeUnsupportedMediaType, "The body is %.80q instead of %s.", types[0], strings.Join(want, " or "))
	}
	return nil
}

// plainCharset accepts the charset that bodies have anyway.
func plainCharset(params map[string]string) bool {
	for name, value := range params {
		if name != "charset" || !bytes.EqualFold([]byte(value), []byte("utf-8")) {
			return false
		}
	}
	return true
}

// object is a JSON object.
type object = map[string]any

// decodeBody reads a body that is one JSON object. It is stricter than
// encoding/json: field names are taken as they are, repeated ones are refused, so
// are bytes that are no UTF-8, anything after the object, and deep nesting.
// Values are object, []any, string, json.Number, bool or nil.
func decodeBody(body []byte) (object, error) {
	if len(bytes.TrimSpace(body)) == 0 {
		return nil, errors.New("the body is empty; a JSON object is wanted")
	}
	if !utf8.Valid(body) {
		return nil, errors.New("the body is not UTF-8")
	}
	// Repeated names are found below, and halves of surrogate pairs become U+FFFD, as encoding/json has it.
	d := jsontext.NewDecoder(bytes.NewBuffer(body), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	value, err := decodeValue(d, 1)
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
	o, ok := value.(object)
	if !ok {
		return nil, fmt.Errorf("the body is %s instead of an object", typeName(value))
	}
	return o, nil
}

// decodeEnd refuses whatever comes after the object.
func decodeEnd(d *jsontext.Decoder) error {
	_, err := d.ReadToken()
	switch {
	case errors.Is(err, io.EOF):
		return nil
	case err == nil:
		return fmt.Errorf("the body is not JSON: it goes on after its end (at byte %d)", d.InputOffset())
	}
	return err
}

func decodeValue(d *jsontext.Decoder, depth int) (any, error) {
	token, err := d.ReadToken()
	if err != nil {
		return nil, err
	}
	switch kind := token.Kind(); kind {
	case '{', '[':
		if depth > maxDepth {
			return nil, fmt.Errorf("the body nests deeper than %d levels", maxDepth)
		}
		if kind == '[' {
			return decodeArray(d, depth)
		}
		return decodeObject(d, depth)
	case '"':
		return token.String(), nil
	case '0':
		return json.Number(token.String()), nil
	case 'n':
		return nil, nil
	default:
		return token.Bool(), nil
	}
}

func decodeArray(d *jsontext.Decoder, depth int) (any, error) {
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

func decodeObject(d *jsontext.Decoder, depth int) (any, error) {
	o := object{}
	for d.PeekKind() != '}' {
		token, err := d.ReadToken()
		if err != nil {
			return nil, err
		}
		name := token.String()
		if _, twice := o[name]; twice {
			return nil, fmt.Errorf("field %.80q stands there twice", name)
		}
		if o[name], err = decodeValue(d, depth+1); err != nil {
			return nil, err
		}
	}
	_, err := d.ReadToken()
	return o, err
}

func typeName(value any) string {
	switch value.(type) {
	case object:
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
