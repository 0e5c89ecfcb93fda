package ui

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

// Link is a link or a button. Without a URL, it is a plain part of a sentence.
type Link struct {
	Text, URL string
	// Subject distinguishes links with the same text for screen readers.
	Subject string
	Current bool
	// Primary marks the button that the user most likely wants.
	Primary bool
	// Command marks the text as a command for a terminal.
	Command bool
	// NewTab opens the link in a new browser tab.
	NewTab bool
	// IsPagination is true if the link leads to another page of the same list.
	IsPagination bool
}

// destructiveLabel matches the labels of buttons that remove data or access.
var destructiveLabel = lazy.Regexp(
	`^(Delete|Remove|Revoke|Retire|Block|Erase|Withdraw|Stop|Deactivate|Restore|Mark as down|Release|Take out)\b`)

// Class returns the CSS classes of the link's button.
func (l Link) Class() string {
	class := "button"
	if l.Primary {
		class += " first"
	}
	if destructiveLabel().MatchString(l.Text) {
		class += " ends"
	}
	return class
}

// Path escapes the parts and joins them into an absolute URL path.
func Path(parts ...any) string {
	var path strings.Builder
	for _, part := range parts {
		path.WriteString("/" + url.PathEscape(fmt.Sprint(part)))
	}
	return path.String()
}

// QueryString encodes alternating names and values as a query string, including the "?".
func QueryString(pairs ...string) string {
	query := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		query.Set(pair[0], pair[1])
	}
	return "?" + query.Encode()
}

// PersonPath returns the path of a person's page. A name such as ".." gets a trailing space, so that browsers don't
// treat it as a relative path. The space is ignored when the name is read.
func PersonPath(name string) string {
	name = names.Key(name)
	if strings.Trim(name, ".") == "" {
		name += " "
	}
	return Path("people", name)
}

// markLicetCommands marks the commands in a text that was also written for terminals. Other texts keep their backticks.
func markLicetCommands(text string) []Link {
	if strings.Contains(text, "`licet ") {
		return MarkCommands(text)
	}
	return []Link{{Text: text}}
}

// MarkCommands splits a text into parts, and marks those between backticks as commands.
func MarkCommands(text string) (parts []Link) {
	for i, part := range strings.Split(text, "`") {
		parts = append(parts, Link{Text: part, Command: i%2 == 1})
	}
	return parts
}

// DropCommandAdvice drops the sentence with which a warning sends its reader to the command line.
func DropCommandAdvice(warnings []string) (list []string) {
	for _, text := range warnings {
		before, _, hasCommand := strings.Cut(text, "`")
		if end := strings.LastIndex(before, ". "); hasCommand && end >= 0 {
			text = before[:end+1]
		}
		list = append(list, text)
	}
	return list
}
