package tokens

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A session of the console lives in a cookie that every node accepts, so the state remembers the sessions that were
// signed out (rule R1). It has only hashes, which name nobody.

const (
	// SessionLifetime is the longest that a session of the console lasts.
	SessionLifetime = 12 * time.Hour
	// MaxSignOuts limits the sign-outs that are remembered, apart from those of hosted customers.
	MaxSignOuts = 50_000
	// MaxCustomerSignOuts limits them for each hosted customer, who thus can't revive anybody else's session (rule M6).
	MaxCustomerSignOuts = 500
)

// SignOut is a session that has ended before its cookie expires. It is immutable.
type SignOut struct {
	*fsmpb.SignOutRecord
	store.Hashed
}

// Message implements store.Row.
func (x *SignOut) Message(*store.Encoder) store.Message { return x.SignOutRecord }

// SignOutKey returns a session's key in SignOutTable. customer is "" unless a hosted customer has signed in.
func SignOutKey(customer, session string) string {
	owner, id := person.Digits(customer), person.Digits(session)
	return string(owner[:]) + string(id[:])
}

// IsSignedOut reports whether the session with a SignOutKey has been signed out.
func (t *Tables) IsSignedOut(key string) bool {
	_, found := t.SignOutTable.Get(key)
	return found
}

// SignOut remembers a sign-out, and forgets those whose sessions have expired. At the limit, it also forgets the oldest
// one of the same customer.
func (s *State) SignOut(o *fsmpb.Outcome, cmd *fsmpb.SignOut) {
	if err := plain.CheckRange("key", uint64(len(cmd.Key)), 2*person.HashLen, 2*person.HashLen); err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	if s.IsSignedOut(cmd.Key) {
		return
	}

	for range base.ExpireLimit {
		next, ok := s.signOutsDue.Keys.Min()
		if !ok || next.Ms > s.Now.WallMs {
			break
		}
		s.deleteSignOut(next.Name)
	}
	owner, limit := cmd.Key[:person.HashLen], MaxCustomerSignOuts
	if strings.HasPrefix(SignOutKey("", ""), owner) {
		limit = MaxSignOuts
	}
	if s.SignOutTable.Len() >= limit { // this is only a shortcut
		if own := slices.Collect(store.RowsWithPrefix(s.SignOutTable, owner)); len(own) >= limit {
			s.deleteSignOut(slices.MinFunc(own, func(a, b *SignOut) int { return cmp.Compare(a.EndsMs, b.EndsMs) }).Key)
		}
	}
	endsMs := s.Now.WallMs + SessionLifetime.Milliseconds()
	s.SetSignOut(&fsmpb.SignOutRecord{Key: strings.Clone(cmd.Key), EndsMs: endsMs})
}

// SetSignOut stores a sign-out.
func (s *State) SetSignOut(r *fsmpb.SignOutRecord) {
	s.deleteSignOut(r.Key)
	s.SetRow(&s.SignOutTable, r.Key, &SignOut{SignOutRecord: r})
	s.AddKey(&s.signOutsDue, base.Deadline{Ms: r.EndsMs, Name: r.Key})
}

func (s *State) deleteSignOut(key string) {
	if old, ok := s.SignOutTable.Get(key); ok {
		s.DeleteRow(&s.SignOutTable, key)
		s.RemoveKey(&s.signOutsDue, base.Deadline{Ms: old.EndsMs, Name: key})
	}
}

// CopySignOutsTo adds the sign-outs to a restored state, so that a restore revives no session.
func (t *Tables) CopySignOutsTo(restored *State) {
	for _, x := range t.SignOutTable.Values() {
		restored.SetSignOut(x.SignOutRecord)
	}
}
