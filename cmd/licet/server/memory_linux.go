//go:build !race

package server

import (
	"os"
	"runtime/debug"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

const (
	// hugePageHeapBytes is how many bytes of the heap get huge pages, up to a quarter of the machine's memory.
	hugePageHeapBytes = 1 << 30
	// adviseBlockBytes is the size of each allocation in adviseHeap. It is small, because Go zeroes a whole allocation
	// that begins in previously used memory, which would make the kernel commit all of its pages.
	adviseBlockBytes = 4 << 20
)

// askForHugePages requests transparent huge pages for the heap if the kernel grants them only through madvise, which
// Go doesn't call. Huge pages save a busy node a tenth of its processor time or more.
var askForHugePages = sync.OnceFunc(func() {
	var machine unix.Sysinfo_t
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled") // without the file there are none
	// With strict overcommit (mode 2), allocating the blocks could fail, and Go would end the process.
	overcommit, _ := os.ReadFile("/proc/sys/vm/overcommit_memory")
	strict := strings.HasPrefix(string(overcommit), "2")
	onRequest := strings.Contains(string(mode), "[madvise]")
	disabled := strings.Contains(os.Getenv("GODEBUG"), "disablethp=1")
	if onRequest && !strict && !disabled && unix.Sysinfo(&machine) == nil {
		memory := uint64(machine.Totalram) * uint64(machine.Unit) //nolint:unconvert // it has 32 bits on some systems
		adviseHeap(min(hugePageHeapBytes, memory/4))
	}
})

// adviseHeap allocates blocks, marks them with MADV_HUGEPAGE and frees them untouched. Go fills its heap from the
// lowest address and never unmaps it, so later allocations reuse the marked memory.
func adviseHeap(size uint64) {
	previous := debug.SetGCPercent(-1)
	defer debug.SetGCPercent(previous)
	blocks := make([][]byte, size/adviseBlockBytes)
	for i := range blocks {
		blocks[i] = make([]byte, adviseBlockBytes)
		_ = unix.Madvise(blocks[i], unix.MADV_HUGEPAGE) // the node works without them
	}
	clear(blocks)
	debug.FreeOSMemory()
}
