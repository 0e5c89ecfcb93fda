package flexnet

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

// flexnet is one reading of a FlexNet options file.
type flexnet struct {
	domain string
	// texts are the options' own, by line.
	texts map[int]string
	// groups are names of users, by the names of GROUP; likeGroup has those names in lower case.
	groups    map[string]*flexnetGroup
	likeGroup map[string]string
	// features are what options are about, by the names of products; all is about each of them.
	features map[string]*flexnetFeature
	all      flexnetFeature
	products flexnetProducts
	// qualifiers say of which licenses of a feature the file speaks; "" is all of them.
	qualifiers map[string]map[string]bool
	// spelled has each user as the file first spells him.
	spelled      map[string]string
	foldsInGroup bool
	// nameless is a user for whom a domain is wanted.
	nameless string
	// needless are lines that need no equivalent; windows is the first name that lost its Windows domain.
	needless []string
	windows  string
	faults   []fileFault
}

// flexnetFeature is what a file says of one feature.
type flexnetFeature struct {
	include, exclude flexnetUsers
	reserve, most    []flexnetShare
	// reserved has the line of each reservation, by its name.
	reserved map[string]int
	// Each is said once.
	linger, borrowHours, lowWater flexnetNumber
	// partly: the file speaks of some of its licenses.
	partly bool
}

// flexnetShare is a number of seats for some users.
type flexnetShare struct {
	flexnetUsers
	name  string
	seats uint64
}

// flexnetNumber is a number that line says; 0 if none does.
type flexnetNumber struct {
	n    uint64
	line int
}

// flexnetGroups are keywords that say nothing until what they define is used.
var flexnetGroups = []string{"GROUP", "USER_GROUP", "HOST_GROUP", "GROUPCASEINSENSITIVE"}

// flexnetNoise are keywords about FlexNet's server itself.
var flexnetNoise = []string{"AUTO_ROLLOVER", "AUTOMATIC_REREAD", "DAEMON_SELECT_TIMEOUT", "DEBUGLOG", "FQDN_MATCHING", "MAX_CONNECTIONS", "NOLOG", "REPORTLOG"}

// flexnetLost are keywords that have no equivalent, and why.
var flexnetLost = map[string]string{
	"EXCLUDE_BORROW": "in licet, everybody who may use a product may also borrow it, within max_checkout_days",
	"INCLUDE_BORROW": "in licet, everybody who may use a product may also borrow it, within max_checkout_days",
	"MAX_OVERDRAFT":  "only the contract allows overdraft, and the vendor signs it",
}

// flexnetKeywords are those that are translated, with what follows them.
var flexnetKeywords = map[string]struct {
	form string
	take func(*flexnet, flexnetLine)
}{
	"RESERVE":          {"RESERVE NUMBER FEATURE TYPE NAME", (*flexnet).takeShare},
	"MAX":              {"MAX NUMBER FEATURE TYPE NAME", (*flexnet).takeShare},
	"INCLUDE":          {"INCLUDE FEATURE TYPE NAME", (*flexnet).takeAccess},
	"EXCLUDE":          {"EXCLUDE FEATURE TYPE NAME", (*flexnet).takeAccess},
	"INCLUDEALL":       {"INCLUDEALL TYPE NAME", (*flexnet).takeAccess},
	"EXCLUDEALL":       {"EXCLUDEALL TYPE NAME", (*flexnet).takeAccess},
	"TIMEOUT":          {"TIMEOUT FEATURE SECONDS", (*flexnet).takeTimeout},
	"TIMEOUTALL":       {"TIMEOUTALL SECONDS", (*flexnet).takeTimeout},
	"LINGER":           {"LINGER FEATURE SECONDS", (*flexnet).takeNumber},
	"MAX_BORROW_HOURS": {"MAX_BORROW_HOURS FEATURE HOURS", (*flexnet).takeNumber},
	"BORROW_LOWWATER":  {"BORROW_LOWWATER FEATURE NUMBER", (*flexnet).takeNumber},
}

// readFlexnet reads all options for a pool whose file has some products already. What it can't make sense of is among the faults.
func readFlexnet(text, domain string, base *apiv1.PoolDefinition) *flexnet {
	f := &flexnet{
		domain: domain, texts: map[int]string{}, groups: map[string]*flexnetGroup{}, likeGroup: map[string]string{}, features: map[string]*flexnetFeature{},
		products: newFlexnetProducts(base), qualifiers: map[string]map[string]bool{}, spelled: map[string]string{},
	}
	lines := f.lines(text)
	// Groups may stand after their use, and what is said of a feature depends on all that is.
	for _, l := range lines {
		f.texts[l.number] = strings.Join(l.words, " ")
		f.takeGroup(l)
		f.noteFeature(l)
	}
	for _, l := range lines {
		f.take(l)
	}
	return f
}

