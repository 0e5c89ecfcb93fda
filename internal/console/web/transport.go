package web

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"

	"github.com/licet/licet/internal/oidc"
)

// inProcessTransport passes the client's requests to the API's handler without a network. The requests carry the
// browser's address, so the limits for that address apply.
type inProcessTransport struct {
	api        http.Handler
	remoteAddr string
	// identity stands in for the token of somebody who signed in at the issuer.
	identity *oidc.Identity
}

var errInterrupted = errors.New("the response was interrupted")

// RoundTrip returns as soon as the headers are written, because events and backups are streams.
func (t inProcessTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	request := r.Clone(oidc.WithIdentity(r.Context(), t.identity))
	request.RemoteAddr = t.remoteAddr
	if request.Body == nil {
		request.Body = http.NoBody
	}
	body, bodyWriter := io.Pipe()
	w := &pipeResponseWriter{header: http.Header{}, body: bodyWriter, responseReady: make(chan *http.Response, 1)}
	go func() {
		stop := context.AfterFunc(request.Context(), func() { bodyWriter.CloseWithError(request.Context().Err()) })
		defer stop()
		defer func() {
			// The API panics to abort an answer that it can't finish.
			var err error
			if recover() != nil {
				err = errInterrupted
			}
			w.WriteHeader(http.StatusInternalServerError) // has no effect if the handler has sent its headers
			bodyWriter.CloseWithError(err)
		}()
		t.api.ServeHTTP(w, request)
	}()
	response := <-w.responseReady
	response.Body = body
	response.Request = r
	return response, nil
}

// pipeResponseWriter streams a handler's response to RoundTrip's caller.
type pipeResponseWriter struct {
	header        http.Header
	body          io.Writer
	once          sync.Once
	responseReady chan *http.Response
}

func (w *pipeResponseWriter) Header() http.Header { return w.header }

func (w *pipeResponseWriter) WriteHeader(status int) {
	w.once.Do(func() {
		w.responseReady <- &http.Response{StatusCode: status, Header: w.header.Clone(), ContentLength: -1}
	})
}

func (w *pipeResponseWriter) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	return w.body.Write(p)
}

// Flush does nothing, because the pipe is unbuffered.
func (w *pipeResponseWriter) Flush() {}
