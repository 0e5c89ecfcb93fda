package admin

import (
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// W2: a failed export empties no group, unless the user means it.
func TestEmptyInputKeepsAGroup(t *testing.T) {
	const replace, refused = "create staff --replace --users-from", command.ExitRefused
	for name, x := range map[string]struct {
		args, text string
		code       int
	}{
		"nothing":                 {replace, "", refused},
		"a byte-order mark":       {replace, "\ufeff", refused},
		"blanks and comments":     {replace, "\r\n  \n# exported on Monday\n", refused},
		"a header":                {replace, "mail\n", refused},
		"a header of two columns": {replace, "Name,mail\n,\n", command.ExitUsage},
		"beside some users":       {"create staff --replace --user ann --users-from", "", refused},
		"beside all users":        {"create staff --replace --user Ann --user bob --users-from", "", 0},
		"an imported group":       {"import", "groups: {new: {users: [cid]}, staff: }", refused},
		"imported users":          {"import", "groups: {staff: {users: [], machines: [ws-1]}}", refused},
		"imported machines":       {"import", "groups: {staff: {users: [ann]}}", refused},
		"no list is emptied":      {"import", "groups: {staff: {users: [cid], machines: [ws-2]}}", 0},
	} {
		t.Run(name, func(t *testing.T) {
			file := t.TempDir() + "/list"
			commandtest.WriteFile(t, file, x.text)
			send := func(flags ...string) (got commandtest.Result, written bool) {
				f := commandtest.NewFake(t, 200,
					`{"name":"staff","members":{"users":["ann","bob"],"machines":["ws-1"]}}`)
				args := slices.Concat([]string{"group"}, strings.Fields(x.args), []string{file}, flags)
				got = run(t, commandtest.EnvironFor(f.Server), args...)
				return got, strings.Contains(strings.Join(f.Requests, " "), "PUT ")
			}

			got, written := send()
			if got.Code != x.code || written != (x.code == 0) || strings.Contains(got.Err, "--allow-empty") == written {
				t.Errorf("got %+v, written: %t; want status %d", got, written, x.code)
			}
			if got, written := send("--allow-empty"); got.Code != 0 || !written {
				t.Errorf("with --allow-empty: got %+v, written: %t", got, written)
			}
		})
	}
}
