package signing

import (
	"strings"
	"testing"

	"github.com/licet/licet/internal/testsupport/manual"
)

func TestManualContractFile(t *testing.T) {
	// The help has an introduction, the indented example, and the rules.
	parts := strings.SplitN(contractFileHelp, "\n\n", 3)
	example := strings.ReplaceAll("\n"+parts[1], "\n  ", "\n")
	manual.CheckSections(t, "reference/contract-file.md", map[string]string{
		"fields": "```yaml" + example + "\n```\n\n" + parts[2],
	})
}
