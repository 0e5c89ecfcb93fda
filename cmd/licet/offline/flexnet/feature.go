package flexnet

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// flexnetProducts names features as products.
type flexnetProducts struct {
	// wanted are products that the caller names, by their names in lower case.
	wanted map[string]string
	// of has the product of each feature, by its name as it is spelled, and in lower case.
	of, like map[string]string
}

func newFlexnetProducts(base *apiv1.PoolDefinition) flexnetProducts {
	p := flexnetProducts{wanted: map[string]string{}, of: map[string]string{}, like: map[string]string{}}
	for name := range base.Products {
		p.wanted[names.Key(name)] = name
	}
	return p
}

// splitFeature parts a feature's name from what says which of its licenses are meant: cad:VERSION=2.0, or "cad VERSION=2.0".
func splitFeature(word string) (name, qualifier string) {
	key, _, qualified := strings.Cut(word, "=")
	at := strings.LastIndexAny(key, ": ")
	if !qualified || at < 0 {
		return word, ""
	}
	return word[:at], word[at+1:]
}

// noteFeature records an option's feature before any option is applied. A feature whose name is a valid product name
// thus keeps that name, whatever the other features are called.
func (f *flexnet) noteFeature(l flexnetLine) {
	k, known := flexnetKeywords[l.keyword()]
	at := slices.Index(strings.Fields(k.form), "FEATURE")
	if !known || at < 0 || at >= len(l.words) {
		return
	}
	name, qualifier := splitFeature(l.words[at])
	if signed.CheckName("feature", name) == nil {
		f.product(l.number, name)
	}
	like := names.Key(name)
	if f.qualifiers[like] == nil {
		f.qualifiers[like] = map[string]bool{}
	}
	// The others hold for all licenses unless they say otherwise.
	if access := slices.Contains([]string{"INCLUDE", "EXCLUDE", "MAX", "RESERVE"}, l.keyword()); access {
		f.qualifiers[like][names.Key(qualifier)] = true
	}
}

// product is what a feature is called in the pool: as in the file, if a product can be called so.
func (f *flexnet) product(line int, name string) string {
	if product, known := f.products.of[name]; known {
		return product
	}
	product, known := f.products.like[names.Key(name)]
	if !known {
		product = f.products.wanted[names.Key(name)]
	}
	switch {
	case product != "" && product != name:
		f.fault(line, "%s and %s differ only in case, so licet treats them as one product", name, product)
	case product == "" && signed.CheckName("feature", name) != nil:
		product = f.products.similar(line, name)
		f.fault(line, "%.80q contains characters that a product name cannot have; "+
			"the pool calls it %s, and the contract must use that name, too", name, product)
	case product == "":
		product = name
	}
	f.products.of[name], f.products.like[names.Key(name)], f.products.like[names.Key(product)] = product, product, product
	return product
}

// similar is a name like that of a feature that no product can have.
func (p *flexnetProducts) similar(line int, name string) string {
	var free []string
	for _, other := range "_-." {
		like := strings.TrimLeft(strings.Map(func(r rune) rune {
			if signed.CheckName("", "x"+string(r)) != nil {
				return other
			}
			return r
		}, name), "._-")
		like = like[:min(len(like), signed.MaxName)]
		if wanted := p.wanted[names.Key(like)]; wanted != "" {
			return wanted
		}
		if p.like[names.Key(like)] == "" && like != "" {
			free = append(free, like)
		}
	}
	return append(free, fmt.Sprint("feature-", line))[0]
}

// feature finds what an option is about. It may be about some licenses of a feature: then all of these are meant if the file speaks
// of no others, and else nothing can be taken.
func (f *flexnet) feature(l flexnetLine, word string) (x *flexnetFeature, whole bool) {
	name, qualifier := splitFeature(word)
	product := f.product(l.number, name)
	x = f.features[product]
	if x == nil {
		x = &flexnetFeature{reserved: map[string]int{}, mostOf: map[groupKey]int{}}
		f.features[product] = x
	}
	if qualifier == "" {
		return x, true
	}
	for other := range f.qualifiers[names.Key(name)] {
		if other != names.Key(qualifier) {
			f.fault(l.number, "%s: the option is for some licenses only (%.60s), "+
				"but licet treats all seats of a product alike; ask the vendor for a separate product", name, qualifier)
			return x, false
		}
	}
	if !x.partly {
		x.partly = true
		f.fault(l.number, "%s: FlexNet applies this option to some licenses only (%.60s), "+
			"but licet applies it to all seats of the product", name, qualifier)
	}
	return x, true
}
