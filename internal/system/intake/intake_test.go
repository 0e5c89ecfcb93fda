package intake

import (
	"bytes"
	"errors"
	"io"
	"strconv"
	"testing"
)

func TestLimits(t *testing.T) {
	var b Budget
	var releases []func()
	zeros := make([]byte, UncountedBytes+MaxSenderBytes)
	send := func(sender string, size int, want error) {
		t.Helper()
		body, release := b.Count(sender, io.NopCloser(bytes.NewReader(zeros[:size])))
		releases = append(releases, release)
		if _, err := io.Copy(io.Discard, body); !errors.Is(err, want) {
			t.Fatalf("%d bytes of sender %s: %v", size, sender, err)
		}
	}
	// Each sender can have a quarter of what the others leave.
	for i, share := range []int{MaxSenderBytes, MaxSenderBytes * 3 / 4, MaxSenderBytes * 9 / 16} {
		send(strconv.Itoa(i), UncountedBytes+share, nil)
		send(strconv.Itoa(i), UncountedBytes+1, ErrFull)
	}
	send("0", UncountedBytes, nil)
	for _, release := range releases {
		release()
	}
	send("late", UncountedBytes+MaxSenderBytes, nil)
	for _, release := range releases {
		release()
	}
	if b.totalBytes != 0 || len(b.bytesBySender) != 0 {
		t.Errorf("%d bytes are still held: %v", b.totalBytes, b.bytesBySender)
	}
}
