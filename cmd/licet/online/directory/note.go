package directory

import (
	"slices"
	"strings"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/system/lazy"
)

// maxNoted is how many items a note shows.
const maxNoted = 20

// ownPartition matches the referrals that Active Directory adds to every search of a domain. They lead to no people.
var ownPartition = lazy.Regexp(`(?i)/(DC=DomainDnsZones|DC=ForestDnsZones|CN=Configuration),`)

// noteLeftOut reports what the searches did not cover.
func (d *Directory) noteLeftOut() {
	if len(d.others) > 0 {
		d.s.Note("entries skipped as contacts, computers or groups: %d", len(d.others))
	}
	elsewhere := slices.DeleteFunc(slices.Sorted(slices.Values(d.referrals)), ownPartition().MatchString)
	NoteAll(d.s, "other directories may have more entries; licet did not search them", slices.Compact(elsewhere))
	if strings.HasSuffix(d.host, ":3268") || strings.HasSuffix(d.host, ":3269") {
		d.s.Note("%s is the port of a global catalog, which may lack accountExpires and some group memberships, "+
			"so expired users may count as active. Use the domain controller's port 636 or 389", d.host)
	}
}

// NoteAll reports how many items there are, and shows the first of them.
func NoteAll(s *command.Session, what string, all []string) {
	if len(all) == 0 {
		return
	}
	s.Note("%d %s", len(all), what)
	for _, text := range all[:min(len(all), maxNoted)] {
		s.Note("  %s", text)
	}
	if more := len(all) - maxNoted; more > 0 {
		s.Note("  and %d more", more)
	}
}
