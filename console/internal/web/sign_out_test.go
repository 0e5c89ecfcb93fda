package web_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/console/internal/consoletest"
	"github.com/licet/licet/console/internal/web"
)

// sharedSignOuts stands for a cluster, which may lack a quorum.
type sharedSignOuts struct {
	keys        sync.Map
	lacksQuorum atomic.Bool
}

func (s *sharedSignOuts) Add(_ context.Context, key string) error {
	if s.lacksQuorum.Load() {
		return errors.New("no quorum")
	}
	s.keys.Store(key, true)
	return nil
}

func (s *sharedSignOuts) Contains(key string) bool {
	_, found := s.keys.Load(key)
	return found
}

// R1: a sign-out holds at every node, and one during a partition reaches the others afterwards.
func TestSignOutHoldsAtEveryNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := new(sharedSignOuts)
		options := web.Options{
			CookieKey: func() ([]byte, error) { return make([]byte, 32), nil },
			API:       consoletest.Respond(200, `{"role":"operator"}`),
			SignOuts:  cluster, Stopping: t.Context().Done(), Log: hclog.NewNullLogger(),
		}
		lyon, oslo := web.NewServer(options), web.NewServer(options)
		signIn := func() *http.Request {
			w, in := httptest.NewRecorder(), httptest.NewRequest("POST", "/sign-in", strings.NewReader("token=secret"))
			in.Header.Set("Content-Type", "application/x-www-form-urlencoded")
			lyon.Handle(web.SignIn).ServeHTTP(w, in)
			out := httptest.NewRequest("POST", "/sign-out", nil)
			for _, c := range w.Result().Cookies() {
				out.AddCookie(c)
			}
			return out
		}
		want := func(when string, r *http.Request, atLyon, atOslo bool) {
			t.Helper()
			for node, want := range map[*web.Server]bool{lyon: atLyon, oslo: atOslo} {
				if _, works := (&web.Request{Server: node, HTTP: r}).ReadSession(); works != want {
					t.Errorf("%s: the session works = %t, at Lyon = %t", when, works, node == lyon)
				}
			}
		}

		first, second := signIn(), signIn()
		lyon.Handle(web.SignOut).ServeHTTP(httptest.NewRecorder(), first)
		want("after the sign-out", first, false, false)
		want("another session", second, true, true)

		cluster.lacksQuorum.Store(true)
		lyon.Handle(web.SignOut).ServeHTTP(httptest.NewRecorder(), second)
		want("during the partition", second, false, true)
		cluster.lacksQuorum.Store(false)
		<-time.After(time.Minute) // on the test's own clock
		want("after the partition", second, false, false)
	})
}
