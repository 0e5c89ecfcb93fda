package flexnet

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/internal/testsupport/manual"
)

// The example in the guide shows what the program prints.
func TestManualMigration(t *testing.T) {
	const heading = "\n## Convert the options file\n"
	before, example, _ := strings.Cut(manual.Read(t, "migration.md"), heading)
	fences := regexp.MustCompile("(?s)```(\\w+)\n(.*?)```").FindAllStringSubmatchIndex(example, -1)
	if len(fences) < 4 {
		t.Fatalf("%d fences", len(fences))
	}
	fence := func(n int) string { return example[fences[n][4]:fences[n][5]] }
	file := filepath.Join(t.TempDir(), "caddy.opt")
	if err := os.WriteFile(file, []byte(fence(0)), 0o600); err != nil {
		t.Fatal(err)
	}
	line, _, _ := strings.Cut(strings.TrimPrefix(fence(1), "licet "), " >")
	got := run(t, nil, strings.Fields(strings.Replace(line, "caddy.opt", file, 1))...)
	errs := strings.ReplaceAll(got.Err, file, "caddy.opt")
	if got.Code != command.ExitIncomplete {
		t.Errorf("exit code %d\n%s%s", got.Code, got.Out, errs)
	}
	example = example[:fences[2][4]] + got.Out + example[fences[2][5]:fences[3][4]] + errs + example[fences[3][5]:]
	manual.Check(t, "migration.md", before+heading+example)
}

// imported is what lines come to: the pool's file without comments and head, and what could not be had.
func imported(t *testing.T, text string) (pool, errs string, code int) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "a.opt")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	got := run(t, nil, "pool", "from-flexnet", file, "--name", "p", "--contract", "c", "--size", "10", "--domain",
		"x.example")
	pool = regexp.MustCompile(`(?m)^ *#.*\n`).ReplaceAllString(got.Out, "")
	// TestFlexnetCounts has the counts.
	pool = regexp.MustCompile(`^name: p\ncontract: c\nsize: \d+\nlogin_domain: x.example\n|    cap: 10\n`).
		ReplaceAllString(pool, "")
	for range 2 {
		pool = regexp.MustCompile(`(?m)^(  \S+:)(\n(?:  \S|limits|\z))`).ReplaceAllString(pool, "$1 {}$2")
	}
	return pool,
		regexp.MustCompile(`note: (each feature|the pool has only|the conversion doesn't read|LINGER:|licet ignores case|licet uses the IP) .*\n`).
			ReplaceAllString(got.Err, ""),
		got.Code
}

func manyUsers(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("u", i))
	}
	return names
}

