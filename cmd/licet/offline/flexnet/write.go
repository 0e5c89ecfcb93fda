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

func (w *flexnetWriter) from(indent string, lines ...int) {
	for _, line := range lines {
		if line != 0 {
			fmt.Fprintf(w, "%s# line %d: %s\n", indent, line, command.Clean(strings.ToValidUTF8(fmt.Sprintf("%.100s", w.texts[line]), "?")))
		}
	}
}

// plain is a text as YAML has it.
func plain(text string) string {
	b, err := yaml.Marshal(text)
	if err != nil {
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
	fmt.Fprintf(w, "# `licet import flexnet-options` made this file from %s. Create the pool with `licet pool create`.\n", command.Clean(name))
	fmt.Fprintf(w, "name: %s\ncontract: %s\nsize: %d\n", plain(d.Name), plain(d.Contract), d.Size)
	if d.Linger != 0 {
		var lines []int
		for name := range d.Products {
			lines = append(lines, f.features[name].linger.line)
		}
		slices.Sort(lines)
		w.from("", lines...)
		fmt.Fprintf(w, "linger: %d\n", d.Linger)
	}
	w.restriction("", &f.all, d.Restriction)
	fmt.Fprintln(w, "products:")
	for _, name := range slices.Sorted(maps.Keys(d.Products)) {
		w.product(name, f.features[name], d.Products[name])
	}
	return []byte(w.String())
}

func (w *flexnetWriter) restriction(indent string, x *flexnetFeature, r *apiv1.Restriction) {
	if r == nil {
		return
	}
	fmt.Fprintf(w, "%srestriction:\n", indent)
	if len(r.IncludeEmails) > 0 {
		w.from(indent+"  ", x.include.lines...)
		fmt.Fprintf(w, "%s  include_emails: %s\n", indent, plainList(r.IncludeEmails))
	}
	if len(r.ExcludeEmails) > 0 {
		w.from(indent+"  ", x.exclude.lines...)
		fmt.Fprintf(w, "%s  exclude_emails: %s\n", indent, plainList(r.ExcludeEmails))
	}
}

func (w *flexnetWriter) product(name string, x *flexnetFeature, p apiv1.PoolProduct) {
	if p.Cap == 0 && p.MaxCheckoutDays == 0 && p.LowWater == 0 && p.Restriction == nil && len(p.Reservations) == 0 {
		fmt.Fprintf(w, "  %s: {}\n", plain(name))
		return
	}
	fmt.Fprintf(w, "  %s:\n", plain(name))
	if p.Cap != 0 {
		for _, m := range x.most {
			w.from("    ", m.lines...)
		}
		fmt.Fprintf(w, "    cap: %d\n", p.Cap)
	}
	if p.MaxCheckoutDays != 0 {
		w.from("    ", x.borrowHours.line)
		fmt.Fprintf(w, "    max_checkout_days: %d\n", p.MaxCheckoutDays)
	}
	if p.LowWater != 0 {
		w.from("    ", x.lowWater.line)
		fmt.Fprintf(w, "    low_water: %d\n", p.LowWater)
	}
	w.restriction("    ", x, p.Restriction)
	if len(p.Reservations) > 0 {
		fmt.Fprintln(w, "    reservations:")
	}
	for i, r := range p.Reservations {
		w.from("      ", x.reserve[i].lines...)
		fmt.Fprintf(w, "      - {name: %s, seats: %d, users: %s}\n", plain(r.Name), r.Seats, plainList(r.Users))
	}
}
