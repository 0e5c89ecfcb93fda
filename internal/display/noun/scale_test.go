package noun

import (
	"testing"
	"time"
)

func TestScalesReadUnits(t *testing.T) {
	for _, c := range []struct {
		field, typed string
		want         uint64
	}{
		{"ride_out", "14400", 14400},
		{"ride_out", "14,400", 14400},
		{"ride_out", "4h", 14400},
		{"ride_out", "4 hours", 14400},
		{"ride_out", "1h30m", 5400},
		{"ride_out", "1.5h", 5400},
		{"ride_out", "10 Min", 600},
		{"ride_out", "5 mins", 300},
		{"ride_out", "2d", 172800},
		{"ride_out", "0", 0},
		{"usage_hours", "31d", 744},
		{"retention_days", "2y", 730},
		{"retention_days", "never", 1 << 30},
		{"request_bytes", "64MB", 64 << 20},
	} {
		scale := Scales[c.field]
		got, err := scale.Parse(c.typed, 0, 1<<30)
		if err != nil || got != c.want {
			t.Errorf("%s: %q is %d, %v; want %d", c.field, c.typed, got, err, c.want)
		}
		spelled := scale.Format(c.want, 1<<30)
		if again, err := scale.Parse(spelled, 0, 1<<30); err != nil || again != c.want {
			t.Errorf("%s: %d is spelled %q, which is %d, %v", c.field, c.want, spelled, again, err)
		}
	}
	for _, c := range [][2]string{
		{"ride_out", ""},
		{"ride_out", "h"},
		{"ride_out", "-4h"},
		{"ride_out", "500ms"},
		{"ride_out", "never"},
		{"ride_out", "3 months"},
		{"ride_out", "99999999999999999y"},
		{"ride_out", "40y"},
		{"usage_hours", "90m"},
		{"request_bytes", "4h"},
	} {
		if got, err := Scales[c[0]].Parse(c[1], 0, 1<<30); err == nil {
			t.Errorf("%s: %q is taken as %d", c[0], c[1], got)
		}
	}
}

func TestDuration(t *testing.T) {
	for typed, want := range map[string]time.Duration{
		"30": 30 * time.Second, "500ms": 500 * time.Millisecond, "2d": 48 * time.Hour, "0": 0, "-1s": 0, "8d": 0, "soon": 0,
	} {
		got, err := ParseDuration(typed, 1, 7*24*time.Hour)
		if got != want || (err == nil) != (want != 0) {
			t.Errorf("parsing %q gave %s, %v; want %s, where 0s means an error", typed, got, err, want)
		}
	}
}
