package desktop

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// K11: after a reinstallation, only the cluster knows whether there is a borrowed seat to return.
func TestReturnReportsAnUnreachableServer(t *testing.T) {
	silent := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		// The server notices that the client has gone only once it has read the body.
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	}))
	defer silent.Close()
	c, err := client.New(client.Options{Endpoints: []string{silent.URL}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	_, err = Store{t.TempDir()}.Return(t.Context(), c, beOn(t, "one", "laptop"))
	if code := client.CodeOf(err); code != client.CodeUnreachable {
		t.Errorf("the code is %q, want %q: %v", code, client.CodeUnreachable, err)
	}
}

// V8: a revoked borrow keeps its rig until the desktop returns it, which it must not do under a running job.
func TestRevokedRigIsReturnedOnceItIsUnused(t *testing.T) {
	var returns atomic.Int32
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Path == "/v1/borrows/return" {
			returns.Add(1)
		}
		fmt.Fprint(w, `{"lease":7,"state":"ended"}`)
	}))
	defer node.Close()
	c, err := client.New(client.Options{Endpoints: []string{node.URL}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	e := Entry{path: filepath.Join(t.TempDir(), "7.json")}
	e.Lease = apiv1.Lease{ID: 7, Pool: "lab", Token: "t", Ends: time.Now().Add(time.Hour), SeatNumbers: &[]uint32{1}}
	_, job := e.lockResources([]apiv1.LentSeat{{Number: 1}}, 1)
	e.ConfirmWithCluster(t.Context(), c)
	if returns.Load() != 0 {
		t.Error("the rig was returned while a job had it")
	}
	unlockAll(job)
	e.ConfirmWithCluster(t.Context(), c)
	if returns.Load() != 1 {
		t.Errorf("the unused rig was returned %d times", returns.Load())
	}
}

// K11: another login has activated the machine, and this one can't store its copy of the seat.
func TestUnwritableStoreIsNotASeatShortage(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Content-Type", "application/json")
		switch {
		case r.URL.Query().Has("dry_run"):
			fmt.Fprint(w, `{"lease":{"pool":"p","product":"cad","count":1,"replaced":7}}`)
		case strings.Contains(string(body), `"queue":true`):
			fmt.Fprint(w, `{"ticket":{"id":1,"state":"waiting","handle":"h","ticket_ttl":30}}`)
		default:
			if r.Method == http.MethodGet && strings.HasPrefix(r.URL.Path, "/v1/tickets") {
				t.Error("the program waits for its own machine's seat")
			}
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusConflict)
			fmt.Fprint(w, `{"code":"pool_full","detail":"No."}`)
		}
	}))
	defer node.Close()
	c, err := client.New(client.Options{Endpoints: []string{node.URL}, ResumeDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	r := beOn(t, "one", "lab-01")
	for _, r.Checkout.Queue = range []bool{false, true} {
		if _, err := (Store{os.DevNull + "/seats"}).Take(t.Context(), c, r); client.CodeOf(err) != CodeStorage {
			t.Errorf("with Queue %t: %v; want the code %s", r.Checkout.Queue, err, CodeStorage)
		}
	}
}

func TestOnlyAnUnreachableServerIsBlamedOnTheNetwork(t *testing.T) {
	_, noFile := Store{}.checkout(t.Context(), nil, Request{NoConnectionFile: true})
	for want, cause := range map[string]error{
		"VPN":             &client.Error{Code: client.CodeUnreachable},
		"connection file": noFile,
		"home directory":  storageError(os.ErrPermission),
		"key":             client.CheckLicenseKey("ABC"),
	} {
		e, _ := errors.AsType[*client.Error](Request{}.AddBorrowProblem(cause, errors.New("seat has expired")))
		if !strings.Contains(e.Advice(), want) || !strings.Contains(e.Detail, "expired") {
			t.Errorf("got %q and %q, want the expiry, and advice about the %s", e.Detail, e.Advice(), want)
		}
	}
}
