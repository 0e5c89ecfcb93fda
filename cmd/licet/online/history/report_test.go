package history

import (
	"bytes"
	"encoding/xml"
	"errors"
	"image/png"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	reports "github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/testsupport/manual"
	"github.com/licet/licet/internal/testsupport/race"
)

// Each example in the guide shows what the program prints.
func TestManualReports(t *testing.T) {
	race.SkipSequential(t)
	page := manual.Read(t, "reports.md")
	trail, examples := officeFile(t), regexp.MustCompile("(?s)```sh\n(licet [^\n]*)\n```\n\n```text\n(.*?)```")
	if n := len(examples.FindAllString(page, -1)); n < 5 {
		t.Fatalf("%d examples found: the pattern no longer fits the page", n)
	}
	var pictures []string
	next := examples.ReplaceAllStringFunc(page, func(example string) string {
		parts := examples.FindStringSubmatch(example)
		args := append(strings.Fields(parts[1])[1:], "--file", trail)
		for i, word := range args {
			if args[max(i-1, 0)] == "--picture" {
				args[i] = filepath.Join(t.TempDir(), word)
				pictures = append(pictures, args[i])
			}
		}
		// The manual shows what a terminal shows.
		got := run(t, []string{"LICET_FORCE_TTY=100", "TZ=UTC", "LANG=C.UTF-8"}, args...)
		if got.Code != command.ExitOK || got.Err != "" {
			t.Errorf("example %s: got %+v, want success without notes", parts[1], got)
		}
		return strings.Replace(example, "```text\n"+parts[2], "```text\n"+got.Out, 1)
	})
	manual.Check(t, "reports.md", next)
	if len(pictures) == 0 {
		t.Error("no example draws a picture")
	}
}

// Figures out of a trail that somebody altered or cut off would be wrong, and nobody would notice.
func TestReportsRefuseWhatWasAltered(t *testing.T) {
	rows, err := os.ReadFile(officeFile(t))
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(string(rows), "\n")
	file := filepath.Join(t.TempDir(), "altered")
	for what, altered := range map[string][]string{
		"a row is missing": slices.Delete(slices.Clone(lines), 50, 51),
		"a row is another": slices.Replace(slices.Clone(lines), 50, 51, strings.Replace(lines[50], `"time":"2026`, `"time":"2025`, 1)),
	} {
		if err := os.WriteFile(file, []byte(strings.Join(altered, "")), 0o600); err != nil {
			t.Fatal(err)
		}
		got := run(t, nil, "report", "usage", "--file", file)
		if got.Code != command.ExitRefused || got.Out != "" || !strings.Contains(got.Err, "the audit trail was altered or truncated") {
			t.Errorf("%s: got %+v, want no report, and an error about the altered audit trail", what, got)
		}
	}
}

// Each report that draws does so in both forms, for one pool and for several lines.
func TestReportPictures(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it needs a company's history")
	}
	race.SkipSequential(t)
	trail := officeFile(t)
	for _, report := range []string{
		"report usage", "report usage --per product --by hour --from 2026-08-05", "report usage --per site",
		"denials --summary", "denials --by user", "denials --by day",
		"report forecast", "report forecast --to 2026-07-05", "report what-if --pool design --seats 1",
	} {
		for _, form := range []string{"svg", "png"} {
			file := filepath.Join(t.TempDir(), "picture."+form)
			got := run(t, nil, strings.Fields(report+" --picture "+file+" --file "+trail)...)
			if got.Code != command.ExitOK || got.Err != "" {
				t.Errorf("%s with a chart: got %+v, want success without notes", report, got)
				continue
			}
			if err := readPicture(file); err != nil {
				t.Errorf("the chart of %s is not a valid %s file: %v", report, form, err)
			}
		}
	}
}

func readPicture(name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	if strings.HasSuffix(name, ".png") {
		_, err = png.Decode(file)
		return err
	}
	for d := xml.NewDecoder(file); ; {
		if _, err := d.Token(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// Each form of a report says what its numbers lack.
func TestReportsOfAYoungTrail(t *testing.T) {
	whole, err := os.ReadFile(officeFile(t))
	young, picture := filepath.Join(t.TempDir(), "young.jsonl"), filepath.Join(t.TempDir(), "use.svg")
	_, half, _ := bytes.Cut(whole[len(whole)*9/10:], []byte("\n"))
	if err := errors.Join(err, os.WriteFile(young, half, 0o600)); err != nil {
		t.Fatal(err)
	}
	as := func(form string) string { return run(t, nil, "report", "usage", "--file", young, "-o", form).Out }
	table := run(t, nil, "report", "usage", "--file", young, "--picture", picture)
	drawn, err := os.ReadFile(picture)
	for form, text := range map[string]string{"table": table.Err, "json": as("json"), "csv": as("csv"), "picture": string(drawn)} {
		if !strings.Contains(text, "so more may have been in use") {
			t.Errorf("the %s output lacks the note on missing usage (error reading the chart: %v): %.500s",
				form, err, text)
		}
	}
}

// A mistyped name must not look like a pool or product that nobody uses.
func TestReportsRejectUnknownNames(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it needs a company's history")
	}
	trail := officeFile(t)
	const noProduct, noPool = "no product nosuch in this period", "no pool nosuch in this period"
	for report, want := range map[string]string{
		"report usage --product nosuch": noProduct, "report week --product nosuch": noProduct,
		"report idle --product nosuch": noProduct, "report recommend --product nosuch": noProduct,
		"report seat-hours --product nosuch": noProduct, "report forecast --pool nosuch": noPool,
		"denials --summary --product nosuch": noProduct, "denials --summary --pool nosuch": "design",
		"report what-if --pool design --product nosuch": "no product nosuch in pool design",
	} {
		got := run(t, nil, append(strings.Fields(report), "--file", trail)...)
		if got.Code != command.ExitNotFound || got.Out != "" || !strings.Contains(got.Err, want) {
			t.Errorf("%s: got %+v, want %q", report, got, want)
		}
	}
	got := run(t, nil, "denials", "--summary", "--pool", "design", "--file", trail, "-o", "json",
		"--from", "2026-08-02T02:00:00Z", "--to", "2026-08-02T03:00:00Z")
	if got.Code != command.ExitOK || !strings.Contains(got.Out, `"denials":[]`) {
		t.Errorf("a night without denials: got %+v, want an empty report", got)
	}
}

// Only some reports have --by and --pool.
func TestAdviceOnALongReport(t *testing.T) {
	program := command.Program{Commands: []func() *cli.Command{Report}}
	for name, query := range map[string]reports.Question{
		"usage": {Kind: "usage", GroupBy: "hour"}, "what-if": {Kind: "what-if"}, "recommend": {Kind: "verdict"},
	} {
		failure, _ := command.AsFailure(adviseOnReportError(core.Faultf(core.TooLong, "too long"), query))
		faults := commandtest.AdviceFaults(program, []string{"report", name}, "next: "+failure.Next)
		if failure.Next == "" || faults != nil {
			t.Errorf("%s: the advice is %q: %q", name, failure.Next, faults)
		}
	}
}
