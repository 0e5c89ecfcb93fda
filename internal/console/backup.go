package console

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/humanize"
)

// maxBackup is the longest backup that the console restores, as it holds it in memory.
const maxBackup = 64 << 20

// attachment begins a download with its first byte, so that an error before that still gets its page.
type attachment struct {
	*visit
	name  string
	begun bool
}

func (a *attachment) Write(p []byte) (int, error) {
	if !a.begun {
		a.begun = true
		a.attach(a.name)
	}
	a.allow(time.Minute)
	return a.w.Write(p)
}

func downloadBackup(v *visit) (*page, error) {
	out := &attachment{visit: v, name: v.now.In(v.zone).Format("licet-2006-01-02-1504.backup")}
	_, err := v.api.Backup(v.ctx, out)
	if err != nil && out.begun {
		// Abort the connection, so that the browser doesn't save a truncated backup as complete.
		panic(http.ErrAbortHandler)
	}
	return nil, err
}

func restore(v *visit) (*form, error) {
	a, err := v.api.Status(v.ctx)
	if err != nil {
		return nil, err
	}
	node := a.Value
	if node.Role != apiv1.RoleLeader {
		p := &page{
			Title: "Only the leader can restore a backup", Lead: "This node isn't the leader. Nothing was changed.",
		}
		if node.LeaderHTTP != "" {
			p.Actions = []link{{Text: "Continue on " + node.Leader, To: node.LeaderHTTP + "/cluster/restore"}}
		}
		v.draw(p)
		return nil, nil
	}
	var file []byte
	f := &form{
		Title: "Restore a backup",
		Lead:  "You can review the backup's contents before anything changes.",
		Verb:  "Restore",
		Back:  "/cluster",
		most:  maxBackup,
	}
	f.upload("File", &file).required().about(apiv1.CodeBackupInvalid).
		hint("Up to 64 MB. If the file is larger than 4 MB, you have to select it again when you confirm.")
	f.try = func(context.Context) ([]string, error) { return v.describeBackup(file, node.Cluster) }
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.Restore(ctx, client.RestoreOf{Into: node.Cluster, Backup: bytes.NewReader(file), Bytes: int64(len(file))})
		return "The backup was restored.", err
	}
	return f, nil
}

func (v *visit) describeBackup(file []byte, into string) ([]string, error) {
	b, err := backup.Read(bytes.NewReader(file))
	switch {
	case err != nil:
		return nil, wrong("file", "%s", sentence(err.Error()))
	case b.Cluster != into:
		return nil, wrong("file", "This backup is from another cluster, %s. "+
			"An operator can restore it here with licet cluster restore --from.", b.Cluster)
	}
	state := b.State.View()
	return []string{
		fmt.Sprintf("Contracts, instances, users, pools, "+
			"seats and settings will be rolled back to %s, when %s wrote this backup.", v.moment(b.Created), b.Node),
		fmt.Sprintf("The backup contains %s and %s.", humanize.Plural(len(state.Instances("", 0, math.MaxInt)), "instance"),
			humanize.Plural(len(state.Pools("", "", math.MaxInt)), "pool")),
		"All later changes will be lost, and programs will lose the seats that they have checked out since then. " +
			"The audit trail is kept.",
	}, nil
}
