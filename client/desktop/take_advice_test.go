package desktop

import (
	"errors"
	"strings"
	"testing"

	"github.com/licet/licet/client"
)

func TestEndedBorrowKeepsTheAdviceOnTheConnection(t *testing.T) {
	for _, cause := range []*client.Error{{Code: client.CodeUntrusted}, {Code: client.CodeUnreachable}} {
		e, _ := errors.AsType[*client.Error](Request{}.AddBorrowProblem(cause, client.ErrBorrowEnded))
		if e.Code != CodeBorrowUnusable || !strings.HasSuffix(e.Advice(), cause.Advice()) {
			t.Errorf("after %s: got %s and %q, want the advice %q", cause.Code, e.Code, e.Advice(), cause.Advice())
		}
	}
}
