package serverlog

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	utf "golang.org/x/text/encoding/unicode"
)

var written = time.Date(2026, 3, 20, 12, 0, 0, 0, time.UTC)

func readAll(files ...string) (*Log, error) {
	var r Reader
	for i, text := range files {
		if err := r.Read(fmt.Sprint("log.", i), strings.NewReader(text), written); err != nil {
			return nil, err
		}
	}
	return r.Log()
}

func mustRead(t *testing.T, files ...string) *Log {
	t.Helper()
	log, err := readAll(files...)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

func packed(text string) string {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return out.String()
}

// flex writes a log from items such as "9:00:00 ann", which is a checkout, and "9:00:00 3/2/2026", a timestamp.
func flex(items ...string) (text string) {
	for _, item := range items {
		clock, rest, _ := strings.Cut(item, " ")
		switch {
		case strings.Contains(rest, "/"):
			rest = "TIMESTAMP " + rest
		case rest == "start":
			rest = "FlexNet Licensing version v11"
		default:
			rest = `OUT: "a" ` + rest + "@ws"
		}
		text += clock + " (loom) " + rest + "\n"
	}
	return text
}

func times(log *Log) string {
	var words []string
	for _, e := range log.Entries {
		if e.Kind == Checkout {
			words = append(words, log.Holders[e.HolderIndex].User+time.Unix(e.At, 0).UTC().Format(" 06-01-02 15:04"))
		}
	}
	return strings.Join(words, ", ")
}

func TestLines(t *testing.T) {
	for line, want := range map[string]string{
		` 9:05:01 (loom) OUT: "a" ann@ws-1  `:                                                        "out a ann ws-1 1",
		`9:05:01 (loom) OUT: "a" Ann de Wit@corp@ws-1 [2 licenses (x)] (12 licenses)`:                "out a Ann de Wit@corp ws-1 12",
		`9:05:01 (loom) IN: "a" ann@ws-1  (3 licenses) (SHUTDOWN)`:                                   "in a ann ws-1 3",
		`9:05:01 (loom) OUT: "a" ann@ws-1 ^^^ 1.0 ann 127.0.0.1`:                                     "out a ann ws-1 1",
		"9:05:01 (loom) OUT: \"a\" Zo\xeb\x1b@ws-1":                                                  "out a Zoë  ws-1 1",
		`9:05:01 (loom) UPGRADE: "a" ann@ws-1  (5->7 licenses)`:                                      " a ann ws-1 2",
		`9:05:01 (loom) QUEUED: "a" ann@ws-1  (2 licenses)`:                                          "queued a ann ws-1 2",
		`9:05:01 (loom) DEQUEUED: "a" ann@ws-1`:                                                      "dequeued a ann ws-1 1",
		`9:05:01 (loom) DENIED: "a" ann@ws-1  (All in use. (-4,342:104 "Reset"))`:                    "no_seat a ann ws-1 0",
		`9:05:01 (loom) DENIED: "a" ann@ws-1  (Excluded. (-38,349))`:                                 "denied a ann ws-1 0",
		`9:05:01 (loom) DENIED: 4 a to ann@ws-1`:                                                     "denied a ann ws-1 4",
		`2026-03-02 09:05:01 (loom) IN: "a" ann@ws-1`:                                                "in a ann ws-1 1",
		`03/02 09:05 (loom) OUT: a v1.0 by ann@ws-1 any text (14 licenses)`:                          "out a ann ws-1 14",
		`03/02 09:05 (loom) IN: (client exit) a v1.0 by ann@ws-1`:                                    "in a ann ws-1 1",
		"03/02 09:05 (loom) DENIED: (2) a v1 to ann@ws-1\n03/02 09:05 (loom)    All licenses in use": "no_seat a ann ws-1 2",
		"03/02 09:05 (loom) DENIED: (2) a v1 to ann@ws-1\n03/02 09:05 (loom)    User is excluded":    "denied a ann ws-1 2",
		`9:05:01 (loom) UNSUPPORTED: "b" (PORT_AT_HOST_PLUS) ann@ws-1  (No. (-18,327))`:              "",
	} {
		wide, _ := utf.UTF16(utf.LittleEndian, utf.UseBOM).NewEncoder().String(strings.ReplaceAll(line, "\xeb", "ë") + "\r\n")
		for _, form := range []string{line, packed(line), wide, strings.Repeat("\x00", 3*maxLineBytes/2) + line} {
			log, got := mustRead(t, form), ""
			for _, e := range log.Entries {
				who := log.Holders[e.HolderIndex]
				got += fmt.Sprint(
					e.Kind.Name(),
					" ",
					log.Features[e.FeatureIndex].Name,
					" ",
					who.User,
					" ",
					who.Host,
					" ",
					e.Seats,
				)
			}
			if got != want || log.Unreadable.Lines > 0 {
				t.Errorf("%q: got %q, want %q; %v", line, got, want, log.Unreadable)
			}
		}
	}
}

func TestLogInUTF16WithoutAMarkIsRejected(t *testing.T) {
	for _, order := range []utf.Endianness{utf.LittleEndian, utf.BigEndian} {
		wide, _ := utf.UTF16(order, utf.IgnoreBOM).NewEncoder().String("9:05:01 (loom) OUT: \"a\" ann@ws-1\r\n")
		err := new(Reader).Read("log", strings.NewReader(wide), time.Now())
		if err == nil || !strings.Contains(err.Error(), "without a byte-order mark") {
			t.Error(err)
		}
	}
}

func TestDates(t *testing.T) {
	rlm := func(stamp, user string) string { return stamp + " (loom) OUT: a v1 by " + user + "@ws\n" }
	for name, c := range map[string][2]string{
		"before the first date": {flex("23:00:00 a", "1:00:00 b", "2:00:00 3/2/2026"), "a 26-03-01 23:00, b 26-03-02 01:00"},
		"midnight":              {flex("22:00:00 3/2/2026", "0:10:00 a"), "a 26-03-03 00:10"},
		"summer time ends": {
			flex("2:00:00 3/2/2026", "2:50:00 a", "2:10:00 b", "3:05:00 c"),
			"a 26-03-02 02:50, b 26-03-02 02:50, c 26-03-02 03:05",
		},
		"a line is late": {
			flex("23:00:00 3/2/2026", "0:00:00 a", "23:59:59 b", "0:01:00 c"),
			"a 26-03-03 00:00, b 26-03-03 00:00, c 26-03-03 00:01",
		},
		"down for days": {
			flex("22:00:00 3/2/2026", "0:30:00 a", "9:00:00 b", "10:00:00 3/5/2026"),
			"a 26-03-03 00:30, b 26-03-05 09:00",
		},
		"no date": {flex("23:00:00 a", "9:00:00 b"), "a 26-03-19 23:00, b 26-03-20 09:00"},
		"banner": {
			"9:00:00 (lmgrd) FLEXnet (v11) started on elm (linux) (2/3/2026)\n" + flex("9:01:00 a"),
			"a 26-02-03 09:01",
		},
		"statistics": {
			"9:00:00 (loom) (@loom-SLOG@) Time: Tue Feb 03 2026 09:00:00 MEZ\n" + flex("9:01:00 a"),
			"a 26-02-03 09:01",
		},
		"new year":  {rlm("12/31 23:00", "a") + rlm("01/02 08:00", "b"), "a 25-12-31 23:00, b 26-01-02 08:00"},
		"last year": {rlm("11/05 08:00", "a"), "a 25-11-05 08:00"},
	} {
		if got := times(mustRead(t, c[0])); got != c[1] {
			t.Errorf("%s: got %q, want %q", name, got, c[1])
		}
	}
}

func TestFilesAreMerged(t *testing.T) {
	lines := []string{
		"8:00:00 3/2/2026", "9:00:00 a", "9:00:00 a", "14:00:00 3/2/2026", "15:00:00 b", "15:00:00 b", "15:30:00 c",
		"20:00:00 3/2/2026", "21:00:00 d", "2:00:00 3/3/2026", "3:00:00 e",
	}
	whole := times(mustRead(t, flex(lines...)))
	for cut := 1; cut < len(lines)-1; cut++ {
		// A second file that begins with a line of the same second can't be told from one that continues the first.
		for _, from := range []int{cut, max(cut-3, 0)} {
			first, second := flex(lines[:cut]...), flex(lines[from:]...)
			for _, files := range [][]string{{first, second}, {packed(second), first}, {first + second}, {first, second, second}} {
				if got := times(mustRead(t, files...)); got != whole {
					t.Errorf("lines up to %d and from %d, in %d files: %s", cut, from, len(files), got)
				}
			}
		}
	}
}

func TestTriad(t *testing.T) {
	const date = "8:00:00 3/2/2026"
	master := flex(date, "9:00:00 a", "11:00:00 b", "12:00:00 start", "13:00:00 c")
	for other, want := range map[string]string{
		master:                       "a b start c",
		flex(date, "10:00:00 start"): "a b start c",
		flex(date, "12:00:00 start"): "a b start c",
		flex(date, "10:00:00 start", "14:00:00 c"): "a b start c start c",
	} {
		for _, log := range []*Log{mustRead(t, master, other), mustRead(t, other, master)} {
			var got []string
			for _, e := range log.Entries {
				got = append(
					got,
					map[Kind]string{DaemonStarted: "start", Checkout: log.Holders[e.HolderIndex].User}[e.Kind],
				)
			}
			if strings.Join(slices.Compact(got), " ") != want {
				t.Errorf("with %s: got %v, want %s", other, got, want)
			}
		}
	}
}

func TestOverlappingLogsKeepReservations(t *testing.T) {
	text := flex("6:00:00 3/2/2026", "6:00:00 start") + "6:00:01 (loom) RESERVING 3 a licenses for GROUP board\n" +
		flex("9:00:00 ann")
	for _, files := range [][]string{{text}, {text, text}, {flex("6:00:00 3/2/2026", "7:00:00 start"), text}} {
		log := mustRead(t, files...)
		var indexes []uint32
		for i, e := range log.Entries {
			if e.Kind == Reserved || e.Kind == DaemonStarted {
				indexes = append(indexes, uint32(i))
			}
		}
		if got := log.ReservedSeats(indexes, written); got != 3 {
			t.Errorf("%q: %d seats are reserved, want 3", files, got)
		}
	}
}

func TestLimits(t *testing.T) {
	log, license := flex("9:00:00 a", "9:00:01 b")+`9:00:02 (loom) IN: "b" a@ws`, "FEATURE a loom 1 permanent 1\n"
	for i, lower := range []func(*limits){
		func(*limits) {},
		func(l *limits) { l.bytes-- },
		func(l *limits) { l.lines-- },
		func(l *limits) { l.holders-- },
		func(l *limits) { l.features-- },
		func(l *limits) { l.licenseBytes-- },
	} {
		r := Reader{limit: limits{int64(len(log + license)), 4, 2, 2, len(license)}}
		lower(&r.limit)
		err := errors.Join(r.Read("lic", strings.NewReader(license), written),
			r.Read("log", strings.NewReader(packed(log)), written))
		if errors.Is(err, ErrTooLarge) != (i > 0) {
			t.Errorf("with limits %+v: got error %v, want ErrTooLarge: %t", r.limit, err, i > 0)
		}
	}
}

func TestGaps(t *testing.T) {
	first, late := flex("8:00:00 3/2/2026", "9:00:00 a"), flex("8:00:00 3/12/2026", "9:00:00 b")
	for name, c := range map[string]struct {
		files   []string
		periods int
	}{
		"a file is missing":              {[]string{first, late}, 2},
		"the server is down":             {[]string{first + flex("8:00:00 3/12/2026", "8:00:00 start")}, 2},
		"nobody works":                   {[]string{first + late}, 1},
		"a night":                        {[]string{first, flex("20:00:00 3/2/2026")}, 1},
		"a day's timestamps are missing": {[]string{first, flex("8:00:00 3/3/2026")}, 2},
		"a weekend of RLM": {
			[]string{"03/02 09:00 (loom) OUT: a v1 by ann@ws\n", "03/05 09:00 (loom) IN: a v1 by ann@ws\n"}, 1,
		},
	} {
		if got := mustRead(t, c.files...).PeriodsByDaemon["loom"]; len(got) != c.periods {
			t.Errorf("%s: got periods %v, want %d", name, got, c.periods)
		}
	}
}

func TestSubstitutes(t *testing.T) {
	denied := func(clock string) string { return clock + ` (loom) DENIED: "b" ann@ws (No. (-4,342))` + "\n" }
	for text, want := range map[string]Kind{
		denied("9:00:00") + flex("9:00:01 ann"):                     Substituted,
		denied("9:00:00") + flex("9:00:05 ann"):                     DeniedNoSeat,
		denied("9:00:00") + flex("9:00:01 bob"):                     DeniedNoSeat,
		denied("9:00:00") + flex("9:00:01 ann") + denied("9:01:30"): DeniedNoSeat,
	} {
		if got := mustRead(t, text).Entries[0].Kind; got != want {
			t.Errorf("%s: got %s", text, got.Name())
		}
	}
}

func TestDamage(t *testing.T) {
	good := flex("8:00:00 3/2/2026", "9:00:00 a")
	log := mustRead(t, good+"\nnoise\n9:00:01 (loom) OUT: \"a\n")
	if log.Unreadable.Lines != 2 || !strings.HasPrefix(log.Unreadable.Examples[1], "log.0, line 5: ") || len(log.Entries) != 1 {
		t.Errorf("got log %+v, want one entry and two unreadable lines, the second at line 5", log)
	}
	if cut := packed(good); mustRead(t, cut[:len(cut)-4]).TruncatedFiles == nil {
		t.Error("a truncated file passes for whole")
	}
	for text, want := range map[string]string{
		"": "empty", "dear sir\n": `log.0 is not a debug log of FlexNet or RLM: line 1 is "dear sir"`,
		"FLEXlm Report Log\n": "is a report log", "\x1f\x8b no gzip header": "log.0 can't be read",
		flex("8:00:00 3/2/1991", "9:00:00 3/2/2091"): "must be wrong",
	} {
		if _, err := readAll(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(flex("23:00:00 a", "1:00:00 3/2/2026", "2:00:00 start"), "03/02 09:05 (loom) DENIED: (2) a v1 to ann@ws-1\n")
	f.Add(`2026-03-02 09:05:01 (loom) UPGRADE: "a" ann@ws  (5->7 licenses)`, packed(flex("9:00:00 a")))
	f.Add("9:00:00 (loom) all (consisting of: a\n9:00:00 (loom) b)", flex("8:00:00 start", "9:30:00 a"))
	f.Fuzz(checkEntries)
}

func checkEntries(t *testing.T, first, second string) {
	t.Helper()
	log, err := readAll(first, second)
	if err != nil {
		return
	}
	if !slices.IsSortedFunc(log.Entries, func(a, b Entry) int { return int(a.At - b.At) }) {
		t.Fatalf("out of order: %v", log.Entries)
	}
	for _, e := range log.Entries {
		covers := func(p Period) bool { return p.From <= e.At && e.At <= p.Until }
		if e.Seats > maxSeats ||
			!slices.ContainsFunc(log.PeriodsByDaemon[log.Features[e.FeatureIndex].Daemon], covers) {
			t.Fatalf("%+v is outside %v", e, log.PeriodsByDaemon)
		}
	}
}
