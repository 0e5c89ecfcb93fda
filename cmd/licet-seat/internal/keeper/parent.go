package keeper

import (
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
)

// watchParent returns a function that reports whether the parent process is running without the other end of in. The
// libraries for C and Python then close their seat with TERM, because a forked worker may keep the pipe open.
//
// Only Linux shows the descriptors of another process. Elsewhere, any TERM may be a library's, so the result is true.
func watchParent(in io.Reader) (lacksPipe func() bool) {
	file, isFile := in.(*os.File)
	if !isFile || runtime.GOOS != "linux" {
		return func() bool { return true }
	}

	parent := os.Getppid()
	ours, _ := os.Readlink(fmt.Sprint("/proc/self/fd/", file.Fd())) // without /proc, the result is false
	theirs := otherEnd(ours, openFiles(parent))
	return func() bool {
		hasPipe := slices.Contains(openFiles(parent), theirs)
		// This fails if the list means nothing, because the parent is exiting or may not be inspected.
		_, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", parent))
		return !hasPipe && err == nil && os.Getppid() == parent
	}
}

// openFiles returns what the descriptors of a process stand for, such as "pipe:[4711]".
func openFiles(pid int) (names []string) {
	links, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
	for _, link := range links {
		if name, err := os.Readlink(link); err == nil {
			names = append(names, name)
		}
	}
	return names
}

// otherEnd returns the name of the other end of ours. Both ends of a pipe have the same name. The sockets of a pair
// get their numbers one after the other, so it picks the nearest.
func otherEnd(ours string, candidates []string) string {
	socketNumber := func(name string) (n int64) {
		_, _ = fmt.Sscanf(name, "socket:[%d]", &n) // 0 for any other file
		return n
	}
	own := socketNumber(ours)
	nearest, least := ours, int64(math.MaxInt64)
	for _, name := range candidates {
		n := socketNumber(name)
		if distance := max(n-own, own-n); own != 0 && n != 0 && n != own && distance < least {
			nearest, least = name, distance
		}
	}
	return nearest
}
