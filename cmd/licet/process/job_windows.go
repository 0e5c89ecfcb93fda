package process

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

var (
	// fatalSignals are Ctrl-C and the closing of the console.
	fatalSignals = []os.Signal{syscall.SIGINT, syscall.SIGTERM}
	// ignoredSignals is empty, because on Windows a child inherits an ignored Ctrl-C without licet's help.
	ignoredSignals []os.Signal

	kernel32       = windows.NewLazySystemDLL("kernel32.dll")
	setJob         = kernel32.NewProc("SetInformationJobObject")
	queryJob       = kernel32.NewProc("QueryInformationJobObject")
	ntdll          = windows.NewLazySystemDLL("ntdll.dll")
	suspendProcess = ntdll.NewProc("NtSuspendProcess")
	resumeProcess  = ntdll.NewProc("NtResumeProcess")
)

// raiseSignal does nothing, because a Windows process can't exit by a signal.
func raiseSignal(syscall.Signal) {}

// Find returns the path of the program args[0]. For a batch file, it also checks that the arguments can be passed.
func Find(args []string) (string, error) {
	path, err := exec.LookPath(args[0])
	switch {
	case errors.Is(err, exec.ErrDot):
		return "", errors.New(`it is in the current directory, so put .\ before its name`)
	case err == nil && isBatch(path):
		_, err = batchLine(path, args[1:], "")
	}
	return path, err
}

// Job keeps a job's processes in a Windows job object, together with licet's own. Only one goroutine may use a Job.
type Job struct {
	jobState
	object  windows.Handle
	console *console

	// mu guards the fields below, which the goroutine of watch uses too.
	mu sync.Mutex
	enforcer
	// paused are the suspended processes. Windows counts suspensions, so each process is suspended only once.
	paused map[uint32]windows.Handle
}

// Start starts a job. This process joins the job object, so the program is in it from its first moment.
func Start(p Program, signals Signals) (*Job, error) {
	//nolint:gosec // G204: the user has chosen the program.
	c := exec.CommandContext(context.Background(), p.Path)
	c.Args = p.Args
	c.Env = p.Env
	c.Stdin = p.In
	c.Stdout = p.Out
	c.Stderr = p.Err
	if isBatch(p.Path) {
		if err := wrapInCmdExe(c); err != nil {
			return nil, err
		}
	}
	object, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return nil, os.NewSyscallError("CreateJobObject", err)
	}
	j := &Job{jobState: newJobState(p), object: object, console: findConsole(), paused: map[uint32]windows.Handle{}}
	j.notes = j.console.notesFor(p.Err)
	j.enforcer = enforcer{Terms: p.Terms, processSet: j}
	if err := j.setKillOnClose(p.Tied); err != nil {
		return nil, err
	}
	catchSessionEnd(signals.C)
	if err := j.join(); err != nil {
		return nil, err
	}
	if err := c.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = c.Wait() // how it ended is in ProcessState
		j.status.Code = c.ProcessState.ExitCode()
		close(j.programExited)
	}()
	go j.watch()
	return j, nil
}

// join puts this process into the job object.
//
// A child may ask to leave its job with CREATE_BREAKAWAY_FROM_JOB, and fails to start if that is forbidden. Git Bash
// asks for it with every command. Nothing may leave an exclusive job, so that has a second job object inside it: a
// child can leave the inner one, and stays in the first above it that forbids leaving.
func (j *Job) join() error {
	objects := []windows.Handle{j.object}
	if j.Exclusive {
		inner, err := windows.CreateJobObject(nil, nil)
		if err != nil {
			return os.NewSyscallError("CreateJobObject", err)
		}
		if err := setLimits(inner, windows.JOB_OBJECT_LIMIT_BREAKAWAY_OK); err != nil {
			return err
		}
		objects = append(objects, inner)
	}

	for _, object := range objects {
		if err := windows.AssignProcessToJobObject(object, windows.CurrentProcess()); err != nil {
			return os.NewSyscallError("AssignProcessToJobObject", err)
		}
	}
	return nil
}

// setKillOnClose sets whether the job ends with this process.
func (j *Job) setKillOnClose(tied bool) error {
	var flags uint32
	if !j.Exclusive {
		flags = windows.JOB_OBJECT_LIMIT_BREAKAWAY_OK
	}
	if tied {
		flags |= windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
	}
	return setLimits(j.object, flags)
}

func setLimits(object windows.Handle, flags uint32) error {
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = flags
	return callJobInformation(object, setJob, windows.JobObjectExtendedLimitInformation, &limits)
}

// watch supervises the job until it is over. It polls, because Windows only reports a job object that is empty, and
// this one always contains licet.
func (j *Job) watch() {
	defer close(j.allExited)
	defer j.console.reattach()
	ended := j.programExited
	programExited := false
	for {
		j.mu.Lock()
		wait := j.enforce(time.Now())
		// With the option Leave, supervision ends with the program, and the processes that it started keep running.
		leaveRunning := programExited && j.Leave && !j.isTerminating()
		if leaveRunning {
			j.resume()
			_ = j.setKillOnClose(false) // the same call succeeded in Start
		}
		j.mu.Unlock()
		members := j.members()
		if leaveRunning || programExited && len(members) == 0 {
			return
		}
		j.console.detachIfJobHasWindow(members)
		select {
		case <-ended:
			programExited = true
			ended = nil // a closed channel would be ready again at once
		case <-time.After(wait):
		}
	}
}

// Forward does nothing, because Windows sends Ctrl-C to every process of a console.
func (*Job) Forward(os.Signal) {}

