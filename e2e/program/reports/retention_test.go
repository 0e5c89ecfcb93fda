package reports

import (
	"errors"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/e2e/company"
	. "github.com/licet/licet/e2e/harness"
)

// R3
func TestRetention(t *testing.T) {
	t.Parallel()
	c, now := StartCluster(t, Setup{Nodes: Sites[:1]}), time.Now()
	c.Fill(company.Options{
		Size: company.Size{People: 15, Vendors: 1, Products: 4, Pools: 10}, From: now.AddDate(0, 0, -29), Until: now,
		Busy: true,
	})
	c.StartAll()
	do := func(args ...string) string { return c.On(c.Nodes[0], args...) }
	oldest := func() []string {
		files, _ := filepath.Glob(filepath.Join(c.Nodes[0].DataDir(), "audit", "00000000000000000001.*"))
		return files
	}
	if len(oldest()) == 0 {
		t.Fatal("no file has the first rows")
	}
	do("settings", "set", "retention_days=2", "--delete-history")
	c.Nodes[0].WaitLog(0, "erased expired history")
	if files := oldest(); files != nil {
		t.Errorf("the first rows are in %v", files)
	}
	do("cluster", "keys", "--out", c.Path("cluster.pem"))
	verified := do("audit", "verify", "--dir", c.Nodes[0].DataDir(), "--public-key", c.Path("cluster.pem"))
	if !strings.Contains(verified, "were deleted at the end of their retention period") {
		t.Errorf("audit verify printed %q, want a note about the retention period", verified)
	}
	Eventually(t, "reports begin later, with the seats that were taken before", func() error {
		out := do("denials", "--summary", "-o", "csv") + do("report", "idle", "--all")
		if !strings.Contains(out, "has no data before") || !strings.Contains(out, "display-wall") {
			return errors.New(out)
		}
		return nil
	})
	if out := do("report", "usage", "-o", "csv"); !strings.Contains(out, now.UTC().AddDate(0, 0, -20).Format(time.DateOnly)) {
		t.Errorf("the hourly figures do not outlive the rows: %s", out)
	}
	if out := do("audit", "list", "--kind", "put_contract", "-o", "json"); !strings.Contains(out, `"missing":[{"from":1,`) {
		t.Errorf("audit list printed %s, want a missing range from entry 1", out)
	}

	// The auditors' token is about to expire.
	_, out, _ := RunLicet(t, []string{"LICET_ENDPOINTS=" + c.Nodes[0].URL(), "LICET_TOKEN=" + Token}, "doctor")
	scraped := MustAsk(t, "GET", c.Nodes[0].URL()+"/metrics", "").Body
	if !strings.Contains(out, "token 1 (auditors) expires") ||
		!regexp.MustCompile(`licet_token_end_timestamp_seconds [1-9]`).MatchString(scraped) {
		t.Errorf("nobody is warned: %s", out)
	}
}
