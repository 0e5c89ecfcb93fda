package flexnet

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// productNames maps the names of FlexNet features to the names of licet products, which allow fewer characters. A
// folded name is the case-insensitive form from names.Key.
type productNames struct {
	// fromFlags has the products of --product, by folded name.
	fromFlags map[string]string
	// These have the product for each feature, by its exact and by its folded name.
	byFeature, byFoldedName map[string]string
}

func newProductNames(base *apiv1.PoolDefinition) productNames {
	p := productNames{fromFlags: map[string]string{}, byFeature: map[string]string{}, byFoldedName: map[string]string{}}
	for name := range base.Products {
		p.fromFlags[names.Key(name)] = name
	}
	return p
}

// splitFeature splits cad:VERSION=2.0 or "cad VERSION=2.0" into the feature's name and the qualifier, which selects
// some of the feature's licenses.
func splitFeature(word string) (name, qualifier string) {
	key, _, qualified := strings.Cut(word, "=")
	at := strings.LastIndexAny(key, ": ")
	if !qualified || at < 0 {
		return word, ""
	}
	return word[:at], word[at+1:]
}

// registerFeature records an option's feature before any option is applied. A feature whose name is a valid product
// name thus keeps that name, whatever the other features are called.
func (c *converter) registerFeature(l optionLine) {
	syntax, known := featureKeywords[l.keyword()]
	featureIndex := slices.Index(strings.Fields(syntax.form), "FEATURE")
	if !known || featureIndex < 0 || featureIndex >= len(l.words) {
		return
	}
	name, qualifier := splitFeature(l.words[featureIndex])
	if signed.CheckName("feature", name) == nil {
		c.assignProductName(l.number, name)
	}
	folded := names.Key(name)
	if c.qualifiers[folded] == nil {
		c.qualifiers[folded] = map[string]bool{}
	}
	// Record the qualifiers of these options only. Other options apply to all of a feature's licenses by default, so
	// their lack of a qualifier is no conflict.
	if slices.Contains([]string{"INCLUDE", "EXCLUDE", "MAX", "RESERVE"}, l.keyword()) {
		c.qualifiers[folded][names.Key(qualifier)] = true
	}
}

// assignProductName returns the product name for a feature, and records the name on first use. It keeps the feature's
// name if that is valid.
func (c *converter) assignProductName(line int, name string) string {
	if product, known := c.products.byFeature[name]; known {
		return product
	}
	product, known := c.products.byFoldedName[names.Key(name)]
	if !known {
		product = c.products.fromFlags[names.Key(name)]
	}
	switch {
	case product != "" && product != name:
		c.warnf(line, "%s and %s differ only in case, so licet treats them as one product", name, product)
	case product == "" && signed.CheckName("feature", name) != nil:
		product = c.products.substituteName(line, name)
		c.warnf(line, "%.80q contains characters that a product name cannot have; "+
			"the pool calls it %s, and the contract must use that name, too", name, product)
	case product == "":
		product = name
	}
	c.products.byFeature[name] = product
	c.products.byFoldedName[names.Key(name)] = product
	c.products.byFoldedName[names.Key(product)] = product
	return product
}

// substituteName derives a product name from a feature name with invalid characters. It prefers a name from
// --product, then an unused name, and falls back to the line number.
func (p *productNames) substituteName(line int, name string) string {
	var unused []string
	for _, replacement := range "_-." {
		candidate := strings.Map(func(r rune) rune {
			// Check the character after a letter, because stricter rules apply at the start of a name.
			if signed.CheckName("", "x"+string(r)) != nil {
				return replacement
			}
			return r
		}, name)
		candidate = strings.TrimLeft(candidate, "._-")
		candidate = candidate[:min(len(candidate), signed.MaxName)]
		if wanted := p.fromFlags[names.Key(candidate)]; wanted != "" {
			return wanted
		}
		if p.byFoldedName[names.Key(candidate)] == "" && candidate != "" {
			unused = append(unused, candidate)
		}
	}
	if len(unused) > 0 {
		return unused[0]
	}
	return fmt.Sprint("feature-", line)
}

// findOrAddRules returns the rules of the feature that an option names. A pool treats all seats of a product alike, so
// an option with a qualifier is convertible only if the file uses no other qualifier for that feature.
func (c *converter) findOrAddRules(l optionLine, word string) (rules *featureRules, convertible bool) {
	name, qualifier := splitFeature(word)
	product := c.assignProductName(l.number, name)
	rules = c.rulesByProduct[product]
	if rules == nil {
		rules = &featureRules{lineByReservationName: map[string]int{}, lineByLimitTarget: map[typedName]int{}}
		c.rulesByProduct[product] = rules
	}
	if qualifier == "" {
		return rules, true
	}
	for other := range c.qualifiers[names.Key(name)] {
		if other != names.Key(qualifier) {
			c.warnf(l.number, "%s: the option is for some licenses only (%.60s), "+
				"but licet treats all seats of a product alike; ask the vendor for a separate product", name, qualifier)
			return rules, false
		}
	}
	if !rules.warnedOfQualifier {
		rules.warnedOfQualifier = true
		c.warnf(l.number, "%s: FlexNet applies this option to some licenses only (%.60s), "+
			"but licet applies it to all seats of the product", name, qualifier)
	}
	return rules, true
}
