package threshold

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestManualAndAlertsHaveTheSameThresholds(t *testing.T) {
	days := CertificateWarning.Hours() / 24
	for file, passages := range map[string][]string{
		"docs/monitoring.md": {
			fmt.Sprintf("writes of %v seconds or more add up to %v seconds", SlowWrite.Seconds(), Tolerance.Seconds()),
			fmt.Sprintf("one write takes %v seconds", StuckWrite.Seconds()),
			fmt.Sprintf("waits of %v seconds or more add up to %v seconds", SlowWakeUp.Seconds(), Tolerance.Seconds()),
			fmt.Sprintf("finishes none for %v seconds", Stall.Seconds()),
			fmt.Sprintf("No message for %v seconds", Silence.Seconds()),
			fmt.Sprintf("takes more than %d ms", WarnFlush.Milliseconds()),
			fmt.Sprintf("More than %d entries", LagEntries),
			fmt.Sprintf("Less than %d GiB or %v %%", WarnFreeBytes>>30, WarnFreeShare*100),
			fmt.Sprintf("Below %d MiB", MinFreeBytes>>20),
			fmt.Sprintf("1/%d of `limits.max_clock_skew`", SkewDivisor),
			fmt.Sprintf("Less than %v days", days),
		},
		"docs/reference/limits.md": {fmt.Sprintf("the leader steps down | %d MiB", MinFreeBytes>>20)},
		"cmd/licet/online/health/doctor.go": {
			fmt.Sprintf("fails below %d MiB of free space; warns below %d GiB or %v %%",
				MinFreeBytes>>20, WarnFreeBytes>>30, WarnFreeShare*100),
			fmt.Sprintf("above %d ms", WarnFlush.Milliseconds()),
			fmt.Sprintf("more than %d ms", FailFlush.Milliseconds()),
		},
		"deploy/prometheus/alerts.yaml": {
			fmt.Sprintf("licet_apply_lag_entries > %d\n", LagEntries),
			fmt.Sprintf("licet_peer_lag_entries > %d\n", LagEntries),
			fmt.Sprintf("licet_disk_size_bytes < %v or licet_disk_free_bytes < %d\n", WarnFreeShare, WarnFreeBytes),
			fmt.Sprintf("licet_clock_limit_seconds / %d)", SkewDivisor),
			fmt.Sprintf("licet_certificate_expiry_timestamp_seconds - time() < %v * 86400", days),
		},
	} {
		text, err := os.ReadFile("../../" + file)
		if err != nil {
			t.Fatal(err)
		}
		for _, passage := range passages {
			if !strings.Contains(string(text), passage) {
				t.Errorf("%s doesn't say %q", file, passage)
			}
		}
	}
}
