package peoplepages

import (
	"context"
	"net/http"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// EraseForm erases a person's name everywhere, or, for a hosted customer, from that customer's data (rule R4).
func EraseForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("name")
	// The node searches its whole history for the person's machines and former names.
	req.ExtendDeadline(ui.UploadTimeout)

	form := &ui.Form{
		Title:        "Erase the personal data of " + name + "?",
		Lead:         "Do this when somebody has left and asks for their data to be erased. This can't be undone.",
		Button:       "Erase personal data",
		Back:         ui.Path("people", name),
		DryRunOnOpen: true,
	}

	form.DryRun = func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.ForgetPerson(ctx, name)
		if client.CodeOf(err) == apiv1.CodePersonHasSeats {
			return nil, ui.Errorf(http.StatusConflict, "%s still holds a seat or is waiting for one, so nothing "+
				"can be erased yet. Block them on their page, and revoke any borrowed seats there.", name)
		}
		if err != nil {
			return nil, err
		}
		return describeErasure(name, resp.Value), nil
	}

	form.Apply = func(ctx context.Context) (string, error) {
		resp, err := req.Client.ForgetPerson(ctx, name)
		if err == nil {
			form.ResultPage = erasedPage(req, resp.Value)
		}
		return "", err
	}
	return form, nil
}

// describeErasure says what a dry run would erase.
func describeErasure(name string, erasure apiv1.PersonForgotten) []string {
	records := "The name will also be erased from " + humanize.Plural(erasure.Records, "other place") +
		". The person " +
		"will be deleted from all instances, lose their role, and be removed from groups and lists."
	if erasure.Records == 0 {
		records = "No named user, list, role or token has this name. " +
			"If you expected one, check the spelling."
	}
	lines := []string{
		"The name " + name + " will be erased from the audit trail and the reports.",
		records,
	}
	lines = append(lines, ui.DropCommandAdvice(erasure.Warnings)...)
	if len(erasure.Customers) > 0 {
		lines = append(lines, noun.SameNameWarning(erasure.Customers)+" To erase the data at only one customer, "+
			"ask that customer's administrator, or use licet person forget with --customer.")
	}
	if len(erasure.AlsoErased) > 0 {
		lines = append(lines, "Their former names, hosts and tokens will also be erased: "+
			strings.Join(erasure.AlsoErased, ", ")+".")
	}
	if len(erasure.OtherNames) > 0 {
		lines = append(lines, "Their user records contain other names, which are kept until you erase them too: "+
			strings.Join(erasure.OtherNames, ", ")+".")
	}
	for _, kept := range erasure.KeptMachines {
		lines = append(lines, noun.KeptHostNote(kept))
	}
	backups := noun.ScheduledBackupsNote
	if erasure.BackupsWithheld {
		backups = noun.HostedBackupsNote
	}
	return append(lines, backups)
}

// erasedPage says what is left to do.
func erasedPage(req *web.Request, erasure apiv1.PersonForgotten) *ui.Page {
	page := &ui.Page{
		Title: "The personal data was erased",
		Lead: "Each node erases the name from its disk as soon as it is running. " +
			"Exports and copies of the audit trail still contain the name.",
	}
	eraseLink := func(name string) []ui.Link {
		return []ui.Link{{Text: "Erase this name too", URL: ui.Path("people", name, "forget"), Subject: name}}
	}
	for _, name := range erasure.OtherNames {
		page.AddNote("warn", eraseLink(name), "Their user records also contained the name %s. "+
			"It was kept because it may belong to somebody else.", name)
	}
	for _, name := range erasure.NotErased {
		page.AddNote("warn", eraseLink(name),
			"%s was kept in notes and reasons because the upgrade hasn't been finalised yet.", name)
	}
	for _, kept := range erasure.KeptMachines {
		target := ui.Path("pools", kept.Name, "access")
		if kept.Kind == "group" {
			target = ui.Path("groups", kept.Name)
		}
		page.AddNote("warn", []ui.Link{{Text: "View the " + kept.Kind, URL: target, Subject: kept.Name, NewTab: true}},
			"%s", noun.KeptHostNote(kept))
	}
	if erasure.UnsearchedFrom > 0 {
		page.AddNote("warn", nil, "The search timed out before it covered the whole history. "+
			"The name was erased, but recent hosts and former names may remain.")
	}
	if erasure.BackupsWithheld {
		page.Lead = noun.HostedBackupsNote
		return page
	}
	page.AddNote("warn", nil, "%s", noun.ScheduledBackupsNote)

	table := page.AddTable("Backups that may still contain the name",
		"The cluster knows of no other backup.", "Taken", "By", "Node")
	for _, backup := range erasure.Backups {
		table.AddRow(req.FormatTime(backup.Time), backup.Actor, backup.Node)
	}
	if len(erasure.Backups) > 0 {
		table.Lead = "Take a new backup, and delete these."
		table.Actions = []ui.Link{{Text: "Download a backup", URL: "/cluster/backup"}}
	}
	return page
}
