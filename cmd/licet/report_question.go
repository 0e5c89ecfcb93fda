package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
	reports "github.com/licet/licet/report"
	"github.com/licet/licet/report/remote"
	"github.com/licet/licet/trail"
)

// question reads the flags of a report.
func (s *session) question() (q reports.Question, err error) {
	q = reports.Question{Kind: s.Command.Name, Names: s.Bool("names")}
	by, per := reports.Choices(q.Kind)
	var errs [6]error
	q.Span, errs[0] = s.span()
	if by != nil {
		q.By, errs[1] = s.oneOf("by", slices.DeleteFunc(by, func(word string) bool { return word == "all" })...)
	}
	if per != nil {
		q.Per, errs[2] = s.oneOf("per", per...)
	}
	q.Within, errs[3] = s.length("within", reports.UsualWithin)
	q.Idle, errs[4] = s.length("idle", reports.UsualIdle)
	// It is read when there is something to draw; what is wrong with it is said before.
	_, errs[5] = s.pictureFormat()
	if err := cmp.Or(errs[:]...); err != nil || q.Kind != "what-if" {
		return q, err
	}
	if q.Pool == "" {
		return q, s.usagef("--pool is missing")
	}
	text := usualMore
	if s.IsSet("seats") {
		text = s.String("seats")
	}
	if q.More, err = reports.Scenarios(text); err != nil {
		return q, s.usagef("--seats: %v", err)
	}
	return q, nil
}

func (s *session) span() (x reports.Span, err error) {
	x = reports.Span{Pool: s.String("pool"), Product: s.String("product")}
	for _, flag := range []string{"pool", "product"} {
		if err := signed.CheckName("--"+flag, s.String(flag)); err != nil && s.IsSet(flag) {
			return x, s.usagef("%v", err)
		}
	}
	for flag, at := range map[string]*time.Time{"from": &x.From, "to": &x.To} {
		if s.IsSet(flag) {
			if *at, err = s.timeOf(flag, flag == "to"); err != nil {
				return x, err
			}
		}
	}
	if s.IsSet("to") && !x.From.Before(x.To) {
		return x, s.usagef("--from must be before --to")
	}
	return x, nil
}

// reportFaults say what to do about a question without an answer.
var reportFaults = map[string]struct {
	exit int
	next string
}{
	reports.NoRows:     {exitNotFound, "Name a later time, or other files."},
	reports.NoPool:     {exitNotFound, "`licet pool list` shows the pools."},
	reports.TooLong:    {exitUsage, "Choose --by day, a pool, or a shorter time with --from and --to."},
	reports.NoReplay:   {exitRefused, "Choose another number of seats, pool or time."},
	reports.Unreadable: {exitInternal, "`licet audit verify` shows whether the trail is whole."},
}

// reporting is a verb that has the question of its flags answered, by files or by the cluster, and shows the answer.
func reporting(show func(*session, reports.Question, *reports.Answer) error) func(*session) error {
	return func(s *session) error {
		q, err := s.question()
		if err != nil {
			return err
		}
		a, err := s.answer(q)
		switch fault, known := errors.AsType[*reports.Fault](err); {
		case s.context().Err() != nil:
			return failf(exitInternal, "Ask for a shorter time with --from, or for one pool.", "the report was stopped")
		case known:
			return failf(cmp.Or(reportFaults[fault.Code].exit, exitInternal), reportFaults[fault.Code].next, "%v", fault)
		case client.CodeOf(err) == apiv1.CodeRouteNotFound:
			return failf(exitNotFound, "Ask a node that is upgraded, or use `licet audit export` and --file.", "this node's version makes no reports")
		case err != nil:
			return err
		}
		return show(s, q, a)
	}
}

func (s *session) answer(q reports.Question) (a *reports.Answer, err error) {
	path, err := s.trailPath()
	if err != nil {
		return nil, err
	}
	if path != "" {
		verified := make(chan error, 1)
		go func() { verified <- mustBeWhole(path) }()
		select {
		case err = <-verified:
		case <-s.context().Done():
			err = s.context().Err()
		}
		if err != nil {
			return nil, err
		}
		return reports.Source{Path: path, Yield: func(int) error { return s.context().Err() }}.Answer(q)
	}
	shown, done := s.progressOf("history read", 0, func(n int64) string { return fmt.Sprint(n, " %") }), 0
	_, err = read(s, func(c *client.Client, o []client.ReadOption) (_ *client.Answer[struct{}], err error) {
		a, err = remote.Ask(s.context(), c, q, func(percent int) {
			// A report that is there at once needs no progress.
			if percent > done && (percent < 100 || done > 0) {
				shown.add(int64(percent - done))
				done = percent
			}
		}, o...)
		return nil, err
	})
	if done > 0 {
		shown.done()
	}
	return a, err
}

// printReport prints a report with what its numbers lack.
func printReport[T any](s *session, a *reports.Answer, value map[string]any, columns noun.Table[T], rows []T) error {
	if value["from"] = a.From; len(a.Notes) > 0 {
		value["notes"] = a.Notes
	}
	return s.printOwn(value, func(p *page) {
		p.table(columns.List(rows))
		s.caveats(p, a.Notes...)
	})
}

// mustBeWhole refuses files that were altered or cut off: figures out of them would be wrong, and nobody would notice.
func mustBeWhole(path string) error {
	sum, err := trail.Verify([]string{path}, nil)
	switch {
	case err != nil:
		return failf(exitInternal, "", "licet could not read the files: %v", pathError(err))
	case sum.Damaged():
		return failf(exitRefused, "`licet audit verify` shows all that is wrong. Use another node's files, or ask the cluster.",
			"%s: the audit trail was altered or cut off: %s", path, sum.Reports[0].Damage[0])
	}
	return nil
}

// trailPath is where the files are that are to be read; empty if the cluster is to be asked.
func (s *session) trailPath() (string, error) {
	dir, file := s.String("dir"), s.String("file")
	switch {
	case dir != "" && file != "":
		return "", s.usagef("use either --dir or --file")
	case file != "":
		if _, err := os.Stat(file); err != nil {
			return "", s.usagef("--file: %v", pathError(err))
		}
		return file, nil
	case dir == "":
		return "", nil
	}
	path, err := trailIn(dir)
	if err != nil {
		return "", s.usagef("--dir: %v", pathError(err))
	}
	return path, nil
}

// oneOf reads a flag that is one of a few words, the first of which it is without.
func (s *session) oneOf(flag string, words ...string) (string, error) {
	if !s.IsSet(flag) {
		return words[0], nil
	}
	if word := s.String(flag); slices.Contains(words, word) {
		return word, nil
	}
	return "", s.usagef("--%s: %.40q is not one of %s", flag, s.String(flag), strings.Join(words, ", "))
}

// length reads a flag that is a time that passes.
func (s *session) length(flag string, usual time.Duration) (time.Duration, error) {
	if !s.IsSet(flag) {
		return usual, nil
	}
	d, err := time.ParseDuration(s.String(flag))
	if err != nil || d <= 0 || d > 366*24*time.Hour {
		return 0, s.usagef("--%s: %.40q is not a duration such as 30m or 12h", flag, s.String(flag))
	}
	return d, nil
}