func TestFlexnetOptions(t *testing.T) {
	for name, tt := range map[string]struct {
		text, want, errs string
		code             int
	}{
		"words": {
			"\ufeff  include\tf1  user \"Joe\"\r\n#x \\\nINCLUDE f1 \\\n USER \\\n ann@a.example",
			"products:\n  f1:\n    restriction:\n      include_emails: [joe@x.example, ann@a.example]\n", "", command.ExitOK,
		},
		"all features": {
			"EXCLUDEALL USER joe\nLINGER f1 60\nLINGER f2 60",
			"linger: 60\nrestriction:\n  exclude_emails: [joe@x.example]\nproducts:\n  f1: {}\n  f2: {}\n", "", command.ExitOK,
		},
		"excluded goes first": {
			"INCLUDE f1 USER a\nINCLUDE f1 USER b\nEXCLUDE f1 USER A",
			"products:\n  f1:\n    restriction:\n      include_emails: [b@x.example]\n      exclude_emails: [a@x.example]\n",
			"line 3: FlexNet has two users a and A, but licet treats them as one", command.ExitIncomplete,
		},
		"case does not matter": {
			"GROUPCASEINSENSITIVE ON\nGROUP g Joe\nINCLUDE f1 GROUP g\nINCLUDE f1 USER joe",
			"products:\n  f1:\n    restriction:\n      include_emails: [joe@x.example]\n", "", command.ExitOK,
		},
		"a limit for some": {
			"GROUP g a b\nMAX 2 f1 GROUP g\nMAX 1 f1 HOST h",
			"products:\n  f1: {}\nlimits:\n  - {name: f1-g, seats: 2, product: f1, users: [a@x.example, b@x.example]}\n  - {name: f1-h, seats: 1, product: f1, machines: [h]}\n", "", command.ExitOK,
		},
		"a limit for each": {
			"MAX 5 f1 USER a\nMAX 2 f1 USER ALL_USERS\nMAX 9 f1 USER b",
			"products:\n  f1: {}\nlimits:\n  - {name: f1-a, seats: 5, product: f1, each: person, users: [a@x.example]}\n  - {name: f1-each-person, seats: 2, product: f1, each: person}\n",
			"line 3: FlexNet ignores this limit", command.ExitIncomplete,
		},
		"a limit for each group": {
			"GROUP g a\nGROUP h b\nMAX 5 f1 GROUP g\nMAX 2 f1 GROUP ALL_GROUPS",
			"products:\n  f1: {}\nlimits:\n  - {name: f1-g, seats: 5, product: f1, users: [a@x.example]}\n  - {name: f1-h, seats: 2, product: f1, users: [b@x.example]}\n", "", command.ExitOK,
		},
		"a limit of none": {
			"MAX 0 f1 USER a", "products:\n  f1:\n    restriction:\n      exclude_emails: [a@x.example]\n", "",
			command.ExitOK,
		},
		"a limit below what is reserved": {
			"RESERVE 3 f1 USER a\nMAX 2 f1 USER a",
			"products:\n  f1:\n    reservations:\n      - {name: a, seats: 3, users: [a@x.example]}\nlimits:\n  - {name: f1-a, seats: 2, product: f1, each: person, users: [a@x.example]}\n", "", command.ExitOK,
		},
		"reserved beyond the size": {
			"RESERVE 8 f1 USER a\nRESERVE 30 f2 USER a",
			"products:\n  f1:\n    reservations:\n      - {name: a, seats: 8, users: [a@x.example]}\n  f2:\n    reservations:\n      - {name: a, seats: 10, users: [a@x.example]}\n",
			"line 2: only 10 seats are left", command.ExitIncomplete,
		},
		"reserved twice": {
			"GROUP g a b\nRESERVE 1 f1 GROUP g\nRESERVE 1 f1 USER b\nRESERVE 1 f1 GROUP g",
			"products:\n  f1:\n    reservations:\n      - {name: g, seats: 1, users: [a@x.example, b@x.example]}\n      - {name: b, seats: 1, users: [b@x.example]}\n",
			"line 4: line 2 already reserves seats for", command.ExitIncomplete,
		},
		// Without its restriction f1 would be open to all.
		"displays alone": {
			"INCLUDE f1 DISPLAY h\nLINGER f2 0", "products:\n  f2: {}\n",
			"line 1: f1 is left out", command.ExitIncomplete,
		},
		"all are excluded": {
			"INCLUDE f1 USER a\nEXCLUDE f1 USER a\nLINGER f2 0", "products:\n  f2: {}\n", "line 1: f1 is left out",
			command.ExitIncomplete,
		},
		"nobody": {
			"INCLUDEALL DISPLAY h\nLINGER f1 5", "",
			"nobody could use any product of this pool\n       line 1: licet has no rules by DISPLAY", command.ExitRefused,
		},
		"nothing": {
			"# nothing", "", "the file names no feature; list the products of the pool with --product",
			command.ExitRefused,
		},
		"too many users": {
			"GROUP g " + strings.Join(manyUsers(50_000), " ") + "\nINCLUDE f1 GROUP g", "",
			"f1: the list has 50000 entries, but licet allows at most 1000", command.ExitRefused,
		},
		"borrowing": {
			"MAX_BORROW_HOURS f1 30\nBORROW_LOWWATER f1 2",
			"products:\n  f1:\n    max_checkout_days: 1\n    low_water: 2\n",
			"line 1: licet counts whole days, up to 3650; the pool turns 30 hours into 1", command.ExitIncomplete,
		},
		"who may borrow": {
			"BORROW_LOWWATER f1 2\nINCLUDE_BORROW f1 HOST lap*\nEXCLUDE_BORROW f1 USER a",
			"products:\n  f1:\n    max_checkout_days: 7\n    low_water: 2\n    borrow_restriction:\n      include_machines: [lap*]\n      exclude_emails: [a@x.example]\n",
			"note: f1 can be borrowed for 7 days", command.ExitOK,
		},
		"nobody may borrow": {
			"MAX_BORROW_HOURS f1 24\nINCLUDE_BORROW f1 DISPLAY d", "products:\n  f1: {}\n",
			"line 2: borrowing f1 is left out", command.ExitIncomplete,
		},
		"a license file": {
			"SERVER h ANY\nVENDOR v\nINCREMENT cad v 1.0 permanent 5 \\\n SIGN=0", "",
			"line 1: this is a FlexNet license file", command.ExitRefused,
		},
		"a license file of RLM": {
			"HOST h ANY\nISV v\nLICENSE v cad 1.0 permanent 5", "", "line 1: this is an RLM license file",
			command.ExitRefused,
		},
		"options of RLM": {
			"INCLUDE cad user a\nTIMEOUT 3600 cad", "", "line 2: this is an RLM options file", command.ExitRefused,
		},
		"idle people": {
			"TIMEOUT f1 900\nTIMEOUTALL 7200",
			"idle_after: 7200\nidle_always: true\nproducts:\n  f1:\n    idle_after: 900\n", "note: TIMEOUTALL (line 2)",
			command.ExitOK,
		},
		"said anew": {
			"LINGER f1 5\nLINGER f1 7", "linger: 7\nproducts:\n  f1: {}\n", "line 1: line 2 sets the same option again",
			command.ExitIncomplete,
		},
		"not understood": {
			"LINGER f1 0\nRESERVE 1 f1 USER\nFROB x\nMAX x f1 USER a\nEXCLUDE f1 GROUP g\nEXCLUDE f1 COLOUR red",
			"products:\n  f1: {}\n",
			"line 2: the line has 4 words, but this option needs 5: RESERVE NUMBER FEATURE TYPE NAME\n       line 3: FlexNet options files have no keyword \"FROB\"", command.ExitIncomplete,
		},
		"not understood, and closed": {
			"LINGER f1 0\nLINGER f2 0\nINCLUDE f1 USER John Smith", "products:\n  f2: {}\n",
			"line 3: the line has 5 words, but this option needs 4: INCLUDE FEATURE TYPE NAME", command.ExitIncomplete,
		},
		"all closed": {"LINGER f1 0\nINCLUDEALL ann", "", "nobody could use any product of this pool", command.ExitRefused},
		"the server's": {
			"DEBUGLOG x\nLINGER f1 0", "products:\n  f1: {}\n",
			"note: licet does not need these settings of the FlexNet server: DEBUGLOG (line 1)", command.ExitOK,
		},
	} {
		t.Run(name, func(t *testing.T) {
			pool, errs, code := imported(t, tt.text)
			if pool != tt.want || code != tt.code || !strings.Contains(errs, tt.errs) || tt.errs == "" && errs != "" {
				t.Errorf("exit code %d, want %d\n%s%s", code, tt.code, pool, errs)
			}
		})
	}
}

