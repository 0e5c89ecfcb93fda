package notices_test

import (
	"slices"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
)

// firstPauseMs is the expected pause after the first failed attempt.
const firstPause = 1000

// stateWith returns a state with one posted notification for each address. Ids count from 1.
func stateWith(addresses ...string) *notices.State {
	tables := fsm.New()
	tables.Meta.Rules = rules.Newest
	tables.Now.WallMs = base.DayMs
	s := notices.NewState(tables.NoticeTables(), &tables.Current)
	for _, address := range addresses {
		s.PostNotice(s.AddNotice(&notices.Notice{Kind: notices.NodeLost, Address: address}))
	}
	return s
}

func record(s *notices.State, delivery uint64, attempt notices.Attempt) {
	s.NoteDelivery(new(fsmpb.Outcome), attempt.Command(delivery).GetNoteDelivery())
}

func expectDue(t *testing.T, s *notices.State, want ...uint64) {
	t.Helper()
	var got []uint64
	for _, letter := range s.DueLetters(s.Now.WallMs, 10) {
		got = append(got, letter.ID)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("deliveries %v are due, want %v", got, want)
	}
}

// A6: a failed delivery holds up only its own receiver, and is given up after a day.
func TestFailedDelivery(t *testing.T) {
	s := stateWith("a@example.com", "a@example.com", "b@example.com")
	expectDue(t, s, 1, 3)
	record(s, 1, notices.Attempt{Reason: "busy"})
	expectDue(t, s, 3)
	record(s, 3, notices.Attempt{Delivered: true})
	s.Now.WallMs += firstPause
	expectDue(t, s, 1)

	s.Now.WallMs += notices.RetryPeriodMs
	record(s, 1, notices.Attempt{Reason: "busy"})
	expectDue(t, s, 2)
	if waiting, dead := s.DeliveryCounts(); waiting != 1 || dead != 1 {
		t.Errorf("%d deliveries are waiting and %d dead, want 1 of each", waiting, dead)
	}
}

func TestOneLetterAtATimeForEachReceiver(t *testing.T) {
	s := stateWith("a@example.com", "b@example.com")
	underWay := s.DueLetters(s.Now.WallMs, 1)
	more := s.DueLetters(s.Now.WallMs, 10, underWay...)
	if len(underWay) != 1 || len(more) != 1 || more[0].Address != "b@example.com" {
		t.Errorf("got %v and then %v, want one letter for each receiver", underWay, more)
	}
}

func TestDropNoticeKeepsOtherDeliveries(t *testing.T) {
	s := stateWith("a@example.com", "b@example.com", "c@example.com", "d@example.com")
	s.DropNotice(3)
	expectDue(t, s, 1, 2, 4)
}
