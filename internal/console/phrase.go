package console

import (
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

// phrase is a text in parts, of which some are links. Text from users is kept in separate parts, so that it
// is never mistaken for a placeholder or capitalised.
type phrase []link

func plainly(text string) phrase {
	if text == "" {
		return nil
	}
	return phrase{{Text: text}}
}

func (p phrase) cell() cell { return cell{Parts: p} }

func (p phrase) String() string { return p.cell().words() }

func (p phrase) then(text string) phrase { return append(p, plainly(text)...) }

var (
	clausePattern = lazy.Regexp(`\[[^\]]*\]|[^\[]+`)
	gapPattern    = lazy.Regexp(`\{[^}]*\}|[^{]+`)
)

// compose fills the {gaps} of a template. A [clause] is left out if one of its gaps stays empty.
func compose(template string, fill func(gap string) phrase) (out phrase) {
	for _, clause := range clausePattern().FindAllString(template, -1) {
		var parts phrase
		whole := true
		for _, piece := range gapPattern().FindAllString(strings.Trim(clause, "[]"), -1) {
			filled := plainly(piece)
			if piece[0] == '{' {
				filled = fill(strings.Trim(piece, "{}"))
			}
			parts = append(parts, filled...)
			whole = whole && len(filled) > 0
		}
		if whole || clause[0] != '[' {
			out = append(out, parts...)
		}
	}
	return out
}

// personPath is the address of a person's page. A browser would take dots alone for a step in the
// path; the space behind them is no part of a name.
func personPath(name string) string {
	name = names.Key(name)
	if strings.Trim(name, ".") == "" {
		name += " "
	}
	return address("people", name)
}

func (v *visit) isSelf(name string) bool {
	return v.who.Person != "" && names.Key(name) == names.Key(v.who.Person)
}

// personLink leads to a person's page for those who may open it.
func (v *visit) personLink(name string) link {
	if name == "" || !v.may(roles.MayListSeats) && !v.isSelf(name) {
		return link{Text: name}
	}
	return link{Text: name, To: personPath(name)}
}

// person is personLink as a cell.
func (v *visit) person(name string) cell {
	x := v.personLink(name)
	return cell{Text: x.Text, To: x.To}
}

// narrator writes about the past. What it names may be gone, so it looks before it links.
type narrator struct {
	*visit
	// known has the present name for each address that was looked up, or "" if nothing is there.
	known map[string]string
}

func (v *visit) narrator() *narrator { return &narrator{v, map[string]string{}} }

// thing is a link to a pool, instance, group or contract, if the visitor can open it.
func (n *narrator) thing(kind, key string) link {
	to := address(kind+"s", key)
	name, asked := n.known[to]
	if !asked {
		name = n.lookUp(kind, key)
		n.known[to] = name
	}
	if name == "" {
		return link{Text: key}
	}
	return link{Text: name, To: to}
}

func (n *narrator) lookUp(kind, key string) string {
	var err error
	switch kind {
	case "pool":
		_, err = n.api.Pool(n.ctx, key, local)
	case "group":
		_, err = n.api.Group(n.ctx, key, local)
	case "contract":
		_, err = n.api.Contract(n.ctx, key, local)
	case "instance":
		serial, _ := strconv.ParseUint(key, 10, 64) // there is no instance 0
		if a, err := n.api.Instance(n.ctx, serial, local); err == nil {
			return a.Value.Name
		}
		return ""
	}
	if err == nil {
		return key
	}
	return ""
}

// named is "pool lab", or "a pool" if the name is not known.
func (n *narrator) named(kind, key string) phrase {
	if key == "" {
		article := "a "
		if kind == "instance" {
			article = "an "
		}
		return plainly(article + kind)
	}
	return phrase{{Text: kind + " "}, n.thing(kind, key)}
}

// withPool is a sentence in which the name of a pool leads to its page.
func (n *narrator) withPool(text, pool string) phrase {
	before, after, found := strings.Cut(text, "ool "+pool)
	if !found || pool == "" {
		return plainly(text)
	}
	return phrase{{Text: before + "ool "}, n.thing("pool", pool)}.then(after)
}

func (v *visit) productLink(name string) link {
	target := ""
	if v.seesProducts() {
		target = address("products", name)
	}
	return link{Text: name, To: target}
}

func (v *visit) seesProducts() bool {
	return v.may(roles.MayList) || v.may(roles.MayReport) || v.may(roles.MayReadContracts)
}
