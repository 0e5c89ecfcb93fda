package api_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

func TestMistypedDepartmentsCauseWarning(t *testing.T) {
	f := newFixture(t)
	f.send("PUT", "/v1/groups/design", apiv1.GroupMembers{Users: []string{"ann"}}).want(200)
	warnings := func(departments string) string {
		reply := f.send("PATCH", "/v1/settings", map[string]string{"departments": departments}).want(200)
		return fmt.Sprint(into[struct{ Warnings []string }](reply).Warnings)
	}

	wantText(t, warnings("Design, dept-*"), "[]")
	wantText(t, warnings("Design, testng"), "[These departments match no stored group: testng. "+
		"Check their spelling, unless clients or an identity provider send these groups.]")
}
