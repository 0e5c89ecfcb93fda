package process

import (
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

var (
	registerClass     = user32.NewProc("RegisterClassW")
	createWindow      = user32.NewProc("CreateWindowExW")
	getMessage        = user32.NewProc("GetMessageW")
	dispatchMessage   = user32.NewProc("DispatchMessageW")
	defaultWindowProc = user32.NewProc("DefWindowProcW")
)

// catchSessionEnd turns a logoff or a shutdown into TERM, and delays it until licet has released its seats and exited.
// Windows reports these to a process that has loaded user32.dll only through a window, so this opens a hidden one.
// Without a desktop that fails, and the seats are then free when their leases expire.
func catchSessionEnd(signals chan<- os.Signal) {
	// Windows ends the highest levels first. The job must have its turn before licet, whose end would kill it.
	const lastApplication = 0x100
	_ = windows.SetProcessShutdownParameters(lastApplication, 0) // it fails only for an invalid level

	handle := syscall.NewCallback(func(window, message, wParam, lParam uintptr) uintptr {
		const wmEndSession = 0x0016
		if message == wmEndSession && wParam != 0 {
			signals <- syscall.SIGTERM
			select {} // once this returns, Windows may terminate the process
		}
		result, _, _ := defaultWindowProc.Call(window, message, wParam, lParam)
		return result
	})

	opened := make(chan struct{})
	go func() {
		runtime.LockOSThread() // a window's messages go to the thread that has created it
		window := openHiddenWindow(handle)
		close(opened)
		if window != 0 {
			dispatchMessages()
		}
	}()
	<-opened
}

// openHiddenWindow returns a top-level window, or 0. A message-only window would get no broadcasts.
func openHiddenWindow(handle uintptr) uintptr {
	// WNDCLASSW
	class := struct {
		style     uint32
		procedure uintptr
		_         [2]int32
		_         [5]uintptr
		name      *uint16
	}{procedure: handle, name: windows.StringToUTF16Ptr("licet-session")}
	//nolint:gosec // G103: the call takes a pointer.
	atom, _, _ := registerClass.Call(uintptr(unsafe.Pointer(&class)))
	window, _, _ := createWindow.Call(0, atom&0xffff, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0)
	return window
}

func dispatchMessages() {
	var message [8]uint64 // room for a MSG
	//nolint:gosec // G103, G115: the calls take a pointer, and GetMessageW returns 32 bits.
	for {
		if got, _, _ := getMessage.Call(uintptr(unsafe.Pointer(&message)), 0, 0, 0); int32(got) <= 0 {
			return
		}
		_, _, _ = dispatchMessage.Call(uintptr(unsafe.Pointer(&message)))
	}
}
