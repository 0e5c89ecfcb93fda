package command

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// FieldFlags returns the flags that set the fields of an API object, and appends the flags in more.
func FieldFlags(fields noun.Fields, more ...cli.Flag) (flags []cli.Flag) {
	for _, f := range fields {
		flags = append(flags, FieldFlag(f, "")...)
	}
	return append(flags, more...)
}

// FieldFlag returns the flag of a field, or nil if it has none. topic is the help topic that lists the flag, or "".
// f.Flag is the help text of the flag.
func FieldFlag(f noun.Field, topic string) []cli.Flag {
	switch {
	case f.Flag == "":
		return nil
	case f.Kind == noun.KindBool:
		return []cli.Flag{&cli.BoolFlag{Name: FieldFlagName(&f), Usage: f.Flag, Category: topic}}
	}
	return []cli.Flag{&cli.StringFlag{Name: FieldFlagName(&f), Usage: f.Flag, Category: topic}}
}

// FieldFlagName is the name of a field's flag.
func FieldFlagName(f *noun.Field) string { return strings.ReplaceAll(f.Name, "_", "-") }

// ReadFields puts the values of FieldFlags into a struct of package apiv1.
func (s *Session) ReadFields(fields noun.Fields, into any) error {
	for _, f := range fields {
		switch flag := FieldFlagName(&f); {
		case f.Flag == "" || !s.IsSet(flag):
			// The field keeps its value.
		case f.Kind == noun.KindBool:
			f.Set(into, s.Bool(flag))
		default:
			value, err := f.Parse("--"+flag, s.String(flag))
			if err != nil {
				return s.Usagef("%v", err)
			}
			f.Set(into, value)
		}
	}
	return nil
}

// TimeFlag parses a flag as a time. If endOfDay is true, a plain date means the end of that day.
func (s *Session) TimeFlag(flag string, endOfDay bool) (time.Time, error) {
	at, err := humanize.ParseTime(s.String(flag), endOfDay)
	if err != nil {
		return at, s.Usagef("--%s: %v", flag, err)
	}
	return at, nil
}

// Period reads --from and --to. Each is zero without its flag.
func (s *Session) Period() (from, to time.Time, err error) {
	const startOfDay, endOfDay = false, true
	if s.IsSet("from") {
		if from, err = s.TimeFlag("from", startOfDay); err != nil {
			return from, to, err
		}
	}
	if s.IsSet("to") {
		if to, err = s.TimeFlag("to", endOfDay); err != nil {
			return from, to, err
		}
		if !from.Before(to) {
			return from, to, s.Usagef("--from must be before --to")
		}
	}
	return from, to, nil
}

// FeaturesFlag returns --features, which selects features of a FlexNet or RLM server.
func FeaturesFlag() cli.Flag {
	return &cli.StringFlag{Name: "features", Usage: "only the features that match `PATTERNS`, such as 'solver,mesh_*'"}
}

// Features returns the patterns given with --features.
func (s *Session) Features() ([]string, error) {
	patterns, err := s.ListFlag("features")
	if err != nil {
		return nil, err
	}
	for _, pattern := range patterns {
		if _, err := path.Match(pattern, ""); err != nil { // only checks the pattern's syntax
			return nil, s.Usagef("--features: %.80q is not a name or a pattern such as mesh_*", pattern)
		}
	}
	return patterns, nil
}

// LongestDuration bounds the durations that have no limit of their own.
const LongestDuration = 100 * 365 * 24 * time.Hour

// Duration parses a flag as a duration within bounds. It returns fallback if the flag is not set.
func (s *Session) Duration(flag string, fallback, minimum, maximum time.Duration) (time.Duration, error) {
	if !s.IsSet(flag) {
		return fallback, nil
	}
	d, err := noun.ParseDuration(s.String(flag), minimum, maximum)
	if err != nil {
		return 0, s.Usagef("--%s: %v", flag, err)
	}
	return d, nil
}

// ScaledFlag reads a duration as a whole number of the unit that scale gives, which is seconds or days. The user may
// write a plain number or add a unit. It returns 0 if the flag is not set.
func (s *Session) ScaledFlag(flag string, scale noun.Scale, minimum, maximum uint32) (uint32, error) {
	if !s.IsSet(flag) {
		return 0, nil
	}
	n, err := scale.Parse(s.String(flag), uint64(minimum), uint64(maximum))
	if err != nil {
		return 0, s.Usagef("--%s: %v", flag, err)
	}
	return uint32(n), nil //nolint:gosec // G115: it is within its bounds
}

// SplitItems splits the values of a flag at commas, except for those that separate thousands, as in cad=1,000.
func SplitItems(values []string) (list []string) {
	for _, value := range values {
		for i, part := range strings.Split(value, ",") {
			last := len(list) - 1
			if i > 0 && continuesNumber(list[last], part) {
				list[last] += "," + part
			} else {
				list = append(list, part)
			}
		}
	}
	return list
}

// continuesNumber reports whether part is the next three digits of the count in an item such as cad=1.
func continuesNumber(item, part string) bool {
	_, count, hasCount := strings.Cut(item, "=")
	return hasCount && isDigitGroup(part) && humanize.IsDigits(humanize.StripSeparators(count+","+part))
}

