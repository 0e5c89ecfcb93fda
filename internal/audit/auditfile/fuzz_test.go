package auditfile_test

import (
	"bytes"
	"testing"

	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/audittest"
)

// Lines that can be read are, written again, the same bytes: nothing in them is read otherwise than it stands there.
func FuzzLine(f *testing.F) {
	for _, text := range bytes.SplitAfter(audittest.SampleFile(f), []byte("\n")) {
		f.Add(bytes.TrimSuffix(text, []byte("\n")))
	}
	for _, text := range bytes.SplitAfter(audittest.SampleFile(f), []byte("\n")) {
		if x, err := auditfile.DecodeLine(bytes.TrimSuffix(text, []byte("\n"))); err == nil && x.Entry != nil {
			copied, err := new(auditfile.ExportEncoder).AppendEntry(nil, x.Entry, nil)
			if err != nil {
				f.Fatal(err)
			}
			f.Add(bytes.TrimSuffix(copied, []byte("\n")))
		}
	}
	f.Add([]byte(`{"seq":18446744073709551615,"row":""}`))
	f.Add([]byte(`{"gap":{"from":2,"to":1}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		x, err := auditfile.DecodeLine(text)
		if err != nil {
			return
		}
		var again []byte
		switch {
		case x.Header != nil:
			again = auditfile.AppendHeader(nil, *x.Header)
		case x.Gap != nil:
			again = auditfile.AppendGap(nil, *x.Gap)
		default:
			again = new(auditfile.LineEncoder).Append(nil, x.Entry)
			if bytes.Contains(text, []byte(`"chain":"`)) && !bytes.Equal(again, auditfile.WithNewline(text)) {
				if again, err = new(auditfile.ExportEncoder).AppendEntry(nil, x.Entry, nil); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := subject.Of(x.Entry); x.Entry.KindName() == "" || err != nil {
				return
			}
		}
		if !bytes.Equal(again, auditfile.WithNewline(text)) {
			t.Errorf("%q is read as %q", text, again)
		}
	})
}
