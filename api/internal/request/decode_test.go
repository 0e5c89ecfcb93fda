package request

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"
)

// FuzzDecodeBody compares the strict decoder with encoding/json. It must never panic, accept only
// input that encoding/json accepts, and return the same values.
func FuzzDecodeBody(f *testing.F) {
	for _, seed := range []string{
		``, `{}`, `{"a":1}`, `{"a":1,"a":2}`, `{"a":{"b":[1,"x",null,true,{"c":-1e3}]}}`, `[]`, `{} {}`, "\ufeff{}",
		`{"\u0061":1,"a":2}`,
		`{"contract":"acme","name":"paris","allocation":{"primary":5}}`, `{"a":[[[[[[[[[1]]]]]]]]]}`,
		"{\"a\":\"\xff\"}", `{"a":"\ud800"}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		o, err := DecodeBody(body)
		if err != nil {
			return
		}
		d := json.NewDecoder(bytes.NewReader(body))
		d.UseNumber()
		var want map[string]any
		if err := d.Decode(&want); err != nil || d.More() || !utf8.Valid(body) {
			t.Fatalf("accepted what encoding/json refuses: %v", err)
		}
		if got := plainValue(o); !reflect.DeepEqual(got, any(want)) {
			t.Fatalf("read %v instead of %v", got, want)
		}
		// A form must not panic on any input.
		form := NewForm(o)
		for _, name := range []string{"a", "contract", "allocation"} {
			form.Has(name)
			form.TextUpTo(name, 10)
			form.Number(name, 0, 10)
			form.Quantities(name, 1)
		}
		_ = form.Finish()
	})
}

// The decoder rejects these bodies regardless of the schema.
func TestDecodeBodyRefuses(t *testing.T) {
	nested := func(levels int) string {
		return strings.Repeat(`{"a":`, levels) + "1" + strings.Repeat("}", levels)
	}
	if _, err := DecodeBody([]byte(nested(maxDepth))); err != nil {
		t.Errorf("depth %d: %v", maxDepth, err)
	}
	for body, want := range map[string]string{
		nested(maxDepth + 1):               "nests deeper",
		`{"a":[` + nested(maxDepth) + `]}`: "nests deeper",
		"{\"a\":\"\xff\"}":                 "not UTF-8",
		`{"a":1,"a":1}`:                    "\"a\" appears twice",
		`{"b":{"a":1,"\u0061":1}}`:         "\"a\" appears twice",
		`{} {}`:                            "at byte 4",
		`[]`:                               "an array instead of an object",
		" \n":                              "empty",
	} {
		if _, err := DecodeBody([]byte(body)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: %v, not %q", body, err, want)
		}
	}
}

// plain converts the decoder's values to the types that encoding/json uses.
func plainValue(value any) any {
	switch v := value.(type) {
	case Object:
		m := make(map[string]any, len(v))
		for name, field := range v {
			m[name] = plainValue(field)
		}
		return m
	case []any:
		list := make([]any, len(v))
		for i, x := range v {
			list[i] = plainValue(x)
		}
		return list
	}
	return value
}

// The fuzzing corpus is checked in, so that it runs with the tests.
func TestFuzzCorpusIsThere(t *testing.T) {
	files, err := filepath.Glob(filepath.Join("testdata", "fuzz", "FuzzDecodeBody", "*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no corpus: %v", err)
	}
	for _, file := range files {
		if info, err := os.Stat(file); err != nil || info.Size() > 4096 {
			t.Errorf("corpus file %s: error %v, want a readable file of at most 4096 bytes", file, err)
		}
	}
}
