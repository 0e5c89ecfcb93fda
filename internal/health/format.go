package health

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// FormatBytes returns a size such as "1.5 GiB".
func FormatBytes(bytes uint64) string {
	units := []struct {
		size uint64
		name string
	}{{1 << 40, "TiB"}, {1 << 30, "GiB"}, {1 << 20, "MiB"}, {1 << 10, "KiB"}}
	for _, unit := range units {
		if bytes >= unit.size {
			return fmt.Sprintf("%.1f %s", float64(bytes)/float64(unit.size), unit.name)
		}
	}
	return fmt.Sprintf("%d B", bytes)
}

// FormatFreeShare returns the free part of a disk, such as "12 %", or "" if its size is unknown.
func FormatFreeShare(disk *apiv1.DiskSpace) string {
	if disk.SizeBytes == 0 {
		return ""
	}
	return fmt.Sprintf("%.0f %%", math.Floor(100*float64(disk.FreeBytes)/float64(disk.SizeBytes)))
}

// FormatExpiry returns a phrase such as "expires in 3 days" or "expired 2 hours ago".
func FormatExpiry(expiry time.Time) string {
	left := time.Until(expiry)
	if left > 0 {
		return "expires in " + humanize.FormatDuration(left)
	}
	return "expired " + humanize.FormatDuration(-left) + " ago"
}

// ShortDigest abbreviates the digest of a node's state.
func ShortDigest(digest string) string {
	const digits = 12
	return digest[:min(digits, len(digest))]
}

// quoteForShell returns a text as one word of a command line.
func quoteForShell(text string) string {
	if strings.ContainsAny(text, " '\"\\$`!*?&|;<>()[]{}~#") {
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}
	return text
}
