package serverstatus

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
	"time"
	"unicode"
	"unicode/utf8"

	utf "golang.org/x/text/encoding/unicode"
)

const flexBanner = `License server status: 2100@oak,2100@elm,2100@ash
oak: Cannot connect to license server system. (-15,10)
elm: license server UP (MASTER) v11.18.2
Vendor daemon status (on elm):
`

const daemonDown = "  kiln: The desired vendor daemon is down. (-97,121)\n"

const flexText = flexBanner + daemonDown + `  loom: UP v11.18.2

Users of weave:  (Total of 30 licenses issued;  Total of 19 licenses in use)

  "weave" v7.2, vendor: loom
  vendor_string: range (-1,5)

    Zoë van Dam  desk-1 :0 (v7.2) (elm/2100 11), start Sat 8/8 7:01, 12 licenses  (linger: 5 / 60)
	3 RESERVATIONs for USER ida (elm/2100)
    ida desk-2 (v9) (x/1 2), start 1:11, 8 licenses (v7.1) (elm/2100 12), start Sat 8/8/2026 7:02:33, PID: 9
    jon desk-3 :0 (v7.2) (elm/2100 13) queued for 20 licenses

  "weave" v8.0, vendor: loom

    kim rack (v8.0) (elm/2100 14), start Sat 8/8 7:03
    kim rack (v8.0) (elm/2100 14), start Sat 8/8 7:03
    lev rack (elm/2100 15), start Sat 8/8 7:04

Users of fire: Cannot get users of fire: No such feature exists. (-5,222)

Users of glaze:  (Error: 4 licenses, unsupported by licensed server)

Users of look:  (Uncounted, node-locked)

    ida desk-2 :0 (v1) (elm/2100 16), start Sat 8/8 7:05

Users of dye:  (Total of 9 licenses issued;  Total of 0 floating non-reserved licenses in use)
    (Total of 0 users queued;  Total of 4 licenses reserved)

Users of weave:  (Total of 99 licenses issued;  Total of 0 licenses in use)

Users of spin:  (Total of 1 license issued;  Total of 2 licenses in use)

    ida desk-2 :0 (v1) (elm/2100 17), start Sat 8/8 7:06, 2 licenses
`

const rlmText = `rlm status on elm (port 4100), up 01:00:00
	kiln 0 No 3
	loom 4101 Yes 0

	loom license pool status on elm (port 4101)

	weave v7.2, pool: 1
		count: 80, # res: 5, inuse: 71, exp: permanent
	look v1.0
		UNCOUNTED, inuse: 0
	tokens v1.0
		Token-based license
	weave v8.0, pool: 4
		count: 6, soft_limit: 4, # reservations: 0, inuse: 1, exp: permanent

	-----
	mill license pool status on elm (port 4102)

	grind v2.0
		count: 3, # reservations: 0, inuse: 0, exp: permanent
	twist v1.0
		count: 500, # reservations: 0, inuse: 0, exp: permanent

	-----
	loom license usage status on elm (port 4101)

	weave v8.0: ida@corp@desk-2(v8.0) (7e) 1/0 at 08/08 07:02
	weave v7.2: Zoë van Dam@desk-1 71/2 at 08/08 07:01  (handle: 7f)
`

func read(in string) (Status, error) { return Read(strings.NewReader(in)) }

func users(name string, issued, used any) string {
	return fmt.Sprintf("Users of %s:  (Total of %v licenses issued;  Total of %v licenses in use)\n\n", name, issued, used)
}

func section(kind string) string { return "loom license " + kind + " status on elm (port 4101)\n\n" }

func pool(name string, count, used any) string {
	return fmt.Sprintf("%s v1.0\n count: %v, # res: 0, inuse: %v, exp: permanent\n", name, count, used)
}