// Options files as people and their programs write them.
func TestFlexnetOptionsAsTheyAre(t *testing.T) {
	only := func(feature string, users ...string) string {
		return "  " + feature + ":\n    restriction:\n      include_emails: [" + strings.Join(
			users,
			"@x.example, ",
		) + "@x.example]\n"
	}
	for name, tt := range map[string]struct {
		text, want string
		// errs are lines of what has no equivalent; none: all has one.
		errs []string
	}{
		"INCLUDEALL beside INCLUDE": {
			"INCLUDEALL USER ann\nINCLUDE cad USER bob\nLINGER view 0",
			"products:\n" + only("cad", "ann", "bob") + only("view", "ann"), nil,
		},
		"EXCLUDEALL beside INCLUDE": {
			"EXCLUDEALL USER ann\nINCLUDE cad USER ann\nINCLUDE view USER ann\nINCLUDE view USER bob",
			"restriction:\n  exclude_emails: [ann@x.example]\nproducts:\n" + only("view", "bob"),
			[]string{"line 2: cad is left out"},
		},
		"INCLUDEALL of a display beside INCLUDE": {
			"INCLUDEALL DISPLAY h\nINCLUDE cad USER bob\nLINGER view 0", "products:\n" + only("cad", "bob"),
			[]string{"line 1: licet has no rules by DISPLAY", "line 1: view is left out"},
		},
		"INTERNET, HOST_GROUP": {
			"HOST_GROUP lab PC1 10.2.0.7\nEXCLUDE cad INTERNET 10.1.*.*\nRESERVE 2 cad HOST_GROUP lab\nEXCLUDE cad HOST p?",
			"products:\n  cad:\n    restriction:\n      exclude_networks: [10.1.0.0/16]\n    reservations:\n      - {name: lab, seats: 2, machines: [pc1], networks: [10.2.0.7]}\n",
			[]string{"line 4: p?: licet accepts a host name"},
		},
		"Windows domains": {
			"GROUP g ACME\\ann bob\nINCLUDE cad GROUP g\nRESERVE 1 cad USER acme\\Ann", "",
			[]string{"line 3: FlexNet has two users ACME\\ann and acme\\Ann"},
		},
		"two Windows domains": {
			"INCLUDE cad USER LYON\\ann\nINCLUDE cad USER PARIS\\ann", "products:\n" + only("cad", "ann"),
			[]string{`line 2: FlexNet has two users LYON\ann and PARIS\ann, but licet treats them as one`},
		},
		"comments": {
			"GROUP g ann bob # the \"team\" in Lyon\nINCLUDE cad GROUP g #all of them",
			"products:\n" + only("cad", "ann", "bob"), nil,
		},
		"comments in a group": {
			"GROUP g ann \\ # first\n  # bob \\\n cid \\\n#dan\nINCLUDE cad GROUP g",
			"products:\n" + only("cad", "ann", "cid"), nil,
		},
		"a backslash too many": {
			"GROUP g ann \\\n max \\\n max bob \\\nINCLUDE cad GROUP g",
			"products:\n" + only("cad", "ann", "max", "bob"),
			[]string{"line 3: the line ends with a backslash"},
		},
		"a group over lines": {
			"USER_GROUP g ann\ngroup g bob\r\n\tGroup\tg\tcid\ninclude cad group g",
			"products:\n" + only("cad", "ann", "bob", "cid"), nil,
		},
		"a group's capitals": {
			"GROUP Team ann\nINCLUDE cad GROUP team", "products:\n" + only("cad", "ann"),
			[]string{"line 2: the file has no GROUP team; licet uses Team, which differs only in case"},
		},
		"Word's quotes": {
			"INCLUDE “cad” USER „ann“\nINCLUDE 'cad' USER ‘bob’\nINCLUDE cad USER “cid",
			"products:\n" + only("cad", "ann", "bob", "cid"), nil,
		},
		"Word's spaces":       {"INCLUDE\u00a0cad USER\u00a0ann–marie\u200b", "products:\n" + only("cad", "ann-marie"), nil},
		"lines of an old Mac": {"INCLUDE cad USER ann\rINCLUDE cad USER bob\r", "products:\n" + only("cad", "ann", "bob"), nil},
		"UTF-16": {
			"\xff\xfeT\x00I\x00M\x00E\x00O\x00U\x00T\x00 \x00f\x00 \x009\x00",
			"idle_always: true\nproducts:\n  f:\n    idle_after: 900\n",
			[]string{
				"line 1: TIMEOUT: FlexNet raises 9 seconds to the vendor's minimum",
			},
		},
		"Latin letters": {"INCLUDE cad USER ren\xe9", "products:\n" + only("cad", "rené"), nil},
		"a slash": {
			"INCLUDE PRO/II USER ann", "products:\n" + only("PRO_II", "ann"), []string{
				`line 1: "PRO/II" contains characters that a product name cannot have; the pool calls it PRO_II`,
			},
		},
		"a slash, and its like": {
			"INCLUDE a/b USER ann\nINCLUDE a_b USER bob", "products:\n" + only("a-b", "ann") + only("a_b", "bob"),
			[]string{`line 1: "a/b" contains characters that a product name cannot have`},
		},
		"a feature's capitals": {
			"INCLUDE cad USER ann\nINCLUDE CAD USER bob", "products:\n" + only("cad", "ann", "bob"),
			[]string{"line 2: CAD and cad differ only in case"},
		},
		"a version": {
			"INCLUDE cad:VERSION=2.0 USER ann\nINCLUDE \"cad version=2.0\" USER bob\nLINGER cad 0",
			"products:\n" + only("cad", "ann", "bob"),
			[]string{
				"line 1: cad: FlexNet applies this option to some licenses only (VERSION=2.0)",
			},
		},
		"a notice": {
			"INCLUDE cad:NOTICE=\"ACME of Lyon\" USER ann", "products:\n" + only("cad", "ann"),
			[]string{"line 1: cad: FlexNet applies this option to some licenses only (NOTICE=ACME of Lyon)"},
		},
		// Whoever may have the old one is not to have the new one.
		"two versions": {
			"INCLUDE cad:VERSION=1.0 USER ann\nINCLUDE cad:VERSION=2.0 USER bob\nINCLUDE view USER ann",
			"products:\n" + only("view", "ann"),
			[]string{
				"line 1: cad: the option is for some licenses only (VERSION=1.0)", "line 1: cad is left out",
				"line 2: cad: the option is for some licenses only (VERSION=2.0)",
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			pool, errs, code := imported(t, tt.text)
			if tt.want != "" && pool != tt.want || (code == command.ExitOK) != (len(tt.errs) == 0) ||
				strings.Count(errs, "line ") < len(tt.errs) {
				t.Errorf("exit code %d\n%s%s", code, pool, errs)
			}
			for _, want := range tt.errs {
				if !strings.Contains(errs, want) {
					t.Errorf("%q is not in\n%s", want, errs)
				}
			}
		})
	}
}

