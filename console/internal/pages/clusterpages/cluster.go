// Package clusterpages has the console's pages for operators: nodes, sites, health, settings, backups, keys, tokens,
// roles and notifications.
package clusterpages

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/admin/health/topology"
	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/roundtrip"
)

// How long the pages wait for the other nodes.
const (
	memberListTimeout = roundtrip.Connect + roundtrip.Reply
	healthPageTimeout = 10 * roundtrip.Commit // the checks read one list after another
	// isolatedHealthPageTimeout is shorter, because an isolated node is unlikely to get any response.
	isolatedHealthPageTimeout = web.CatchUpTimeout
)

// ClusterPage shows the cluster's sites, nodes and settings.
func ClusterPage(req *web.Request) (*ui.Page, error) {
	node, err := remote.Value(req.Client.Status(req.Ctx))
	if err != nil {
		return nil, err
	}
	page := &ui.Page{Title: "Cluster", Live: true}
	page.Lead = "The leader is " + node.Leader + "."
	if node.Leader == "" {
		page.Lead = "This node knows of no leader, so changes aren't possible."
	}
	page.Lead += " The cluster ID is " + node.Cluster + "."
	restore := req.LinkIf(roles.MayAdminister, "Restore a backup", "/cluster/restore")
	page.Actions = append(ui.LinkTo("Download a backup", "/cluster/backup"), restore...)
	NoteIsolatedSites(req, page, node)
	list, err := remote.Value(req.Client.Members(req.Ctx))
	if err == nil {
		addSiteTable(req, page, list.Members)
	}

	table := page.AddTable("Nodes", "", noun.MemberColumns.Titles()...)
	if err != nil || req.NodeIsolated {
		table.ShowError(membersUnknown(req))
		list.Members = nil
	}
	for _, member := range list.Members {
		req.AddRow(table, noun.MemberColumns.Values(member)).URL = member.HTTP
	}
	if history := node.History; history != nil && history.Since != nil {
		outlook, _ := noun.AuditCoverage(node.ID, history)
		table = page.AddTable("History", "")
		table.AddFact("Oldest audit entry", req.FormatTime(*history.Since))
		table.AddFact("Outlook", outlook)
	}

	addClusterSettingsTable(req, page)
	return page, nil
}

// addClusterSettingsTable lists the settings, with the labels and values of the form that edits them.
func addClusterSettingsTable(req *web.Request, page *ui.Page) {
	table := page.AddTable("Settings", "")
	table.Actions = req.LinkIf(roles.MayAdminister, "Edit the settings", "/cluster/settings")
	form, err := SettingsForm(req)
	if table.ShowError(err) {
		return
	}
	for _, field := range form.Fields {
		if field.Kind == "group" {
			continue // a heading has no value
		}
		value := field.Value
		if field.Kind == "number" {
			value = humanize.GroupThousands(cmp.Or(field.Value, "0"))
		}
		table.AddFact(field.Label, cmp.Or(value, "none"))
	}
}

// ListMembers returns the cluster's nodes. It fails on an isolated node.
func ListMembers(req *web.Request) ([]apiv1.Member, error) {
	if !req.NodeIsolated {
		ctx, cancel := context.WithTimeout(req.Ctx, memberListTimeout)
		defer cancel()
		if resp, err := req.Client.Members(ctx); err == nil {
			return resp.Value.Members, nil
		}
	}
	return nil, membersUnknown(req)
}

func membersUnknown(req *web.Request) error {
	return ui.Errorf(http.StatusServiceUnavailable,
		"Node %s is responding, but it can't get the status of the other sites.", req.Meta.Node)
}

