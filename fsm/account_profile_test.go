package fsm

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// A profile is stored and deleted with its account, and never reaches the audit trail.
func TestProfiles(t *testing.T) {
	t.Parallel()
	r := claro(t)
	r.must(accountBody(1, "ann", "primary"))
	r.now = r.now.Add(time.Minute)
	shown := r.must(profileBody(1, "ANN", &fsmpb.Profile{DisplayName: "Secret"})).GetAccount().GetAccount()
	if shown.GetProfile() != nil || shown.GetChangedMs() != r.now.UnixMilli() {
		t.Errorf("the outcome shows the account %v, want no profile and the time of this change", shown)
	}
	r.must(blockBody(1, "ann"))
	if a, _ := r.s.View().Account(1, "ann"); a.Profile.GetDisplayName() != "Secret" {
		t.Errorf("after blocking, the account is %+v, want it to keep its profile", a)
	}
	checkRestored(t, r.s)
	r.must(profileBody(1, "ann", &fsmpb.Profile{}))
	if a, _ := r.s.View().Account(1, "ann"); a.Profile != nil {
		t.Errorf("after an empty profile, the account is %+v, want no profile", a)
	}
	r.must(profileBody(1, "ann", &fsmpb.Profile{GivenName: "Secret"}))
	r.must(deleteBody(1, "ann"))
	for _, w := range r.s.View().WritesAfter(0, 100) {
		if bytes.Contains(append(w.Body(), w.Outcome()...), []byte("Secret")) {
			t.Errorf("row %d, %s", w.Seq, w.KindName())
		}
	}
	r.refused(refusals.AccountNotFound, profileBody(1, "ann", nil))
	r.must(accountBody(1, "ann", "primary"))
	r.must(profileBody(1, "ann", &fsmpb.Profile{DisplayName: strings.Repeat("x", accounts.MaxProfile-3)}))
	r.refused(refusals.Invalid, profileBody(1, "ann", &fsmpb.Profile{DisplayName: strings.Repeat("x", accounts.MaxProfile-2)}))
}
