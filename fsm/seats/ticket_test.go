package seats_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/queue"
)

// A ticket shows every field of its checkout except the handle's hash (rule K6). This must hold for
// new fields too.
func TestTicketIsShownWhole(t *testing.T) {
	ask := &fsmpb.Checkout{
		Pool: "p", Product: "a", User: "u", Client: "c", Count: 1, Ttl: 2, Project: "x", Groups: []string{"g"},
		BorrowDays: 3, Queue: true, Holder: []byte("h"), ReleasedMs: 4, CostCentre: "R&D",
		Machine: "m", Choice: new(fsmpb.Choice), Ip: "10.0.0.1", VouchedGroups: []string{"v"}, Logins: true,
		Proof: true, TrustedKeys: []string{"k"}, Apart: true,
		HeadStart:   5,
		Fingerprint: "f", Portable: true, Move: true, MayRevoke: true, Replaces: new(fsmpb.Replaced),
		Seat: "rig", Where: "bus=can", Job: "j", MoveFrom: "old", SignIn: "s", ForAnyLogin: true,
	}
	fields, set := ask.ProtoReflect().Descriptor().Fields(), 0
	for i := range fields.Len() {
		if ask.ProtoReflect().Has(fields.Get(i)) {
			set++
		}
	}
	if set != fields.Len() {
		t.Fatalf("%d of %d fields are set here", set, fields.Len())
	}
	want := proto.Clone(ask).(*fsmpb.Checkout)
	// A ticket keeps the choice apart from its request, and replaces no lease.
	want.Holder, want.Choice, want.Replaces = nil, nil, nil
	// What the node observed is nobody else's business.
	want.Ip, want.VouchedGroups, want.TrustedKeys = "", nil, nil
	want.SignIn = ""
	want.Logins, want.Proof, want.Apart = false, false, false
	if got := queue.PublicTicket(&queue.Ticket{Ask: ask}).Ask; !proto.Equal(got, want) {
		t.Errorf("%v instead of %v", got, want)
	}
	if len(ask.Holder) == 0 {
		t.Error("the ticket itself has lost its holder")
	}
}
