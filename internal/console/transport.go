package console

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"

	"github.com/licet/licet/internal/oidc"
)

// inProcess passes the client's requests to the API's handler without a network. The requests carry the
// browser's address, so the limits for that address apply.
type inProcess struct {
	api    http.Handler
	remote string
	// identity stands in for the token of somebody who signed in at the issuer.
	identity *oidc.Identity
}

var errBrokeOff = errors.New("the response was interrupted")

// RoundTrip returns when the answer begins, because events and backups are streams.
func (t inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	in := r.Clone(oidc.WithIdentity(r.Context(), t.identity))
	in.RemoteAddr = t.remote
	if in.Body == nil {
		in.Body = http.NoBody
	}
	body, out := io.Pipe()
	w := &pipedAnswer{header: http.Header{}, body: out, begun: make(chan *http.Response, 1)}
	go func() {
		stop := context.AfterFunc(in.Context(), func() { out.CloseWithError(in.Context().Err()) })
		defer stop()
		defer func() {
			// The API panics to abort an answer that it can't finish.
			var err error
			if recover() != nil {
				err = errBrokeOff
			}
			w.WriteHeader(http.StatusInternalServerError)
			out.CloseWithError(err)
		}()
		t.api.ServeHTTP(w, in)
	}()
	answer := <-w.begun
	answer.Body = body
	answer.Request = r
	return answer, nil
}

type pipedAnswer struct {
	header http.Header
	body   io.Writer
	once   sync.Once
	begun  chan *http.Response
}

func (w *pipedAnswer) Header() http.Header { return w.header }

func (w *pipedAnswer) WriteHeader(status int) {
	w.once.Do(func() { w.begun <- &http.Response{StatusCode: status, Header: w.header.Clone(), ContentLength: -1} })
}

func (w *pipedAnswer) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	return w.body.Write(p)
}

// Flush has nothing to do: a pipe keeps nothing back.
func (w *pipedAnswer) Flush() {}