func forms(in string) map[string]string {
	crlf := strings.ReplaceAll(in, "\n", "\r\n")
	wide, _ := utf.UTF16(utf.LittleEndian, utf.UseBOM).NewEncoder().String(crlf)
	return map[string]string{
		"plain": in, "CRLF": crlf, "UTF-16": wide, "trimmed": strings.TrimSpace(in),
		"Windows-1252": strings.ReplaceAll(in, "ë", "\xeb"),
	}
}

func TestStatusInUTF16WithoutAMarkIsRejected(t *testing.T) {
	wide, _ := utf.UTF16(utf.LittleEndian, utf.IgnoreBOM).NewEncoder().String(flexText)
	_, err := Read(strings.NewReader(wide))
	if err == nil || !strings.Contains(err.Error(), "without a byte-order mark") {
		t.Error(err)
	}
}

func TestRead(t *testing.T) {
	kim := HolderLine{"kim", "rack", "kim rack", "v8.0 14 Sat 8/8 7:03", 1}
	loom, mill := []string{"loom"}, []string{"mill"}
	never := func(seats int64) map[time.Time]int64 { return map[time.Time]int64{{}: seats} }
	for in, want := range map[string]Status{
		flexText: {Features: []Feature{
			{Name: "weave", Issued: 30, InUse: 16, Reserved: 3, Daemons: loom, Queued: 1, Holders: []HolderLine{
				{"Zoë van Dam", "desk-1", "Zoë van Dam desk-1 :0", "v7.2 11 Sat 8/8 7:01", 12},
				{"ida", "desk-2", "ida desk-2 (v9) (x/1 2), start 1:11, 8 licenses", "v7.1 12 Sat 8/8/2026 7:02", 1},
				kim,
				kim,
				{"lev", "rack", "lev rack", " 15 Sat 8/8 7:04", 1},
			}},
			{Name: "dye", Issued: 9, Reserved: 4, Daemons: loom},
			{Name: "spin", Issued: 1, InUse: 2, Daemons: loom, Holders: []HolderLine{
				{"ida", "desk-2", "ida desk-2 :0", "v1 17 Sat 8/8 7:06", 2},
			}},
		}, Skipped: []Skipped{
			{"fire", `the license server reports "Cannot get users of fire: No such feature exists. (-5,222)"`, true},
			{"glaze", `the license server reports "(Error: 4 licenses, unsupported by licensed server)"`, true},
			{"look", reasonUncounted, false},
			{"weave", reasonRepeated, false},
		}},
		rlmText: {Features: []Feature{
			{
				Name: "weave", Issued: 86, InUse: 74, Reserved: 3, Daemons: loom, SeatsByLastDay: never(86),
				Holders: []HolderLine{
					{"ida@corp", "desk-2", "ida@corp desk-2", "v8.0 (v8.0) (7e) 08/08 07:02", 1},
					{"Zoë van Dam", "desk-1", "Zoë van Dam desk-1", "v7.2 (handle: 7f) 08/08 07:01", 73},
				},
			},
			{Name: "grind", Issued: 3, Daemons: mill, SeatsByLastDay: never(3)},
			{Name: "twist", Issued: 500, Daemons: mill, SeatsByLastDay: never(500)},
		}, Skipped: []Skipped{{"look", reasonUncounted, false}, {"tokens", reasonUncounted, false}}},
	} {
		for name, form := range forms(in) {
			if got, err := read(form); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: %v\n got %+v\nwant %+v", name, err, got, want)
			}
		}
	}
}

