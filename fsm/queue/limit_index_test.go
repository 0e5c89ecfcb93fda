package queue

import (
	"reflect"
	"testing"
	"unsafe"
)

// Two classes that shared a key would share their lists, and a ticket could then be passed over.
func TestEveryFieldOfAClassIsInItsKey(t *testing.T) {
	var x class
	seen := map[string]string{x.key(): "nothing"}
	var change func(name string, v reflect.Value)
	change = func(name string, v reflect.Value) {
		v = reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem() // the fields are private
		switch v.Kind() {
		case reflect.Struct:
			for field, value := range v.Fields() {
				change(name+"."+field.Name, value)
			}
			return
		case reflect.String:
			v.SetString("1")
		case reflect.Bool:
			v.SetBool(true)
		default:
			v.Set(reflect.ValueOf(1).Convert(v.Type()))
		}

		if other, taken := seen[x.key()]; taken {
			t.Errorf("a change of %s gives the same key as one of %s", name, other)
		}
		seen[x.key()] = name
		v.SetZero()
	}
	change("class", reflect.ValueOf(&x).Elem())
}
