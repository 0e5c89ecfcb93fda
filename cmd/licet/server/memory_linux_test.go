//go:build !race

package server

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"
)

// The advice rests on how Go treats its heap, so this fails when a new Go clears the blocks or unmaps them.
func TestAdvisedHeapTakesNoMemory(t *testing.T) {
	const alone, size = "LICET_TEST_HEAP", 256 << 20
	if os.Getenv(alone) == "" {
		// Other tests have used this process's heap.
		c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		c.Env = append(os.Environ(), alone+"=1")
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("the test failed in its own process: %v\n%s", err, out)
		}
		return
	}
	adviseHeap(size)
	maps, err := os.ReadFile("/proc/self/smaps")
	status, _ := os.ReadFile("/proc/self/status")
	if err != nil {
		t.Fatal(err)
	}
	sum := func(text []byte, pattern string) (bytes int) {
		for _, m := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
			kib, _ := strconv.Atoi(string(m[1]))
			bytes += kib << 10
		}
		return bytes
	}
	if peak := sum(status, `VmHWM:\s+(\d+)`); peak == 0 || peak > size/2 {
		t.Errorf("the process has taken %d MiB", peak>>20)
	}
	_, unknown := os.Stat("/sys/kernel/mm/transparent_hugepage")
	if advised := sum(maps, `(?m)^Size:\s+(\d+).*\n(?:[^V].*\n)*VmFlags:.* hg`); advised < size && unknown == nil {
		t.Errorf("%d MiB of the heap are advised", advised>>20)
	}
}