func TestOddTexts(t *testing.T) {
	const flexLine = "Zoë desk \xff\x00\x81 (v1) (elm/2100 1), start Sat 8/8 7:00\n"
	const lost = "Error getting status: gone (-16,287)\n\n\n"
	idle, usage := section("pool")+pool("a", 4, 0), section("usage")+"a v1.0: ida@desk 1/0 at 08/08 07:00 (handle: 1)\n"
	for _, c := range []struct{ name, in, want string }{
		{"no holders", users("a", 4, 2), "a 4 2 0;"},
		{"stray bytes", users("a", 4, 2) + flexLine + "\n", "a 4 2 0 Zoë;"},
		{"block without lines", users("a", 4, 2) + "\"a\" v1\n\n", "a unreadable;"},
		{"too many reservations", users("a", 4, 2) + "3 RESERVATIONs for USER b\n", "a 4 0 2;"},
		{"huge", users("a", strings.Repeat("9", 30), 0), "a 1000000000 0 0;"},
		{"error among lines", users("a", 1, 0) + users("b", 4, 2) + flexLine + lost, "a 1 0 0;b unreadable;"},
		{
			"first server down",
			flexBanner + daemonDown + users("a", 1, 0) + flexBanner + users("a", 9, 0) + users("b", 2, 0),
			"b 2 0 0;a unreadable;a skipped;",
		},
		{"ISV twice", idle + "rlmutil v15.0\n" + idle, "a 4 0 0;a skipped;"},
		{"no usage", idle + pool("b", 2, 1), "a unreadable;b unreadable;"},
		{"too few holders", idle + pool("a", 2, 2) + usage, "a unreadable;"},
		{"total wins", idle + pool("a", 2, 2) + usage + "\n", "a 6 2 0 ida;"},
		{"overdrawn pool", idle + pool("a", 0, 1) + usage, "a 5 1 0 ida;"},
		{"odd figures", idle + pool("a", 2, "?") + pool("b", 1, 0), "b 1 0 0;a unreadable;"},
	} {
		status, err := read(c.in)
		got := ""
		for _, f := range status.Features {
			got += fmt.Sprintf("%s %d %d %d", f.Name, f.Issued, f.InUse, f.Reserved)
			for _, l := range f.Holders {
				got += " " + l.User
			}
			got += ";"
		}
		for _, s := range status.Skipped {
			got += s.Name + map[bool]string{true: " unreadable;", false: " skipped;"}[s.Unreadable]
		}
		if err != nil || got != c.want {
			t.Errorf("%s: got %q, %v; want %q", c.name, got, err, c.want)
		}
		for n := range len(c.in) {
			part, _ := read(c.in[:n])
			freesNothing(t, part, status)
		}
	}
}

func TestRefusals(t *testing.T) {
	for _, c := range [][2]string{
		{" \r\n", "is empty"},
		{"\nno such command\nsorry\n", `not a license server status: it begins with "no such command"`},
		{strings.Repeat("x", MaxBytes), "not a license server status"},
		{flexBanner + "loom: UP v11\n", "no features; use -a"},
		{flexBanner + daemonDown + users("a", 5, 0), `down or failing: "kiln: The desired`},
		{"Users of a: Cannot get users of a\n", `down or failing: "Cannot get`},
		{"Error connecting to \"loom\" server\n", `down or failing: "Error connecting`},
		{"rlm status on elm\n kiln 0 No 3\n", "down"},
	} {
		if _, err := read(c[0]); err == nil || !strings.Contains(err.Error(), c[1]) || len(err.Error()) > 400 {
			t.Errorf("%.80q: got %v, want %q", c[0], err, c[1])
		}
	}
	large := strings.NewReader(strings.Repeat("x", MaxBytes+10))
	if _, err := Read(large); err == nil || !strings.Contains(err.Error(), "16 MiB") || large.Len() != 9 {
		t.Errorf("too large: %v, with %d bytes left", err, large.Len())
	}
	broken := io.MultiReader(strings.NewReader(flexText), iotest.ErrReader(io.ErrClosedPipe))
	if _, err := Read(broken); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("broken pipe: %v", err)
	}
}

func byName(status Status) map[string]Feature {
	features := map[string]Feature{}
	for _, f := range status.Features {
		features[f.FullName()] = f
	}
	return features
}

