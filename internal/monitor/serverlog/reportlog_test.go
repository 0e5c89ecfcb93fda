package serverlog

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

const reportHead = `RLM Report Log Format 0, version 15.1
ISV: loom, RLM version 15.1 BL1
START elm 12/31/2025 22:00
PRODUCT a 1.0 1 9 0 9 "" ""
REREAD root elm 12/31 22:00:00
PRODUCT a 1.0 1 2 0 2 "" ""
PRODUCT a 2.0 2 1 0 1 "" ""
INUSE a 1.0 2 old ws "" 1 1f 1f 77 12/31 22:00:00
`

const standardReport = reportHead + `OUT a 1.0 1 ann ws "x 1:2" 2 2 0 a1 a1 7 "9:30" "" "" 12/31 23:00:00
OUT a 1.0 1 bob ws "" 2 2 0 a2 a1 8 "" "" "" 12/31 23:10:00
DENY a 1.0 cy pc "" 1 -22 0 12/31 23:20
DENY a 1.0 cy pc "" 1 -22 1 9 12/31 23:21
DENY a 1.0 cy pc "" 1 -4 1 12/31 23:22
QUE a 1.0 di pc "" 1 b1 "" "" "" 12/31 23:30:00
DEQUE 6 a 1.0 di pc "" 1 b1 12/31 23:40:00
IN 1 a 1.0 ann ws "" 2 2 0 a1 01/01 00:10:00
IN 2 a 1.0 bob ws "" 2 0 0 a2 01/01 00:20:00
INUSE a 1.0 2 old ws "" 1 1f 1f 77 01/01 00:30:00
OUT a 1.0 1 torn
`

const smallReport = reportHead + `OUT a 1.0 ann ws "x 1:2" 2 a1 a1 23:00
OUT a 1.0 bob ws "" 2 a2 a1 23:10
DENY a 1.0 cy pc "" 1 -22 0 12/31 23:20
DENY a 1.0 cy pc "" 1 -22 1 12/31 23:21
DENY a 1.0 cy pc "" 1 -4 1 12/31 23:22
QUE a 1.0 di pc "" 1 b1 23:30
DEQUE 6 1 b1 23:40
IN 1 2 a1 00:10
IN 1 1 ff 00:15
IN 2 2 a2 00:20
IN 2 2 a3 00:
`

func TestReportLogs(t *testing.T) {
	const want = " old 1 0, out ann 2 60, out bob 0 70, substituted cy 1 80, no_seat cy 1 81, denied cy 1 82, " +
		"queued di 1 90, dequeued di 1 100, in ann 0 130, in ann 2 140"
	start := time.Date(2025, 12, 31, 22, 0, 0, 0, time.UTC).Unix()
	detailed := regexp.MustCompile(`(?m)^OUT.*:00$`).ReplaceAllString(standardReport,
		`$0.1234 "x64 6" "C:\a b" 0 0 ::1`)
	for _, text := range []string{standardReport, smallReport, detailed} {
		log := mustRead(t, text, "12/31 23:00 (loom) OUT: a v1.0 by ann@ws\n")
		var got []string
		for _, e := range log.Entries[1:] {
			user := log.Holders[e.HolderIndex].User
			got = append(got, fmt.Sprintf("%s %s %d %d", e.Kind.Name(), user, e.Seats, (e.At-start)/60))
		}
		if strings.Join(got, ", ") != want || log.Unreadable.Lines != 1 || log.Licenses(written)[0].Seats != 3 {
			t.Errorf("%s: got %q, %v, %v", text, got, log.Unreadable, log.Licenses(written)[0])
		}
	}
}

func TestReportLogBeginsWithSeatsInUse(t *testing.T) {
	log := mustRead(t, reportHead+`OUT a 1.0 1 ann ws "" 2 7 0 a1 a1 7 "" "" "" 12/31 23:00:00
IN 1 a 1.0 bob ws "" 4 3 0 ff 12/31 23:10:00`)
	rest, in := log.Entries[3], log.Entries[4]
	if rest.Kind != SeatsAdded || rest.Seats != 4 || in.HolderIndex != rest.HolderIndex {
		t.Errorf("got entries %+v, want 4 added seats and then a check-in by the same holder", log.Entries)
	}
}

func TestReservedSeatsOfAProduct(t *testing.T) {
	log := mustRead(t, reportHead+`PRODUCT a 3.0 3 10 4 14 "" ""`)
	if e := log.Entries[2]; e.Kind != Reserved || e.Seats != 4 || log.Licenses(written)[0].Seats != 17 {
		t.Errorf("got entry %+v and license %+v, want 4 reserved seats of 17", e, log.Licenses(written)[0])
	}
}

func TestProcessIDIsNoPartOfTheDaemon(t *testing.T) {
	if l, ok := splitLine(`9:00:00 (loom[243]) OUT: "a" ann@ws`); !ok || l.daemon != "loom" {
		t.Errorf("got line %+v (valid: %t), want a valid line of daemon loom", l, ok)
	}
}

func FuzzReportLog(f *testing.F) {
	f.Add(standardReport, smallReport)
	f.Fuzz(checkEntries)
}
