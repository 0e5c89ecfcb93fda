package api

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/backup"
)

// This file downloads and restores backups. Both are streamed, because a backup can have gigabytes.

const (
	backupMediaType = "application/vnd.licet.backup"
	// maxBackups limits how many backups a node writes at the same time.
	maxBackups = 2
	// stallTimeout is how long a streamed body may stall before the transfer is aborted.
	stallTimeout = 30 * time.Second
)

func (s *service) getBackup(c *call) (any, error) {
	withKey, withHistory := c.query.Bool("signing_key"), c.query.Bool("history")
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	if withKey {
		// Record who asks for the private key, before it is sent. The entry about the backup uses c.exchange.id, so
		// this one needs another request id, which doesn't belong in the response's headers.
		c.requestID = c.exchange.id + "-key"
		_, err := s.submit(c, &fsmpb.ExportSigningKey{})
		c.responseHeader.Del("Idempotency-Key")
		if err != nil {
			return nil, err
		}
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	if !hasRight(c.principal, roles.MayAdminister) {
		v = v.WithoutCredentials()
	}
	var history backup.History
	if withHistory {
		// The download outlasts the request's timeout, and ends with its connection.
		if history, err = s.Node.BackupHistory(context.WithoutCancel(c.ctx), v, false); err != nil {
			return nil, err
		}
	}
	select {
	case s.backupSlots <- struct{}{}:
	default:
		p := problems.Newf(apiv1.CodeOverloaded,
			"This node is already writing %d backups, which is the maximum.", maxBackups)
		p.Next = "Try again when they have finished, or use another node."
		p.RetryAfter = 10 * time.Second
		return nil, p
	}
	s.recordAccess(c, trail.AccessBackup, s.Node.ID())
	return streamedBody{backupMediaType, func(w io.Writer) error {
		defer func() { <-s.backupSlots }()
		w = &deadlineStream{writer: w, connection: http.NewResponseController(c.exchange)}
		if err := s.Node.Backup(w, v, withKey); err != nil || history == nil {
			return err
		}
		return backup.WriteHistory(w, history)
	}}, nil
}

// RestoreRequest holds the parameters of Node.Restore.
type RestoreRequest struct {
	// TargetCluster must be this cluster's id, and SourceCluster that of the cluster that wrote the backup. An empty
	// SourceCluster means the same as TargetCluster.
	TargetCluster, SourceCluster string
	Actor, RequestID             string
	// AcceptOverlap allows the restore to free seats that an unreachable site may be using.
	AcceptOverlap bool
	// UsersAsInBackup undoes the changes to named users.
	UsersAsInBackup bool
	// History has what follows the backup's seal. HistoryOnly takes nothing else from the backup.
	History     io.Reader
	HistoryOnly bool
	DryRun      bool
}

// RestoreChanges converts what a restore changes, for Node.Restore. It returns nil if there is nothing.
func RestoreChanges(changes *fsmpb.RestoreChanges) *[]apiv1.AuditChange {
	list := convert.AuditChanges("", &fsmpb.Outcome{Result: &fsmpb.Outcome_Restored{Restored: changes}})
	if list == nil {
		return nil
	}
	return &list
}

// RestoreWarnings puts the effects of a restore into words, for Node.Restore. created is when the backup was written.
// It returns nil if there is nothing to say.
func RestoreWarnings(effects *fsm.RestoreEffects, created time.Time) *[]string {
	if effects == nil {
		return nil
	}
	if list := warnings.OfRestore(effects, created); list != nil {
		return &list
	}
	return nil
}

func (s *service) restoreBackup(c *call) (any, error) {
	restore := RestoreRequest{
		TargetCluster: c.query.Name("into"),
		SourceCluster: c.query.Name("from"),
		Actor:         c.actor,
		RequestID:     c.exchange.id,
		AcceptOverlap: c.query.Bool("accept_overlap"),
		DryRun:        c.query.Bool("dry_run"),

		UsersAsInBackup: c.query.Bool("users_as_in_backup"),
		HistoryOnly:     c.query.Bool("history_only"),
	}
	if !c.query.Values.Has("into") {
		c.query.Reject("into", "into: the value is missing")
	}
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	if len(c.Header["Idempotency-Key"]) > 0 {
		var err error
		if restore.RequestID, err = request.IdempotencyKey(c.Header); err != nil {
			return nil, err
		}
	}
	body := &deadlineStream{reader: c.Body, connection: http.NewResponseController(c.exchange)}
	restore.History = body // it goes to the disk, whose space limits it
	restored, err := s.Node.Restore(c.ctx, http.MaxBytesReader(c.exchange, io.NopCloser(body), s.MaxBackup), restore)
	switch _, tooLarge := errors.AsType[*http.MaxBytesError](err); {
	case tooLarge:
		return nil, problems.Newf(apiv1.CodeBodyTooLarge,
			"The backup is larger than the limit of %d bytes.", s.MaxBackup).
			WithFact("limit", apiv1.Number(s.MaxBackup))
	case err != nil && body.readFailed:
		return nil, problems.Newf(apiv1.CodeBadRequest,
			"The upload of the backup was interrupted after %d bytes.", body.bytesRead).
			WithNext("Nothing was restored. Check the network connection, and send the backup again.").WithCause(err)
	case err != nil:
		return nil, problems.AsUnknownOutcome(err,
			"Send the same request again with the same Idempotency-Key, or run "+
				"`licet audit list --kind restore_backup` to see whether the backup was restored.")
	}
	if restore.DryRun {
		c.responseHeader.Set("Licet-Dry-Run", "true")
	}
	return restored, nil
}

// deadlineStream extends the deadlines on each read or write, because the server's timeouts suit only short requests.
type deadlineStream struct {
	writer     io.Writer
	reader     io.Reader
	connection *http.ResponseController
	bytesRead  int64
	readFailed bool
}

func (s *deadlineStream) Write(b []byte) (int, error) {
	err := s.connection.SetWriteDeadline(time.Now().Add(stallTimeout))
	if err != nil && !errors.Is(err, http.ErrNotSupported) {
		return 0, err
	}
	return s.writer.Write(b)
}

func (s *deadlineStream) Read(b []byte) (int, error) {
	now := time.Now()
	readErr := s.connection.SetReadDeadline(now.Add(stallTimeout))
	// The response is written only after the whole upload and the restore, so it gets a much later deadline.
	writeErr := s.connection.SetWriteDeadline(now.Add(maxStreamDuration))
	err := errors.Join(readErr, writeErr)
	if err != nil && !errors.Is(err, http.ErrNotSupported) {
		return 0, err
	}
	n, err := s.reader.Read(b)
	s.bytesRead += int64(n)
	if errors.Is(err, io.EOF) {
		// The server goes on reading to notice a lost caller, and the deadline would cancel a restore over a slow line.
		_ = s.connection.SetReadDeadline(time.Time{})
	} else if err != nil {
		s.readFailed = true
	}
	return n, err
}
