package desktop

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// CodeBadFile means that a request, response or return file is damaged, or is not for this step or this machine.
const CodeBadFile apiv1.Code = "bad_file"

// The formats of the files that people carry to and from a computer without a network.
const (
	requestFormat  = "licet-request-v1"
	responseFormat = "licet-response-v1"
	returnFormat   = "licet-return-v1"
)

// fileKinds has the name of each format, and the advice for error messages about it.
var fileKinds = map[string]struct{ name, howToUse, howToReplace string }{
	requestFormat: {
		"request", "On a computer that can reach the license server, " +
			"run `licet-seat borrow --for FILE --out RESPONSE`.",
		"Write a new one with `licet-seat borrow PRODUCT --days N --request FILE`.",
	},
	responseFormat: {
		"response", "On the computer that wrote the request, run `licet-seat borrow --load FILE`.",
		"Send the request again with `licet-seat borrow --for REQUEST --out FILE`. This won't use a second seat.",
	},
	returnFormat: {
		"return", "On a computer that can reach the license server, run `licet-seat return --for FILE`.",
		"Write it again with `licet-seat return PRODUCT --out FILE`.",
	},
}

// envelope is the outer JSON object of these files. The checksum detects damage, which could otherwise lock a seat to a
// machine that doesn't exist.
type envelope struct {
	Format  string          `json:"format"`
	Content json.RawMessage `json:"content"`
	SHA256  string          `json:"sha256"`
}

// hasValidChecksum compares the checksum with that of the content, ignoring indentation.
func (e envelope) hasValidChecksum() bool {
	var compact bytes.Buffer
	err := json.Compact(&compact, e.Content)
	return err == nil && signed.Sum(compact.Bytes()) == e.SHA256
}

func encodeFile(format string, content any) ([]byte, error) {
	text, err := json.Marshal(content)
	if err != nil {
		return nil, err
	}
	text, err = json.MarshalIndent(envelope{format, text, signed.Sum(text)}, "", "  ")
	return append(text, '\n'), err
}

// decodeFile checks a file's format and checksum, and unmarshals its payload into content.
func decodeFile(format string, file []byte, content any) error {
	var wrapper envelope
	want := fileKinds[format]
	err := json.Unmarshal(file, &wrapper)
	switch got, known := fileKinds[wrapper.Format]; {
	case err != nil || !known:
		return badFile(want.howToReplace,
			"This is not a %s file that this version of licet-seat can read, or it is incomplete.", want.name)
	case wrapper.Format != format:
		return badFile(got.howToUse, "This is a %s file, not a %s file.", got.name, want.name)
	case !wrapper.hasValidChecksum() || json.Unmarshal(wrapper.Content, content) != nil:
		return badFile(want.howToReplace, "The %s file was changed or damaged.", want.name)
	}
	return nil
}

func badFile(next, format string, args ...any) error {
	return &client.Error{Code: CodeBadFile, Detail: fmt.Sprintf(format, args...) + " Nothing was changed.", Next: next}
}
