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

// compact marks each list or mapping of simple values to be written on one line.
func compact(value any) any {
	nested := false
	visit := func(_ string, child any) any {
		switch c := child.(type) {
		case object, []any:
			nested = true
		case string:
			nested = nested || strings.Contains(c, "\n")
		}
		return compact(child)
	}
	switch v := value.(type) {
	case object:
		value = mapValues(v, visit)
	case []any:
		list := make([]any, len(v))
		for i, child := range v {
			list[i] = visit("", child)
		}
		value = list
	default:
		return value
	}
	if nested {
		return value
	}
	return oneLine{value}
}

type oneLine struct{ value any }

func (o oneLine) MarshalYAML() ([]byte, error) {
	return yaml.MarshalWithOptions(o.value, yaml.Flow(true))
}
