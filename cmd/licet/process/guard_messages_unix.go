//go:build unix

package process

import (
	"encoding/json"
	"syscall"
	"time"
)

// licet runs a user's program under a guard process (see guard_unix.go). The two exchange these messages as JSON over a
// socket.

// startMessage is licet's first message to the guard. Path and Args are bytes, because they need not be UTF-8.
type startMessage struct {
	Terms
	Path []byte
	Args [][]byte
}

// controlMessage is any later message from licet: a new deadline, a signal to forward, or a request to terminate.
type controlMessage struct {
	Until  *time.Time
	Signal syscall.Signal
	End    bool
}

// guardReport is a message from the guard to licet. The guard sends one when the program starts, and one when it exits.
type guardReport struct {
	// Witness is the pid of the guard's helper process, which detects signals to licet's whole process group.
	Witness int
	// Ended is false in the report that the program has started.
	Ended bool
	// Errno says why the program could not be started. If it is 0, Wait says how the program ended.
	Errno syscall.Errno
	Wait  syscall.WaitStatus
}

func (r guardReport) status() Status {
	switch {
	case r.Errno == syscall.ENOENT:
		// licet has already found the program, so the missing file is its interpreter.
		return Status{Err: ErrNoInterpreter}
	case r.Errno != 0:
		return Status{Err: r.Errno}
	case r.Wait.Signal() > 0:
		return Status{Signal: r.Wait.Signal()}
	}
	return Status{Code: r.Wait.ExitStatus()}
}

// readControlMessages passes licet's messages to control, and closes control when licet has exited.
func readControlMessages(socket *json.Decoder, control chan<- controlMessage) {
	defer close(control)
	for {
		var message controlMessage
		if socket.Decode(&message) != nil {
			return
		}
		control <- message
	}
}