// What the caller names is what the contract has.
func TestFlexnetProductsThatAreNamed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.opt")
	if err := os.WriteFile(file, []byte("LINGER pro/ii 5\nLINGER CAD 5"), 0o600); err != nil {
		t.Fatal(err)
	}
	got := run(t, nil, "pool", "from-flexnet", file, "--name", "p", "--contract", "c", "--size", "10", "--product",
		"PRO-II,cad,view")
	if !strings.HasSuffix(got.Out, "products:\n  PRO-II:\n    cap: 10\n  cad:\n    cap: 10\n  view:\n    cap: 10\n") ||
		got.Code != command.ExitIncomplete {
		t.Errorf("got %+v, want a partial conversion with 10 seats each of PRO-II, cad and view", got)
	}
}

// Each feature has its own count, logins need no domain, and the cluster can keep the groups.
func TestFlexnetCounts(t *testing.T) {
	file, groups := filepath.Join(t.TempDir(), "a.opt"), filepath.Join(t.TempDir(), "groups.yaml")
	text := "GROUP staff " + strings.Join(manyUsers(5000), " ") +
		"\nHOST_GROUP staff h\nINCLUDE cad GROUP staff\nINCLUDE cad HOST_GROUP staff\nEXCLUDE fem USER joe"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	got := run(t, nil, "pool", "from-flexnet", file, "--name", "p", "--contract", "c", "--size", "10", "--product",
		"fem=3", "--groups", groups)
	d, err := poolfile.Format.Read("pool", []byte(got.Out))
	if err != nil || got.Code != command.ExitOK || !strings.Contains(got.Err, "each feature has its own 10 seats") {
		t.Fatalf("got %+v, %v; want success and a note on 10 seats for each feature", got, err)
	}
	cad, fem := d.Products["cad"], d.Products["fem"]
	is := fmt.Sprint(d.Size, cad.Cap, fem.Cap, cad.Restriction.IncludeGroups, fem.Restriction.ExcludeUsers)
	if want := "13 10 3 [staff p-line-2] [joe]"; is != want {
		t.Errorf("the pool's seats and members are %q, want %q", is, want)
	}
	saved, err := os.ReadFile(groups)
	if err != nil {
		t.Fatal(err)
	}
	kept, err := poolfile.GroupFormat.Read("groups", saved)
	if err != nil || len(kept.Groups["staff"].Users) != 5000 || len(kept.Groups["p-line-2"].Machines) != 1 {
		t.Fatal(err)
	}
}

