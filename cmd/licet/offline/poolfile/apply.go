package poolfile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/yamlfile"
)

// This part has what `licet pool apply` and `licet apply` share.

// Listing is what was found in some directories.
type Listing struct {
	Files []string
	// Gaps describes the places where files may be missing, such as the directory of a submodule that wasn't fetched.
	Gaps []string
}

// List replaces directories by their files. With nested, it includes those of their subdirectories.
func List(s *command.Session, names []string, nested bool) (all Listing, err error) {
	if len(names) == 0 {
		return all, s.Usagef("-f FILE is missing")
	}
	for _, name := range names {
		if info, err := os.Stat(name); err != nil || !info.IsDir() {
			all.Files = append(all.Files, name)
			continue
		}
		before := len(all.Files)
		if err := all.AddDirectory(name, nested); err != nil {
			return all, s.Usagef("%v", command.ShortenPathError(err))
		}
		if len(all.Files) == before {
			return all, s.Usagef("the directory %s has no .yaml, .yml or .json file", name)
		}
	}
	return all, nil
}

// AddDirectory adds a directory's YAML and JSON files, without the hidden ones. It follows symbolic links, because
// pruning would delete the objects of a directory that it skipped.
func (l *Listing) AddDirectory(dir string, nested bool) error {
	entries, err := os.ReadDir(dir)
	entries = slices.DeleteFunc(entries, func(x os.DirEntry) bool { return strings.HasPrefix(x.Name(), ".") })
	if len(entries) == 0 {
		l.Gaps = append(l.Gaps, "the directory "+dir+" is empty")
	}

	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		info, statErr := os.Stat(path)
		switch isDir := statErr == nil && info.IsDir(); {
		case isDir && nested:
			err = cmp.Or(err, l.AddDirectory(path, true))
		case !isDir && HasExtension(path):
			l.Files = append(l.Files, path)
		case statErr != nil:
			l.Gaps = append(l.Gaps, path+" is a broken link or can't be read")
		}
	}
	return err
}

// WarnOfMissingCommas warns of each member such as `ann bob`, which YAML reads as one name. Quotes say that it is one.
func WarnOfMissingCommas(s *command.Session, file string, text []byte) {
	var visit func(field string, node *yamlfile.Node)
	visit = func(field string, node *yamlfile.Node) {
		for _, pair := range node.Pairs {
			visit(pair.Key.Text, pair.Value)
		}
		kind := strings.TrimPrefix(strings.TrimPrefix(field, "include_"), "exclude_")
		listsMembers := slices.Contains([]string{"users", "emails", "machines"}, kind)
		for _, item := range node.Items {
			if listsMembers && item.Unquoted && strings.Contains(item.Text, " ") {
				s.PrintWarnings([]string{fmt.Sprintf("%s:%d: %.80q counts as one name. Is a comma missing? "+
					"If not, put the name in quotes.", file, item.Line, item.Text)})
			}
			visit("", item)
		}
	}
	if root, _ := yamlfile.Parse(text); root != nil { // reading the file reports a fault
		visit("", root)
	}
}

// HasExtension reports whether a file's name ends as that of a YAML or JSON file does.
func HasExtension(name string) bool {
	return slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(name)))
}

// LeaveSizeToContracts ignores a file's size if the pool follows its contracts, which means that it grows with each
// purchase. Otherwise a file that is older than the last purchase would shrink the pool again (rule P11). current is
// empty for a new pool.
func LeaveSizeToContracts(s *command.Session, file string, d *apiv1.PoolDefinition, current apiv1.PoolDefinition) {
	if !noun.FollowsContracts(*d) || d.Size == 0 {
		return
	}
	if !noun.FollowsContracts(current) || current.Size != d.Size {
		s.Note("%s: licet ignores `size: %d`, because pool %s follows its contracts. To set the size, "+
			"write `follow: false`", file, d.Size, d.Name)
	}
	d.Size = 0
}

// GuardEmptyRules refuses a file that has an empty list or section where the cluster's object has entries, as after a
// failed export into a template. An empty allow list would admit everybody. A file without the line removes the rule on
// purpose. at is the object's path in its file, which is empty for a pool.
func GuardEmptyRules[T any](s *command.Session, file string, lines command.Lines, at string, listed, current T) error {
	kept, lost := entriesByPath(at, listed), entriesByPath(at, current)
	for _, path := range slices.Backward(slices.Sorted(maps.Keys(lost))) { // a list comes before its section
		if lines[path] != 0 && kept[path] == nil {
			return s.GuardEmpty(command.Failf(command.ExitRefused,
				"Nothing was changed. Export the list again, or delete the line.",
				"%s:%d: %s is empty, which would remove its entries: %s",
				file, lines[path], path, humanize.AbbreviateList(lost[path])))
		}
	}
	return nil
}

// LocateFormerName puts the file and the lines before the cluster's warning about a former name (rule R10). at is the
// object's path in its file, which is empty for a pool.
func LocateFormerName(warnings []string, x apiv1.FormerName, file string, lines command.Lines, at string, object any) {
	var found []int
	for path, entries := range entriesByPath(at, object) {
		for i, entry := range entries {
			if line := lines[fmt.Sprintf("%s[%d]", path, i)]; line != 0 && names.Key(entry) == x.Name {
				found = append(found, line)
			}
		}
	}
	slices.Sort(found)
	if found == nil {
		lineOf := func(field string) int { return lines[humanize.JoinNonEmpty(".", at, field)] }
		line := cmp.Or(lineOf("person"), lineOf("user"), lineOf("operator_address"), lineOf("note"), lines[at], 1)
		found = []int{line}
	}

	var places []string
	for _, line := range slices.Compact(found) {
		places = append(places, fmt.Sprintf("%s:%d", file, line))
	}
	if i := slices.Index(warnings, x.Warning); i >= 0 {
		warnings[i] = strings.Join(places, ", ") + ": " + x.Warning
	}
}

// entriesByPath returns what each list or section of an object has, except for the empty ones. A pool's product without
// rules is written `cad: {}`, so it doesn't count as a section.
func entriesByPath(at string, object any) map[string][]string {
	entries := map[string][]string{}
	var visit func(path string, value any)
	visit = func(path string, value any) {
		fields, _ := value.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			entries[path] = append(entries[path], name)
			visit(humanize.JoinNonEmpty(".", path, name), fields[name])
		}
		items, _ := value.([]any)
		for i, item := range items {
			entries[path] = append(entries[path], nameOfItem(item, i))
			visit(fmt.Sprintf("%s[%d]", path, i), item)
		}
	}

	var tree any
	text, _ := json.Marshal(object) // the API's types can always be encoded
	_ = json.Unmarshal(text, &tree) // and decoded again
	visit(at, tree)
	for _, name := range entries["products"] {
		delete(entries, "products."+name)
	}
	return entries
}

func nameOfItem(item any, index int) string {
	if fields, ok := item.(map[string]any); ok {
		item = cmp.Or(fields["name"], fields["product"])
	}
	if name, ok := item.(string); ok {
		return name
	}
	return fmt.Sprint("entry ", index+1)
}
