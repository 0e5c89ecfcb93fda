package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"time"

	"github.com/licet/licet/api/apiv1"
)

const (
	backupType = "application/vnd.licet.backup"
	// stallTimeout is how long a streamed body may stall before the transfer is aborted.
	stallTimeout = 30 * time.Second
	// restoreTimeout is how long a node may take to restore a backup after the upload.
	restoreTimeout = 10 * time.Minute
)

// Backup streams a backup of the cluster to w, from the first endpoint that responds. The timeout
// applies only until the response starts. After an error, w may hold a partial backup. Backup does
// not verify what it writes.
func (c *Client) Backup(ctx context.Context, w io.Writer, options ...ReadOption) (*Answer[struct{}], error) {
	return c.download(ctx, routeGetBackup.read(options), backupType, w)
}

// download is like call, but streams a response of a media type to w.
func (c *Client) download(ctx context.Context, r *request, accept string, w io.Writer) (*Answer[struct{}], error) {
	r.accept = accept
	r.downloadTo = w
	return call[struct{}](ctx, c, r)
}

// RestoreOf holds the arguments of Restore.
type RestoreOf struct {
	// Into is the id of the cluster whose contents are replaced.
	Into string
	// From is the id of the cluster that wrote the backup. Empty means the same as Into.
	From string
	// Backup supplies the backup, and Bytes is its length, or 0 if that is unknown.
	Backup io.Reader
	Bytes  int64
	// AcceptOverlap allows the restore to free seats that an unreachable site may still be using. Otherwise such a
	// restore fails with apiv1.CodeSeatsAtRisk.
	AcceptOverlap bool
	// UsersAsInBackup makes the named users as in the backup, to undo a mass deletion. Otherwise they stay as they are,
	// and those who were deleted since return blocked.
	UsersAsInBackup bool
	// HistoryOnly takes only the history that the cluster lacks from the backup, and changes nothing else.
	HistoryOnly bool
}

// Restore replaces a cluster's contents with a backup. The client must have only the leader's
// endpoint; see At. Restore makes a single attempt. If the response is lost, call Restore on the
// current leader with the same request id. The backup is restored at most once. With WithDryRun, Restore only
// checks the backup, and reports the seats at risk.
func (c *Client) Restore(ctx context.Context, options RestoreOf) (*Answer[apiv1.Restored], error) {
	if len(c.endpoints) != 1 {
		return nil, invalidRequest(fmt.Errorf("a restore needs only the leader's endpoint, but %d endpoints are set",
			len(c.endpoints)))
	}
	r := routeRestoreBackup.write(ctx)
	r.revision = 0 // a restore has none
	r.noRetryInDoubt = true
	r.nodeLocal = true
	r.query.Set("into", options.Into)
	r.set("from", options.From)
	r.set("accept_overlap", options.AcceptOverlap)
	r.set("users_as_in_backup", options.UsersAsInBackup)
	r.set("history_only", options.HistoryOnly)
	r.contentType = backupType
	r.uploadFrom = options.Backup
	r.uploadBytes = options.Bytes
	return call[apiv1.Restored](ctx, c.withEndpoints(c.endpoints), r) // the copy discovers no other nodes
}

func (r *request) isStreamed() bool { return r.downloadTo != nil || r.uploadFrom != nil }

// stallTimer cancels an attempt when its stream stops making progress.
type stallTimer struct {
	timer            *time.Timer
	bytesTransferred int64
}

// newStallTimer starts the timer, which ends the attempt with a timeout.
func newStallTimer(firstTimeout time.Duration, end context.CancelCauseFunc) *stallTimer {
	return &stallTimer{timer: time.AfterFunc(firstTimeout, func() { end(context.DeadlineExceeded) })}
}

// tryStream is like tryEndpoint, but for a streamed body. It times out only if the stream stalls.
func (c *Client) tryStream(callCtx context.Context, endpoint string, r *request) (*reply, *attemptFailure) {
	ctx, abort := context.WithCancelCause(callCtx)
	defer abort(nil)
	stall := newStallTimer(c.timeout, abort)
	defer stall.timer.Stop()
	// Until the response begins, a health check in the background can abort the attempt if the node is dead.
	watchCtx, stopWatching := context.WithCancel(ctx)
	defer stopWatching()
	ctx = httptrace.WithClientTrace(ctx, c.cancelIfUnresponsive(watchCtx, endpoint, r, abort))
	httpRequest, err := c.newHTTPRequest(ctx, endpoint, r)
	if err != nil {
		return nil, &attemptFailure{Error: invalidRequest(err)}
	}
	if r.uploadFrom != nil {
		upload := &progressReader{stall: stall, reader: r.uploadFrom, finalTimeout: restoreTimeout}
		httpRequest.Body = io.NopCloser(upload)
		httpRequest.ContentLength = r.uploadBytes
	}
	response, nothingSent, err := c.send(httpRequest)
	stopWatching()
	if err != nil {
		cause := timeoutIfStalled(callCtx, ctx, unresponsiveCause(ctx, err))
		return nil, connectionFailure(endpoint, r, cause, nothingSent)
	}
	defer func() { _ = response.Body.Close() }() // the rest of the body is not needed
	meta := parseMeta(endpoint, response.Header)
	if r.downloadTo == nil || response.StatusCode != http.StatusOK {
		// An error, or the reply to an upload, is an ordinary response and not a stream.
		stall.timer.Reset(stallTimeout)
		return readResponse(r, response, meta)
	}
	if failure := checkMediaType(r, response, meta, r.accept); failure != nil {
		return nil, failure
	}
	download := &progressReader{stall: stall, reader: response.Body, finalTimeout: stallTimeout}
	if _, err := io.Copy(r.downloadTo, download); err != nil {
		failure := connectionFailure(endpoint, r, timeoutIfStalled(callCtx, ctx, err), nothingSent)
		// Retry only if nothing was written yet. Another attempt would append to a partial body.
		failure.retryable = stall.bytesTransferred == 0
		failure.Detail = fmt.Sprintf("The response from %s was interrupted after %d bytes (%s).",
			endpoint, stall.bytesTransferred, failure.Detail)
		return nil, failure
	}
	return &reply{meta: meta}, nil
}

// timeoutIfStalled marks err as a timeout if the attempt was cancelled while its call goes on, as happens when the
// stall timer fires.
func timeoutIfStalled(callCtx, attemptCtx context.Context, err error) error {
	if attemptCtx.Err() != nil && callCtx.Err() == nil {
		return errors.Join(context.DeadlineExceeded, err)
	}
	return err
}

// progressReader is a reader that resets the stall timer on every read. After the final read, it sets the timer
// to finalTimeout, which gives the node time to process an upload.
type progressReader struct {
	stall        *stallTimer
	reader       io.Reader
	finalTimeout time.Duration
}

func (p *progressReader) Read(b []byte) (int, error) {
	p.stall.timer.Reset(stallTimeout)
	n, err := p.reader.Read(b)
	p.stall.bytesTransferred += int64(n)
	if err != nil {
		p.stall.timer.Reset(p.finalTimeout)
	}
	return n, err
}
