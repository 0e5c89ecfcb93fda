//go:build unix

package process

import "syscall"

// pauser pauses processes with ptrace where the system allows it, and with SIGSTOP otherwise. ptrace is better
// because nobody else can resume the processes: neither fg, nor a scheduler that resumes a job whose rig has gone to
// another job. Only one thread may use a pauser.
type pauser struct {
	// seized has the ids of threads paused with ptrace, and stopped has the ids of processes paused with SIGSTOP.
	seized, stopped map[int]bool
}

// pauseAll pauses processes, and reports whether it found a process or thread that it had not paused before.
func (p *pauser) pauseAll(members map[int]processInfo) (found bool) {
	if p.seized == nil {
		p.seized, p.stopped = map[int]bool{}, map[int]bool{}
	}
	before := len(p.seized) + len(p.stopped)
	for pid := range members {
		traced := seizeThreads(pid, p.seized)
		if traced {
			continue
		}
		if err := syscall.Kill(pid, syscall.SIGSTOP); err == nil {
			p.stopped[pid] = true
		}
	}
	return len(p.seized)+len(p.stopped) > before
}

// resume resumes all processes, and reports whether some threads need another attempt.
func (p *pauser) resume() bool {
	for thread := range p.seized {
		if detachThread(thread) {
			delete(p.seized, thread)
		}
	}
	for pid := range p.stopped {
		_ = syscall.Kill(pid, syscall.SIGCONT) // it may have ended meanwhile
	}
	clear(p.stopped)
	return len(p.seized) > 0
}
