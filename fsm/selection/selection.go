// Package selection says which shared resources a request accepts, by their values (rule V9). It is not a stable API.
//
// A value is a list of items, separated by commas. Each item satisfies one condition, so a rig with the value
// bus=can,wifi satisfies bus=can and bus=wifi. The key "name" stands for the resource's name.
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
// same text. The empty selection accepts any resource.
type Selection string

// MaxConditions is the most conditions that a selection can have.
const MaxConditions = 16

// NameKey is the key under which a resource's name can be selected.
const NameKey = "name"

const separator = ", "

// Of returns the selection of the resources that have all items of some values. field names it in an error.
func Of(field string, values map[string]string) (Selection, error) {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if err := signed.CheckName(field, key); err != nil {
			return "", err
		}
		pairs = append(pairs, key+"="+values[key])
	}
	return Parse(field, pairs...)
}

// Parse is Of for values of the form KEY=TEXT. A key may appear several times.
func Parse(field string, pairs ...string) (Selection, error) {
	if len(pairs) == 0 {
		return "", nil
	}

	var conditions []string
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		more := ConditionsMetBy(key, value)
		if key == "" || len(more) == 0 {
			return "", fmt.Errorf("%s: %.80q is not KEY=TEXT, such as bus=can", field, pair)
		}
		if err := signed.CheckName(field, key); err != nil {
			return "", err
		}
		conditions = append(conditions, more...)
	}

	slices.Sort(conditions)
	conditions = slices.Compact(conditions)
	if len(conditions) > MaxConditions {
		return "", fmt.Errorf("%s: %d conditions exceed the limit of %d", field, len(conditions), MaxConditions)
	}
	text := strings.Join(conditions, separator)
	return Selection(text), plain.CheckNote(field, text)
}

// FromFlags is Parse for the values of --where, each of which can be a whole selection as licet prints it.
func FromFlags(texts ...string) (Selection, error) {
	var pairs []string
	for _, text := range texts {
		for i, part := range strings.Split(text, ",") {
			if i == 0 || strings.Contains(part, "=") {
				pairs = append(pairs, strings.TrimLeft(part, " "))
			} else {
				pairs[len(pairs)-1] += "," + part
			}
		}
	}
	return Parse("--where", pairs...)
}

// ConditionsMetBy returns the conditions that one value satisfies. The case of its key doesn't matter.
func ConditionsMetBy(key, value string) (list []string) {
	for item := range strings.SplitSeq(value, ",") {
		item = strings.Trim(item, " ")
		if item != "" {
			list = append(list, plain.Lower(key)+"="+item)
		}
	}
	return list
}

// Conditions returns the selection's conditions, each as KEY=ITEM.
func (s Selection) Conditions() []string {
	if s == "" {
		return nil
	}
	return strings.Split(string(s), separator)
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
	met := ConditionsMetBy(NameKey, name)
	for _, key := range slices.Sorted(maps.Keys(values)) {
		met = append(met, ConditionsMetBy(key, values[key])...)
	}
	return !slices.ContainsFunc(s.Conditions(), func(x string) bool { return !slices.Contains(met, x) })
}
