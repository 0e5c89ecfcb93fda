package yamlfile

import (
	"runtime"
	"strings"
	"testing"
)

// A node reads its configuration again while it runs, so no file may take its memory.
func TestSmallFileTakesLittleMemory(t *testing.T) {
	var nested string
	for depth := range 30 {
		nested += strings.Repeat(" ", depth) + strings.Repeat("a", 1000) + ":\n"
	}
	list := "[" + strings.Repeat("a,", 17_000) + "]"
	for name, file := range map[string]string{
		"lists in lists":         strings.Repeat("- ", 32_000),
		"a long key":             strings.Repeat("a", 30_000) + ": " + list,
		"a long key, a comment":  "? " + strings.Repeat("a", 30_000) + " # why\n: " + list,
		"long keys in long keys": nested + strings.Repeat(" ", 30) + list,
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, fault := Parse([]byte(file))
		runtime.ReadMemStats(&after)
		if took := (after.TotalAlloc - before.TotalAlloc) >> 20; fault == nil || took > 50 {
			t.Errorf("%s took %d MiB: %v", name, took, fault)
		}
	}
}
