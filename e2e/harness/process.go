package harness

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
)

// Process is one run of the binary. It is reaped as soon as it ends.
type Process struct {
	Name string
	Cmd  *exec.Cmd
	// Ended is closed once the process is reaped.
	Ended chan struct{}
}

// StartProcess runs a command whose environment holds nothing of licet's but what env adds.
func StartProcess(name string, c *exec.Cmd, env ...string) (*Process, error) {
	c.Env = append(CleanEnvironment(), env...)
	if c.SysProcAttr == nil {
		c.SysProcAttr = WithParent()
	}
	p := &Process{Name: name, Cmd: c, Ended: make(chan struct{})}
	if err := running.start(p); err != nil {
		return nil, err
	}
	go func() {
		// How it ended is in ProcessState.
		_ = c.Wait()
		running.remove(p)
		close(p.Ended)
	}()
	return p, nil
}

// CleanEnvironment returns the test's environment without licet's variables.
func CleanEnvironment() []string {
	var env []string
	for _, entry := range os.Environ() {
		if !strings.HasPrefix(entry, "LICET_") {
			env = append(env, entry)
		}
	}
	// Clients would otherwise remember their clusters in the developer's home.
	return append(env, "XDG_CONFIG_HOME="+filepath.Join(filepath.Dir(Program), "config"))
}

// Alive is false once the process is reaped.
func (p *Process) Alive() bool {
	select {
	case <-p.Ended:
		return false
	default:
		return true
	}
}

// Signal sends a signal to the process.
func (p *Process) Signal(s syscall.Signal) error { return p.Cmd.Process.Signal(s) }

// KillAndWait returns when the process is gone.
func (p *Process) KillAndWait() {
	_ = p.Signal(syscall.SIGKILL)
	<-p.Ended
}

// ExitCode is that of an ended process, -1 if a signal ended it.
func (p *Process) ExitCode() int {
	<-p.Ended
	return p.Cmd.ProcessState.ExitCode()
}

// processes are all that run. Safe for concurrent use.
type processes struct {
	mu   sync.Mutex
	all  map[*Process]bool
	jobs chan func()
}

var running = newProcesses()

// newProcesses keeps one thread for starting: the kernel takes the death of the
// thread that started a process for the death of its parent.
func newProcesses() *processes {
	r := &processes{all: map[*Process]bool{}, jobs: make(chan func())}
	go func() {
		runtime.LockOSThread()
		for job := range r.jobs {
			job()
		}
	}()
	return r
}

func (r *processes) start(p *Process) error {
	started := make(chan error, 1)
	r.jobs <- func() { started <- p.Cmd.Start() }
	if err := <-started; err != nil {
		return fmt.Errorf("start %s: %w", p.Name, err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all[p] = true
	return nil
}

func (r *processes) remove(p *Process) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.all, p)
}

// killAll ends what still runs and returns its names.
func (r *processes) killAll() []string {
	r.mu.Lock()
	var left []*Process
	for p := range r.all {
		left = append(left, p)
	}
	r.mu.Unlock()
	var names []string
	for _, p := range left {
		p.KillAndWait()
		names = append(names, p.Name)
	}
	return names
}

// Zombie is a process that has ended and whom nobody has waited for.
func Zombie(pid int) bool {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err == nil && strings.Contains(string(text), ") Z ")
}
