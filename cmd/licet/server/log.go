package server

import (
	"bytes"
	"io"
	stdlog "log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/grpclog"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
)

const (
	// maxLogBytes limits the lines that wait for the log's output.
	maxLogBytes = 1 << 20
	// errorLineWait is how long an error waits to be written, because a panic may follow, and would lose it.
	errorLineWait = 10 * time.Millisecond
	// logFlushTimeout limits how long a stop waits for the last lines.
	logFlushTimeout = 2 * time.Second
)

// newLog returns the node's logger. The node never waits for its log if p.Logs is a *logBuffer.
func (p Process) newLog(c config.Config) (hclog.Logger, *loggerSet) {
	loggers := new(loggerSet)
	log := newLogger(c, p.Logs, loggers.add)
	buffer, isBuffered := p.Logs.(*logBuffer)
	if !isBuffered {
		return log, loggers
	}

	buffer.config.Store(&c)
	// These libraries would write to standard error themselves. A test's node leaves the process's loggers alone.
	if buffer.out == os.Stderr {
		stdlog.SetFlags(0)
		stdlog.SetOutput(log.Named("go").StandardWriter(&hclog.StandardLoggerOptions{ForceLevel: hclog.Warn}))
		grpcErrors := log.Named("grpc").StandardWriter(&hclog.StandardLoggerOptions{ForceLevel: hclog.Error})
		grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, io.Discard, grpcErrors))
	}
	return log, loggers
}

func newLogger(c config.Config, out io.Writer, onSublogger func(hclog.Logger) hclog.Logger) hclog.Logger {
	return hclog.New(&hclog.LoggerOptions{
		Level:             hclog.LevelFromString(c.Log.Level),
		JSONFormat:        c.Log.Format == "json",
		Output:            out,
		IndependentLevels: true,
		TimeFn:            func() time.Time { return time.Now().UTC() },
		SubloggerHook:     onSublogger,
	}).With("node", c.Node.ID)
}

// logBuffer keeps a node working when nobody reads its standard error. It writes lines in order, in the background,
// and drops those that don't fit. It is safe for concurrent use.
type logBuffer struct {
	out                   io.Writer
	isJournal, isTerminal bool
	// config has the format for the line that reports dropped lines.
	config  atomic.Pointer[config.Config]
	dropped atomic.Uint64

	mu sync.Mutex
	// lines is empty unless drain is running. Its first line is being written.
	lines []logLine
	size  int
	// busySince is when lines was last empty, and emptied is closed when it is empty again.
	busySince time.Time
	emptied   chan struct{}
	// unreported counts the lines that were lost before the first of lines.
	unreported int
}

type logLine struct {
	text []byte
	// droppedAfter counts the lines that were dropped between this one and the next.
	droppedAfter int
}

func newLogBuffer(out io.Writer) *logBuffer {
	b := &logBuffer{out: out, isJournal: command.IsJournal(out), isTerminal: command.EscapeIfTerminal(out) != out}
	b.config.Store(new(config.Config))
	b.emptied = make(chan struct{})
	close(b.emptied)
	return b
}

// LevelWrite implements hclog.LevelWriter. It drops the line if the buffer is full.
func (b *logBuffer) LevelWrite(level hclog.Level, text []byte) (int, error) {
	line := b.format(level, text)

	b.mu.Lock()
	// After a drop, wait for plenty of room, or a slow output would get a report after each line.
	if last := len(b.lines) - 1; b.size >= maxLogBytes || b.size >= maxLogBytes/2 && b.lines[last].droppedAfter > 0 {
		b.lines[last].droppedAfter++
		b.dropped.Add(1)
	} else {
		b.add(line)
	}
	patience := errorLineWait - time.Since(b.busySince) // an output that is already behind delays nobody
	b.mu.Unlock()

	if level == hclog.Error && patience > 0 {
		b.flush(patience)
	}
	return len(text), nil
}

// Write is for the command's own few messages, such as its final error, and never drops them.
func (b *logBuffer) Write(text []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(bytes.Clone(text))
	return len(text), nil
}

// format returns a copy of a log line that is safe for a terminal, or that `journalctl -p` can find by its level.
func (b *logBuffer) format(level hclog.Level, text []byte) []byte {
	if b.isTerminal {
		var escaped bytes.Buffer
		_, _ = command.Escaped(&escaped).Write(text) // a buffer doesn't fail
		return escaped.Bytes()
	}
	return []byte(b.withPriority(level, string(text)))
}

func (b *logBuffer) withPriority(level hclog.Level, text string) string {
	if !b.isJournal {
		return text
	}
	priority := map[hclog.Level]string{hclog.Error: command.PriorityError, hclog.Warn: command.PriorityWarning}[level]
	return command.WithPriority(priority, text)
}

// add queues a line. The caller holds b.mu.
func (b *logBuffer) add(text []byte) {
	if len(b.lines) == 0 {
		b.busySince, b.emptied = time.Now(), make(chan struct{})
		go b.drain()
	}
	b.lines = append(b.lines, logLine{text: text})
	b.size += len(text)
}

// drain writes lines until none is left. A line that the output rejects, as a full disk does, counts as dropped.
func (b *logBuffer) drain() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.lines) > 0 {
		text := b.lines[0].text
		b.mu.Unlock()
		_, err := b.out.Write(text)
		b.mu.Lock()

		b.size -= len(text)
		b.unreported += b.lines[0].droppedAfter
		b.lines[0] = logLine{}
		switch {
		case err != nil:
			b.unreported++
			b.dropped.Add(1)
		case b.unreported > 0:
			b.lines[0].text = b.describeLoss(b.unreported)
			b.size += len(b.lines[0].text)
			b.unreported = 0
			continue
		}
		b.lines = b.lines[1:]
	}
	close(b.emptied)
}

// describeLoss returns the line that stands in for dropped lines, whatever log.level is.
func (b *logBuffer) describeLoss(count int) []byte {
	var text bytes.Buffer
	log := newLogger(*b.config.Load(), &text, nil)
	log.SetLevel(hclog.Warn)
	log.Warn("log lines were dropped, because the log's output was blocked or failing", "lines", count)
	return b.format(hclog.Warn, text.Bytes())
}

// flush waits until all lines are written, or the timeout has passed.
func (b *logBuffer) flush(timeout time.Duration) {
	b.mu.Lock()
	emptied := b.emptied
	b.mu.Unlock()

	select {
	case <-emptied:
	case <-time.After(timeout):
	}
}
