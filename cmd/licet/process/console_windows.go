package process

import (
	"io"
	"os"
	"slices"
	"strings"
	"sync"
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
// terminating licet would terminate the job. So licet detaches once the job has a window of its own, and attaches again
// only to write messages.
type console struct {
	// window is 0 if licet has no console.
	window windows.HWND

	mu       sync.Mutex
	detached bool
	// otherPIDs are the processes that were attached when licet detached. AttachConsole needs one of them.
	otherPIDs []uint32
	// messages has the texts for the next message box. showingMessage is true while one is open.
	messages       []string
	showingMessage bool
}

func findConsole() *console {
	window, _, _ := consoleWindow.Call()
	if window != 0 {
		// This call is only for its side effect. Wine starts a desktop process when windows are first listed. If that
		// happened later, the process would become part of the job.
		windowsOf(nil)
	}
	return &console{window: windows.HWND(window)}
}

func (c *console) detachIfJobHasWindow(pids []uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// The console's own window doesn't count, although Windows may attribute it to one of the job's processes.
	isOtherWindow := func(w windows.HWND) bool { return w != c.window }
	if c.detached || c.window == 0 || !slices.ContainsFunc(windowsOf(pids), isOtherWindow) {
		return
	}
	var ids [256]uint32
	//nolint:gosec // G103: the call takes a pointer.
	count, _, _ := consoleProcesses.Call(uintptr(unsafe.Pointer(&ids)), uintptr(len(ids)))
	if count <= uintptr(len(ids)) { // otherwise the buffer was too small, and Windows has stored nothing
		c.otherPIDs = ids[:count]
	}
	c.detached = true
	_, _, _ = freeConsole.Call() // it fails only without a console
}

// attach attaches licet to the console through any process that still uses it, and reports whether that worked.
func (c *console) attach() bool {
	for _, pid := range c.otherPIDs {
		if ok, _, _ := attachConsole.Call(uintptr(pid)); ok != 0 {
			return true
		}
	}
	return false
}

// reattach attaches to the console permanently, if it still exists.
func (c *console) reattach() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.detached {
		c.detached = !c.attach()
	}
}

// mayBeShownBy reports whether a window may be the terminal that shows the console. There are three kinds of terminal:
//   - The classic console is shown in its own window.
//   - Windows Terminal hides the console's window, and makes itself the owner of that window.
//   - Other terminals hide the console's window without owning it. Any window may then be the terminal.
func (c *console) mayBeShownBy(window windows.HWND) bool {
	if c.window == 0 {
		return false
	}
	const rootOwner = 3 // GA_ROOTOWNER: the topmost owner, or the window itself if it has no owner
	root, _, _ := ancestor.Call(uintptr(c.window), rootOwner)
	c.mu.Lock()
	defer c.mu.Unlock()
	if root != 0 && windows.HWND(root) == window {
		return true // the classic console, or Windows Terminal
	}
	hasNoOwner := windows.HWND(root) == c.window
	return !c.detached && hasNoOwner &&
		(!windows.IsWindowVisible(c.window) || classOf(c.window) == "PseudoConsoleWindow")
}

func classOf(window windows.HWND) string {
	var name [64]uint16
	_, _ = windows.GetClassName(window, &name[0], int32(len(name))) // a window that is gone has no name
	return windows.UTF16ToString(name[:])
}

// notesFor returns the writer for licet's own messages to w. If w is the console, the writer still works after licet
// has detached. A file or a pipe is returned as it is.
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
		defer func() { _, _, _ = freeConsole.Call() }() // detach again after the message
		return n.w.Write(text)
	}
	n.showMessageBox(string(text))
	return len(text), nil
}

// showMessageBox opens a message box, without waiting for the user to close it. Only one box is open at a time, and the
// next one has the latest messages that came meanwhile. The caller holds c.mu.
func (c *console) showMessageBox(text string) {
	const maxMessages = 5
	c.messages = append(c.messages[max(len(c.messages)+1-maxMessages, 0):], text)
	if c.showingMessage {
		return
	}
	c.showingMessage = true
	go func() {
		for text := c.takeMessages(); text != ""; text = c.takeMessages() {
			if message, err := windows.UTF16PtrFromString(text); err == nil {
				// The box must not hide behind the window of a paused program, which can't be moved.
				const style = windows.MB_ICONINFORMATION | windows.MB_TOPMOST
				// If this fails, there is nowhere left to report it.
				_, _ = windows.MessageBox(0, message, windows.StringToUTF16Ptr("licet"), style)
			}
		}
	}()
}

// takeMessages returns the text for the next message box, or "" if none is needed.
func (c *console) takeMessages() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	text := strings.Join(c.messages, "")
	c.messages = nil
	c.showingMessage = text != ""
	return text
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
func windowsOf(pids []uint32) []windows.HWND {
	windowList.Lock()
	defer windowList.Unlock()
	windowList.windows = nil
	// The call fails without a desktop, and then there are no windows.
	//nolint:gosec // G103: the call takes a pointer.
	_ = windows.EnumWindows(collectWindow, unsafe.Pointer(&windowList.windows))
	return slices.DeleteFunc(windowList.windows, func(w windows.HWND) bool { return !belongsTo(w, pids) })
}

func belongsTo(window windows.HWND, pids []uint32) bool {
	var pid uint32
	_, err := windows.GetWindowThreadProcessId(window, &pid)
	return err == nil && slices.Contains(pids, pid)
}
