package process

import (
	"io"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
	"golang.org/x/term"
)

var (
	consoleWindow    = kernel32.NewProc("GetConsoleWindow")
	consoleProcesses = kernel32.NewProc("GetConsoleProcessList")
	freeConsole      = kernel32.NewProc("FreeConsole")
	attachConsole    = kernel32.NewProc("AttachConsole")
	user32           = windows.NewLazySystemDLL("user32.dll")
	postMessage      = user32.NewProc("PostMessageW")
	lastInputInfo    = user32.NewProc("GetLastInputInfo")
	ancestor         = user32.NewProc("GetAncestor")
)

// console is the Windows console that licet was started in. Closing a console terminates every attached process, and
// terminating licet would terminate the job. So licet detaches once the job has a window of its own, and attaches
// again only to write messages.
type console struct {
	window windows.HWND
	// showingMessage is true while a message box is open.
	showingMessage atomic.Bool

	mu       sync.Mutex
	detached bool
	// otherPIDs are the processes that were attached when licet detached. AttachConsole needs one of them.
	otherPIDs []uint32
}

func findConsole() *console {
	window, _, _ := consoleWindow.Call()
	if window != 0 {
		// Wine starts its desktop process when windows are first listed. Do that now, so that it doesn't join the
		// job.
		windowsOf(nil)
	}
	return &console{window: windows.HWND(window)}
}

// detachIfJobHasWindow detaches from the console if one of the job's processes has a window.
func (c *console) detachIfJobHasWindow(members []uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// Windows says that a console's window belongs to one of the processes in it.
	isOtherWindow := func(w windows.HWND) bool { return w != c.window }
	if c.detached || c.window == 0 || !slices.ContainsFunc(windowsOf(members), isOtherWindow) {
		return
	}
	var ids [256]uint32
	//nolint:gosec // G103: the call takes a pointer.
	if n, _, _ := consoleProcesses.Call(uintptr(unsafe.Pointer(&ids)), uintptr(len(ids))); n <= uintptr(len(ids)) {
		c.otherPIDs = ids[:n]
	}
	c.detached = true
	_, _, _ = freeConsole.Call() // it fails only without a console
}

// attach attaches licet to the console through any process that still uses it, and reports whether that worked.
func (c *console) attach() bool {
	return slices.ContainsFunc(c.otherPIDs, func(pid uint32) bool {
		ok, _, _ := attachConsole.Call(uintptr(pid))
		return ok != 0
	})
}

// reattach attaches to the console permanently, if it still exists.
func (c *console) reattach() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.detached {
		attached := c.attach()
		c.detached = !attached
	}
}

// mayBeShownBy reports whether a window may be the terminal that shows the console. In a modern terminal, the console's
// own window is hidden. Windows Terminal makes itself the owner of the hidden window. Other terminals don't, and then
// any window may be the terminal.
func (c *console) mayBeShownBy(window windows.HWND) bool {
	if c.window == 0 {
		return false
	}
	const rootOwner = 3 // GA_ROOTOWNER
	root, _, _ := ancestor.Call(uintptr(c.window), rootOwner)
	c.mu.Lock()
	defer c.mu.Unlock()
	if root != 0 && windows.HWND(root) == window {
		return true
	}
	hasNoOwner := windows.HWND(root) == c.window
	if c.detached || !hasNoOwner {
		return false
	}
	return !windows.IsWindowVisible(c.window) || classOf(c.window) == "PseudoConsoleWindow"
}

func classOf(window windows.HWND) string {
	var name [64]uint16
	_, _ = windows.GetClassName(window, &name[0], int32(len(name))) // a window that is gone has no name
	return windows.UTF16ToString(name[:])
}

// notesFor returns the writer for messages that are meant for w.
func (c *console) notesFor(w io.Writer) io.Writer {
	if f, ok := w.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		return noteWriter{c, w}
	}
	return w
}

// noteWriter writes to the console, or into a message box once the console is gone.
type noteWriter struct {
	*console
	w io.Writer
}

func (n noteWriter) Write(text []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.detached {
		return n.w.Write(text)
	}
	if n.attach() {
		defer func() { _, _, _ = freeConsole.Call() }() // it has just been attached
		return n.w.Write(text)
	}
	message, err := windows.UTF16PtrFromString(string(text))
	// Only one box is open at a time. Further messages are dropped meanwhile.
	if err == nil && n.showingMessage.CompareAndSwap(false, true) {
		go func() {
			defer n.showingMessage.Store(false)
			// If this fails, there is nowhere left to report it.
			_, _ = windows.MessageBox(0, message, windows.StringToUTF16Ptr("licet"), windows.MB_ICONINFORMATION)
		}()
	}
	return len(text), nil
}

// collectWindow adds a visible window to a list. There is one callback for all calls, because Go never frees any.
var collectWindow = syscall.NewCallback(func(window windows.HWND, list *[]windows.HWND) uintptr {
	if windows.IsWindowVisible(window) {
		*list = append(*list, window)
	}
	return 1 // continue with the next window
})

// windowList is global, because Go may move a stack while Windows has the list's address.
var windowList struct {
	sync.Mutex
	windows []windows.HWND
}

// windowsOf returns the visible windows of some processes.
func windowsOf(members []uint32) []windows.HWND {
	windowList.Lock()
	defer windowList.Unlock()
	windowList.windows = nil
	// The call fails without a desktop, and then there are no windows.
	//nolint:gosec // G103: the call takes a pointer.
	_ = windows.EnumWindows(collectWindow, unsafe.Pointer(&windowList.windows))
	return slices.DeleteFunc(windowList.windows, func(w windows.HWND) bool { return !belongsTo(w, members) })
}

func belongsTo(window windows.HWND, members []uint32) bool {
	var pid uint32
	_, err := windows.GetWindowThreadProcessId(window, &pid)
	return err == nil && slices.Contains(members, pid)
}
