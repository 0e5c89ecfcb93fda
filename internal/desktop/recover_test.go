package desktop

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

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