// isDigitGroup reports whether text is three digits, as after a thousands separator.
func isDigitGroup(text string) bool { return len(text) == 3 && humanize.IsDigits(text) }

// IsNodeID reports whether a text can be the id of a node.
func IsNodeID(id string) bool {
	const maxLength = 63
	if id == "" || len(id) > maxLength || id[0] == '-' {
		return false
	}
	isForbidden := func(r rune) bool { return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789-", r) }
	return !strings.ContainsFunc(id, isForbidden)
}

// ListFlag parses a comma-separated flag. Empty and duplicate items are errors.
func (s *Session) ListFlag(flag string) ([]string, error) {
	if !s.IsSet(flag) {
		return nil, nil
	}
	var items []string
	for _, item := range strings.Split(s.String(flag), ",") {
		item = strings.TrimSpace(item)
		switch {
		case item == "":
			return nil, s.Usagef("--%s: an item is empty", flag)
		case slices.Contains(items, item):
			return nil, s.Usagef("--%s: %.80q is given twice", flag, item)
		}
		items = append(items, item)
	}
	return items, nil
}

// Confirm confirms a change in one line, such as "Created pool cad.", or says what a dry run would do.
// verb is in the present tense.
func (p *Page) Confirm(verb, format string, args ...any) {
	p.Line("%s %s.", p.conjugate(verb), Sanitise(fmt.Sprintf(format, args...)))
}

// conjugate turns "create" into "Created", or into "Would create" for a dry run.
func (p *Page) conjugate(verb string) string {
	if p.DryRun {
		return "Would " + verb
	}
	if verb == "withdraw" {
		return "Withdrew"
	}
	return strings.ToUpper(verb[:1]) + strings.TrimSuffix(verb[1:], "e") + "ed"
}

// ConfirmUpdate confirms an update with the old and the new values.
func (p *Page) ConfirmUpdate(subject string, changes []noun.Change) {
	subject = Sanitise(subject)
	switch len(changes) {
	case 0:
		p.Line("%s is unchanged.", strings.ToUpper(subject[:1])+subject[1:])
	case 1:
		p.Line("%s %s: %s", p.conjugate("update"), subject, Sanitise(changes[0].String()))
	default:
		p.Line("%s %s:", p.conjugate("update"), subject)
		for _, c := range changes {
			p.Line("  %s", Sanitise(c.String()))
		}
	}
}

// NoteChanges lists an update's changes on standard error, because scripts parse the detailed form on standard output.
// It does nothing if the output is brief (a confirmation for people), which already lists the changes.
func (s *Session) NoteChanges(changes []noun.Change) {
	if s.Brief() {
		return
	}
	for _, c := range changes {
		s.Note("%s", c)
	}
}

// ReadBeforeUpdate reads an object before an update, so that brief output can show what changed. For other forms of
// output it sends no request, and returns the zero value.
func ReadBeforeUpdate[T any](s *Session, read func(*client.Client) (*client.Answer[T], error)) (before T, err error) {
	if !s.Brief() {
		return before, nil
	}
	a, err := Read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[T], error) { return read(c) })
	if err != nil {
		return before, err
	}
	return a.Value, nil
}

// BriefOrDetailed returns a print function that calls confirm on a brief page, and details on any other.
func BriefOrDetailed[T any](confirm, details func(*Page, T)) func(*Page, T) {
	return func(p *Page, x T) {
		if p.Brief {
			confirm(p, x)
		} else {
			details(p, x)
		}
	}
}

// ReplaceFlags adds WriteFlags and --if-revision, for commands that replace an object. The revision keeps two users
// from overwriting each other's changes (rule E4).
func ReplaceFlags(more ...cli.Flag) []cli.Flag {
	return WriteFlags(append(more, &cli.StringFlag{
		Name:     "if-revision",
		Category: SharedFlags,
		Usage: "change the object only if it still has revision `N`, " +
			"which its show or list command prints with -o json",
	})...)
}

// Revision reads --if-revision. It returns 0 if the flag is not set.
func (s *Session) Revision() (uint64, error) {
	if !s.IsSet("if-revision") {
		return 0, nil
	}
	revision, err := humanize.ParseUint(s.String("if-revision"), 1, humanize.MaxSafeInteger)
	if err != nil {
		return 0, s.Usagef("--if-revision: %v", err)
	}
	return revision, nil
}

// SendIfUnchanged sends a write that fails if its object no longer has the revision that the command has
// read. --if-revision overrides that revision.
func SendIfUnchanged[T any](
	ctx context.Context, s *Session, revision uint64, send func(context.Context) (T, error),
) (T, error) {
	if s.IsSet("if-revision") {
		return send(ctx) // the context of a write already carries the flag's revision
	}
	answer, err := send(client.WithRevision(ctx, revision))
	if client.CodeOf(err) == apiv1.CodeOutcomeUnknown && revision != 0 {
		// A repeated request must be the same, although the object may have a new revision by then.
		err = RetryFlagsError{Err: err, Flags: "--if-revision " + humanize.FormatUint(revision)}
	}
	return answer, err
}