// Where the pool differs from what FlexNet did, the import says so, and only there.
func TestFlexnetSaysWhatDiffers(t *testing.T) {
	for _, tt := range []struct {
		text, says string
		code       int
		// quiet is a file like it, to which that does not apply.
		quiet string
	}{
		{
			"EXCLUDEALL USER eve\nRESERVE 1 cad USER ann\nLINGER fem 0",
			"the pool has only cad, fem; FlexNet also serves the other features", command.ExitOK, "",
		},
		{"LINGER cad 0", "PACKAGE, BORROW or DUP_GROUP", command.ExitOK, ""},
		{"MAX_OVERDRAFT cad 1", "the pool has only cad;", command.ExitIncomplete, ""},
		{
			"TIMEOUTALL 899\nLINGER cad 0", "line 1: TIMEOUTALL: FlexNet raises 899 seconds", command.ExitIncomplete,
			"TIMEOUTALL 900\nLINGER cad 0",
		},
		{"TIMEOUT cad 900", "if the vendor's minimum is higher", command.ExitOK, "LINGER cad 0"},
		{"LINGER cad 5", "longer than 5 seconds if the vendor's minimum", command.ExitOK, "LINGER cad 0"},
		{"MAX_BORROW_HOURS cad 8", "turns 8 hours into 0 days", command.ExitIncomplete, "MAX_BORROW_HOURS cad 24"},
		{
			"INCLUDE cad HOST ws1", "note: licet ignores case in host names", command.ExitOK,
			"INCLUDE cad HOST ws1\nFQDN_MATCHING exact\nFQDN_MATCHING lenient",
		},
		{
			"HOST_GROUP g ws1\nINCLUDE cad HOST_GROUP g\nFQDN_MATCHING exact", "line 3: FQDN_MATCHING: licet",
			command.ExitIncomplete, "INCLUDE cad USER ann\nFQDN_MATCHING exact",
		},
		{"INCLUDE cad INTERNET 10.1.*.*", "the IP address that the node sees", command.ExitOK, "INCLUDE cad HOST ws1"},
		{
			"MAX 1 cad USER ann\nMAX 5 cad USER ann",
			"line 2: line 1 already has a limit for ann", command.ExitIncomplete,
			"MAX 1 cad USER ann\nMAX 5 fem USER ann",
		},
		{"MAX 1 cad HOST ALL_HOSTS", "line 1: ALL_HOSTS is left out", command.ExitIncomplete, "MAX 1 cad HOST ws1"},
		{
			"LINGER cad 0\nGROUP g " + strings.Repeat("ann ", 1000), "line 2 is longer than the 4000 characters",
			command.ExitOK, "LINGER cad 0\nGROUP g " + strings.Repeat("ann \\\n", 1000),
		},
	} {
		dir := t.TempDir()
		try := func(text string) (string, int) {
			file := filepath.Join(dir, "a.opt")
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			got := run(t, nil, "pool", "from-flexnet", file, "--name", "p", "--contract", "c", "--size", "10",
				"--groups", filepath.Join(dir, "groups.yaml"))
			return got.Err, got.Code
		}
		if errs, code := try(tt.text); code != tt.code || !strings.Contains(errs, tt.says) {
			t.Errorf("%.80q: exit code %d, want %d and %q\n%s", tt.text, code, tt.code, tt.says, errs)
		}
		if tt.quiet == "" {
			continue
		}
		if errs, code := try(tt.quiet); code != command.ExitOK || strings.Contains(errs, tt.says) {
			t.Errorf("%.80q: exit code %d\n%s", tt.quiet, code, errs)
		}
	}
}

