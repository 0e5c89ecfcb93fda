package roles

import "testing"

func TestScopeChangesRights(t *testing.T) {
	for _, x := range []struct {
		role  Role
		scope Scope
		right Right
		want  bool
	}{
		{"", Scope{}, MaySelf, false},
		{Root, Scope{}, MayChangeVendorKeys, true},
		{Operator, Scope{}, MayChangeVendorKeys, false},
		{Operator, Scope{Only: OnlyShop}, MaySell, true},
		{Operator, Scope{Only: OnlyShop}, MayAdminister, false},
		{Auditor, Scope{Only: OnlyReports}, MaySeeNames, false},
		{Auditor, Scope{Only: OnlyReports, Names: true}, MaySeeNames, true},
		{Instance, Scope{Instance: 1}, MayReadKey, true},
		{Instance, Scope{Instance: 1, ReadOnly: true}, MayReadKey, false},
		{SiteOperator, Scope{Site: "lyon"}, MayReadContracts, false},
		{SiteOperator, Scope{Site: "lyon", Customer: "acme"}, MayReadContracts, true},
		{SiteOperator, Scope{Site: "lyon", Customer: "acme"}, MayManageTokens, false},
		{SiteOperator, Scope{Customer: "acme"}, MayManageTokens, true},
		{SiteOperator, Scope{Customer: "acme"}, MayReadPeople, false}, // R5
		{SiteOperator, Scope{Customer: "acme", Names: true}, MayReadPeople, true},
	} {
		p := Principal{Role: x.role, Scope: x.scope}
		if reason := p.DenialReason(x.right); (reason == "") != x.want {
			t.Errorf("%+v: the reason is %q", x, reason)
		}
	}
}
