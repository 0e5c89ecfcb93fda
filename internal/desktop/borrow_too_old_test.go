package desktop

import (
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

func TestClusterIsTooOldToMove(t *testing.T) {
	for _, c := range []struct {
		code                  apiv1.Code
		field, moveFrom, want string
	}{
		{apiv1.CodeBadRequest, "move_from", "old-pc", "from a named computer"},
		{apiv1.CodeUnsupported, "", "old-pc", "from a named computer"},
		{apiv1.CodeBadRequest, "fingerprint", "", "to lock a borrowed seat"},
		{apiv1.CodeUnsupported, "", "", "to lock a borrowed seat"},
		{apiv1.CodeBadRequest, "move_from", "old\npc", "The node's words."},
		{apiv1.CodeBorrowNotMovable, "move_from", "old-pc", "The node's words."},
		{apiv1.CodeBadRequest, "product", "old-pc", "The node's words."},
	} {
		facts := map[string]apiv1.Fact{"field": apiv1.Text(c.field)}
		err := explainTooOld(&client.Error{Code: c.code, Detail: "The node's words.", Facts: facts}, c.moveFrom)
		if !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %q", c, err)
		}
	}
}
