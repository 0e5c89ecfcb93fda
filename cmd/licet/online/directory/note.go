package directory

import (
	"slices"
	"strings"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/system/lazy"
)

// maxNoted is how many items a note shows.
const maxNoted = 20

// internalPartition matches the referrals that Active Directory adds to every search of a domain. They lead to no
// people.
var internalPartition = lazy.Regexp(`(?i)/(DC=DomainDnsZones|DC=ForestDnsZones|CN=Configuration),`)

// noteSkipped reports what the searches did not cover.
func (d *Directory) noteSkipped() {
	if len(d.skippedEntries) > 0 {
		d.session.Note("entries skipped as contacts, computers or groups: %d", len(d.skippedEntries))
	}
	elsewhere := slices.DeleteFunc(slices.Sorted(slices.Values(d.referrals)), internalPartition().MatchString)
	NoteAll(d.session, "other directories may have more entries; licet did not search them", slices.Compact(elsewhere))
	isGlobalCatalog := strings.HasSuffix(d.host, ":3268") || strings.HasSuffix(d.host, ":3269")
	if isGlobalCatalog {
		d.session.Note("%s is the port of a global catalog, which may lack accountExpires and some group memberships, "+
			"so expired users may count as active. Use the domain controller's port 636 or 389", d.host)
	}
}

// NoteAll reports how many items there are, and shows the first of them.
func NoteAll(s *command.Session, description string, items []string) {
	if len(items) == 0 {
		return
	}
	s.Note("%d %s", len(items), description)
	for _, text := range items[:min(len(items), maxNoted)] {
		s.Note("  %s", text)
	}
	if more := len(items) - maxNoted; more > 0 {
		s.Note("  and %d more", more)
	}
}
