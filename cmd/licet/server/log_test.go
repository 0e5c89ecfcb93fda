package server

import (
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
)

// logReader takes lines only once open is closed, and rejects those that contain "ENOSPC".
type logReader struct {
	open chan struct{}
	strings.Builder
}

func (r *logReader) Write(text []byte) (int, error) {
	<-r.open
	if strings.Contains(string(text), "ENOSPC") {
		return 0, errors.New("no space left on device")
	}
	return r.Builder.Write(text)
}

func TestBlockedLogDropsAndCountsLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const total = 2000
		reader := &logReader{open: make(chan struct{})}
		logs := newLogBuffer(reader)
		log, _ := Process{Logs: logs}.newLog(config.Config{Log: config.Log{Format: "json", Level: "error"}})

		began := time.Now()
		for i := range total {
			log.Error(strings.Repeat("x", 1000), "number", i)
		}
		if took := time.Since(began); took > errorLineWait || logs.size > maxLogBytes+2000 {
			t.Errorf("logging took %s, and holds %d bytes", took, logs.size)
		}

		close(reader.open)
		synctest.Wait()
		log.Error("the output works again", "number", total)
		next, missing := 0, 0
		for text := range strings.Lines(reader.String()) { // an error is written by now, in case a panic follows
			var line struct{ Number, Lines int }
			if err := json.Unmarshal([]byte(text), &line); err != nil || line.Lines == 0 && line.Number != next {
				t.Fatalf("got %s (%v), want line %d", text, err, next)
			}
			next += max(1, line.Lines)
			missing += line.Lines
		}
		if next != total+1 || missing == 0 || uint64(missing) != logs.dropped.Load() {
			t.Errorf("the log covers %d lines, and misses %d; the metric is %d", next, missing, logs.dropped.Load())
		}
	})
}

func TestFailingLogCountsLines(t *testing.T) {
	reader := &logReader{open: make(chan struct{})}
	close(reader.open)
	logs := newLogBuffer(reader)
	log, _ := Process{Logs: logs}.newLog(config.Config{})
	for _, message := range []string{"ENOSPC", "ENOSPC", "room again"} {
		log.Info(message)
	}

	logs.flush(time.Minute)
	if !strings.Contains(reader.String(), "lines=2") || logs.dropped.Load() != 2 {
		t.Errorf("got %q, and %d dropped lines", reader.String(), logs.dropped.Load())
	}
}

func TestFinalErrorWaitsOnlyBrieflyForTheLog(t *testing.T) {
	for blockedFor, isWritten := range map[time.Duration]bool{time.Second: true, time.Hour: false} {
		synctest.Test(t, func(t *testing.T) {
			reader := &logReader{open: make(chan struct{})}
			time.AfterFunc(blockedFor, func() { close(reader.open) })
			// Signals can't be caught in a bubble.
			run := func(s *command.Session) error { return runWithLog(s, nil) }
			server := command.Verb{Name: "server", Flags: Command().Flags, Run: run}
			program := command.Program{Commands: []func() *cli.Command{server.Command}}

			began := time.Now()
			args := []string{"licet", "server", "--config", "missing.yaml"}
			code := program.Run(t.Context(), args, command.Streams{Out: io.Discard, Err: reader})
			if took := time.Since(began); code != command.ExitUsage || took > logFlushTimeout {
				t.Errorf("blocked for %s: exit status %d after %s", blockedFor, code, took)
			}
			if isWritten && !strings.Contains(reader.String(), "missing.yaml") {
				t.Errorf("got %q, want the error", reader.String())
			}
			<-reader.open
		})
	}
}
