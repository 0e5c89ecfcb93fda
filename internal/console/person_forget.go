package console

import (
	"context"
	"net/http"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/noun"
)

// forgetPerson erases a name everywhere, or from what is the visitor's customer's (rule R4).
func forgetPerson(v *visit) (*form, error) {
	name := v.r.PathValue("name")
	// The node searches its whole history for the person's machines and former names.
	v.allow(uploadTime)
	f := &form{Title: "Forget " + name + "?", Lead: "Do this when somebody has left and asks for it. You can't undo it.", Verb: "Forget this person", Back: address("people", name), atOnce: true}
	f.try = func(dry context.Context) ([]string, error) {
		a, err := v.api.ForgetPerson(dry, name)
		if client.CodeOf(err) == apiv1.CodePersonHasSeats {
			return nil, refuse(http.StatusConflict, "%s still holds a seat or waits for one, so nothing can be erased yet. End their seats on their page, or wait until they end.", name)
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
	words := []string{
		"The name " + name + " goes from the audit trail and the reports, on all servers.",
		either(x.Records == 0, "No account, list, role or token has this name. If you expected one, check the spelling.",
			"It goes from "+noun.Count(x.Records, "other place")+", too. Their accounts are deleted, and they lose their role and their place in groups and lists."),
	}
	if len(x.Customers) > 0 {
		words = append(words, noun.Namesakes(x.Customers)+" To forget only one customer's, ask its administrator, or use licet person forget with --customer.")
	}
	if len(x.AlsoErased) > 0 {
		words = append(words, "Their former names, machines and tokens go with it: "+strings.Join(x.AlsoErased, ", ")+".")
	}
	if len(x.OtherNames) > 0 {
		words = append(words, "Their accounts have further names, which stay until you forget them, too: "+strings.Join(x.OtherNames, ", ")+".")
	}
	for _, kept := range x.KeptMachines {
		words = append(words, noun.KeptMachine(kept))
	}
	return append(words, either(x.BackupsWithheld, noun.HostsBackups, noun.ScheduledBackups))
}

// forgottenPage says what is left to do.
func (v *visit) forgottenPage(x apiv1.PersonForgotten) *page {
	p := &page{Title: "The person is forgotten", Lead: "Each server clears its disk as soon as it runs. Exports and copies of the audit trail keep the name."}
	also := func(name string) []link {
		return []link{{Text: "Forget it, too", To: address("people", name, "forget"), Of: name}}
	}
	for _, name := range x.OtherNames {
		p.note("warn", also(name), "Their accounts also had the name %s. It stays, because it may be somebody else's.", name)
	}
	for _, name := range x.NotErased {
		p.note("warn", also(name), "%s stays in notes and reasons, because the upgrade is not final yet.", name)
	}
	for _, kept := range x.KeptMachines {
		to := either(kept.Kind == "group", address("groups", kept.Name), address("pools", kept.Name, "access"))
		p.note("warn", []link{{Text: "See the " + kept.Kind, To: to, Of: kept.Name, NewTab: true}}, "%s", noun.KeptMachine(kept))
	}
	if x.UnsearchedFrom > 0 {
		p.note("warn", nil, "The time ran out before the whole history was searched. The name is gone, but recent machines and former names may stay.")
	}
	if x.BackupsWithheld {
		p.Lead = noun.HostsBackups
		return p
	}
	p.note("warn", nil, "%s", noun.ScheduledBackups)
	s := p.table("Backups that may still hold the name", "The cluster knows of no other backup.", "Taken", "By", "From server")
	for _, b := range x.Backups {
		s.add(v.moment(b.Time), b.Actor, b.Node)
	}
	if len(x.Backups) > 0 {
		s.Lead, s.Actions = "Take a new backup, and delete these.", []link{{Text: "Download a backup", To: "/cluster/backup"}}
	}
	return p
}
