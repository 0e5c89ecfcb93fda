package fsm_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/roles"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// M6, A6: her notices push out only her own, whether they have deliveries yet or not.
func TestShareOfNotices(t *testing.T) {
	r := CustomersReplica(t, "a", "b", "plain")
	notify := func(contract string, n int, post bool) {
		for range n {
			if x := r.Notices().AddNotice(&notices.Notice{
				Kind: notices.AreaLimit, Contract: contract, Address: contract + "@example.com",
			}); post {
				r.State.Counters.LastPostedNotice = x.ID
				r.Notices().PostNotice(x)
			}
		}
	}
	want := func(list, deliveries map[string]int) {
		t.Helper()
		got := [2]map[string]int{{}, {}}
		for _, x := range r.State.NoticeTable.Values() {
			got[0][x.Contract]++
		}
		for _, x := range r.State.DeliveryTable.Values() {
			got[1][strings.TrimSuffix(x.Address, "@example.com")]++
		}
		Equal(t, "notices and deliveries", got, [2]map[string]int{list, deliveries})
		CheckRestored(t, r.State)
	}
	notify("b", 1, true)
	notify("a", contracts.MaxCustomerNotices+5, true)
	notify("plain", contracts.MaxCustomerNotices+5, true)
	kept := map[string]int{"a": contracts.MaxCustomerNotices, "b": 1, "plain": contracts.MaxCustomerNotices + 5}
	want(kept, kept)
	Equal(t, "her oldest", r.State.View().Notices(1, 1)[0].ID, 7)
	notify("a", contracts.MaxCustomerNotices+5, false)
	want(kept, map[string]int{"b": 1, "plain": contracts.MaxCustomerNotices + 5})
}

// M6, R1
func TestShareOfRevokedTokens(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	r.Must(RevokeTokenBody(2))
	for range contracts.MaxCustomerRevokedTokens + 5 {
		create := TokenBody("x", roles.SiteOperator, &fsmpb.TokenScope{Customer: "a", Site: "paris"})
		r.Must(RevokeTokenBody(r.Must(create).GetToken().Id))
	}
	list := r.State.View().RevokedTokens(0, math.MaxInt)
	Equal(t, "number and first two", []uint64{
		uint64(len(list)), list[0].ID, list[1].ID,
	}, []uint64{contracts.MaxCustomerRevokedTokens + 1, 2, 8})
	CheckState(t, r.State)
}

// M6: her addresses come first in the outbox, and yet another customer's mail goes out.
func TestShareOfDeliveries(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	for n := range 20 {
		r.Notices().PostNotice(r.Notices().AddNotice(&notices.Notice{
			Kind: notices.AreaLimit, Contract: "a", Address: fmt.Sprintf("a%02d@example.com", n),
		}))
	}
	r.Notices().PostNotice(r.Notices().AddNotice(&notices.Notice{
		Kind: notices.AreaLimit, Contract: "b", Address: "b@example.com",
	}))
	v := r.State.View()
	list := v.DueLetters(r.Now.UnixMilli(), 16)
	Equal(t, "number and last", []any{len(list), list[len(list)-1].Address}, []any{5, "b@example.com"})
	Equal(t, "while these are under way", len(v.DueLetters(r.Now.UnixMilli(), 16, list...)), 0)
}

// M6
func TestShareOfNoticesHasHerTokens(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	body := TokenBody("short", roles.SiteOperator, &fsmpb.TokenScope{Customer: "a"})
	body.GetCreateToken().ExpiryMs = r.Now.Add(30 * time.Hour).UnixMilli()
	id := r.Must(body).GetToken().Id
	r.Now = r.Now.Add(20 * time.Hour)
	r.Must(PostBody(&fsmpb.PostNotices{Tokens: []uint64{id}}))
	Equal(t, "first", r.State.View().Notices(0, 1)[0].Kind, notices.TokenExpires)
	for range contracts.MaxCustomerNotices {
		r.Notices().AddNotice(&notices.Notice{Kind: notices.AreaLimit, Contract: "a"})
	}
	Equal(t, "notices", r.State.NoticeTable.Len(), contracts.MaxCustomerNotices)
}
