package process

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// started runs a script, whose $0 is a directory.
func started(t *testing.T, terms Terms, script string) (j *Job, dir string) {
	t.Helper()
	dir, signals := t.TempDir(), Listen()
	t.Cleanup(signals.Stop)
	j, err := Start(Program{Path: shell, Args: []string{"sh", "-c", script, dir}, Env: os.Environ(), Terms: terms}, signals)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		j.Terminate()
		<-j.AllExited()
	})
	return j, dir
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for late := time.Now().Add(time.Minute); !holds(); <-time.After(10 * time.Millisecond) {
		if time.Now().After(late) {
			t.Fatalf("not within a minute: %s", what)
		}
	}
}

func exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return !errors.Is(err, os.ErrNotExist)
}

// paused counts the job's processes that a debugger holds.
func paused(j *Job) (n int) {
	for pid := range j.Names() {
		if stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)); strings.Contains(string(stat), ") t ") {
			n++
		}
	}
	return n
}

const twoProcesses = `trap ': > "$0/told"; exit 5' TERM; setsid sh -c ': > "$0/ready"; exec sleep 600' "$0" & wait`

// L1
func TestWorkIsSeen(t *testing.T) {
	j, _ := started(t, Terms{}, "while :; do :; done & wait")
	eventually(t, "processor time is seen", func() bool {
		x, known := j.Activity()
		return known && x.CPUTime >= 30*time.Millisecond
	})
}

func TestOnlyTheGuardLetsAPausedJobGoOn(t *testing.T) {
	j, dir := started(t, Terms{Exclusive: true}, twoProcesses)
	eventually(t, "it runs", func() bool { return exists(dir, "ready") })
	j.SetDeadlines(Deadlines{Until: time.Now().Add(50 * time.Millisecond)})
	eventually(t, "it is paused", func() bool { return paused(j) == 2 })
	for pid := range j.Names() {
		if err := errors.Join(syscall.Kill(pid, syscall.SIGTERM), syscall.Kill(pid, syscall.SIGCONT)); err != nil {
			t.Fatal(err)
		}
	}
	if paused(j) != 2 || exists(dir, "told") {
		t.Error("CONT has let it go on")
	}
	j.SetDeadlines(Deadlines{})
	if got := j.Status(); got.Code != 5 {
		t.Errorf("the signal that came meanwhile was lost: %+v", got)
	}
}

func TestPausedJobCleansUpUnlessItIsExclusive(t *testing.T) {
	for exclusive, want := range map[bool]Status{false: {Code: 5}, true: {Signal: syscall.SIGKILL}} {
		j, dir := started(t, Terms{Exclusive: exclusive}, twoProcesses)
		eventually(t, "it runs", func() bool { return exists(dir, "ready") })
		j.SetDeadlines(Deadlines{Until: time.Now()})
		eventually(t, "it is paused", func() bool { return paused(j) == 2 })
		j.Terminate()
		<-j.AllExited()
		if j.Status() != want || exists(dir, "told") == exclusive {
			t.Errorf("exclusive %v: %+v, want %+v", exclusive, j.Status(), want)
		}
	}
}

func TestProgramDoesNotStartAfterItsTime(t *testing.T) {
	j, dir := started(t, Terms{Deadlines: Deadlines{Until: time.Now()}}, `: > "$0/ready"`)
	j.Terminate()
	<-j.AllExited()
	if exists(dir, "ready") {
		t.Error("it has run")
	}
}

func TestWitnessTellsOfEachSignalOnce(t *testing.T) {
	signals := Listen()
	defer signals.Stop()
	signal.Notify(signals.C, forwardedSignals...) // a shell can't trap what it finds ignored
	w := startWitness()
	defer w.close()
	for _, x := range slices.Repeat(forwardedSignals, 20) {
		if w.pid == 0 || syscall.Kill(w.pid, signalNumber(x)) != nil {
			t.Fatal("there is no witness")
		}
		if seen := w.receivedSignals(); len(seen) != 1 || !seen[signalNumber(x)] {
			t.Fatalf("after %v it tells of %v", x, seen)
		}
	}
}