func (f *flexnet) take(l flexnetLine) {
	keyword := l.keyword()
	k, known := flexnetKeywords[keyword]
	switch {
	case slices.Contains(flexnetGroups, keyword):
	case slices.Contains(flexnetNoise, keyword):
		f.needless = append(f.needless, fmt.Sprintf("%s (line %d)", keyword, l.number))
	case strings.HasSuffix(keyword, "_ENTITLEMENT"), strings.HasPrefix(keyword, "ACTIVATION_"):
		f.fault(l.number, "%s: licet has no trusted storage; users borrow seats instead", keyword)
	case flexnetLost[keyword] != "":
		f.fault(l.number, "%s: %s", keyword, flexnetLost[keyword])
	case !known:
		f.fault(l.number, "FlexNet options files have no keyword %.40q", l.words[0])
	case len(l.words) != len(strings.Fields(k.form)):
		f.fault(l.number, "the line has %d words, and this option needs %d: %s", len(l.words), len(strings.Fields(k.form)), k.form)
		// Some are let in, and so not all.
		if keyword == "INCLUDEALL" {
			f.all.include.lines = append(f.all.include.lines, l.number)
		} else if keyword == "INCLUDE" && len(l.words) > 1 {
			x, _ := f.feature(l, l.words[1])
			x.include.lines = append(x.include.lines, l.number)
		}
	default:
		k.take(f, l)
	}
}

func (f *flexnet) fault(line int, format string, args ...any) {
	f.faults = append(f.faults, fileFault{line, fmt.Sprintf(format, args...)})
}

// takeAccess takes INCLUDE, EXCLUDE, and both for all features.
func (f *flexnet) takeAccess(l flexnetLine) {
	x, whole := &f.all, true
	if len(l.words) == 4 {
		x, whole = f.feature(l, l.words[1])
	}
	list := &x.exclude
	if strings.HasPrefix(l.keyword(), "INCLUDE") {
		list = &x.include
	}
	list.lines = append(list.lines, l.number)
	if whole {
		rest := l.words[len(l.words)-2:]
		list.add(f.users(l.number, rest[0], rest[1]))
	}
}

// takeShare takes RESERVE and MAX.
func (f *flexnet) takeShare(l flexnetLine) {
	limits := l.keyword() == "MAX"
	least := uint64(1)
	if limits {
		least = 0
	}
	seats, err := noun.Whole(l.words[1], least, signed.MaxQuantity)
	if err != nil {
		f.fault(l.number, "%v", err)
		return
	}
	x, whole := f.feature(l, l.words[2])
	if !whole {
		return
	}
	share := flexnetShare{flexnetUsers{lines: []int{l.number}}, l.words[4], seats}
	share.add(f.users(l.number, l.words[3], l.words[4]))
	switch {
	case len(share.emails) == 0:
		return
	case limits && seats == 0:
		x.exclude.lines = append(x.exclude.lines, l.number)
		x.exclude.add(share.emails)
		return
	case limits:
		x.most = append(x.most, share)
		return
	}
	if _, share.name = splitWindows(share.name); signed.CheckName("reservation", share.name) != nil {
		share.name = fmt.Sprint("line-", l.number)
	}
	if line := x.reserved[share.name]; line != 0 {
		f.fault(l.number, "line %d already reserves seats for %s; if you want both, add the seats up", line, share.name)
		return
	}
	x.reserved[share.name] = l.number
	x.reserve = append(x.reserve, share)
}

// takeTimeout lists what ends the sessions of idle people. A pool's TTL is no such thing: it is for how long a program that is gone keeps its seat.
func (f *flexnet) takeTimeout(l flexnetLine) {
	if len(l.words) == 3 {
		f.feature(l, l.words[1])
	}
	f.fault(l.number, "%s: licet does not take seats from idle users; the application can return them", l.keyword())
}

// takeNumber takes what is one number of a feature. The last one holds.
func (f *flexnet) takeNumber(l flexnetLine) {
	n, err := noun.Whole(l.words[2], 0, signed.MaxQuantity)
	if err != nil {
		f.fault(l.number, "%v", err)
		return
	}
	x, whole := f.feature(l, l.words[1])
	if !whole {
		return
	}
	number := map[string]*flexnetNumber{"LINGER": &x.linger, "MAX_BORROW_HOURS": &x.borrowHours, "BORROW_LOWWATER": &x.lowWater}[l.keyword()]
	if number.line != 0 {
		f.fault(number.line, "line %d sets the same option again, and that value counts", l.number)
	}
	*number = flexnetNumber{n, l.number}
}

// fileFault is a line that has no equivalent, and why.
type fileFault struct {
	line int
	text string
}
