package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
)

const (
	backupType = "application/vnd.licet.backup"
	// maxSilence is how long a streamed body may stall before the transfer is aborted.
	maxSilence = 30 * time.Second
	// maxRestore is how long a node may take to restore a backup after the upload.
	maxRestore = 10 * time.Minute
)

// Backup streams a backup of the cluster to w, from the first endpoint that responds. The timeout
// applies only until the response starts. After an error, w may hold a partial backup. Backup does
// not verify what it writes.
func (c *Client) Backup(ctx context.Context, w io.Writer, options ...ReadOption) (*Answer[struct{}], error) {
	r := routeGetBackup.read(options)
	r.accept = backupType
	r.sink = w
	return call[struct{}](ctx, c, r)
}

// RestoreOf holds the arguments of Restore.
type RestoreOf struct {
	// Into is the id of the cluster whose contents are replaced.
	Into string
	// From is the id of the cluster that wrote the backup. Empty means the same as Into.
	From string
	// Backup supplies the backup, and Bytes is its length.
	Backup io.Reader
	Bytes  int64
}

// Restore replaces a cluster's contents with a backup. The client must have only the leader's
// endpoint; see At. Restore makes a single attempt. If the response is lost, call Restore on the
// current leader with the same request id. The backup is restored at most once.
func (c *Client) Restore(ctx context.Context, o RestoreOf) (*Answer[apiv1.Restored], error) {
	if len(c.endpoints) != 1 {
		return nil, refused(fmt.Errorf("a restore needs only the leader's endpoint, but %d endpoints are set",
			len(c.endpoints)))
	}
	r := routeRestoreBackup.change(ctx)
	r.identify(ctx)
	r.once, r.here = true, true
	r.query.Set("into", o.Into)
	r.set("from", o.From)
	r.kind = backupType
	r.source = o.Backup
	r.length = o.Bytes
	return call[apiv1.Restored](ctx, c.only(c.endpoints), r)
}

// streams reports whether the request or its answer has a streamed body.
func (r *request) streams() bool { return r.sink != nil || r.source != nil }

// stall cancels an attempt when its stream stops making progress.
type stall struct {
	timer *time.Timer
	// bytes counts the bytes transferred so far.
	bytes int64
}

// newStall starts the timer, which ends the attempt with a timeout.
func newStall(first time.Duration, end context.CancelCauseFunc) *stall {
	return &stall{timer: time.AfterFunc(first, func() { end(context.DeadlineExceeded) })}
}

// tryStream is like try, but for a streamed body. It times out only if the stream stalls.
func (c *Client) tryStream(parent context.Context, endpoint string, r *request) (*reply, *fault) {
	ctx, end := context.WithCancelCause(parent)
	defer end(nil)
	s := newStall(c.timeout, end)
	defer s.timer.Stop()
	begun, began := context.WithCancel(ctx)
	defer began()
	c.watch(begun, endpoint, r, end)
	hr, err := c.build(ctx, endpoint, r)
	if err != nil {
		return nil, &fault{Error: refused(err)}
	}
	if r.source != nil {
		hr.Body = io.NopCloser(&moving{s, r.source, maxRestore})
		hr.ContentLength = r.length
	}
	answer, nothingSent, err := c.send(hr)
	began()
	if err != nil {
		return nil, broken(endpoint, r, silenced(parent, ctx, silent(ctx, err)), nothingSent)
	}
	defer func() { _ = answer.Body.Close() }() // the rest of the body is not needed
	if r.sink == nil || answer.StatusCode != http.StatusOK {
		s.timer.Reset(maxSilence)
		return read(endpoint, r, answer)
	}
	meta := metaOf(answer.Header)
	meta.Endpoint = endpoint
	if kind := mediaType(answer.Header); kind != r.accept {
		return nil, badAnswer(r, answer, meta, fmt.Sprintf("%.60q instead of %s", kind, r.accept))
	}
	if _, err := io.Copy(r.sink, &moving{s, answer.Body, maxSilence}); err != nil {
		f := broken(endpoint, r, silenced(parent, ctx, err), false)
		// Retry only if the sink is still empty. Another attempt would append to a partial body.
		f.again = s.bytes == 0
		f.Detail = fmt.Sprintf("The response from %s was interrupted after %d bytes (%s).", endpoint, s.bytes, f.Detail)
		return nil, f
	}
	return &reply{meta: meta}, nil
}

// silenced marks err as a timeout if the stall timer cancelled the attempt.
func silenced(parent, ctx context.Context, err error) error {
	if ctx.Err() != nil && parent.Err() == nil {
		return errors.Join(context.DeadlineExceeded, err)
	}
	return err
}

// moving is a reader that resets the stall timer on every read. After the final read, it sets the
// timer to last.
type moving struct {
	stall *stall
	r     io.Reader
	last  time.Duration
}

func (m *moving) Read(b []byte) (int, error) {
	m.stall.timer.Reset(maxSilence)
	n, err := m.r.Read(b)
	m.stall.bytes += int64(n)
	if err != nil {
		m.stall.timer.Reset(m.last)
	}
	return n, err
}
