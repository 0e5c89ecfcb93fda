package resume

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/windows"

	"github.com/licet/licet/internal/atomicfile"
)

// bootID returns the time of the boot in units of 100 ns, without the later corrections of the clock.
func bootID() string {
	var info struct{ boot, _, _, _, corrections, _ int64 }             // SYSTEM_TIMEOFDAY_INFORMATION
	buffer, size := unsafe.Pointer(&info), uint32(unsafe.Sizeof(info)) //nolint:gosec // G103: the system fills it
	if windows.NtQuerySystemInformation(windows.SystemTimeOfDayInformation, buffer, size, nil) != nil {
		return ""
	}
	return fmt.Sprint(info.boot - info.corrections)
}

// fileID distinguishes a file from its copies.
func fileID(path string) string {
	file, err := atomicfile.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close() //nolint:errcheck // it was only read
	var info windows.ByHandleFileInformation
	if windows.GetFileInformationByHandle(windows.Handle(file.Fd()), &info) != nil {
		return ""
	}
	return fmt.Sprint(info.VolumeSerialNumber, info.FileIndexHigh, info.FileIndexLow)
}

// FileNumber returns what distinguishes a file from its copies even after a restart. Windows needs no change time.
func FileNumber(path string) (number, changed string) { return fileID(path), "" }
