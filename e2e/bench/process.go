package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

// process is a program that runs until it is stopped. Its output is in a file.
type process struct {
	command *exec.Cmd
	log     string
	ended   chan struct{}
}

// startProcess starts a program in its own process group, so that Ctrl-C reaches only the benchmark.
func startProcess(dir, name string, argv ...string) (*process, error) {
	log := filepath.Join(dir, name+".out")
	out, err := os.Create(log)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	c := exec.Command(argv[0], argv[1:]...)
	c.Dir = dir
	c.Stdout = out
	c.Stderr = out
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := c.Start(); err != nil {
		return nil, err
	}
	p := &process{command: c, log: log, ended: make(chan struct{})}
	go func() {
		// How it ended is in ProcessState.
		_ = c.Wait()
		close(p.ended)
	}()
	return p, nil
}

func (p *process) pid() int { return p.command.Process.Pid }

// killAll kills processes. Their data is no longer needed, and a graceful stop would take a leader several seconds.
func killAll(processes []*process) {
	for _, p := range processes {
		_ = p.command.Process.Kill() // it may have ended
		<-p.ended
	}
}

// await polls until condition returns nil. It fails after a minute, or if the process exits.
func (p *process) await(ctx context.Context, what string, condition func() error) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		err := condition()
		if err == nil {
			return nil
		}
		select {
		case <-tick.C:
		case <-p.ended:
			return fmt.Errorf("%s: the process ended (%s); see %s", what, p.command.ProcessState, p.log)
		case <-ctx.Done():
			return fmt.Errorf("%s: %w", what, errors.Join(ctx.Err(), err))
		}
	}
}
