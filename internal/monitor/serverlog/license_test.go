package serverlog

import (
	"strings"
	"testing"
)

// licenseFiles has the seats of the feature a on 20 March 2026. A semicolon stands for the end of a line.
var licenseFiles = map[string]uint64{
	"FEATURE a loom 1 permanent 2;FEATURE a loom 1 permanent 3;INCREMENT A loom 1 1-jan-0 4":             6,
	"FEATURE a loom 1 permanent 2;FEATURE a loom 2 permanent 3;FEATURE a loom 3 1-jan-2020 9":            3,
	"INCREMENT a loom 1 \\;\tpermanent 5;UPGRADE a loom 1 2 permanent 2;#FEATURE a loom 1 1-jan-0 1":     5,
	"INCREMENT a loom 1 19-mar-2026 1;INCREMENT a loom 1 20-MAR-2026 2;FEATURE a loom 1 1-jan-0 0":       2,
	"INCREMENT a loom 1 permanent 2 SIGN=1;INCREMENT a loom 1 permanent 2 \\;SIGN=1":                     2,
	"INCREMENT a loom 1 1-jan-0 1 START=20-mar-2026;INCREMENT a loom 1 1-jan-0 2 START=21-mar-2026":      1,
	"INCREMENT a loom 1 1-jan-2028 7 START=1-jan-2027;INCREMENT a loom 1 1-jan-0 2 START=1-jan-2028":     7,
	`INCREMENT a loom 1 1-jan-0 1;INCREMENT a loom 1 1-jan-0 2 NOTICE="x SUPERSEDE y" ISSUED=1-jan-2026`: 3,
	"INCREMENT a loom 1 1-jan-0 1 ISSUED=1-jan-2026;INCREMENT a loom 1 1-jan-0 2 ISSUED=2-jan-2026;" +
		`INCREMENT b loom 1 1-jan-0 4 SUPERSEDE="a b" ISSUED=2-jan-2026`: 2,
	"LICENSE loom a 1 permanent 1;LICENSE loom a 1 2026-12-31 2 share=uh:2;issued=1-jan-2026 replace": 2,
	"License file follows:;;ISV loom;FEATURE loom a 1 permanent 1;FEATURE loom a 2 permanent 2":       3,
}

func TestLicenseFiles(t *testing.T) {
	for text, want := range licenseFiles {
		log := mustRead(t, strings.ReplaceAll(text, ";", "\r\n"), flex("9:00:00 ann"))
		got := log.Licenses(written)[0]
		if got.LowerCase() != (Feature{"loom", "a"}) || got.Seats != want ||
			log.Unreadable.Lines > 0 || log.Lines != 1 {
			t.Errorf("%s: got %+v, want %d seats; %v", text, got, want, log.Unreadable)
		}
	}
}

func FuzzLicenseFile(f *testing.F) {
	for text := range licenseFiles {
		f.Add(strings.ReplaceAll(text, ";", "\n") + "\nPACKAGE a loom COMPONENTS=\"b c:1:2\" OPTIONS=SUITE")
	}
	f.Fuzz(func(t *testing.T, text string) {
		once, err := readAll(text, flex("9:00:00 ann"))
		if err != nil {
			return
		}
		twice := mustRead(t, text, text, flex("9:00:00 ann")).Licenses(written)
		for i, x := range once.Licenses(written) {
			if x.Seats > maxSeats || x.Seats != twice[i].Seats || x.Name != toPrintable(x.Name) {
				t.Fatalf("%+v, and %+v from two copies", x, twice[i])
			}
		}
	})
}
