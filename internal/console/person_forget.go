package console

import (
	"context"
	"net/http"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// forgetPerson erases a name everywhere, or from what is the visitor's customer's (rule R4).
func forgetPerson(v *visit) (*form, error) {
	name := v.r.PathValue("name")
	// The node searches its whole history for the person's machines and former names.
	v.allow(uploadTime)
	f := &form{
		Title:  "Erase the personal data of " + name + "?",
		Lead:   "Do this when somebody has left and asks for their data to be erased. This can't be undone.",
		Verb:   "Erase personal data",
		Back:   address("people", name),
		atOnce: true,
	}
	f.try = func(dry context.Context) ([]string, error) {
		a, err := v.api.ForgetPerson(dry, name)
		if client.CodeOf(err) == apiv1.CodePersonHasSeats {
			return nil, refuse(http.StatusConflict, "%s still holds a seat or is waiting for one, so nothing "+
				"can be erased yet. Block them on their page, and revoke any borrowed seats there.", name)
		}
		if err != nil {
			return nil, err
		}
		return forgetting(name, a.Value), nil
	}
	f.do = func(ctx context.Context) (string, error) {
		a, err := v.api.ForgetPerson(ctx, name)
		if err == nil {
			f.result = v.forgottenPage(a.Value)
		}
		return "", err
	}
	return f, nil
}

// forgetting says what a dry run would erase.
func forgetting(name string, x apiv1.PersonForgotten) []string {
	records := "The name will also be erased from " + humanize.Plural(x.Records, "other place") + ". The person " +
		"will be deleted from all instances, lose their role, and be removed from groups and lists."
	if x.Records == 0 {
		records = "No named user, list, role or token has this name. " +
			"If you expected one, check the spelling."
	}
	words := []string{
		"The name " + name + " will be erased from the audit trail and the reports.",
		records,
	}
	words = append(words, withoutCommands(x.Warnings)...)
	if len(x.Customers) > 0 {
		words = append(words, noun.SameNameWarning(x.Customers)+" To erase the data at only one customer, "+
			"ask that customer's administrator, or use licet person forget with --customer.")
	}
	if len(x.AlsoErased) > 0 {
		words = append(words, "Their former names, hosts and tokens will also be erased: "+
			strings.Join(x.AlsoErased, ", ")+".")
	}
	if len(x.OtherNames) > 0 {
		words = append(words, "Their user records contain other names, which are kept until you erase them too: "+
			strings.Join(x.OtherNames, ", ")+".")
	}
	for _, kept := range x.KeptMachines {
		words = append(words, noun.KeptHostNote(kept))
	}
	backups := noun.ScheduledBackupsNote
	if x.BackupsWithheld {
		backups = noun.HostedBackupsNote
	}
	return append(words, backups)
}

// forgottenPage says what is left to do.
func (v *visit) forgottenPage(x apiv1.PersonForgotten) *page {
	p := &page{
		Title: "The personal data was erased",
		Lead: "Each node erases the name from its disk as soon as it is running. " +
			"Exports and copies of the audit trail still contain the name.",
	}
	also := func(name string) []link {
		return []link{{Text: "Erase this name too", To: address("people", name, "forget"), Of: name}}
	}
	for _, name := range x.OtherNames {
		p.note("warn", also(name), "Their user records also contained the name %s. "+
			"It was kept because it may belong to somebody else.", name)
	}
	for _, name := range x.NotErased {
		p.note("warn", also(name), "%s was kept in notes and reasons because the upgrade hasn't been finalised yet.",
			name)
	}
	for _, kept := range x.KeptMachines {
		to := address("pools", kept.Name, "access")
		if kept.Kind == "group" {
			to = address("groups", kept.Name)
		}
		p.note("warn", []link{{Text: "View the " + kept.Kind, To: to, Of: kept.Name, NewTab: true}},
			"%s", noun.KeptHostNote(kept))
	}
	if x.UnsearchedFrom > 0 {
		p.note("warn", nil, "The search timed out before it covered the whole history. "+
			"The name was erased, but recent hosts and former names may remain.")
	}
	if x.BackupsWithheld {
		p.Lead = noun.HostedBackupsNote
		return p
	}
	p.note("warn", nil, "%s", noun.ScheduledBackupsNote)
	s := p.table("Backups that may still contain the name",
		"The cluster knows of no other backup.", "Taken", "By", "Node")
	for _, b := range x.Backups {
		s.add(v.moment(b.Time), b.Actor, b.Node)
	}
	if len(x.Backups) > 0 {
		s.Lead = "Take a new backup, and delete these."
		s.Actions = []link{{Text: "Download a backup", To: "/cluster/backup"}}
	}
	return p
}
