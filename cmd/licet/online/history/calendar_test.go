package history

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestADayIsOneRow(t *testing.T) {
	trail := officeFile(t)
	// A zone file of version 1, for ten hours behind UTC.
	file := filepath.Join(t.TempDir(), "zone")
	data := "TZif" + strings.Repeat("\x00", 32) + "\x00\x00\x00\x01\x00\x00\x00\x04\xff\xff\x73\x60\x00\x00HST\x00"
	if err := os.WriteFile(file, []byte(data), 0o600); err != nil {
		t.Fatal(err)
	}
	// rows returns the dates and the peaks of a report.
	rows := func(env []string, args string) string {
		got := run(t, env, append(strings.Fields("report usage --by day "+args), "--file", trail)...)
		row := regexp.MustCompile(`(?m)^design[ ,]+(\d+ \w+ \d+|[\d-]+)[ ,]+(\d+)`)
		return strings.Join(strings.Fields(strings.Join(row.FindAllString(got.Out, -1), " ")), " ")
	}

	// The office works from Monday 8:00 UTC, which is still Sunday ten hours to the west.
	const sunday = "--from 2026-07-12 --to 2026-07-12"
	for tz, isInUse := range map[string]bool{
		"Pacific/Honolulu": true, ":Pacific/Honolulu": true, "HST10": true, file: true, ":" + file: true,
		"America/St_Johns": false, "UTC": false,
	} {
		got := rows([]string{"LICET_FORCE_TTY=100", "TZ=" + tz}, sunday)
		peak, hasDate := strings.CutPrefix(got, "design 12 Jul 2026 ")
		if !hasDate || strings.Contains(peak, "design") || (peak != "0") != isInUse {
			t.Errorf("TZ=%s: got the rows %q, want one for Sunday, with seats in use: %t", tz, got, isInUse)
		}
	}

	west := []string{"TZ=HST10"}
	if got := rows(west, sunday+" -o csv"); got != "design,2026-07-12,0" {
		t.Errorf("a script got %q, want Sunday in UTC", got)
	}
	got := rows(west, sunday+" -o csv --zone local")
	if !regexp.MustCompile(`^design,2026-07-12,[1-9]\d*$`).MatchString(got) {
		t.Errorf("a script with --zone got %q, want the local Sunday", got)
	}
}
