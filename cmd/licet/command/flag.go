package command

import (
	"path"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// This file has helpers that define and parse the flags which several commands share.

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
