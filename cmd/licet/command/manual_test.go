package command

import (
	"maps"
	"slices"
	"strconv"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/testsupport/manual"
)

func TestManualErrorCodes(t *testing.T) {
	heading := manual.Table("Code", "HTTP", "Exit", "Message", "What to do")
	sections := map[string]string{"denials": heading, "others": heading}
	for _, code := range slices.Sorted(maps.Keys(refusals.Codes())) {
		section := "others"
		if code.Is(refusals.Denial) {
			section = "denials"
		}
		status := refusals.Status(code)
		exit := exitCode(&client.Error{Code: apiv1.Code(code), Status: status})
		message, next := refusals.Texts(code)
		sections[section] += manual.Row("`"+string(code)+"`", strconv.Itoa(status), strconv.Itoa(exit), message, next)
	}
	manual.CheckSections(t, "reference/errors.md", sections)
}
