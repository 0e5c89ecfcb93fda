package clusterpages

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"net/http"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/humanize"
)

// maxBackupSize limits the backups that the console restores, because it holds them in memory.
const maxBackupSize = 64 << 20

// DownloadBackup streams a backup of the cluster.
func DownloadBackup(req *web.Request) (*ui.Page, error) {
	out := &web.Attachment{Request: req, Name: req.Now.In(req.Zone).Format("licet-2006-01-02-1504.backup")}
	_, err := req.Client.Backup(req.Ctx, out)
	if err != nil && out.HeadersSent {
		// Abort the connection, so that the browser doesn't save a truncated backup as complete.
		panic(http.ErrAbortHandler)
	}
	return nil, err
}

// RestoreForm restores an uploaded backup. Other nodes than the leader only link to the leader.
func RestoreForm(req *web.Request) (*ui.Form, error) {
	resp, err := req.Client.Status(req.Ctx)
	if err != nil {
		return nil, err
	}
	node := resp.Value
	if node.Role != apiv1.RoleLeader {
		page := &ui.Page{
			Title: "Only the leader can restore a backup", Lead: "This node isn't the leader. Nothing was changed.",
		}
		if node.LeaderHTTP != "" {
			page.Actions = []ui.Link{{Text: "Continue on " + node.Leader, URL: node.LeaderHTTP + "/cluster/restore"}}
		}
		req.Render(page)
		return nil, nil
	}
	var file []byte

	form := &ui.Form{
		Title:           "Restore a backup",
		Lead:            "You can review the backup's contents before anything changes.",
		Button:          "Restore",
		Back:            "/cluster",
		MaxRequestBytes: maxBackupSize,
	}
	form.AddUpload("File", &file).Require().ShowErrors(apiv1.CodeBackupInvalid).
		SetHint("Up to 64 MB. If the file is larger than 4 MB, you have to select it again when you confirm.")

	form.DryRun = func(context.Context) ([]string, error) { return describeBackup(req, file, node.Cluster) }

	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.Restore(ctx,
			client.RestoreOf{Into: node.Cluster, Backup: bytes.NewReader(file), Bytes: int64(len(file))})
		return "The backup was restored.", err
	}
	return form, nil
}

// describeBackup checks that a backup belongs to this cluster, and says what restoring it would do.
func describeBackup(req *web.Request, file []byte, clusterID string) ([]string, error) {
	contents, err := backup.Read(bytes.NewReader(file))
	switch {
	case err != nil:
		return nil, ui.FieldError("file", "%s", ui.Sentence(err.Error()))
	case contents.Cluster != clusterID:
		return nil, ui.FieldError("file", "This backup is from another cluster, %s. "+
			"An operator can restore it here with licet cluster restore --from.", contents.Cluster)
	}
	state := contents.State.View()
	return []string{
		fmt.Sprintf("Contracts, instances, users, pools, "+
			"seats and settings will be rolled back to %s, when %s wrote this backup.",
			req.FormatTime(contents.Created), contents.Node),
		fmt.Sprintf("The backup contains %s and %s.",
			humanize.Plural(len(state.Instances("", 0, math.MaxInt)), "instance"),
			humanize.Plural(len(state.Pools("", "", math.MaxInt)), "pool")),
		"All later changes will be lost, and programs will lose the seats that they have checked out since then. " +
			"The audit trail is kept.",
	}, nil
}