// HealthPage shows the results of the health checks of `licet doctor`.
func HealthPage(req *web.Request) (*ui.Page, error) {
	timeout := healthPageTimeout
	if req.NodeIsolated {
		timeout = isolatedHealthPageTimeout
	}
	ctx, cancel := context.WithTimeout(req.Ctx, timeout)
	defer cancel()
	page := &ui.Page{
		Title: "The cluster is healthy",
		Lead: "These are the results of licet doctor on node " +
			req.Meta.Node + ". To check another node's disk and certificates, open this page on that node.",
	}
	page.Level = "ok"

	table := page.AddTable("Checks", "", ui.StateHeading, "Finding", "What to do")
	var report health.Report
	report.CheckCluster(ctx, req.Client, health.TakeSnapshot(ctx, req.Client, req.Client.Endpoints()))
	checks := report.Findings
	labels := map[health.Result]string{health.Passed: "OK", health.Warning: "Warning", health.Failed: "Failed"}
	urgency := map[health.Result]int{health.Failed: 2, health.Warning: 1}
	slices.SortStableFunc(checks, func(a, b health.Finding) int { return urgency[b.Result] - urgency[a.Result] })
	for _, check := range checks {
		state := ui.BadgeCell(labels[check.Result], string(check.Result))
		// A finding is worded for the command line. Reword it for the console in the same way as a denial.
		finding := ui.Sentence(wording.RewordDetail(req, wording.Denial{Detail: check.Title() + ": " + check.Detail}))
		var fix []ui.Link
		if check.Next != "" {
			fix = ui.MarkCommands(ui.Sentence(check.Next))
		}
		table.AddRow(state, ui.Cell{Parts: ui.MarkCommands(finding)}, ui.Cell{Parts: fix})
		if check.Result != health.Passed {
			page.Title = "The cluster needs attention"
			page.Level = string(checks[0].Result) // the worst result is sorted first
		}
	}
	return page, nil
}

// SettingsForm edits the cluster's settings.
func SettingsForm(req *web.Request) (*ui.Form, error) {
	resp, err := req.Client.Settings(req.Ctx, remote.LocalRead)
	if err != nil {
		return nil, err
	}
	initial := resp.Value
	settings := &resp.Value // the form writes the user's input here
	form := ui.NewForm("Edit the settings", "Save", "/cluster")
	form.Revision = resp.Revision
	if month := req.Query.Get("charges"); month != "" { // the user came from that month's charges
		form.Back = "/reports/charges" + ui.QueryString("month", month)
	}

	var from *time.Time
	addInputs := func(memoryLimits bool) {
		for _, spec := range noun.SettingsChangeFields {
			if memoryLimits != (spec.Name == "usage_limit" || strings.HasPrefix(spec.Name, "request_")) {
				continue
			}
			if input := req.AddInput(form, &spec, settings); input != nil {
				input.Required = spec.Min > 0 // an empty field would mean 0
			}
			if spec.Name == "departments" {
				form.AddFirstDay("from", "New departments or currency apply from (UTC)", &from).
					SetHint("Leave empty for now. The first list also covers the past. An earlier day corrects charges.")
			}
		}
	}
	addInputs(false)
	form.BeginCollapsedGroup("Memory limits")
	addInputs(true)

	// The user confirms the dry run's warnings, which say what history the settings delete (rule R3).
	form.PreviewAndApply("The settings were saved.", func(ctx context.Context) (_ []string, err error) {
		// Send only the changed settings, so that a concurrent change of another one isn't overwritten.
		var change apiv1.SettingsChange
		for _, spec := range noun.SettingsChangeFields {
			if spec.Get(settings) != spec.Get(&initial) {
				spec.Set(&change, spec.Get(settings))
			}
		}
		if from != nil {
			if change.Currency == nil { // the date may be all that was wrong
				change.Departments = new(settings.Departments)
			}
			_, err = req.Client.UpdateSettingsFrom(ctx, change, *from)
		} else if *settings != initial {
			_, err = req.Client.UpdateSettingsAndDeleteHistory(ctx, change)
		}
		return nil, err
	})
	return form, nil
}

