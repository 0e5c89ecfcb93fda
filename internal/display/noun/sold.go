package noun

import (
	"strings"

	"github.com/licet/licet/internal/humanize"
)

// A contract or a pool has the field SoldTo if the reader is its vendor. Texts then name the customer, since the ids of
// a sale mean nothing to anybody, and they don't send the reader to the vendor.

// WithCustomer follows a title such as "Pool cad-1a2b3c" with the customer that it was sold to, if any.
func WithCustomer(title, soldTo string) string { return humanize.JoinNonEmpty(" of ", title, soldTo) }

// About begins a warning with the customer that it was sold to, if any.
func (w Warning) About(soldTo string) Warning {
	if soldTo != "" {
		// Backticks would let a buyer's name pass for a command.
		w.What = "customer " + strings.ReplaceAll(soldTo, "`", "'") + ": " + w.What
	}
	return w
}

// VendorStep begins a sentence with a step that only the vendor can take, such as "sign it again".
func VendorStep(soldTo, step string) string {
	if soldTo == "" {
		return "Ask the vendor to " + step
	}
	return strings.ToUpper(step[:1]) + step[1:]
}

// WithoutBar is a cell for seats that were sold. A full bar would be an alarm, although a buyer uses what they buy.
func (u Usage) WithoutBar() Code { return Code{FormatValue(u), Reader{}.Format(u)} }

// UsageOf is a cell for the use of some seats, which may have been sold.
func UsageOf(used, size uint64, soldTo string) any {
	if soldTo != "" {
		return Usage{used, size}.WithoutBar()
	}
	return Usage{used, size}
}
