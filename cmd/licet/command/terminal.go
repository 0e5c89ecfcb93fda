package command

import (
	"cmp"
	"io"
	"math"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/licet/licet/cmd/licet/command/layout"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/lazy"
)

// forceVariable makes licet print into a pipe as it would on a terminal. Its value can be the number of columns.
const forceVariable = "LICET_FORCE_TTY"

// The width of a terminal that doesn't report one, and the smallest width that licet lays out.
const (
	defaultWidth = 80
	minWidth     = 20
)

// screen describes the terminal at which a person reads an output. A nil screen stands for a pipe or a file.
type screen struct {
	// file is asked for its width each time, because the window may be resized during --watch. It may be nil.
	file        *os.File
	forcedWidth int
	zone        *time.Location
	utf8        bool
	coloured    bool
}

// screenFor returns the screen that w writes to, or nil.
func (s Streams) screenFor(w io.Writer) *screen {
	forced := s.Getenv(forceVariable)
	if !isTerminal(w) && (forced == "" || forced == "0") {
		return nil
	}

	x := &screen{zone: humanize.UserZone(s.Getenv("TZ")), coloured: s.usesColour(w)}
	x.file, _ = w.(*os.File)
	x.forcedWidth, _ = strconv.Atoi(forced) // any other value leaves the width to the terminal
	locale := strings.ToUpper(cmp.Or(s.Getenv("LC_ALL"), s.Getenv("LC_CTYPE"), s.Getenv("LANG")))
	x.utf8 = runtime.GOOS == "windows" || strings.Contains(strings.ReplaceAll(locale, "-", ""), "UTF8")
	return x
}

func (x *screen) width() int {
	if x.forcedWidth >= minWidth {
		return x.forcedWidth
	}
	if columns, _, err := term.GetSize(int(x.file.Fd())); err == nil && columns > 0 {
		return max(columns, minWidth)
	}
	return defaultWidth
}

// typesetter writes the values of one output for a screen. It states each time zone once.
type typesetter struct {
	*screen
	columns int
	now     time.Time
	// zones has the abbreviations of the times that were shown, and stated those that the output has named.
	zones, stated []string
	// quoting is set for a message about input, whose values and examples must stay as they are typed.
	quoting bool
}

func (x *screen) newTypesetter() *typesetter {
	if x == nil {
		return nil
	}
	return &typesetter{screen: x, columns: x.width(), now: time.Now()}
}

// clock writes a local time without its zone, which the page's footer gives.
func (t *typesetter) clock(at time.Time) string {
	if !at.Before(signed.Never) {
		return humanize.Never
	}
	if zone := t.zoneAt(at); !slices.Contains(t.zones, zone) {
		t.zones = append(t.zones, zone)
	}
	return at.In(t.zone).Format(humanize.TimeLayout)
}

// clockInSentence is clock with the zone, unless the output has named that already.
func (t *typesetter) clockInSentence(at time.Time) string {
	text, zone := t.clock(at), t.zoneAt(at)
	if text == humanize.Never || slices.Contains(t.stated, zone) {
		return text
	}
	t.stated = append(t.stated, zone)
	return text + " " + zone
}

func (t *typesetter) zoneAt(at time.Time) string { return humanize.ZoneAbbreviation(at.In(t.zone)) }

// zoneNote names the zones that no sentence has named, or returns "".
func (t *typesetter) zoneNote() string {
	if !slices.ContainsFunc(t.zones, func(zone string) bool { return !slices.Contains(t.stated, zone) }) {
		return ""
	}
	t.stated = t.zones
	return "Times are in " + strings.Join(slices.Sorted(slices.Values(t.zones)), " and ") + "."
}

// relative writes a time within a day of the present as "5 min ago" or "in 5 min". It returns "" for any other value.
func (t *typesetter) relative(value any) string {
	const day = 24 * time.Hour
	at, isTime := value.(time.Time)
	switch ahead := at.Sub(t.now); {
	case !isTime || ahead.Abs() >= day:
		return ""
	case ahead.Abs() < time.Second:
		return "just now"
	case ahead > 0:
		return "in " + noun.Reader{}.Format(ahead)
	default:
		return noun.Reader{}.Format(-ahead) + " ago"
	}
}

