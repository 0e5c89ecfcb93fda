package desktop

import (
	"bytes"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func TestSystemUUID(t *testing.T) {
	bios := []byte("\x00\x06\x00\x00\x01\x02Maker\x001.0\x00\x00")
	system := func(fill byte) []byte {
		return slices.Concat([]byte{1, 25, 1, 0, 0, 0, 0, 0}, bytes.Repeat([]byte{fill}, 16), []byte{6, 0, 0})
	}
	table := slices.Concat(bios, system(0xab))
	if got := systemUUID(table); got != strings.Repeat("ab", 16) {
		t.Errorf("the UUID is %q", got)
	}
	broken := [][]byte{slices.Concat(bios, system(0)), system(0xff), {1, 0, 0, 0}}
	for n := range len(bios) + 25 {
		broken = append(broken, table[:n])
	}
	for _, table := range broken {
		if got := systemUUID(table); got != "" {
			t.Errorf("%x has the UUID %q", table, got)
		}
	}
}

// TestWindowsJob runs this under Wine.
func TestFirmwareID(t *testing.T) {
	if id := firmwareID(); (len(id) == 32) != (runtime.GOOS == "windows") {
		t.Errorf("the firmware's id is %q", id)
	}
}