// No line is copied so often that a file costs more than its length and one pool's file.
func TestFlexnetCostGrowsWithTheFile(t *testing.T) {
	each := func(n int, format string) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, format+"\n", i)
		}
		return b.String()
	}
	everybody := each(10_000, "GROUP all u%d")
	var networks string
	for i := range 40 {
		networks += each(250, fmt.Sprint("INCLUDE cad INTERNET ", i, ".%d.*.1"))
	}
	for name, tt := range map[string]struct {
		text        string
		keepsGroups bool
		// refusal is empty if the file makes a pool.
		refusal string
	}{
		"too many features": {
			everybody + each(4001, "INCLUDE f%d GROUP all"), false, "4001 products, but a pool can have at most 4000",
		},
		"a group in each feature": {everybody + each(256, "INCLUDE f%d GROUP all"), false, "--groups FILE"},
		"a group that is kept":    {everybody + each(256, "INCLUDE f%d GROUP all"), true, ""},
		"reserved for groups": {
			everybody + each(10_000, "GROUP more v%d") +
				each(256, "RESERVE 1 f%d GROUP all\nRESERVE 1 f%[1]d GROUP more"), true, "",
		},
		"INCLUDEALL": {each(10_000, "INCLUDEALL USER u%d") + each(256, "INCLUDE f%d USER ann"), false, "would be longer"},
		"INCLUDEALL said again": {
			strings.Repeat("INCLUDEALL USER bob\n", 10_000) + each(256, "INCLUDE f%d USER ann"), false,
			"would be longer",
		},
		"ALL_GROUPS": {each(5000, "GROUP g%d ann") + each(256, "MAX 1 f%d GROUP ALL_GROUPS"), true, "split the options file"},
		"wildcards":  {networks, false, "would be longer"},
	} {
		base := &apiv1.PoolDefinition{Name: "p", Contract: "c", Size: 10}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := parseOptions(tt.text, "", tt.keepsGroups, base).buildPoolFile("a.opt", base)
		runtime.ReadMemStats(&after)
		if (err == nil) != (tt.refusal == "") || err != nil && !strings.Contains(err.Error(), tt.refusal) {
			t.Errorf("%s: %v, want %q", name, err, tt.refusal)
		}
		allocated, most := after.TotalAlloc-before.TotalAlloc, uint64(150*len(tt.text)+50*maxFileBytes)
		t.Logf("%s: %d KB allocate %d MB", name, len(tt.text)>>10, allocated>>20)
		if allocated > most {
			t.Errorf("%s: that is more than %d MB", name, most>>20)
		}
	}
}