func freesNothing(t *testing.T, part, whole Status) {
	t.Helper()
	free := func(f Feature) int64 { return max(0, f.Issued-f.InUse-f.Reserved) }
	all := byName(whole)
	for _, f := range part.Features {
		if w, ok := all[f.Name]; ok && w.Issued < maxSeats && free(f) > free(w) {
			t.Fatalf("cut off: %+v\nwhole: %+v", f, w)
		}
	}
}

func TestEveryPrefix(t *testing.T) {
	for _, in := range []string{flexText, rlmText} {
		whole, _ := read(in)
		all := byName(whole)
		for name, form := range forms(in) {
			for n := range len(form) {
				part, _ := read(form[:n])
				freesNothing(t, part, whole)
				// FlexNet's text can really end with an empty line, whatever its lines explain.
				plain := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.ReplaceAll(form[:n], "\x00", ""))
				looksWhole := in == flexText && strings.HasSuffix(plain, "\n\n")
				for _, f := range part.Features {
					if w, ok := all[f.Name]; !ok || !looksWhole && !reflect.DeepEqual(f, w) {
						t.Fatalf("%s, cut after %q: %+v", name, form[max(0, n-40):n], f)
					}
				}
			}
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(flexText, uint(700))
	f.Add(rlmText, uint(200))
	f.Add(users("a", 20, 13)+section("pool")+pool("b", 4, 0)+pool("b", 2, 0), uint(170))
	f.Fuzz(func(t *testing.T, in string, cut uint) {
		whole, err := read(in)
		all := byName(whole)
		if len(all) != len(whole.Features) || (err != nil) != (len(all)+len(whole.Skipped) == 0) {
			t.Fatalf("got status %+v and error %v, want unique features, and an error only without any", whole, err)
		}
		if s := fmt.Sprint(whole, err); !utf8.ValidString(s) || strings.ContainsFunc(s, unicode.IsControl) {
			t.Fatalf("unclean: %q", s)
		}
		for _, s := range whole.Skipped {
			if _, ok := all[s.Name]; ok && s.Unreadable {
				t.Fatalf("%s is both read and unreadable", s.Name)
			}
		}
		for _, f := range all {
			if min(f.Issued, f.InUse, f.Reserved) < 0 || max(f.Issued, f.InUse, f.Reserved) > maxSeats {
				t.Fatalf("got feature %+v, want seat counts from 0 to %d", f, maxSeats)
			}
			for _, l := range f.Holders {
				if l.Seats < 0 || l.Seats > maxSeats || l.User == "" || !strings.HasPrefix(l.RawHolder, l.User) {
					t.Fatalf("got holder %+v, want seats in range and a user that begins RawHolder", l)
				}
			}
		}
		// After two empty lines, which end a real text, nobody can know of reservations that its total leaves out.
		in = in[:cut%uint(len(in)+1)]
		if !strings.Contains(in, "non-reserved") {
			part, _ := read(in)
			freesNothing(t, part, whole)
		}
	})
}

func BenchmarkRead(b *testing.B) {
	for _, features := range []int{500, 5000} {
		var flex, pools, usage strings.Builder
		for i := range features {
			name := fmt.Sprint("f", i)
			flex.WriteString(users(name, 20, 10))
			pools.WriteString(pool(name, 20, 10))
			for j := range 10 {
				fmt.Fprintf(&flex, "    user%d desk-%d :0 (v7.2) (elm.example/2100 %d), start Sat 8/8 7:01\n", j, i, j)
				fmt.Fprintf(&usage, "\t%s v1.0: user%d@desk-%d 1/0 at 08/08 07:01  (handle: %x)\n", name, j, i, j)
			}
		}
		reprise := section("pool") + pools.String() + section("usage") + usage.String()
		for name, in := range map[string]string{"FlexNet": flex.String(), "RLM": reprise} {
			b.Run(fmt.Sprint(name, "/", features), func(b *testing.B) {
				for b.Loop() {
					if status, err := read(in); len(status.Features) != features {
						b.Fatal(len(status.Features), err)
					}
				}
			})
		}
	}
}
