package server

import (
	"fmt"
	"os"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/config"
)

func TestOnlyTheJournalGetsPriorities(t *testing.T) {
	file, err := os.CreateTemp(t.TempDir(), "")
	var stat syscall.Stat_t
	if err != nil || syscall.Stat(file.Name(), &stat) != nil {
		t.Fatal("no file:", err)
	}
	defer file.Close()

	for _, inode := range []uint64{stat.Ino + 1, stat.Ino} {
		t.Setenv("JOURNAL_STREAM", fmt.Sprintf("%d:%d", stat.Dev, inode))
		logs := newLogBuffer(file)
		log, _ := Process{Logs: logs}.newLog(config.Config{})
		log.Error("a\nb")
		logs.flush(time.Minute)
	}
	if text, _ := os.ReadFile(file.Name()); !regexp.MustCompile(`^2.*a\nb.*\n<3>2.*a\n<3>b.*\n$`).Match(text) {
		t.Errorf("got %q", text)
	}
}
