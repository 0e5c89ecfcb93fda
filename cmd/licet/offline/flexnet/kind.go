package flexnet

import (
	"fmt"
	"slices"

	"github.com/licet/licet/internal/humanize"
)

// The words that begin the lines of files which people mistake for an options file.
var (
	licenseKeywords = []string{
		"SERVER",
		"VENDOR",
		"DAEMON",
		"USE_SERVER",
		"FEATURE",
		"INCREMENT",
		"PACKAGE",
		"UPGRADE",
	}
	rlmLicenseKeywords = []string{"HOST", "ISV", "LICENSE"}
	rlmKeywords        = []string{
		"CLIENT_CACHE", "EXCLUDE_ROAM", "EXCLUDEALL_ROAM", "EXEMPT_MAX", "EXEMPTALL_MAX", "EXPRESS",
		"INCLUDE_ROAM", "INCLUDEALL_ROAM", "INTERNET_GROUP", "MINREMOVE", "NO_OLD_RLMUTIL", "PRIORITY",
		"PURGE_REPORTLOG", "ROAM_MAX_COUNT", "ROAM_MAX_DAYS", "ROTATE", "TIMEZONE",
	}
)

// checkFileKind returns an error if the lines are from a license file or an RLM options file, instead of a FlexNet
// options file.
func checkFileKind(lines []optionLine) error {
	// count returns the number of matching lines, and the line number of the first.
	count := func(matches func(optionLine) bool) (n, first int) {
		for _, l := range slices.Backward(lines) {
			if matches(l) {
				n++
				first = l.number
			}
		}
		return n, first
	}
	beginsWith := func(keywords []string) func(optionLine) bool {
		return func(l optionLine) bool { return slices.Contains(keywords, l.keyword()) }
	}
	// A file counts as a license file if it has more license lines than options.
	optionCount, _ := count(func(l optionLine) bool { return beginsOption(l.words) })
	if n, line := count(beginsWith(rlmLicenseKeywords)); n > optionCount {
		return fmt.Errorf("line %d: this is an RLM license file, but this command reads only FlexNet options files; "+
			"in licet, seat counts come from a contract that the vendor signs", line)
	}
	if n, line := count(beginsWith(licenseKeywords)); n > optionCount {
		return fmt.Errorf("line %d: this is a FlexNet license file; pass the options file instead, "+
			"which is named on the VENDOR line or is in the same directory as VENDOR.opt", line)
	}
	// RLM has the seconds of TIMEOUT before the product.
	isRLMTimeout := func(l optionLine) bool {
		return l.keyword() == "TIMEOUT" && len(l.words) == 3 && humanize.IsDigits(l.words[1]) &&
			!humanize.IsDigits(l.words[2])
	}
	isRLMOption := func(l optionLine) bool { return beginsWith(rlmKeywords)(l) || isRLMTimeout(l) }
	if n, line := count(isRLMOption); n > 0 {
		return fmt.Errorf("line %d: this is an RLM options file, whose lines look like FlexNet's but have different "+
			"meanings; write the pool file by hand, starting from `licet pool example`", line)
	}
	return nil
}
