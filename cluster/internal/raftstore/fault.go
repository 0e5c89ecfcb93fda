package raftstore

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
)

// errDamaged means that the data on disk differs from what was written.
var errDamaged = errors.New("it is damaged")

const (
	adviceDiskFull    = "the disk is full: free up space, then start the node again"
	adviceNotWritable = "the data directory is not writable: check the disk, its mount and the permissions, " +
		"then start the node again"
	adviceRaiseLimits = "the node has run out of open files or memory: raise its limits, then start the node again"
	adviceReplaceNode = "wipe the data directory (and replace the disk if it is faulty), start the node and run " +
		"`licet cluster replace` with its id"
)

// remedies has the advice for each error of the system. A failed write comes first, because the data
// can't be trusted after it, whatever else went wrong.
var remedies = []struct {
	cause  syscall.Errno
	advice string
}{
	{syscall.EIO, adviceReplaceNode},
	{syscall.ENOSPC, adviceDiskFull},
	{syscall.EDQUOT, adviceDiskFull},
	{syscall.EROFS, adviceNotWritable},
	{syscall.EACCES, adviceNotWritable},
	{syscall.EPERM, adviceNotWritable},
	{syscall.EMFILE, adviceRaiseLimits},
	{syscall.ENFILE, adviceRaiseLimits},
	{syscall.ENOMEM, adviceRaiseLimits},
}

// remedyOf returns the advice for the system's error in err, or "". It compares texts, because Raft
// and bbolt pass on only the text of some errors.
func remedyOf(err error) string {
	text := err.Error()
	for _, r := range remedies {
		if strings.Contains(text, r.cause.Error()) {
			return r.advice
		}
	}
	return ""
}

// Remedy returns advice for the operator after a disk error.
func Remedy(err error) string {
	if advice := remedyOf(err); advice != "" {
		return advice
	}
	return adviceReplaceNode
}

// WithRemedy appends the advice for a disk error, unless the error's text already contains it. It returns other
// errors as they are.
func WithRemedy(err error) error {
	if err == nil {
		return nil
	}
	if advice := remedyOf(err); advice != "" && !strings.Contains(err.Error(), advice) {
		return fmt.Errorf("%w; %s", err, advice)
	}
	return err
}