// SetDeadlines replaces the deadlines in the job's terms.
func (j *Job) SetDeadlines(d Deadlines) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.Deadlines = d
	j.enforce(time.Now())
}

// Terminate closes the job's windows, and kills it at its KillTime.
func (j *Job) Terminate() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.terminate(time.Now())
	j.enforce(time.Now())
}

// Kill kills all of the job at once.
func (j *Job) Kill() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.kill(time.Now())
	j.enforce(time.Now())
}

// Alert does nothing, because NoteWriter opens a message box for a user who has no console.
func (*Job) Alert(_, _ string) {}

// callJobInformation sets or queries a class of the job's information. Package windows has these calls too, but
// they take the address as a number, and Go may move what it points to.
func callJobInformation[T any](object windows.Handle, call *windows.LazyProc, class uintptr, info *T) error {
	//nolint:gosec // G103: the call takes a pointer.
	ok, _, err := call.Call(uintptr(object), class, uintptr(unsafe.Pointer(info)), unsafe.Sizeof(*info), 0)
	if ok == 0 {
		return os.NewSyscallError(call.Name, err)
	}
	return nil
}

// members lists the job's other processes, or the first thousand of them.
func (j *Job) members() (others []uint32) {
	// JOBOBJECT_BASIC_PROCESS_ID_LIST
	var list struct {
		_, count uint32
		ids      [1024]uintptr
	}
	// A list that is too long is cut.
	_ = callJobInformation(j.object, queryJob, windows.JobObjectBasicProcessIdList, &list)
	for _, id := range list.ids[:min(int(list.count), len(list.ids))] {
		if pid := uint32(id); pid != windows.GetCurrentProcessId() { //nolint:gosec // G115: ids have 32 bits.
			others = append(others, pid)
		}
	}
	return others
}

// Names returns the names of the job's processes, by their ids.
func (j *Job) Names() map[int]string {
	all := map[int]string{}
	for _, pid := range j.members() {
		all[int(pid)] = "a program"
		if process, err := windows.OpenProcess(windows.PROCESS_QUERY_LIMITED_INFORMATION, false, pid); err == nil {
			var name [windows.MAX_PATH]uint16
			if size := uint32(len(name)); windows.QueryFullProcessImageName(process, 0, &name[0], &size) == nil {
				all[int(pid)] = filepath.Base(windows.UTF16ToString(name[:]))
			}
			_ = windows.CloseHandle(process) // the handle is valid
		}
	}
	return all
}

// signal ends the job's processes for KILL. For any other signal it closes their windows, so that
// people can save their work.
func (j *Job) signal(sig syscall.Signal) {
	if sig != syscall.SIGKILL {
		const wmClose = 0x0010
		for _, window := range windowsOf(j.members()) {
			_, _, _ = postMessage.Call(uintptr(window), wmClose, 0, 0) // KILL follows anyway
		}
		return
	}
	for _, pid := range j.members() {
		if process, err := os.FindProcess(int(pid)); err == nil {
			_ = process.Kill() // it may have ended meanwhile
			_ = process.Release()
		}
	}
}

// pause suspends the job's processes, and reports whether any of them was still running.
func (j *Job) pause() (found bool) {
	for _, pid := range j.members() {
		if _, paused := j.paused[pid]; paused {
			continue
		}
		if process, err := windows.OpenProcess(windows.PROCESS_SUSPEND_RESUME, false, pid); err == nil {
			j.paused[pid] = process
			found = true
			_, _, _ = suspendProcess.Call(uintptr(process)) // it may have ended meanwhile
		}
	}
	return found
}

// resume resumes the suspended processes. It returns false, because it never needs a second attempt.
func (j *Job) resume() bool {
	for _, process := range j.paused {
		_, _, _ = resumeProcess.Call(uintptr(process)) // it may have ended meanwhile
		_ = windows.CloseHandle(process)               // the handle is valid
	}
	clear(j.paused)
	return false
}

// Activity returns the job's processor time, without licet's own, and the time of the last input.
func (j *Job) Activity() (activity Activity, known bool) {
	// JOBOBJECT_BASIC_ACCOUNTING_INFORMATION, with times in units of 100 ns.
	var accounting struct {
		user, kernel, _, _ int64
		_                  [4]uint32
	}
	var created, ended, kernel, user windows.Filetime
	if callJobInformation(j.object, queryJob, windows.JobObjectBasicAccountingInformation, &accounting) != nil ||
		windows.GetProcessTimes(windows.CurrentProcess(), &created, &ended, &kernel, &user) != nil {
		return Activity{}, false
	}
	units := func(t windows.Filetime) int64 { return int64(t.HighDateTime)<<32 | int64(t.LowDateTime) }
	jobTime := accounting.user + accounting.kernel
	ownTime := units(user) + units(kernel)
	cpuTime := time.Duration(jobTime-ownTime) * 100 * time.Nanosecond
	return Activity{CPUTime: cpuTime, LastInputStamp: j.lastInputTick()}, true
}

// lastInputTick returns the system's tick count when the keyboard or mouse was last used. It returns 0 unless one of
// the job's windows, or its console, is in front.
func (j *Job) lastInputTick() int64 {
	input := struct{ size, tick uint32 }{size: 8} // LASTINPUTINFO, which begins with its own size
	if front := windows.GetForegroundWindow(); belongsTo(front, j.members()) || j.console.mayBeShownBy(front) {
		// If the call fails, the tick stays 0, as when the program is not in front.
		_, _, _ = lastInputInfo.Call(uintptr(unsafe.Pointer(&input))) //nolint:gosec // G103: the call takes a pointer.
	}
	return int64(input.tick)
}
