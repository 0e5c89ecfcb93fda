// Package selection says which shared resources a request accepts, by their values (rule V9). It is not a stable API.
//
// A value is a list of items, separated by commas. Each item is a trait of its resource, so a rig with the value
// bus=can,wifi has the traits bus=can and bus=wifi. The key "name" stands for the resource's name.
//
//	bus=can         the resource has this trait
//	bus!=can        it doesn't
//	bus~=can,wifi   it has at least one of these traits
package selection

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// Selection is a sorted list of conditions, all of which must hold: "bus=can, os=android". Equal selections have the
// same text. The empty selection accepts any resource. [Join] makes one that has several parts.
type Selection string

// MaxConditions is the most conditions that a selection can have. Each item of a "one of" counts.
const MaxConditions = 16

// NameKey is the key under which a resource's name can be selected.
const NameKey = "name"

const separator = ", "

// The marks at the end of a condition's key. No key can contain them.
const not, oneOf = "!", "~"

// cutMark separates a key from its mark, which may be empty.
func cutMark(key string) (name, mark string) {
	if strings.HasSuffix(key, not) || strings.HasSuffix(key, oneOf) {
		return key[:len(key)-1], key[len(key)-1:]
	}
	return key, ""
}

// Of returns the selection for a map from keys, with their marks, to items. field names it in an error.
func Of(field string, values map[string]string) (Selection, error) {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(values)) {
		name, _ := cutMark(key)
		if err := signed.CheckName(field, name); err != nil {
			return "", err
		}
		pairs = append(pairs, key+"="+values[key])
	}
	return Parse(field, pairs...)
}

// Parse is Of for texts of the form KEY=TEXT, KEY!=TEXT or KEY~=TEXT. A key may appear several times.
func Parse(field string, pairs ...string) (Selection, error) {
	if len(pairs) == 0 {
		return "", nil
	}

	var single []string
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		more := Traits(key, value)
		if key == "" || len(more) == 0 {
			return "", fmt.Errorf("%s: %.80q is not KEY=TEXT, such as bus=can", field, pair)
		}
		name, _ := cutMark(key)
		if err := signed.CheckName(field, name); err != nil {
			return "", err
		}
		single = append(single, more...)
	}

	slices.Sort(single)
	single = slices.Compact(single)
	if len(single) > MaxConditions {
		return "", fmt.Errorf("%s: %d conditions exceed the limit of %d", field, len(single), MaxConditions)
	}
	text := strings.Join(joinAlternatives(single), separator)
	return Selection(text), plain.CheckNote(field, text)
}

// joinAlternatives makes one condition of the sorted items of each "one of".
func joinAlternatives(single []string) (conditions []string) {
	lastKey := ""
	for _, condition := range single {
		key, item, _ := strings.Cut(condition, "=")
		if key == lastKey && strings.HasSuffix(key, oneOf) {
			conditions[len(conditions)-1] += "," + item
		} else {
			conditions = append(conditions, condition)
		}
		lastKey = key
	}
	return conditions
}

// Pairs splits the texts of --where or --value, such as "mcu=stm32,bus=can,wifi", before each item that has a key.
func Pairs(texts ...string) (pairs []string) {
	for _, text := range texts {
		for i, item := range strings.Split(text, ",") {
			if i == 0 || strings.Contains(item, "=") {
				pairs = append(pairs, strings.TrimLeft(item, " "))
			} else {
				pairs[len(pairs)-1] += "," + item
			}
		}
	}
	return pairs
}

// FromFlags is Parse for the values of --where, each of which can be a whole selection as licet prints it.
func FromFlags(texts ...string) (Selection, error) { return Parse("--where", Pairs(texts...)...) }

// Traits returns the traits that one value gives its resource, each as KEY=ITEM. The case of its key doesn't matter.
func Traits(key, value string) (list []string) {
	for item := range strings.SplitSeq(value, ",") {
		item = strings.Trim(item, " ")
		if item != "" {
			list = append(list, plain.Lower(key)+"="+item)
		}
	}
	return list
}

// Meaning says what a condition demands: that a resource has one of some traits, or else that it has none of them.
func Meaning(condition string) (traits []string, wanted bool) {
	key, items, _ := strings.Cut(condition, "=")
	name, mark := cutMark(key)
	return Traits(name, items), mark != not
}

// Conditions returns the conditions of a selection that has only one part.
func (s Selection) Conditions() []string {
	if s == "" {
		return nil
	}
	return strings.Split(string(s), separator)
}

// NeedsRevision11 reports whether a selection has several parts, or a condition with a mark.
func (s Selection) NeedsRevision11() bool {
	return s.HasParts() || slices.ContainsFunc(s.Conditions(), func(condition string) bool {
		key, _, _ := strings.Cut(condition, "=")
		_, mark := cutMark(key)
		return mark != ""
	})
}

// Values is the reverse of Of. It returns nil for the empty selection.
func (s Selection) Values() map[string]string {
	if s == "" {
		return nil
	}
	values := map[string]string{}
	for _, condition := range s.Conditions() {
		key, item, _ := strings.Cut(condition, "=")
		values[key] = strings.TrimPrefix(values[key]+","+item, ",")
	}
	return values
}

// Accepts reports whether a resource with this name and these values satisfies all conditions.
func (s Selection) Accepts(name string, values map[string]string) bool {
	own := Traits(NameKey, name)
	for _, key := range slices.Sorted(maps.Keys(values)) {
		own = append(own, Traits(key, values[key])...)
	}
	return !slices.ContainsFunc(s.Conditions(), func(condition string) bool {
		traits, wanted := Meaning(condition)
		return slices.ContainsFunc(traits, func(x string) bool { return slices.Contains(own, x) }) != wanted
	})
}
