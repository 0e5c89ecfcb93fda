package rules

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
)

// Epoch is the simulated time at which every rule script begins.
var Epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// requireArgs fails the script unless there are at least n arguments.
func requireArgs(ts *testscript.TestScript, args []string, n int, usage string) {
	if len(args) < n {
		ts.Fatalf("usage: %s", usage)
	}
}

// Pairs reads name=value arguments.
func Pairs(ts *testscript.TestScript, args []string) map[string]string {
	m := map[string]string{}
	for _, a := range args {
		name, value, ok := strings.Cut(a, "=")
		if !ok {
			ts.Fatalf("%q is not name=value", a)
		}
		m[name] = value
	}
	return m
}

// Number reads a whole number.
func Number(ts *testscript.TestScript, text string) uint64 {
	n, err := strconv.ParseUint(text, 10, 64)
	ts.Check(err)
	return n
}

// Quantities reads AREA=N arguments.
func Quantities(ts *testscript.TestScript, args []string) map[string]uint64 {
	m := map[string]uint64{}
	for name, value := range Pairs(ts, args) {
		m[name] = Number(ts, value)
	}
	return m
}

// Time reads 2026-01-01 or 2026-01-01T00:00:00Z.
func Time(ts *testscript.TestScript, text string) time.Time {
	if !strings.Contains(text, "T") {
		text += "T00:00:00Z"
	}
	t, err := time.Parse(time.RFC3339Nano, text)
	ts.Check(err)
	return t.UTC()
}

// Seconds reads a bare number of seconds, or a duration.
func Seconds(ts *testscript.TestScript, text string) uint32 {
	if n, err := strconv.ParseUint(text, 10, 32); err == nil {
		return uint32(n)
	}
	d, err := time.ParseDuration(text)
	ts.Check(err)
	return uint32(d / time.Second)
}

// Expect fails the script if got differs from want.
func Expect[T comparable](ts *testscript.TestScript, what string, got, want T) {
	if got != want {
		ts.Fatalf("%s: %v instead of %v", what, got, want)
	}
}

// YesNo formats a boolean as scripts write it.
func YesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// ExpandNames expands ranges: u1..u12 stands for twelve names.
func ExpandNames(ts *testscript.TestScript, args []string) (names []string) {
	for _, name := range args {
		first, last, isRange := strings.Cut(name, "..")
		if !isRange {
			names = append(names, name)
			continue
		}
		prefix := strings.TrimRight(first, "0123456789")
		firstNumber := Number(ts, strings.TrimPrefix(first, prefix))
		lastNumber := Number(ts, strings.TrimPrefix(last, prefix))
		for n := firstNumber; n <= lastNumber; n++ {
			names = append(names, fmt.Sprint(prefix, n))
		}
	}
	return names
}

// CutMissingLimit parses the arguments of a script command that synchronises accounts with a list of names: an optional
// missing=N, and then the names. N is how many accounts the command may block because the list lacks them.
func CutMissingLimit(ts *testscript.TestScript, args []string) (limit uint32, names []string) {
	text, given := strings.CutPrefix(args[0], "missing=")
	if !given {
		return 0, ExpandNames(ts, args)
	}
	return uint32(Number(ts, text)), ExpandNames(ts, args[1:])
}

// ExpandRepeats expands repetitions: word*3 stands for the word three times.
func ExpandRepeats(args []string) (words []string) {
	for _, word := range args {
		word, times, _ := strings.Cut(word, "*")
		n, _ := strconv.Atoi(times)
		for range max(n, 1) {
			words = append(words, word)
		}
	}
	return words
}

// AccountRow is a line of a list of accounts.
type AccountRow struct {
	Name, Area string
	Blocked    bool
	// Line is the line number in the file; the header is line 1.
	Line uint32
}

// ReadAccountRows reads a file of the script: a header, and then lines such as "ann,sales,Yes". The third field is
// optional, and "No" there means that the account is blocked.
func ReadAccountRows(ts *testscript.TestScript, file string) (list []AccountRow) {
	for n, line := range strings.Split(strings.TrimSpace(ts.ReadFile(file)), "\n") {
		fields := strings.Split(line, ",")
		requireArgs(ts, fields, 2, "name,area[,Yes|No]")
		if n == 0 {
			continue // the header
		}
		blocked := len(fields) > 2 && fields[2] == "No"
		list = append(list, AccountRow{Name: fields[0], Area: fields[1], Blocked: blocked, Line: uint32(n + 1)})
	}
	return list
}
