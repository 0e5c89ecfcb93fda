package command

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// StringFlag returns a flag that takes a value. The word in backquotes in usage is the value's placeholder.
func StringFlag(name, usage string) cli.Flag { return &cli.StringFlag{Name: name, Usage: usage} }

// TopicFlag is StringFlag for a flag that `licet help TOPIC` explains, which keeps its command's help short.
func TopicFlag(topic, name, usage string) cli.Flag {
	return &cli.StringFlag{Name: name, Usage: usage, Category: topic}
}

// RepeatedFlag is StringFlag for a flag that may be given several times.
func RepeatedFlag(name, usage string) cli.Flag { return &cli.StringSliceFlag{Name: name, Usage: usage} }

// BoolFlag returns a flag that takes no value.
func BoolFlag(name, usage string) cli.Flag { return &cli.BoolFlag{Name: name, Usage: usage} }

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
	return []cli.Flag{TopicFlag(topic, FieldFlagName(&f), f.Flag)}
}

// FieldFlagName is the name of a field's flag.
func FieldFlagName(f *noun.Field) string { return strings.ReplaceAll(f.Name, "_", "-") }

// ReadFields puts the values of FieldFlags into a struct of package apiv1.
func (s *Session) ReadFields(fields noun.Fields, into any) error {
	for _, f := range fields {
		switch flag := FieldFlagName(&f); {
		case f.Flag == "" || !s.IsSet(flag): // the field keeps its value
		case f.Kind == noun.KindBool:
			f.Set(into, s.Bool(flag))
		case f.Kind == noun.KindTime:
			at, err := s.Expiry(flag)
			if err != nil {
				return err
			}
			f.Set(into, at)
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

// IfSet returns the value of a flag, or nil if the flag is not set. get is a method such as s.String.
func (s *Session) IfSet[T any](flag string, get func(string) T) *T {
	if !s.IsSet(flag) {
		return nil
	}
	return new(get(flag))
}

// ParseIfSet is IfSet for a method that can fail, such as s.Expiry.
func (s *Session) ParseIfSet[T any](flag string, parse func(string) (T, error)) (*T, error) {
	if !s.IsSet(flag) {
		return nil, nil
	}
	value, err := parse(flag)
	return &value, err
}

// CheckArgs turns the first of the errors that is not nil into a usage error. It returns nil if all are.
func (s *Session) CheckArgs(errs ...error) error {
	if err := cmp.Or(errs...); err != nil {
		return s.Usagef("%v", err)
	}
	return nil
}

// CheckFlag checks the value of a flag, if the flag is set, with a function such as signed.CheckName.
func (s *Session) CheckFlag(flag string, check func(label, value string) error) error {
	if !s.IsSet(flag) {
		return nil
	}
	return s.CheckArgs(check("--"+flag, s.String(flag)))
}

// CheckNotEmpty fails if one of the flags is set to "", as by an unset variable in a script.
func (s *Session) CheckNotEmpty(flags ...string) error {
	for _, flag := range flags {
		if s.IsSet(flag) && s.String(flag) == "" {
			return s.Usagef("--%s is empty", flag)
		}
	}
	return nil
}

// FirstSet returns the name of the first of the flags that is set, or "".
func (s *Session) FirstSet(flags []cli.Flag) string {
	for _, f := range flags {
		if name := f.Names()[0]; s.IsSet(name) {
			return name
		}
	}
	return ""
}

// labelError turns an error in the value of a flag or an argument into a usage error. It returns nil for nil.
func (s *Session) labelError(label string, err error) error {
	if err != nil {
		return s.Usagef("%s: %v", label, err)
	}
	return nil
}

// ParseNumber parses a whole number within bounds. label names the flag or argument in the error.
func (s *Session) ParseNumber(label, text string, minimum, maximum uint64) (uint64, error) {
	n, err := humanize.ParseUint(text, minimum, maximum)
	return n, s.labelError(label, err)
}

// ParseID parses the number of an object, such as a lease.
func (s *Session) ParseID(label, text string) (uint64, error) {
	return s.ParseNumber(label, text, 1, humanize.MaxSafeInteger)
}

// Number parses a flag as a whole number within bounds. It returns 0 if the flag is not set.
func (s *Session) Number(flag string, minimum, maximum uint64) (uint64, error) {
	if !s.IsSet(flag) {
		return 0, nil
	}
	return s.ParseNumber("--"+flag, s.String(flag), minimum, maximum)
}

// IDFlag parses a flag as the number of an object, or as a revision. It returns 0 if the flag is not set.
func (s *Session) IDFlag(flag string) (uint64, error) {
	return s.Number(flag, 1, humanize.MaxSafeInteger)
}

// IndexFlag parses a flag as a position in a log, which may be 0. It also returns 0 if the flag is not set.
func (s *Session) IndexFlag(flag string) (uint64, error) {
	return s.Number(flag, 0, humanize.MaxSafeInteger)
}

// FeaturesFlag returns --features, which selects features of a FlexNet or RLM server.
func FeaturesFlag() cli.Flag {
	return StringFlag("features", "only the features that match `PATTERNS`, such as 'solver,mesh_*'")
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
	return d, s.labelError("--"+flag, err)
}

// ScaledFlag reads a duration as a whole number of the unit that scale gives, which is seconds or days. The user may
// write a plain number or add a unit. It returns 0 if the flag is not set.
func (s *Session) ScaledFlag(flag string, scale noun.Scale, minimum, maximum uint32) (uint32, error) {
	if !s.IsSet(flag) {
		return 0, nil
	}
	n, err := scale.Parse(s.String(flag), uint64(minimum), uint64(maximum))
	return uint32(n), s.labelError("--"+flag, err) //nolint:gosec // G115: it is within its bounds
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
	const allowed = "abcdefghijklmnopqrstuvwxyz0123456789-"
	return id != "" && len(id) <= maxLength && id[0] != '-' && strings.Trim(id, allowed) == ""
}

// ListFlag parses a comma-separated flag. Empty and duplicate items are errors.
func (s *Session) ListFlag(flag string) ([]string, error) {
	if !s.IsSet(flag) {
		return nil, nil
	}
	var items []string
	for item := range strings.SplitSeq(s.String(flag), ",") {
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

// ReplaceFlags adds WriteFlags and --if-revision, for commands that replace an object. The revision keeps two users
// from overwriting each other's changes (rule E4).
func ReplaceFlags(more ...cli.Flag) []cli.Flag {
	return WriteFlags(append(more, TopicFlag(SharedFlags, "if-revision",
		"change the object only if it still has revision `N`, which its show or list command prints with -o json"))...)
}
