//go:build unix

package process

import (
	"bufio"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	shell = "/bin/sh"
	// witnessTimeout is how long the witness may take to answer.
	witnessTimeout = 5 * time.Second
	// witnessScript traps the signals whose numbers are its arguments, and collects them in $seen. For each line of
	// input, it prints and empties that list. A signal makes `read` fail just as the end of the input does, so the
	// traps set $woken to tell the two apart. Traps run between commands, so a single command copies the list to $told
	// and empties it. Otherwise a signal could get lost.
	witnessScript = `trap '' TSTP TTIN TTOU; for n; do trap "seen=\"\$seen $n\" woken=1" $n; done
while :; do woken=; if read -r line; then told=$seen seen=; echo "$told"; elif [ -z "$woken" ]; then exit; fi; done`
)

// witness is a small process in licet's process group that records the signals it receives. The system doesn't say
// whether a signal was sent to licet alone or to the whole group. If the witness received it, so did the job, and
// licet must not forward it again. The witness is a shell, so that signalling licet by name misses it.
//
// Without a shell there is no witness, and every signal is forwarded.
type witness struct {
	// pid is 0 if no witness is running.
	pid int
	// questions is the shell's input, and answers is its output, which is read through lines.
	questions, answers *os.File
	lines              *bufio.Reader
}

func startWitness() *witness {
	w := &witness{}
	in, questions, err := os.Pipe()
	if err != nil {
		return w
	}
	answers, out, err := os.Pipe()
	if err != nil {
		return w
	}
	args := []string{"sh", "-c", witnessScript, "seat-witness"}
	for _, sig := range forwardedSignals {
		args = append(args, strconv.Itoa(int(signalNumber(sig))))
	}
	//nolint:gosec // G204: the arguments are our own.
	w.pid, _ = syscall.ForkExec(shell, args, &syscall.ProcAttr{Files: []uintptr{in.Fd(), out.Fd()}})
	// The witness has its own copies.
	_ = in.Close()
	_ = out.Close()
	w.questions = questions
	w.answers = answers
	w.lines = bufio.NewReader(answers)
	w.receivedSignals() // wait for a first answer, which shows that the traps are set
	return w
}

// receivedSignals returns the signals that the witness has got since it was last asked.
func (w *witness) receivedSignals() map[syscall.Signal]bool {
	if w.pid == 0 {
		return nil
	}
	// If one of these fails, so does the reading.
	_ = syscall.Kill(w.pid, syscall.SIGCONT)
	_ = w.answers.SetReadDeadline(time.Now().Add(witnessTimeout))
	fmt.Fprintln(w.questions)
	line, _ := w.lines.ReadString('\n')
	seen := map[syscall.Signal]bool{}
	for word := range strings.FieldsSeq(line) {
		n, _ := strconv.Atoi(word)
		seen[syscall.Signal(n)] = true
	}
	return seen
}

func (w *witness) kill() {
	if w.pid != 0 {
		_ = syscall.Kill(w.pid, syscall.SIGKILL) // it may have ended meanwhile
	}
}

// close kills the witness and reaps it.
func (w *witness) close() {
	w.kill()
	if w.pid != 0 {
		_, _ = syscall.Wait4(w.pid, nil, 0, nil) // the guard may have collected it already
	}
}
