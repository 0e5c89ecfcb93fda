package accounts_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// A profile is stored and deleted with its account, and never reaches the audit trail.
func TestProfiles(t *testing.T) {
	t.Parallel()
	r := ClaroReplica(t)
	r.Must(AccountBody(1, "ann", "primary"))
	r.Now = r.Now.Add(time.Minute)
	shown := r.Must(ProfileBody(1, "ANN", &fsmpb.Profile{DisplayName: "Secret"})).GetAccount().GetAccount()
	if shown.GetProfile() != nil || shown.GetChangedMs() != r.Now.UnixMilli() {
		t.Errorf("the outcome shows the account %v, want no profile and the time of this change", shown)
	}
	r.Must(BlockBody(1, "ann"))
	if a, _ := r.State.View().Account(1, "ann"); a.Profile.GetDisplayName() != "Secret" {
		t.Errorf("after blocking, the account is %+v, want it to keep its profile", a)
	}
	CheckRestored(t, r.State)
	r.Must(ProfileBody(1, "ann", &fsmpb.Profile{}))
	if a, _ := r.State.View().Account(1, "ann"); a.Profile != nil {
		t.Errorf("after an empty profile, the account is %+v, want no profile", a)
	}
	r.Must(ProfileBody(1, "ann", &fsmpb.Profile{GivenName: "Secret"}))
	r.Must(DeleteBody(1, "ann"))
	for _, w := range r.State.View().WritesAfter(0, 100) {
		if bytes.Contains(append(w.Body(), w.Outcome()...), []byte("Secret")) {
			t.Errorf("row %d, %s", w.Seq, w.KindName())
		}
	}
	r.MustFail(refusals.AccountNotFound, ProfileBody(1, "ann", nil))
	r.Must(AccountBody(1, "ann", "primary"))
	r.Must(ProfileBody(1, "ann", &fsmpb.Profile{DisplayName: strings.Repeat("x", accounts.MaxProfileBytes-3)}))
	r.MustFail(refusals.Invalid, ProfileBody(1, "ann", &fsmpb.Profile{
		DisplayName: strings.Repeat("x", accounts.MaxProfileBytes-2),
	}))
}
