package humanize

import (
	"strings"
	"testing"
)

func TestParseUint(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]uint64{
		"0": 0, "7": 7, "1000": 1000, "1,000": 1000, "1.000": 1000, "1 000": 1000, "1'000": 1000, "1’000": 1000,
		"1\u00a0000": 1000, "1\u202f000": 1000,
		"12,345": 12345, "1,000,000": 1000000, "1.000.000": 1000000,
	} {
		if n, err := ParseUint(typed, 0, MaxSafeInteger); err != nil || n != want {
			t.Errorf("parsing %q gave %d, %v; want %d", typed, n, err, want)
		}
	}
	for _, typed := range []string{
		"", "-1", "+1", "01", "1.5", "1,00", "1000,000", "0,500", "1,000.000", "1,000.5", ",000", "1,,000", "1, 000",
		"1e3", "١٠٠",
	} {
		if n, err := ParseUint(typed, 0, MaxSafeInteger); err == nil || !strings.Contains(err.Error(), typed) {
			t.Errorf("parsing %q gave %d, %v; want an error that quotes the input", typed, n, err)
		}
	}
}
