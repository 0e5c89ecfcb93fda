// Package clusterpages has the console's pages for operators: nodes, sites, health, settings, backups, keys, tokens,
// roles and notifications.
package clusterpages

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/console/wording"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health"
	"github.com/licet/licet/internal/health/topology"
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
	resp, err := req.Client.Status(req.Ctx)
	if err != nil {
		return nil, err
	}
	page := &ui.Page{Title: "Cluster", Live: true}
	page.Lead = "The leader is " + resp.Value.Leader + "."
	if resp.Value.Leader == "" {
		page.Lead = "This node knows of no leader, so changes aren't possible."
	}
	page.Lead += " The cluster ID is " + resp.Value.Cluster + "."
	restore := req.LinksIf(roles.MayAdminister, ui.Link{Text: "Restore a backup", URL: "/cluster/restore"})
	page.Actions = append([]ui.Link{{Text: "Download a backup", URL: "/cluster/backup"}}, restore...)
	NoteIsolatedSites(req, page, resp.Value)
	var members []apiv1.Member
	list, err := req.Client.Members(req.Ctx)
	if err == nil {
		members = list.Value.Members
		addSiteTable(req, page, members)
	}

	table := page.AddTable("Nodes", "", noun.MemberColumns.Titles()...)
	if err != nil || req.NodeIsolated {
		table.ShowError(membersUnknown(req))
		members = nil
	}
	for _, member := range members {
		row := req.AddRow(table, noun.MemberColumns.Values(member))
		row.URL = member.HTTP
	}
	if history := resp.Value.History; history != nil && history.Since != nil {
		outlook, _ := noun.AuditCoverage(resp.Value.ID, history)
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
	table.Actions = req.LinksIf(roles.MayAdminister, ui.Link{Text: "Edit the settings", URL: "/cluster/settings"})
	form, err := SettingsForm(req)
	if err != nil {
		table.ShowError(err)
		return
	}
	for _, field := range form.Fields {
		if field.Kind == "group" {
			continue // a heading has no value
		}
		value := field.Value
		if field.Kind == "number" {
			value = ui.GroupThousands(cmp.Or(field.Value, "0"))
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
		detail := check.Title() + ": " + check.Detail
		finding := ui.Sentence(wording.RewordDetail(req, wording.Denial{Detail: detail}))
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
	resp, err := req.Client.Settings(req.Ctx, web.LocalRead)
	if err != nil {
		return nil, err
	}
	initial := resp.Value
	settings := &resp.Value // the form writes the user's input here
	form := &ui.Form{Title: "Edit the settings", Button: "Save", Back: "/cluster", Revision: resp.Revision}
	for _, spec := range noun.SettingsChangeFields {
		if spec.Name == "usage_limit" {
			form.BeginCollapsedGroup("Memory limits")
		}
		if input := req.AddInput(form, &spec, settings); input != nil {
			input.Required = spec.Min > 0 // an empty field would mean 0
		}
	}

	form.Apply = func(ctx context.Context) (_ string, err error) {
		// Send only the changed settings. Sending one that older nodes lack would make an upgrade irreversible.
		var change apiv1.SettingsChange
		for _, spec := range noun.SettingsChangeFields {
			if spec.Get(settings) != spec.Get(&initial) {
				spec.Set(&change, spec.Get(settings))
			}
		}
		if *settings != initial {
			_, err = req.Client.UpdateSettings(ctx, change)
		}
		return "The settings were saved.", err
	}
	return form, nil
}

// addSiteTable draws the sites and their links. The table below the chart says the same in words.
func addSiteTable(req *web.Request, page *ui.Page, cluster topology.Cluster) {
	sites := noun.Sites(cluster)
	noteLinks(page, cluster)

	table := page.AddTable("Sites", "", "Site", "Nodes", "Links and round trips", "If this site is lost")
	table.Figure = chart.Network(sites, cluster.LinkState)
	for _, site := range sites {
		var links []string
		for _, other := range sites {
			if other != site {
				links = append(links, other+": "+cluster.DescribeLink(site, other))
			}
		}
		effect, remedy := cluster.DescribeSiteLoss(site)
		level := ""
		if remedy != "" {
			level = "warn"
		}
		loss := ui.Cell{Text: ui.Sentence(effect), Level: level}
		if req.NodeIsolated {
			loss = ui.Cell{Text: "Unknown during a network outage."}
		}
		table.AddRow(
			site,
			humanize.AbbreviateList(cluster.AtSite(site).IDs()),
			humanize.JoinNonEmpty(", ", links...),
			loss,
		)
	}
}

func noteLinks(page *ui.Page, cluster topology.Cluster) {
	for _, finding := range cluster.BrokenLinks() {
		page.AddProblem("warn", "A link is broken: "+finding.What, finding.Next)
	}
	for _, finding := range cluster.SpeedFindings() {
		if finding.Next == "" {
			page.AddNote("ok", nil, "%s", ui.Sentence(finding.What))
		} else {
			page.AddProblem("warn", finding.What, finding.Next)
		}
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
		markLink := ui.Link{
			Text:    "Mark as down",
			URL:     ui.Path("cluster", "sites", site.Site, "dark"),
			Subject: site.Site,
		}
		page.AddNote("fail", req.LinksIf(roles.MayAdminister, markLink), "%s", req.DescribeIsolatedSite(site))
	}
}

// MarkSiteDownForm frees the seats of a site that has lost power (rule S5). The API calls such a site dark.
func MarkSiteDownForm(req *web.Request) (*ui.Form, error) {
	site := req.HTTP.PathValue("site")
	return &ui.Form{
		Title: "Mark site " + site + " as down?", Button: "Mark as down", Back: "/cluster", DryRunOnOpen: true,
		Lead: "Do this only if no programs are running at the site, for example after a power failure. " +
			"If only its network connection is down, people there are still using their seats.",
		DryRun: func(ctx context.Context) ([]string, error) {
			resp, err := req.Client.DeclareDark(ctx, site)
			if err != nil {
				return nil, err
			}
			return append([]string{
				fmt.Sprintf("Site %s will lose %s, which the other sites can then use.",
					site, humanize.Plural(resp.Value.Seats, "seat")),
				"Programs that are still running at the site won't be notified. " +
					"More seats may then be in use than your contract allows.",
				"This action is recorded in the audit trail, and the vendor sees it in the signed usage report.",
			}, noun.DescribeRisks(resp.Value.AtRisk, req.FormatTime)...), nil
		},
		Apply: func(ctx context.Context) (string, error) {
			resp, err := req.Client.DeclareDark(ctx, site)
			if err != nil {
				return "", err
			}
			return fmt.Sprintf("Site %s is marked as down. This frees %s within one lease time.",
				site, humanize.Plural(resp.Value.Seats, "seat")), nil
		},
	}, nil
}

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

	restore := func(ctx context.Context, acceptOverlap bool) (*client.Answer[apiv1.Restored], error) {
		return req.Client.Restore(ctx, client.RestoreOf{
			Into: node.Cluster, Backup: bytes.NewReader(file), Bytes: int64(len(file)), AcceptOverlap: acceptOverlap,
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
		return nil, ui.FieldError("file", "%s", ui.Sentence(err.Error()))
	case contents.Cluster != clusterID:
		return nil, ui.FieldError("file", "This backup is from another cluster, %s. "+
			"An operator can restore it here with licet cluster restore --from.", contents.Cluster)
	}
	state := contents.State.View()
	return []string{
		fmt.Sprintf("Contracts, instances, users, pools "+
			"and settings will be rolled back to %s, when %s wrote this backup.",
			req.FormatTime(contents.Created), contents.Node),
		fmt.Sprintf("The backup contains %s and %s.",
			humanize.Plural(len(state.Instances("", 0, math.MaxInt)), "instance"),
			humanize.Plural(len(state.Pools("", "", math.MaxInt)), "pool")),
		"All later changes will be lost. The audit trail is kept.",
	}, nil
}

const keysPath = "/cluster/keys"

// KeysPage lists the vendors' keys and the cluster's signing keys.
func KeysPage(req *web.Request) (*ui.Page, error) {
	clusterKeys, err := req.Client.Keys(req.Ctx, web.LocalRead)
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
	table.Actions = []ui.Link{{Text: "Download the public keys", URL: req.URLWith("download", "true")}}
	return page, nil
}

func addVendorKeyTable(req *web.Request, page *ui.Page) {
	table := page.AddTable("Vendor keys", "There are no vendor keys.", "Key", "Name", "State", "Added")
	if resp, err := req.Client.VendorKeys(req.Ctx, web.LocalRead); !table.ShowError(err) {
		for _, key := range resp.Value.VendorKeys {
			state := humanize.CodeToWords(key.State)
			if key.State == apiv1.VendorKeyStateInForce {
				state = "active"
			}
			limits := ""
			if key.Limits != nil {
				limits = ", with limits"
			}
			// A key without a date came when its vendor was added, or when the cluster was created.
			origin := "with the vendor"
			if key.Vendor == "" {
				origin = "with the cluster"
			}
			table.AddRow(key.ID, humanize.JoinNonEmpty(": ", key.Vendor, key.Name), state+limits,
				req.FormatTimeOr(key.Added, origin))
		}
	}
	addLink := ui.Link{Text: "Add or revoke a key", URL: keysPath + "/vendor"}
	table.Actions = req.LinksIf(roles.MayChangeVendorKeys, addLink)
}

// VendorKeysForm applies a vendor's key rotation record.
func VendorKeysForm(req *web.Request) (*ui.Form, error) {
	form := &ui.Form{
		Title:  "Add or revoke a vendor's key",
		Lead:   "You need a key rotation record that the vendor has signed.",
		Button: "Apply the record",
		Back:   keysPath,
	}
	readDocument := form.AddDocument([]string{signed.StatementKind, signed.LimitedKind})
	applyRecord := func(ctx context.Context) ([]string, error) {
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
	}
	form.DryRun = applyRecord
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := applyRecord(ctx)
		return "The key rotation record was applied.", err
	}
	return form, nil
}

// RotateKeyForm replaces the cluster's signing key.
func RotateKeyForm(req *web.Request) (*ui.Form, error) {
	return &ui.Form{
		Title: "Replace the signing key?", Button: "Replace the key", Back: keysPath,
		Lead: "Everything that the current key has signed stays valid. Programs that " +
			"verify signatures with this cluster's public key, rather than their vendor's, need the new public key.",
		Apply: func(ctx context.Context) (string, error) {
			_, err := req.Client.RotateSigningKey(ctx)
			return "The cluster now signs with a new key.", err
		},
	}, nil
}

// RetireKeyForm invalidates the signatures of a replaced key.
func RetireKeyForm(req *web.Request) (*ui.Form, error) {
	key := req.Query.Get("key")
	return &ui.Form{
		Title: "Retire this key?", Button: "Retire the key", Back: keysPath, DryRunOnOpen: true,
		DryRun: func(ctx context.Context) ([]string, error) {
			_, err := req.Client.RetireSigningKey(ctx, key)
			return []string{
				"The cluster will reject license keys and borrowed seats signed with key " +
					key + ". This can't be undone.",
			}, err
		},
		Apply: func(ctx context.Context) (string, error) {
			_, err := req.Client.RetireSigningKey(ctx, key)
			return "The key was retired.", err
		},
	}, nil
}
