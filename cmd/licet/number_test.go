package main

import (
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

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
		f := commandtest.NewFake(t, 201, `{"serial":1,"name":"Paris","contract":"themis"}`)
		got := run(t, commandtest.EnvironFor(f.Server), args...)
		if c.says != "" {
			if got.Code != command.ExitUsage || !strings.Contains(got.Err, c.says) {
				t.Errorf("licet %v: got %+v, want a usage error with %q", c.args, got, c.says)
			}
			continue
		}
		if got.Code != command.ExitOK || !strings.Contains(f.Bodies[0], c.body) {
			t.Errorf("licet %v: got %+v and the requests %v, want success and a request with %s",
				c.args, got, f.Bodies, c.body)
		}
	}
	for value, want := range map[string]string{
		"cad=5,office=7":   `"products":{"cad":{"cap":5},"office":{"cap":7}}`,
		"cad,office=1.000": `"products":{"cad":{},"office":{"cap":1000}}`,
		"cad=5,2":          `"products":{"2":{},"cad":{"cap":5}}`, "cad,365": `"products":{"365":{},"cad":{}}`,
		"cad=1,000":          "cad=1,000 is ambiguous: it could mean a cap of 1000, or a cap of 1 and a product 000",
		"cad=5,office=1,365": "could mean a cap of 1365",
	} {
		f := commandtest.NewFake(t, 201, `{"name":"desk"}`)
		got := run(t, commandtest.EnvironFor(f.Server),
			"pool", "create", "desk", "--contract", "themis", "--size", "2,000", "--product", value, "--inactive")
		if text := strings.Join(f.Bodies, "") + got.Err; !strings.Contains(text, want) {
			t.Errorf("--product %s: got the request or error %q, want it to contain %q", value, text, want)
		}
	}
	got := run(t, nil, "instance", "create", "themis", "Paris", "--allocate", "primary=1", "000")
	if got.Code != command.ExitUsage || !strings.Contains(got.Err, "without spaces") {
		t.Errorf("number with a space: got %+v, want a usage error with 'without spaces'", got)
	}
}
