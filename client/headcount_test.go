package client

import (
	"testing"

	"github.com/licet/licet/fsm/signed"
)

func TestSenderIsStableAndTellsCopiesApart(t *testing.T) {
	production, restarted, staging := senderName("data"), senderName("./data/"), senderName("staging/data")
	if err := signed.CheckName("sender", production); err != nil || production != restarted || production == staging {
		t.Errorf("got %q, %q and %q, %v; want only the last to differ", production, restarted, staging, err)
	}
}