// addSiteTable draws the sites and their links. The table below the chart says the same in words.
func addSiteTable(req *web.Request, page *ui.Page, cluster topology.Cluster) {
	sites := noun.Sites(cluster)
	for _, finding := range cluster.BrokenLinks() {
		page.AddProblem("warn", "A link is broken: "+finding.What, finding.Next)
	}
	for _, finding := range slices.Concat(cluster.Causes(), cluster.NameFindings(), cluster.SpeedFindings()) {
		if finding.Next == "" {
			page.AddNotes("ok", ui.Sentence(finding.What))
		} else {
			page.AddProblem("warn", finding.What, finding.Next)
		}
	}

	table := page.AddTable("Sites", "", "Site", "Nodes", "Links and round trips", "If this site is lost")
	leaderSites := noun.Sites(cluster.Where(func(m apiv1.Member) bool { return m.Leader }))
	table.Figure = chart.Network(sites, cmp.Or(leaderSites...), cluster.LinkState)
	for _, site := range sites {
		var links []string
		for _, other := range sites {
			if other != site {
				links = append(links, other+": "+cluster.DescribeLink(site, other))
			}
		}
		effect, remedy := cluster.DescribeSiteLoss(site)
		loss := ui.Cell{Text: ui.Sentence(effect)}
		if req.NodeIsolated {
			loss.Text = "Unknown while this node is isolated or slow."
		} else if remedy != "" {
			loss.Level = "warn"
		}
		table.AddRow(site, cluster.AtSite(site).IDs(), strings.Join(links, ", "), loss)
	}
}

// NoteIsolatedSites adds a note for each isolated site. A node that is isolated itself shows a banner on every page
// instead.
func NoteIsolatedSites(req *web.Request, page *ui.Page, status apiv1.NodeStatus) {
	if req.NodeIsolated {
		return
	}
	for _, site := range web.IsolatedSites(status) {
		if site.Running {
			page.AddNote("fail", nil, "%s Its license server is still running.", req.DescribeIsolatedSite(site))
			continue
		}
		link := ui.Link{Text: "Mark as down", URL: ui.Path("cluster", "sites", site.Site, "dark"), Subject: site.Site}
		page.AddNote("fail", req.LinksIf(roles.MayAdminister, link), "%s", req.DescribeIsolatedSite(site))
	}
}

// MarkSiteDownForm frees the seats of a site that has lost power (rule S5). The API calls such a site dark.
func MarkSiteDownForm(req *web.Request) (*ui.Form, error) {
	site := req.HTTP.PathValue("site")
	form := ui.NewConfirmation("Mark site "+site+" as down?", "Mark as down", "/cluster")
	form.Lead = "Do this only if no programs are running at the site, for example after a power failure. " +
		"If only its network connection is down, people there are still using their seats."
	form.DryRun = func(ctx context.Context) ([]string, error) {
		dark, err := remote.Value(req.Client.DeclareDark(ctx, site))
		return append([]string{
			fmt.Sprintf("Site %s will lose %s, which the other sites can then use.",
				site, humanize.Plural(dark.Seats, "seat")),
			"Programs that are still running at the site won't be notified. " +
				"More seats may then be in use than your contract allows.",
			"This action is recorded in the audit trail, and the vendor sees it in the signed usage report.",
		}, noun.DescribeRisks(dark.AtRisk, req.FormatTime)...), err
	}
	form.Apply = func(ctx context.Context) (string, error) {
		dark, err := remote.Value(req.Client.DeclareDark(ctx, site))
		return fmt.Sprintf("Site %s is marked as down. This frees %s within one lease time.",
			site, humanize.Plural(dark.Seats, "seat")), err
	}
	return form, nil
}

// maxBackupSize limits the backups that the console restores, because it holds them in memory.
const maxBackupSize = 64 << 20

// DownloadBackup streams a backup of the cluster.
func DownloadBackup(req *web.Request) (*ui.Page, error) {
	name := req.Now.In(req.Zone).Format("licet-2006-01-02-1504.backup")
	return req.StreamFile(name, func(w io.Writer) (*client.Answer[struct{}], error) {
		return req.Client.Backup(req.Ctx, w, client.WithHistory())
	})
}

