package main

import (
	"strings"
	"testing"

	"github.com/licet/licet/noun"
)

func TestWhole(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]uint64{
		"0": 0, "7": 7, "1000": 1000, "1,000": 1000, "1.000": 1000, "1 000": 1000, "1'000": 1000, "1’000": 1000, "1\u00a0000": 1000, "1\u202f000": 1000,
		"12,345": 12345, "1,000,000": 1000000, "1.000.000": 1000000,
	} {
		if n, err := noun.Whole(typed, 0, noun.MaxExact); err != nil || n != want {
			t.Errorf("%q: %d, %v", typed, n, err)
		}
	}
	for _, typed := range []string{"", "-1", "+1", "01", "1.5", "1,00", "1000,000", "0,500", "1,000.000", "1,000.5", ",000", "1,,000", "1, 000", "1e3", "١٠٠"} {
		if n, err := noun.Whole(typed, 0, noun.MaxExact); err == nil || !strings.Contains(err.Error(), typed) {
			t.Errorf("%q: %d, %v", typed, n, err)
		}
	}
}

// Commas separate areas and products, and thousands.
func TestNumbersInLists(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		args []string
		// body is what the node is asked for; says what is refused.
		body, says string
	}{
		{args: []string{"primary=1,000"}, body: `"allocation":{"primary":1000}`},
		{args: []string{"primary=1,000,extranet=2,500"}, body: `"allocation":{"extranet":2500,"primary":1000}`},
		{args: []string{"primary=1.000,extranet=2 500"}, body: `"allocation":{"extranet":2500,"primary":1000}`},
		{args: []string{"primary=1000", "extranet=5"}, body: `"allocation":{"extranet":5,"primary":1000}`},
		{args: []string{"primary=1,00"}, says: `"00"`},
		{args: []string{"primary=1,5"}, says: `"5"`},
		{args: []string{"primary=1.5"}, says: `"1.5" is not a whole number`},
	} {
		args := []string{"instance", "create", "themis", "Paris"}
		for _, x := range c.args {
			args = append(args, "--allocate", x)
		}
		f := newFake(t, 201, `{"serial":1,"name":"Paris","contract":"themis"}`)
		got := run(t, at(f.Server), args...)
		if c.says != "" {
			if got.code != exitUsage || !strings.Contains(got.err, c.says) {
				t.Errorf("%v: %+v", c.args, got)
			}
			continue
		}
		if got.code != exitOK || !strings.Contains(f.bodies[0], c.body) {
			t.Errorf("%v: %+v %v", c.args, got, f.bodies)
		}
	}
	for value, want := range map[string]string{
		"cad=5,office=7": `"products":{"cad":{"cap":5},"office":{"cap":7}}`, "cad,office=1.000": `"products":{"cad":{},"office":{"cap":1000}}`,
		"cad=5,2": `"products":{"2":{},"cad":{"cap":5}}`, "cad,365": `"products":{"365":{},"cad":{}}`,
		"cad=1,000": "cad=1,000 can be a cap of 1000, or one of 1 and a product 000", "cad=5,office=1,365": "can be a cap of 1365",
	} {
		f := newFake(t, 201, `{"name":"desk"}`)
		got := run(t, at(f.Server), "pool", "create", "--name", "desk", "--contract", "themis", "--size", "2,000", "--product", value)
		if text := strings.Join(f.bodies, "") + got.err; !strings.Contains(text, want) {
			t.Errorf("%s: %s", value, text)
		}
	}
	if got := run(t, nil, "instance", "create", "themis", "Paris", "--allocate", "primary=1", "000"); got.code != exitUsage || !strings.Contains(got.err, "without spaces") {
		t.Errorf("%+v", got)
	}
}
