package main

import (
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/noun"
)

// fieldFlags are the flags for the fields of a noun, and then more.
func fieldFlags(fields noun.Fields, more ...cli.Flag) (flags []cli.Flag) {
	for _, f := range fields {
		switch {
		case f.Flag == "":
		case f.Kind == noun.KindBool:
			flags = append(flags, &cli.BoolFlag{Name: flagOf(&f), Usage: f.Flag})
		default:
			flags = append(flags, &cli.StringFlag{Name: flagOf(&f), Usage: f.Flag})
		}
	}
	return append(flags, more...)
}

func flagOf(f *noun.Field) string { return strings.ReplaceAll(f.Name, "_", "-") }

// readFields puts what fieldFlags say into a struct of package apiv1.
func (s *session) readFields(fields noun.Fields, into any) error {
	for _, f := range fields {
		switch flag := flagOf(&f); {
		case f.Flag == "" || !s.IsSet(flag):
		case f.Kind == noun.KindBool:
			f.Set(into, s.Bool(flag))
		default:
			value, err := f.Parse("--"+flag, s.String(flag))
			if err != nil {
				return s.usagef("%v", err)
			}
			f.Set(into, value)
		}
	}
	return nil
}

// timeOf reads a flag that is a time. A date that ends something means the end of that day.
func (s *session) timeOf(flag string, end bool) (time.Time, error) {
	at, err := noun.Time(s.String(flag), end)
	if err != nil {
		return at, s.usagef("--%s: %v", flag, err)
	}
	return at, nil
}

// items takes a flag's values apart at commas. What has digits alone goes on with the number before it, if it can be a part of it.
func items(values []string) (list []string) {
	for _, value := range values {
		begin := len(list)
		for _, part := range strings.Split(value, ",") {
			if last := len(list) - 1; last >= begin && len(part) == 3 && noun.IsDigits(part) {
				if _, count, ok := strings.Cut(list[last], "="); ok && noun.IsDigits(noun.Ungrouped(count+","+part)) {
					list[last] += "," + part
					continue
				}
			}
			list = append(list, part)
		}
	}
	return list
}
