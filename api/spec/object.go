package main

import (
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
)

// object is a YAML mapping that keeps its order.
type object = yaml.MapSlice

func entry(key string, value any) yaml.MapItem { return yaml.MapItem{Key: key, Value: value} }

// get returns the value of a key, or nil.
func get(o object, key any) any {
	for _, e := range o {
		if e.Key == key {
			return e.Value
		}
	}
	return nil
}

// removeKey removes a key and returns its value, or nil.
func removeKey(o *object, key string) any {
	value := get(*o, key)
	*o = slices.DeleteFunc(slices.Clone(*o), func(e yaml.MapItem) bool { return e.Key == key })
	return value
}

// as returns a value as a T, or zero if it is something else.
func as[T any](value any) T {
	t, _ := value.(T)
	return t
}

// mapValues returns a copy in which f has replaced each value.
func mapValues(o object, f func(key string, value any) any) object {
	mapped := make(object, len(o))
	for i, e := range o {
		mapped[i] = yaml.MapItem{Key: e.Key, Value: f(as[string](e.Key), e.Value)}
	}
	return mapped
}

// withFlowStyle marks each list or mapping of simple values to be written on one line.
func withFlowStyle(value any) any {
	var allSimple bool
	switch v := value.(type) {
	case object:
		allSimple = !slices.ContainsFunc(v, func(e yaml.MapItem) bool { return needsOwnLine(e.Value) })
		value = mapValues(v, func(_ string, child any) any { return withFlowStyle(child) })
	case []any:
		allSimple = !slices.ContainsFunc(v, needsOwnLine)
		list := make([]any, len(v))
		for i, child := range v {
			list[i] = withFlowStyle(child)
		}
		value = list
	default:
		return value
	}
	if allSimple {
		return flowStyle{value}
	}
	return value
}

// needsOwnLine reports whether a value is a mapping, a list or a text of several lines.
func needsOwnLine(value any) bool {
	switch v := value.(type) {
	case object, []any:
		return true
	case string:
		return strings.Contains(v, "\n")
	}
	return false
}

// flowStyle is a list or mapping that is written in YAML's flow style, such as [a, b].
type flowStyle struct{ value any }

func (o flowStyle) MarshalYAML() ([]byte, error) {
	return yaml.MarshalWithOptions(o.value, yaml.Flow(true))
}
