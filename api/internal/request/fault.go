package request

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/signed"
)

// maxFaults is the maximum number of faults that one problem lists.
const maxFaults = 5

// Fault is one mistake in a request. Field names the body field, query parameter or header that has it.
type Fault struct{ Field, Message string }

// FaultsOf returns err as the only fault of a field, or nil if err is nil.
func FaultsOf(field string, err error) []Fault {
	if err == nil {
		return nil
	}
	return []Fault{{field, fmt.Sprintf("%s: %v", field, err)}}
}

// Malformed combines faults into one bad_request problem. It returns nil if there are none.
func Malformed(faults []Fault) error {
	if len(faults) == 0 {
		return nil
	}
	texts := make([]string, 0, maxFaults)
	for _, x := range faults[:min(len(faults), maxFaults)] {
		texts = append(texts, x.Message)
	}
	if more := len(faults) - maxFaults; more > 0 {
		texts = append(texts, fmt.Sprintf("%d more errors", more))
	}
	field := cmp.Or(faults[0].Field, "body")
	if len(field) > signed.MaxName {
		field = strings.ToValidUTF8(field[:signed.MaxName], "")
	}
	p := problems.Newf(apiv1.CodeBadRequest, "The request is malformed: %s.", strings.Join(texts, "; "))
	return p.WithFact("field", apiv1.Text(field))
}

// MalformedField returns the bad_request problem for a single invalid field.
func MalformedField(field, message string) error {
	return Malformed([]Fault{{field, message}})
}

// ClipInput cuts input to 80 bytes for quoting in a message.
func ClipInput(text string) string { return text[:min(len(text), 80)] }

// ClipError returns an error's text, cut to 200 bytes because it may quote input of any length.
func ClipError(err error) string {
	text := err.Error()
	return strings.ToValidUTF8(text[:min(len(text), 200)], "")
}
