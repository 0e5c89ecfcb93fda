package command_test

import (
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/internal/display/noun"
)

var terminal = []string{"LICET_FORCE_TTY=60", "TZ=Europe/Paris", "LANG=C"}

// printed returns the output and the notes of a list command that fills its page with render.
func printed(t *testing.T, env []string, render func(*command.Session, *command.Page), args ...string) string {
	t.Helper()
	list := command.Verb{
		Name: "list", Flags: command.ReadFlags(command.StringFlag("user", "")),
		Empty: command.Empty{Items: "things", Next: "Make one."},
		Run: func(s *command.Session) error {
			return s.PrintValue(nil, func(p *command.Page) { render(s, p) })
		},
	}
	run := commandtest.CommandRunner(func() *cli.Command { return command.Group("lease", "", list.Command()) })
	got := run(t, env, append([]string{"lease", "list"}, args...)...)
	return got.Out + got.Err
}

func TestValuesForPeopleAndForScripts(t *testing.T) {
	winter, summer := time.Date(2020, 1, 4, 23, 30, 0, 0, time.UTC), time.Date(2020, 7, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		value          any
		script, person string
	}{
		{winter, "2020-01-04T23:30:00Z", "5 Jan 2020, 00:30\n\nTimes are in CET."},
		{summer, "2020-07-01T00:00:00Z", "1 Jul 2020, 02:00\n\nTimes are in CEST."},
		{noun.LastDay(summer), "2020-07-01T00:00:00Z", "30 Jun 2020"},
		{noun.Textf("after %s", noun.Seconds(2592000)), "after 2592000 s", "after 30 days"},
		{noun.Seconds(301), "301 s", "301 seconds"},
		{noun.Seconds(626484), "626484 s", "about 7 days"},
		{11630 * time.Second, "3h13m50s", "3 h 13 min"},
		{noun.Money{Amount: -123456.7, Currency: "EUR"}, "-123456.70", "-123,456.70 EUR"},
		{apiv1.CodePoolFull, "pool_full", "pool full"},
		{[]string{"user-11", "user-2"}, "user-11, user-2", "user-2, user-11"},
		// What users have written stays as it is, and so does what they are meant to type.
		{"my_job 2020-01-04T23:30:00Z", "my_job 2020-01-04T23:30:00Z", "my_job 2020-01-04T23:30:00Z"},
		{noun.Prose("5 → 600 s; `--ttl 600 s`"), "5 → 600 s; `--ttl 600 s`", "5 -> 10 minutes; `--ttl 600 s`"},
		{noun.Prose(`note “after 600 s”`), "note “after 600 s”", `note "after 600 s"`},
		{noun.Change{Field: "note", New: "600 s"}.Text(), "note: (none) -> 600 s", "note: (none) -> 600 s"},
		{
			noun.Change{Field: "valid_until", New: "2020-07-01T00:00:00Z"}.Text(),
			"valid_until: (none) -> 2020-07-01T00:00:00Z", "valid_until: (none) -> 30 Jun 2020",
		},
		{noun.Prose("--to 2020-01-04T23:30:00Z"), "--to 2020-01-04T23:30:00Z", "--to 2020-01-04T23:30:00Z"},
	} {
		render := func(_ *command.Session, p *command.Page) { p.Table([]string{"X"}, [][]any{{c.value}}) }
		for want, env := range map[string][]string{c.script + "\n": {"LICET_OUTPUT=short"}, c.person + "\n": terminal} {
			if got := printed(t, env, render); got != "X\n"+want {
				t.Errorf("%v with %q: got %q, want %q", c.value, env, got, want)
			}
		}
	}
}

func TestRecentTimesAreRelative(t *testing.T) {
	const step = 30 * time.Minute
	got := printed(t, terminal, func(_ *command.Session, p *command.Page) {
		now := time.Now()
		p.Table([]string{"X"}, [][]any{
			{now.Add(-47*step - 30*time.Second)}, {now.Add(49 * step)}, {now.Add(-49 * step)},
		})
	})
	if !strings.HasPrefix(got, "X\n23 h 3") || strings.Count(got, " ago") != 1 || strings.Count(got, ":") != 2 {
		t.Errorf("only the first time is within a day:\n%s", got)
	}
}

func TestAnswerComesFirstAndNamesItsZoneOnce(t *testing.T) {
	got := printed(t, terminal, func(s *command.Session, p *command.Page) {
		s.Note("last updated at 2020-01-04T10:00:00Z")
		p.Line("It ends at 2020-01-05T10:00:00Z.")
		p.Line("licet join %s", strings.Repeat("--a-flag ", 9))
	})
	want := "It ends on 5 Jan 2020, 11:00 CET.\nlicet join " + strings.Repeat("--a-flag ", 9) +
		"\nnote: last updated on 4 Jan 2020, 11:00\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyAlphabeticalListsAreSortedNaturally(t *testing.T) {
	for rows, want := range map[string]string{
		"a-11 x, a-2 y-10, a-2 y-9": "a-2 y-9 a-2 y-10 a-11 x",
		"b x, a-11 x, a-2 x":        "b x a-11 x a-2 x",
	} {
		got := printed(t, terminal, func(_ *command.Session, p *command.Page) {
			var table [][]any
			for row := range strings.SplitSeq(rows, ", ") {
				first, second, _ := strings.Cut(row, " ")
				table = append(table, []any{first, second})
			}
			p.Table([]string{"A", "B"}, table)
		})
		if got := strings.Join(strings.Fields(got)[2:], " "); got != want {
			t.Errorf("%s: got %s, want %s", rows, got, want)
		}
	}
}

func TestEmptyListSaysSo(t *testing.T) {
	render := func(_ *command.Session, p *command.Page) { p.Table([]string{"A", "B"}, nil) }
	got := printed(t, terminal, render, "--user", "ann b", "--stale")
	if want := "No things found with --user 'ann b'.\nnext: Make one.\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := printed(t, nil, render); got != "A  B\n" {
		t.Errorf("a script gets %q", got)
	}
}

func TestOmittedColumnsAreNamed(t *testing.T) {
	name := strings.Repeat("n", 50)
	render := func(_ *command.Session, p *command.Page) {
		p.Table([]string{"ID", "HOST?", "USER!"}, [][]any{{7, "workstation", name}})
	}
	if got := printed(t, terminal, render); got != "ID  USER\n7   "+name+"\n\nAdd -o wide to see HOST.\n" {
		t.Errorf("got %q", got)
	}
	if got := printed(t, terminal, render, "-o", "wide"); got != "id    7\nhost  workstation\nuser  "+name+"\n" {
		t.Errorf("-o wide: got %q", got)
	}
	if got := printed(t, terminal, render, "-o", "json"); got != "null\n" {
		t.Errorf("-o json: got %q", got)
	}
}

func TestErrorsAboutInputQuoteIt(t *testing.T) {
	const text = "soon is not a time (2026-12-31T18:00:00Z)"
	verb := command.Verb{Name: "x", Run: func(*command.Session) error { return command.Usagef("", text) }}
	if got := commandtest.CommandRunner(verb.Command)(t, terminal, "x"); got.Err != "licet: "+text+"\n" {
		t.Errorf("got %+v", got)
	}
}
