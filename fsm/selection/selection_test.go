package selection_test

import (
	"reflect"
	"testing"

	"github.com/licet/licet/fsm/selection"
)

// V9: what licet prints can be typed again, and survives the API's map.
func TestConditions(t *testing.T) {
	values := map[string]string{"MCU": "stm32", "bus": "can, usb"}
	for typed, want := range map[string]struct {
		text    selection.Selection
		accepts bool
	}{
		"mcu=stm32,bus=usb,can":    {"bus=can, bus=usb, mcu=stm32", true},
		"flaky!=yes":               {"flaky!=yes", true},
		"bus!=lin,usb":             {"bus!=lin, bus!=usb", false},
		"mcu~=stm32,mcu~=nrf52":    {"mcu~=nrf52,stm32", true},
		"mcu~=nrf52,esp32,bus=can": {"bus=can, mcu~=esp32,nrf52", false},
		"name!=a":                  {"name!=a", false},
	} {
		got, err := selection.FromFlags(typed)
		again, _ := selection.FromFlags(string(got))
		sent, _ := selection.Of("where", got.Values())
		if err != nil || got != want.text || again != got || sent != got || got.Accepts("a", values) != want.accepts {
			t.Errorf("%s is %q, then %q and %q, and accepts: %v (%v)", typed, got, again, sent, !want.accepts, err)
		}
	}
	for _, typed := range []string{"!=a", "a!=", "a!!=b", "a~!=b", "a b!=c"} {
		if got, err := selection.FromFlags(typed); err == nil {
			t.Errorf("%s is read as %q", typed, got)
		}
	}
}

// V13.
func TestParts(t *testing.T) {
	parts := []selection.Part{
		{Count: 1, Where: "any=2x y"},
		{Count: 28},
		{Count: 1, Seat: "a", Where: "b=c, d=e"},
		{Count: 2, Where: "seat=plus"},
	}
	text, total, err := selection.Join("parts", parts)
	if text != "any=2x y, plus 28x any, plus seat a, b=c, d=e, plus 2x seat=plus" || total != 32 || err != nil {
		t.Errorf("%q has %d seats (%v)", text, total, err)
	}
	if !reflect.DeepEqual(text.Parts(), parts) {
		t.Errorf("its parts are %v", text.Parts())
	}

	for _, bad := range [][]selection.Part{parts[:1], append(parts, parts[0]), {{Count: 2, Seat: "a"}, parts[0]}} {
		if text, _, err := selection.Join("parts", bad); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
