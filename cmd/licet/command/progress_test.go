package command

import (
	"bytes"
	"io"
	"testing"
	"time"
)

// Progress shows on a terminal how much is done.
func TestProgress(t *testing.T) {
	var b bytes.Buffer
	p := &Progress{w: &b, label: "restore", total: 3 << 20, format: FormatMebibytes}
	part := make([]byte, 1<<20)
	for range 3 {
		if n, err := p.Write(part); n != len(part) || err != nil {
			t.Fatalf("Write = %d, %v; want all bytes written", n, err)
		}
	}
	p.Done()
	if want := "\rrestore: 1.0 MiB of 3.0 MiB \rrestore: 3.0 MiB of 3.0 MiB \n"; b.String() != want {
		t.Errorf("%q instead of %q", b.String(), want)
	}
	p.lastShown = time.Time{}
	var nobody *Progress
	if n, err := io.MultiWriter(io.Discard, nobody).Write(part); n != len(part) || err != nil {
		t.Errorf("Write to a nil Progress = %d, %v; want all bytes written", n, err)
	}
	nobody.Done()
}
