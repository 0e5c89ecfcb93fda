package config

import (
	"testing"

	"github.com/licet/licet/internal/testsupport/manual"
)

func TestManualConfiguration(t *testing.T) {
	page := ""
	for _, s := range sections {
		page += "## " + s.name + "\n\n" + s.doc + "\n\n" + manual.Table("Key", "Description", "Values")
		for _, k := range allKeys {
			if k.section() == s.name {
				page += manual.Row("`"+k.name+"`", k.doc+k.describeReload(),
					k.describeDefault()+" Allowed: "+k.allowedText+".")
			}
		}
		page += "\n"
	}
	manual.CheckSections(t, "reference/configuration.md", map[string]string{"keys": page})
}