// RestoreForm restores an uploaded backup. Other nodes than the leader only link to the leader.
func RestoreForm(req *web.Request) (*ui.Form, error) {
	node, err := remote.Value(req.Client.Status(req.Ctx))
	if err != nil {
		return nil, err
	}
	if node.Role != apiv1.RoleLeader {
		page := &ui.Page{
			Title: "Only the leader can restore a backup", Lead: "This node isn't the leader. Nothing was changed.",
		}
		if node.LeaderHTTP != "" {
			page.Actions = ui.LinkTo("Continue on "+node.Leader, node.LeaderHTTP+"/cluster/restore")
		}
		req.Render(page)
		return nil, nil
	}
	var file []byte
	var usersAsInBackup bool

	form := ui.NewForm("Restore a backup", "Restore", "/cluster")
	form.Lead = "You can review the backup's contents before anything changes."
	form.MaxRequestBytes = maxBackupSize
	form.AddUpload("File", &file).Require().ShowErrors(apiv1.CodeBackupInvalid).
		SetHint("Up to 64 MB. If the file is larger than 4 MB, you have to select it again when you confirm.")
	form.AddCheckbox("users_as_in_backup", "Make the named users as in the backup", &usersAsInBackup).
		SetHint("This undoes a mass deletion. Named users who were blocked or deleted since get their access back.")

	restore := func(ctx context.Context, acceptOverlap bool) (*client.Answer[apiv1.Restored], error) {
		return req.Client.Restore(ctx, client.RestoreOf{
			Into: node.Cluster, Backup: bytes.NewReader(file), Bytes: int64(len(file)), AcceptOverlap: acceptOverlap,
			UsersAsInBackup: usersAsInBackup,
		})
	}
	// By confirming a preview that names an isolated site's seats, the user accepts the overlap.
	previewNamesSite := false

	form.DryRun = func(ctx context.Context) ([]string, error) {
		lines, err := describeBackup(req, file, node.Cluster)
		if err != nil {
			return nil, err
		}
		preview, err := restore(ctx, true)
		if err != nil {
			return nil, err
		}
		lines = append(lines, noun.DescribeRestore(preview.Value, wording.NewNarrator(req).DescribeChange)...)
		risks := preview.Value.AtRisk
		if risks == nil {
			return append(lines, "Running programs keep their seats."), nil
		}
		previewNamesSite = slices.ContainsFunc(risks.Leases, func(l apiv1.LeaseAtRisk) bool { return l.Site != "" })
		lines = append(lines, "The backup has no place for the following seats. Their programs will check out again.")
		return append(lines, noun.DescribeRisks(risks, req.FormatTime)...), nil
	}

	form.Apply = func(ctx context.Context) (string, error) {
		_, err := restore(ctx, previewNamesSite)
		return "The backup was restored.", err
	}
	return form, nil
}

// describeBackup checks that a backup belongs to this cluster, and says what restoring it would do.
func describeBackup(req *web.Request, file []byte, clusterID string) ([]string, error) {
	contents, err := backup.Read(bytes.NewReader(file))
	switch {
	case err != nil:
		return nil, ui.InvalidInput("file", err)
	case contents.Cluster != clusterID:
		return nil, ui.FieldError("file", "This backup is from another cluster, %s. "+
			"An operator can restore it here with licet cluster restore --from.", contents.Cluster)
	}
	state := contents.State.View()
	return []string{
		fmt.Sprintf("Pools, groups, settings and the allocations of instances "+
			"will be rolled back to %s, when %s wrote this backup.",
			req.FormatTime(contents.Created), contents.Node),
		fmt.Sprintf("The backup contains %s and %s.",
			humanize.Plural(len(state.Instances("", 0, math.MaxInt)), "instance"),
			humanize.Plural(len(state.PoolDefinitions()), "pool")),
		"Later changes to them will be lost. Later contracts, revocations, erasures and the audit trail are kept.",
	}, nil
}

const keysPath = "/cluster/keys"

// KeysPage lists the vendors' keys and the cluster's signing keys.
func KeysPage(req *web.Request) (*ui.Page, error) {
	clusterKeys, err := req.Client.Keys(req.Ctx, remote.LocalRead)
	if err != nil {
		return nil, err
	}
	if req.Query.Has("download") {
		var pemFile []byte
		for _, key := range clusterKeys.Value.SigningKeys {
			pemFile = append(pemFile, key.Pem...)
		}
		return req.SendFile("cluster.pub", pemFile)
	}
	page := &ui.Page{
		Title: "Keys",
		Lead: "Vendors sign contracts with their keys. " +
			"This cluster signs license keys and borrowed seats with its own key.",
	}

	addVendorKeyTable(req, page)
	table := page.AddTable("Signing keys of this cluster", "", "Key", "State", "")
	for i, key := range clusterKeys.Value.SigningKeys {
		if i == 0 { // the current key comes first
			replaceLink := ui.Link{Text: "Replace", URL: keysPath + "/rotate", Subject: "the signing key"}
			table.AddRow(key.ID, ui.BadgeCell("Current", "ok"), req.LinksIf(roles.MayAdminister, replaceLink))
		} else {
			table.AddRow(key.ID, "replaced: its signatures are still valid", req.LinksIf(roles.MayAdminister,
				ui.Link{Text: "Retire", URL: keysPath + "/retire" + ui.QueryString("key", key.ID), Subject: key.ID}))
		}
	}
	table.Actions = ui.LinkTo("Download the public keys", req.URLWith("download", "true"))
	return page, nil
}

