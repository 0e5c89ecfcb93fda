package serverstatus

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func server(host, daemon string) string {
	return fmt.Sprintf("License server status: 2100@%s\n%[1]s: license server UP\nVendor daemon status (on %[1]s):\n"+
		"%s: UP v11\n", host, daemon)
}

func holder(who string) string { return who + " (v1) (elm/2100 1), start Sat 8/8 7:00\n\n" }

// described has each feature as it is sent.
func described(t *testing.T, in string, o Options) string {
	t.Helper()
	status, err := read(in)
	if err != nil {
		t.Fatal(err)
	}
	o.Server = "cae"
	parts, skipped := status.ObservationParts(o)
	var words []string
	for _, f := range parts[0].Features {
		words = append(words, fmt.Sprintf("%s=%d/%d", f.Name, f.InUse, f.Issued))
		for _, h := range f.Holders {
			words = append(words, h.User+"@"+h.Client)
		}
		for _, x := range f.Expiries {
			words = append(words, fmt.Sprint(x.Seats, "<", x.Ends.Format(time.DateOnly)))
		}
		for word, is := range map[string]bool{"queue": f.Queued > 0, "ignored": f.Ignored, "logged": f.Logged} {
			if is {
				words = append(words, word)
			}
		}
	}
	for _, x := range skipped {
		words = append(words, "-"+x.Name)
	}
	if parts[0].Partial {
		words = append(words, "partial")
	}
	return strings.Join(words, " ")
}

func TestWhatIsSent(t *testing.T) {
	const down = "License server status: 2100@ash\nash: Cannot connect to license server system. (-15,570)\n"
	elm, oak := server("elm", "loom")+users("a", 4, 1)+holder("ann ws-1 :0"), server("oak", "loom")+users("a", 3, 0)
	inUse := users("a", 9, 1) + `"a" v1, vendor: loom, expiry: 5-JAN-2027` + "\n" + holder("ann ws-1 :0")
	const table = "NOTE: lmstat -i does not give information from the server,\n\nFeature Version #licenses "
	rlmUse := func(who string, handle int) string {
		return fmt.Sprintf("a v1.0: %s 1/0 at 08/08 07:00 (handle: %d)\n", who, handle)
	}
	shared := pool("a", 4, 2) + section("usage") + rlmUse("ann@w", 1) + rlmUse("ann@w", 2) + rlmUse("bob@x", 3) + "\n"
	for _, c := range []struct {
		name, in, want string
		options        Options
	}{
		{name: "two servers", in: elm + oak, want: "a=1/7 ann@ws-1"},
		{name: "one server twice", in: elm + elm, want: "a=1/4 ann@ws-1 -a"},
		{name: "one of two is down", in: down + oak, want: "a=0/3 partial"},
		{
			name: "an error at one of two", in: oak + server("elm", "loom") + "Users of a: Cannot get users\n" + users("b", 1, 0),
			want: "b=0/1 -a",
		},
		{name: "two daemons", in: elm + "kiln: UP v11\n" + users("a", 2, 0), want: "kiln.a=0/2 loom.a=1/4 ann@ws-1"},
		{
			name: "spaces", in: users("a", 4, 2) + holder("Ann Lee PC-1 PC-1") + holder("Jo de Wit n1 /dev/tty"),
			want: "a=2/4 ann lee@PC-1 jo de wit@n1",
		},
		{name: "queue", in: users("a", 1, 0) + "bob ws :0 (v1) (elm/2100 2) queued for 2 licenses\n\n\n", want: "a=0/1 queue"},
		{name: "shared seats", in: section("pool") + shared, want: "a=2/4 ann@w bob@x ann@w"},
		{name: "no first heading", in: shared, want: "a=2/4 ann@w bob@x ann@w"},
		{name: "date of a block", in: inUse, want: "a=1/9 ann@ws-1 0<2027-01-06"},
		{
			name: "table of dates",
			in:   inUse + table + "Expires Vendor\nA 1.0 4 1-jan-0 loom\nA 1.0 3 31-dec-2027 loom\nA 2.0 2 31-dec-2027 loom\n",
			want: "a=1/9 ann@ws-1 5<2028-01-01",
		},
		{
			name: "permanent", in: inUse + table + "Vendor Expires\na 1.0 9 loom permanent(no expiration date)\n",
			want: "a=1/9 ann@ws-1",
		},
		{
			name: "RLM's dates", in: section("pool") + strings.Replace(pool("a", 4, 0), "permanent", "1-jul-2027", 1),
			want: "a=0/4 4<2027-07-02",
		},
		{
			name: "chosen", in: oak + users("B1", 1, 0), options: Options{FeaturePatterns: []string{"b*"}},
			want: "B1=0/1 a=0/3 ignored",
		},
		{
			name: "one daemon's log", in: oak + "kiln: UP v11\n" + users("b", 2, 0),
			options: Options{LoggedDaemons: []string{"KILN"}},
			want:    "a=0/3 b=0/2 logged",
		},
	} {
		if got := described(t, c.in, c.options); !strings.EqualFold(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
