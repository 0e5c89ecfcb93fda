package command

import (
	"cmp"
	"io"

	"github.com/licet/licet/client"
)

// Download writes what a node sends to w.
type Download func(c *client.Client, w io.Writer, o []client.ReadOption) (*client.Answer[struct{}], error)

// ExportPersonalData downloads personal data to the file named by --out, or to standard output. description names the
// data in the confirmation.
func ExportPersonalData(s *Session, description string, download Download) error {
	name := cmp.Or(s.String("out"), "-")
	out, err := s.OpenOutput(name, SecretMode)
	if err != nil {
		return SaveError(name, err)
	}
	defer out.Discard()
	// The recorder tells a failure to write the file from a failure of the node.
	sink := &ErrorRecorder{Writer: Escaped(out)}
	_, err = Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[struct{}], error) {
		return download(c, sink, o)
	})
	if err != nil {
		if sink.Err != nil {
			return SaveError(name, sink.Err)
		}
		return err
	}
	if err := out.Commit(); err != nil {
		return SaveError(name, err)
	}
	return s.PrintValue(map[string]string{"file": name}, func(p *Page) {
		p.Line("Saved %s to %s.", Sanitise(description), Sanitise(name))
	})
}