func addVendorKeyTable(req *web.Request, page *ui.Page) {
	table := page.AddTable("Vendor keys", "There are no vendor keys.", "Key", "Name", "State", "Added")
	list, err := remote.Value(req.Client.VendorKeys(req.Ctx, remote.LocalRead))
	table.ShowError(err)
	for _, key := range list.VendorKeys {
		state := humanize.CodeToWords(key.State)
		if key.State == apiv1.VendorKeyStateInForce {
			state = "active"
		}
		if key.Limits != nil {
			state += ", with limits"
		}
		// A key without a date came when its vendor was added, or when the cluster was created.
		origin := "with the vendor"
		if key.Vendor == "" {
			origin = "with the cluster"
		}
		name := humanize.JoinNonEmpty(": ", key.Vendor, key.Name)
		table.AddRow(key.ID, name, state, req.FormatTimeOr(key.Added, origin))
	}
	table.Actions = req.LinkIf(roles.MayChangeVendorKeys, "Add or revoke a key", keysPath+"/vendor")
}

// VendorKeysForm applies a vendor's key rotation record.
func VendorKeysForm(req *web.Request) (*ui.Form, error) {
	form := ui.NewForm("Add or revoke a vendor's key", "Apply the record", keysPath)
	form.Lead = "You need a key rotation record that the vendor has signed."
	readDocument := form.AddDocument([]string{signed.StatementKind, signed.LimitedKind})
	form.PreviewAndApply("The key rotation record was applied.", func(ctx context.Context) ([]string, error) {
		record, err := readDocument()
		if err != nil {
			return nil, err
		}
		resp, err := req.Client.ChangeVendorKeys(ctx, record)
		if err != nil {
			return nil, err
		}
		var lines []string
		if key := resp.Value.Added; key != nil {
			lines = append(lines, "The cluster will accept contracts signed with key "+key.ID+".")
		}
		if key := resp.Value.Revoked; key != nil {
			lines = append(lines, "The cluster will reject new contracts signed with key "+key.ID+".")
		}
		return append(lines, noun.RevokedRevisionNotes(resp.Value)...), nil
	})
	return form, nil
}

// RotateKeyForm replaces the cluster's signing key.
func RotateKeyForm(req *web.Request) (*ui.Form, error) {
	form := ui.NewForm("Replace the signing key?", "Replace the key", keysPath)
	form.Lead = "Everything that the current key has signed stays valid. Programs that " +
		"verify signatures with this cluster's public key, rather than their vendor's, need the new public key."
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.RotateSigningKey(ctx)
		return "The cluster now signs with a new key.", err
	}
	return form, nil
}

// RetireKeyForm invalidates the signatures of a replaced key.
func RetireKeyForm(req *web.Request) (*ui.Form, error) {
	key := req.Query.Get("key")
	form := ui.NewConfirmation("Retire this key?", "Retire the key", keysPath)
	form.PreviewAndApply("The key was retired.", func(ctx context.Context) ([]string, error) {
		answer, err := req.Client.RetireSigningKey(ctx, key)
		if err != nil {
			return nil, err
		}
		if stops := answer.Value.Stops; stops != nil {
			return []string{"The key can't be retired until the vendors have signed these contracts again: " +
				strings.Join(*stops, ", ") + "."}, nil
		}
		effect := "The cluster will reject license keys and borrowed seats signed with key " + key + "."
		return []string{effect + " This can't be undone."}, nil
	})
	return form, nil
}
