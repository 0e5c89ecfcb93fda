package company

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/monitor/serverstatus"
)

// flexLog buffers the debug log of the simulated FlexNet server until writeLog appends it to the file.
type flexLog struct {
	lines bytes.Buffer
	// last is the time of the last line. month is that of the current file.
	last  time.Time
	month time.Month
}

func (s *flexNet) startLog() {
	s.log.month = s.now.Month()
	s.logf("FlexNet Licensing version v11.19.0.0")
	s.logTimestamps()
}

func (s *flexNet) logTimestamps() {
	s.logf("TIMESTAMP %s", s.now.Format("1/2/2006"))
	s.scheduleAfter(6*time.Hour, s.logTimestamps)
}

func (s *flexNet) logf(format string, args ...any) {
	if s.Log == "" || s.Log == os.DevNull {
		return
	}
	s.log.last = s.now
	fmt.Fprintf(&s.log.lines, "%2d%s (acmelm) %s\n", s.now.Hour(), s.now.Format(":04:05"), fmt.Sprintf(format, args...))
}

// writeLog appends the pending lines to the file. At the turn of a month, it rotates the file before the observer has
// read them.
func (s *flexNet) writeLog() error {
	file, err := os.OpenFile(s.Log, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = s.log.lines.WriteTo(file)
	err = errors.Join(err, file.Close(), os.Chtimes(s.Log, s.log.last, s.log.last))
	if err != nil || s.now.Month() == s.log.month {
		return err
	}
	s.log.month = s.now.Month()
	if err := os.Rename(s.Log, s.Log+s.now.Format(".2006-01")); err != nil {
		return err
	}
	return s.writeLog() // creates the new, empty file
}

// readNewLogLines reads the log's new lines, as `licet observe --log` does. Without a log, it returns one nil element,
// so that the caller still sends one observation. It also sets o.Logged to the vendor daemons that the log covers.
func (s *flexNet) readNewLogLines(status serverstatus.Status, o *serverstatus.Options) []*apiv1.ObservedLog {
	if s.Log == "" {
		return []*apiv1.ObservedLog{nil}
	}
	s.fail(s.writeLog())
	update, err := serverlog.Follow([]string{s.Log}, s.state.View().LogCursor(Server), s.now)
	if err != nil {
		s.fail(err)
		return nil
	}
	o.LoggedDaemons = update.Daemons()
	return status.LogBatches(Server, update)
}
