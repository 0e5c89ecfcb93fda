package flexnet

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
)

// flexnetWriter writes a pool's file in which each part has the lines that it comes from.
type flexnetWriter struct {
	strings.Builder
	texts map[int]string
}

// longestComment is how many characters of a line its comment quotes.
const longestComment = 100

func (w *flexnetWriter) from(indent string, lines ...int) {
	for _, line := range lines {
		if line != 0 {
			fmt.Fprintf(w, "%s# line %d: %s\n", indent, line, command.Clean(strings.ToValidUTF8(fmt.Sprintf("%.*s", longestComment, w.texts[line]), "?")))
		}
	}
}

// plain is a text as YAML has it.
func plain(text string) string {
	b, err := yaml.Marshal(text)
	// Within brackets, these signs are YAML's own.
	if err != nil || strings.ContainsAny(text, ",[]{}:") {
		return fmt.Sprintf("%q", text)
	}
	return strings.TrimSpace(string(b))
}

func plainList(list []string) string {
	all := make([]string, len(list))
	for i, text := range list {
		all[i] = plain(text)
	}
	return "[" + strings.Join(all, ", ") + "]"
}

// write prints a definition with its sources.
func (f *flexnet) write(name string, d *apiv1.PoolDefinition) []byte {
	w := &flexnetWriter{texts: f.texts}
	fmt.Fprintf(w, "# `licet pool from-flexnet` made this file from %s. Create the pool with `licet pool apply -f`.\n", command.Clean(name))
	fmt.Fprintf(w, "name: %s\ncontract: %s\nsize: %d\n", plain(d.Name), plain(d.Contract), d.Size)
	if d.LoginDomain != "" {
		fmt.Fprintf(w, "login_domain: %s\n", plain(d.LoginDomain))
	}
	var lines []int
	for name := range d.Products {
		lines = append(lines, f.features[name].linger.line)
	}
	slices.Sort(lines)
	w.number("", "linger", uint64(d.Linger), lines...)
	w.number("", "idle_after", uint64(d.IdleAfter), f.all.timeout.line)
	if d.IdleAlways {
		fmt.Fprintln(w, "idle_always: true")
	}
	w.restriction("", "restriction", &f.all.use, d.Restriction)
	fmt.Fprintln(w, "products:")
	for _, name := range slices.Sorted(maps.Keys(d.Products)) {
		w.product(name, f.features[name], d.Products[name])
	}
	if len(d.Limits) > 0 {
		fmt.Fprintln(w, "limits:")
	}
	for _, x := range d.Limits {
		w.from("  ", f.limitLines[x.Name])
		each := ""
		if x.Each != "" {
			each = ", each: " + x.Each
		}
		fmt.Fprintf(w, "  - {name: %s, seats: %d, product: %s%s%s}\n", plain(x.Name), x.Seats, plain(x.Product), each, lists(x.Users, x.Groups, x.Machines, x.Networks))
	}
	return []byte(w.String())
}

func (w *flexnetWriter) number(indent, field string, n uint64, lines ...int) {
	if n != 0 {
		w.from(indent, lines...)
		fmt.Fprintf(w, "%s%s: %d\n", indent, field, n)
	}
}

// lists continues a mapping on one line with the lists that have entries.
func lists(users, groups, machines, networks []string) (text string) {
	for i, list := range [][]string{users, groups, machines, networks} {
		if len(list) > 0 {
			text += ", " + []string{"users", "groups", "machines", "networks"}[i] + ": " + plainList(list)
		}
	}
	return text
}

func (w *flexnetWriter) restriction(indent, field string, x *flexnetAccess, r *apiv1.Restriction) {
	if r == nil {
		return
	}
	fmt.Fprintf(w, "%s%s:\n", indent, field)
	side := func(verb string, lines []int, all ...[]string) {
		for i, list := range all {
			if len(list) > 0 {
				w.from(indent+"  ", lines...)
				fmt.Fprintf(w, "%s  %s_%s: %s\n", indent, verb, []string{"emails", "users", "groups", "machines", "networks"}[i], plainList(list))
				lines = nil
			}
		}
	}
	side("include", x.include.lines, r.IncludeEmails, r.IncludeUsers, r.IncludeGroups, r.IncludeMachines, r.IncludeNetworks)
	side("exclude", x.exclude.lines, r.ExcludeEmails, r.ExcludeUsers, r.ExcludeGroups, r.ExcludeMachines, r.ExcludeNetworks)
}

func (w *flexnetWriter) product(name string, x *flexnetFeature, p apiv1.PoolProduct) {
	const indent = "    "
	fmt.Fprintf(w, "  %s:\n", plain(name))
	w.number(indent, "cap", p.Cap)
	w.restriction(indent, "restriction", &x.use, p.Restriction)
	w.number(indent, "idle_after", uint64(p.IdleAfter), x.timeout.line)
	w.number(indent, "max_checkout_days", uint64(p.MaxCheckoutDays), x.borrowHours.line)
	w.number(indent, "low_water", p.LowWater, x.lowWater.line)
	w.restriction(indent, "borrow_restriction", &x.borrow, p.BorrowRestriction)
	if len(p.Reservations) > 0 {
		fmt.Fprintln(w, "    reservations:")
	}
	for i, r := range p.Reservations {
		w.from("      ", x.reserve[i].lines...)
		fmt.Fprintf(w, "      - {name: %s, seats: %d%s}\n", plain(r.Name), r.Seats, lists(r.Users, r.Groups, r.Machines, r.Networks))
	}
}

// writeGroups prints the groups that the options use, for `licet group import`.
func (f *flexnet) writeGroups() []byte {
	w := &flexnetWriter{texts: f.texts}
	fmt.Fprintln(w, "# Set these groups with `licet group import` before you create the pool.")
	if len(f.kept) == 0 {
		return []byte(w.String() + "groups: {}\n")
	}
	fmt.Fprintln(w, "groups:")
	for _, name := range slices.Sorted(maps.Keys(f.kept)) {
		g := f.kept[name]
		w.from("  ", g.members[0].line)
		fmt.Fprintf(w, "  %s: {%s}\n", plain(name), strings.TrimPrefix(lists(g.list(aUser), nil, g.list(aMachine), g.list(aNetwork)), ", "))
	}
	return []byte(w.String())
}
