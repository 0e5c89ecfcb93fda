package desktop

import (
	"unsafe"

	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/registry"
)

func namesOf(name string) (login, account string) { return windowsNames(name, principalName) }

// principalName returns the user principal name, or "" if the user has none.
func principalName() string {
	var name [1024]uint16
	size := uint32(len(name))
	if windows.GetUserNameEx(windows.NameUserPrincipal, &name[0], &size) != nil {
		return ""
	}
	return windows.UTF16ToString(name[:])
}

// machineID returns the system's id of this machine, or "".
func machineID() string {
	key, err := registry.OpenKey(
		registry.LOCAL_MACHINE,
		`SOFTWARE\Microsoft\Cryptography`,
		registry.QUERY_VALUE|registry.WOW64_64KEY,
	)
	if err != nil {
		return ""
	}
	defer key.Close() //nolint:errcheck // it was only read
	id, _, _ := key.GetStringValue("MachineGuid")
	return id
}

// firmwareID returns the UUID of the hardware, or "". Unlike machineID, it survives a reinstallation, and disk images
// don't copy it.
func firmwareID() string {
	const rawSMBIOS = 'R'<<24 | 'S'<<16 | 'M'<<8 | 'B'
	const headerSize = 8
	read := windows.NewLazySystemDLL("kernel32.dll").NewProc("GetSystemFirmwareTable")
	if read.Find() != nil {
		return ""
	}
	size, _, _ := read.Call(rawSMBIOS, 0, 0, 0)
	if size <= headerSize {
		return ""
	}
	table := make([]byte, size)
	n, _, _ := read.Call(rawSMBIOS, 0, uintptr(unsafe.Pointer(&table[0])), size) //nolint:gosec // G103: it is filled
	if n <= headerSize || n > size {
		return ""
	}
	return systemUUID(table[headerSize:n])
}