// format writes a cell. A recent time is relative in a list, and has both forms among the details of one object.
func (t *typesetter) format(value any, inDetails bool) string {
	if since, ok := value.(noun.Since); ok {
		value = time.Time(since)
	}
	reader := noun.Reader{Zone: t.zone, Now: t.now, FormatTime: t.clock}
	switch recent := t.relative(value); {
	case recent == "":
		return t.plain(Sanitise(reader.Format(value)))
	case inDetails:
		return reader.Format(value) + " (" + recent + ")"
	default:
		return recent
	}
}

// typography replaces the characters beyond ASCII that licet's own sentences have.
var typography = strings.NewReplacer("→", "->", "“", `"`, "”", `"`, "…", "...", " · ", "; ")

func (t *typesetter) plain(text string) string {
	if t.utf8 {
		return text
	}
	return typography.Replace(text)
}

// sentence rewrites the values in a line of sanitised text. A nil typesetter leaves the text as it is.
func (t *typesetter) sentence(text string) string {
	if t == nil {
		return text
	}
	if t.quoting {
		return t.plain(text)
	}
	return t.plain(t.inSentence().Rewrite(text))
}

func (t *typesetter) inSentence() noun.Reader {
	return noun.Reader{Zone: t.zone, Now: t.now, FormatTime: t.clockInSentence}
}

// labelled returns a sentence after a label such as "note: ", wrapped below its first word. paint may be empty.
func (t *typesetter) labelled(label, paint, text string) string {
	if t == nil {
		return label + text
	}
	word, _, _ := strings.Cut(label, " ")
	return t.painter(paint)(word) + label[len(word):] + layout.Hang(t.sentence(text), len(label), t.columns)
}

// copied matches a line that somebody may copy, such as a command or a key, or that is aligned with others.
var copied = lazy.Regexp(`^(licet|sudo|export|curl) |\S{40}|\S  `)

// line rewrites a line, and wraps it unless that would break it.
func (t *typesetter) line(text string) string {
	body := strings.TrimLeft(text, " ")
	if !strings.HasSuffix(body, ".") && (copied().MatchString(body) || hasBareCommand(body)) {
		return t.sentence(text)
	}
	body = strings.TrimPrefix(strings.TrimPrefix(body, "- "), "next: ")
	return t.labelled(strings.TrimSuffix(text, body), "", body)
}

func hasBareCommand(text string) bool {
	return strings.Contains(text, " --") && !strings.Contains(text, "`")
}

// ANSI colour sequences. Red marks a problem, and yellow an unusual state that may be intended.
const (
	plainColour = "\x1b[0m"
	faint       = "\x1b[2m"
	red         = "\x1b[31m"
	green       = "\x1b[32m"
	yellow      = "\x1b[33m"
)

var (
	colours      = []string{plainColour, faint, red, green, yellow}
	levelColours = map[string]string{"ok": green, "warn": yellow, "fail": red}
)

// painter returns a function that colours a text, if the screen has colours and colour isn't empty.
func (x *screen) painter(colour string) func(string) string {
	return func(text string) string {
		if !x.coloured || colour == "" || text == "" {
			return text
		}
		return colour + text + plainColour
	}
}

// usesColour reports whether w is a terminal and the user has not turned colours off (no-color.org).
func (s Streams) usesColour(w io.Writer) bool {
	return s.Terminal(w) != nil && s.Getenv("NO_COLOR") == ""
}

// Terminal returns the terminal that w writes to. It returns nil if w is not a terminal, or if the terminal can't
// move its cursor.
func (s Streams) Terminal(w io.Writer) *os.File {
	file, ok := w.(*os.File)
	if !ok || s.Getenv("TERM") == "dumb" || !term.IsTerminal(int(file.Fd())) || !s.acceptsEscapes(file) {
		return nil
	}
	return file
}

// TerminalHeight returns the number of rows of the terminal, or math.MaxInt without a terminal.
func (s Streams) TerminalHeight() int {
	if file := s.Terminal(s.Out); file != nil {
		if _, rows, err := term.GetSize(int(file.Fd())); err == nil && rows > 0 {
			return rows
		}
	}
	return math.MaxInt
}

func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
