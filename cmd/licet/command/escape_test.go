package command

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestEscaped(t *testing.T) {
	var got strings.Builder
	// One byte at a time: an answer can be cut within a character.
	if _, err := io.Copy(Escaped(&got), iotest.OneByteReader(strings.NewReader("é\u009b2J\x1b[31m\x7f\u202e\x9b\ra\t😀\n"))); err != nil {
		t.Fatal(err)
	}
	if want := `é\u009b2J\u001b[31m\u007f\u202e\ufffd\u000da` + "\t😀\n"; got.String() != want {
		t.Errorf("escaped text = %q, want %q", &got, want)
	}
	got.Reset()
	_, err := io.WriteString(&escaper{w: &got, coloured: true}, red+"no"+plainColour+"\x1b[2J\r\n")
	if err != nil || got.String() != red+"no"+plainColour+`\u001b[2J`+"\r\n" {
		t.Errorf("escaped text = %q (%v), want the colour kept and the other sequence escaped", &got, err)
	}
}
