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

// adviceByErrno has the advice for each error of the system. A failed write comes first, because the data
// can't be trusted after it, whatever else went wrong.
var adviceByErrno = []struct {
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

// adviceForErrno returns the advice for the system's error in err, or "". It compares texts, because Raft
// and bbolt pass on only the text of some errors.
func adviceForErrno(err error) string {
	text := err.Error()
	for _, r := range adviceByErrno {
		if strings.Contains(text, r.cause.Error()) {
			return r.advice
		}
	}
	return ""
}

// AdviceFor returns advice for the operator after a disk error.
func AdviceFor(err error) string {
	if advice := adviceForErrno(err); advice != "" {
		return advice
	}
	return adviceReplaceNode
}

// WithAdvice appends the advice for a disk error, unless the error's text already contains it. It returns other
// errors as they are.
func WithAdvice(err error) error {
	if err == nil {
		return nil
	}
	if advice := adviceForErrno(err); advice != "" && !strings.Contains(err.Error(), advice) {
		return fmt.Errorf("%w; %s", err, advice)
	}
	return err
}
