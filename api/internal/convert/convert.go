// Package convert turns the state machine's records and outcomes into the JSON types of package apiv1. Most
// functions are named after what they return. They know nothing of HTTP, and never change the state.
package convert

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/display/noun"
)

// Time converts Unix milliseconds to a time in UTC.
func Time(ms int64) time.Time { return time.UnixMilli(ms).UTC() }

// OptionalTime is like Time, but returns nil for 0.
func OptionalTime(ms int64) *time.Time {
	if ms == 0 {
		return nil
	}
	return new(Time(ms))
}

// OptionalList returns nil for an empty list, which JSON then leaves out.
func OptionalList[T any](list []T) *[]T {
	if len(list) == 0 {
		return nil
	}
	return new(list)
}

// List converts each item of a list. It never returns nil, which JSON would write as null.
func List[T, U any](list []T, convert func(T) U) []U {
	out := make([]U, len(list))
	for i, x := range list {
		out[i] = convert(x)
	}
	return out
}

// SortedSet returns a sorted copy of a list without duplicates.
func SortedSet(list []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(list)))
}

// This part converts a pool's definition by reflection, following the generated field lists of package noun. A new
// setting therefore needs no code here.

// converter copies a value from a protobuf message of the state to the matching field of an apiv1 type. It is the
// reverse of request.Form.FillMessage.
type converter func(from, to reflect.Value)

// converterOf returns the converter for a field. It looks up all names once, which takes far longer than copying.
func converterOf(field *noun.Field, from, to reflect.Type) converter {
	switch {
	case from.Kind() == reflect.Pointer:
		toAPI := converterOf(field, from.Elem(), to)
		return func(from, to reflect.Value) { toAPI(from.Elem(), to) }
	case to.Kind() == reflect.Pointer:
		toAPI := converterOf(field, from, to.Elem())
		return func(from, to reflect.Value) {
			to.Set(reflect.New(to.Type().Elem()))
			toAPI(from, to.Elem())
		}
	case from == reflect.TypeFor[fsmpb.Quantity]():
		numberIndex := fieldNamed(from, "n").Index[0]
		return func(from, to reflect.Value) { to.SetUint(from.Field(numberIndex).Uint()) }
	case from == reflect.TypeFor[fsmpb.SeatValue]():
		valueIndex := fieldNamed(from, "value").Index[0]
		return func(from, to reflect.Value) { to.SetString(from.Field(valueIndex).String()) }
	}
	switch field.Kind {
	case noun.KindObject:
		return objectConverter(field.Fields, from, to)
	case noun.KindList:
		toAPI := converterOf(field.Of, from.Elem(), to.Elem())
		return func(from, to reflect.Value) {
			to.Grow(from.Len())
			to.SetLen(from.Len())
			for i := range from.Len() {
				toAPI(from.Index(i), to.Index(i))
			}
		}
	case noun.KindMap:
		// The state stores a map as a slice of pointers to named items. field.Of describes one item.
		nameIndex := fieldNamed(from.Elem().Elem(), "name").Index[0]
		return mapConverter(converterOf(field.Of, from.Elem(), to.Elem()), nameIndex)
	case noun.KindTime:
		return func(from, to reflect.Value) { to.Set(reflect.ValueOf(Time(from.Int()))) }
	case noun.KindNumber:
		return func(from, to reflect.Value) { to.SetUint(from.Uint()) }
	case noun.KindBool:
		return func(from, to reflect.Value) { to.SetBool(from.Bool()) }
	}
	return func(from, to reflect.Value) { to.SetString(from.String()) }
}

// objectConverter converts a struct. It skips unset fields, except that an unset map becomes an empty one.
func objectConverter(fields noun.Fields, from, to reflect.Type) converter {
	type fieldPair struct {
		from, to int
		always   bool
		convert  converter
	}
	fieldPairs := make([]fieldPair, len(fields))
	for i := range fields {
		field := &fields[i]
		source := fieldNamed(from, request.ProtoFieldName(field))
		target := fieldNamed(to, field.Name)
		fieldPairs[i] = fieldPair{
			from:    source.Index[0],
			to:      target.Index[0],
			always:  field.Kind == noun.KindMap,
			convert: converterOf(field, source.Type, target.Type),
		}
	}
	return func(from, to reflect.Value) {
		for _, pair := range fieldPairs {
			if value := from.Field(pair.from); pair.always || !value.IsZero() {
				pair.convert(value, to.Field(pair.to))
			}
		}
	}
}

// mapConverter converts a list to a map. keyIndex is the index of the field that holds an item's key.
func mapConverter(toAPI converter, keyIndex int) converter {
	return func(from, to reflect.Value) {
		to.Set(reflect.MakeMapWithSize(to.Type(), from.Len()))
		for i := range from.Len() {
			item := reflect.New(to.Type().Elem()).Elem()
			toAPI(from.Index(i), item)
			to.SetMapIndex(from.Index(i).Elem().Field(keyIndex), item)
		}
	}
}

// fieldNamed finds a struct field by its JSON name, which in a message equals its protobuf name.
func fieldNamed(structType reflect.Type, name string) reflect.StructField {
	for field := range structType.Fields() {
		if jsonName, _, _ := strings.Cut(field.Tag.Get("json"), ","); jsonName == name {
			return field
		}
	}
	panic(structType.String() + " has no field " + name)
}

// Settings converts the settings that apply to the whole cluster.
func Settings(settings base.Settings) apiv1.Settings {
	return apiv1.Settings{
		RequestTTLSeconds: settings.RequestTTL,
		RequestLimit:      settings.RequestLimit,
		RequestBytes:      settings.RequestBytes,
		UsageHours:        settings.UsageHours,
		UsageLimit:        settings.UsageLimit,
		WarnPercent:       settings.WarnPercent,
		AlarmPercent:      settings.AlarmPercent,
		OperatorAddress:   settings.OperatorAddress,
		OfflineHours:      settings.OfflineHours,
		RetentionDays:     settings.RetentionDays,
		PseudonymDays:     settings.PseudonymDays,
		MissedPerThousand: settings.MissedPerThousand,
		JobWaitMinutes:    settings.JobWaitMinutes,
		Currency:          settings.Currency,
		Departments:       settings.Departments,
		LoginDomain:       settings.LoginDomain,
	}
}

// ClockSetbacks converts the occasions on which the cluster's clock was set back.
func ClockSetbacks(setbacks base.ClockSetbacks) (list []apiv1.ClockSetback) {
	for _, x := range setbacks {
		list = append(list, apiv1.ClockSetback{Row: x.Row, From: Time(x.FromMs), To: Time(x.ToMs)})
	}
	return list
}