func TestFlexnetNetworks(t *testing.T) {
	for address, want := range map[string]string{
		"10.1.2.3": "10.1.2.3", "10.*.*.*": "10.0.0.0/8", "10.1.*": "10.1.0.0/16", "*.*.*.*": "0.0.0.0/0",
		"10.1.2.1-7": "10.1.2.1/32 10.1.2.2/31 10.1.2.4/30", "10.1-2.3.*": "10.1.3.0/24 10.2.3.0/24",
		"2001:db8:*:*:*:*:*:*": "2001:db8::/32", "2001:db8:*": "2001:db8::/32", "fe80::1:*": "fe80::1:0/112",
		"10.*.*.1": "", "10.1.2": "", "10.1.2.300": "", "2001:*:1:*": "", "host": "",
	} {
		if got := strings.Join(expandAddress(address), " "); got != want {
			t.Errorf("%s: %q, want %q", address, got, want)
		}
	}
}

func TestFlexnetCalls(t *testing.T) {
	for args, want := range map[string]string{
		"--name p --contract c":                            "--name, --contract and --size are all required",
		"--name p --contract c --size 1 --groups -":        "--groups needs a file name",
		"--name p --contract c --size 1 --domain @x":       "is not a domain",
		"--name p --contract c --size 1 --product a+b":     `"a+b" is not a valid name`,
		"--name p --contract c --size 1 --domain x.y none": "one argument too many",
	} {
		file := filepath.Join(t.TempDir(), "a.opt")
		if err := os.WriteFile(file, []byte("EXCLUDE f1 USER joe"), 0o600); err != nil {
			t.Fatal(err)
		}
		got := run(t, nil, append([]string{"pool", "from-flexnet", file}, strings.Fields(args)...)...)
		if got.Code != command.ExitUsage || !strings.Contains(got.Err, want) {
			t.Errorf("%s: got %+v, want a usage error with %q", args, got, want)
		}
	}
}

// Whatever stands in a file, the pool's file reads as it is meant, and what is not in it is told.
func FuzzFlexnetOptions(f *testing.F) {
	f.Add("INCLUDE cad USER joe\nMAX 3 cad USER joe\nRESERVE 1 cad USER joe\nTIMEOUTALL 900\nLINGER cad 60")
	f.Add(
		"GROUP g a \\\n b\nEXCLUDE \"true VERSION=1\" GROUP g\nINCLUDEALL USER null@x\nMAX_BORROW_HOURS 0x1f 48\nBORROW_LOWWATER 1e3 2")
	base := &apiv1.PoolDefinition{Name: "p", Contract: "c", Size: 10}
	f.Fuzz(func(t *testing.T, text string) {
		read := parseOptions(decodeFile([]byte(text)), "x.example", false, base)
		pool, err := read.buildPoolFile("a.opt", base)
		if err != nil && strings.Contains(err.Error(), "please report") {
			t.Fatalf("the pool file can't be read back: %v\n%s",
				err, read.formatPoolFile("a.opt", read.buildDefinition(base)))
		}
		if (pool == nil) == (err == nil) {
			t.Fatal("neither a pool nor an error, or both")
		}
		for _, fault := range read.warnings {
			if fault.line == 0 || fault.text == "" {
				t.Fatalf("warning %+v lacks a line or a text", fault)
			}
		}
	})
}
