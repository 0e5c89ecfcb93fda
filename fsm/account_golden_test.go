package fsm_test

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// goldenAccounts covers every account command, refusals with side effects, and each result of a
// sync. The entries are part of goldenLog; never change them.
func goldenAccounts(t TB) []goldenEntry {
	contract := NewContract("claro", 1, map[string]uint64{"primary": 10, "extranet": 5})
	contract.Expiry = Epoch.AddDate(3, 0, 0)
	answer := *contract
	answer.Revision, answer.Answers = 2, []uint64{1}
	part1, part2 := ListedIn("primary", "ann@example.com", "Bob", "cid"), ListedIn("extranet", "dan", "eve")
	whole := append(part1[:len(part1):len(part1)], part2...)
	rows := []*fsmpb.ListedAccount{{Name: "fay", Area: "extranet", Line: 2}, {Name: "guy", Area: "extranet", Blocked: true, Line: 3}}
	return []goldenEntry{
		{"put_contract", 0, ContractBody(MustSign(t, contract, VendorKey))},
		{
			"create_instance", 0, InstanceBody("claro", "intranet",
				Areas(map[string]uint64{"primary": 2, "extranet": 2})),
		},
		{"set_responsible", 0, ContactBody("claro", "licences@example.com")},
		{"create_account", 0, AccountBody(3, "ann@example.com", "primary")},
		{"create_account", 0, BlockedAccountBody(3, "zoe", "extranet")},
		{"import_accounts", time.Minute, ImportBody(3, rows)},
		{"import_accounts", 0, ImportBody(3, rows)},
		{"stage_accounts", 0, StageBody(3, "nightly", 1, part1)},
		{"stage_accounts", 0, StageBody(3, "nightly", 2, part2)},
		{"sync_accounts", 0, SyncStagedBody(3, "nightly", 2, whole)},
		{"create_account", 0, AccountBody(3, "hal", "primary")},
		{"block_account", 0, BlockBody(3, "BOB")},
		{
			"sync_accounts", time.Minute, SyncBody(3,
				append(ListedIn("primary", "cid", "bob", "fay", "ivy"), ListedIn("extranet", "ann@example.com")...)),
		},
		{"unblock_account", 0, UnblockBody(3, "bob")},
		{"delete_account", 0, DeleteBody(3, "cid")},
		{"unblock_account", 0, UnblockBody(3, "bob")},
		{"move_account", 0, moveBody(3, "zoe", "primary")},
		{"open_license_request", 0, OpenRequestBody("claro", "primary", "", 5)},
		{"open_license_request", 0, OpenRequestBody("claro", "primary", "extranet", 1)},
		{"close_license_request", 0, CloseRequestBody(2, true, "no longer needed")},
		{"put_contract", 0, ContractBody(MustSign(t, &answer, VendorKey))},
		{"stage_accounts", 0, StageBody(3, "left", 1, part2)},
	}
}

// goldenRenames covers renaming and merging accounts. The entries are part of goldenLog; never
// change them.
func goldenRenames() []goldenEntry {
	return []goldenEntry{
		{"rename_account", time.Minute, RenameBody(3, "bob", "Robert", false)},
		{"rename_account", 0, RenameBody(3, "ROBERT", "zoe", false)},
		{"rename_account", 0, RenameBody(3, "robert", "Zoe", true)},
	}
}

// goldenDrops covers dropping a staged list, and a sync that empties an area. The entries are part
// of goldenLog; never change them.
func goldenDrops() []goldenEntry {
	return []goldenEntry{
		{"stage_accounts", time.Minute, StageBody(3, "dry-run", 1, ListedIn("primary", "kim"))},
		{"drop_staged", 0, DropBody(3, "dry-run")},
		{"drop_staged", 0, DropBody(3, "dry-run")},
		{"sync_accounts", 0, EmptySyncBody(3, 5, "extranet")},
	}
}

// goldenProfiles covers directory profiles, and a rename that keeps the directory id. The entries
// are part of goldenLog; never change them.
func goldenProfiles() []goldenEntry {
	rename := RenameBody(3, "zoe", "Zoe Z", false)
	rename.GetRenameAccount().KeepId = true
	return []goldenEntry{
		{"put_profile", time.Second, ProfileBody(3, "zoe", &fsmpb.Profile{
			ExternalId: "00ujl29u0le5T6Aj10h7", DisplayName: "Zoe Z", FormattedName: "Dr Zoe Z. Z III", FamilyName: "Z",
			GivenName: "Zoe", MiddleName: "Z.", HonorificPrefix: "Dr", HonorificSuffix: "III",
			Emails: []*fsmpb.Email{{Value: "zoe@example.com", Type: "work", Primary: true, Display: "Zoe"}, {Value: "z@example.org"}},
		})},
		{"rename_account", 0, rename},
		{"put_profile", 0, ProfileBody(3, "nobody", nil)},
	}
}

// goldenMissing covers syncs that block missing accounts. The entries are part of goldenLog; never
// change them.
func goldenMissing() []goldenEntry {
	missing := func(most uint32, names ...string) *fsmpb.Body {
		body := SyncBody(3, ListedIn("primary", names...))
		body.GetSyncAccounts().BlockMissing = most
		return body
	}
	return []goldenEntry{
		{"sync_accounts", time.Minute, missing(1, "kim")},
		{"sync_accounts", 0, missing(5, "kim")},
		{"sync_accounts", 0, missing(5, "bob")},
	}
}

// goldenApplications covers revision 2 of the rules. The entries are part of goldenLog; never
// change them.
func goldenApplications(t TB) []goldenEntry {
	const reports, keeps = 4, 5
	contract := NewContract("apps", 1, PrimaryUsers(10))
	contract.Expiry = Epoch.AddDate(6, 0, 0)
	report := func(serial, active uint64) *fsmpb.Body {
		key, err := (&signed.LicenseKey{
			Cluster: ClusterID, Serial: serial, Contract: "apps", Revision: 1, Expiry: contract.Expiry,
			Allocation: PrimaryUsers(2),
		}).Sign(ClusterKey)
		if err != nil {
			t.Fatal(err)
		}
		return ActivateBody(key, true, Primary(active))
	}
	over := &fsmpb.PostNotices{Areas: []*fsmpb.AreaSubject{{Serial: reports, Area: "primary"}}, Contracts: []string{"themis"}}
	return []goldenEntry{
		{"adopt_rules", 0, &fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: 2}}}},
		{
			"put_settings", 0, &fsmpb.Body{
				Kind: &fsmpb.Body_PutSettings{
					PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{OfflineHours: 72}},
				},
			},
		},
		{"put_contract", 0, ContractBody(MustSign(t, contract, NewKey(6)))},
		{"create_instance", 0, InstanceBody("apps", "reports", Primary(2))},
		{"create_instance", 0, InstanceBody("apps", "keeps", Primary(2))},
		{"activate_instance", 0, report(keeps, 0)},
		{"activate_instance", 0, report(keeps, 3)},
		{"forget_report", 0, &fsmpb.Body{Kind: &fsmpb.Body_ForgetReport{ForgetReport: &fsmpb.ForgetReport{Serial: keeps}}}},
		{"activate_instance", 0, report(reports, 1)},
		{"add_reported", 0, &fsmpb.Body{Kind: &fsmpb.Body_AddReported{AddReported: &fsmpb.AddReported{Serial: reports, Area: "primary"}}}},
		{"resize_instance", 0, ResizeBody(reports, Primary(1))},
		{"post_notices", 0, &fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: over}}},
		{"sync_accounts", 0, SyncBody(keeps, ListedIn("primary", "ann:7"))},
		{"note_login", 0, &fsmpb.Body{Kind: &fsmpb.Body_NoteLogin{NoteLogin: &fsmpb.NoteLogin{Serial: keeps, Name: "ann"}}}},
		{"sync_accounts", 0, SyncBody(keeps, ListedIn("primary", "anna:7"))},
		{"create_token", 0, TokenBody("portal", roles.Instance, &fsmpb.TokenScope{Instance: keeps, ReadOnly: true})},
	}
}

func dormancyRuleBody(serial uint64, days uint32) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutDormancyRule{PutDormancyRule: &fsmpb.PutDormancyRule{
		Serial: serial, Days: days,
	}}}
}

func waitBody(serial uint64, name string) *fsmpb.Body {
	body := UnblockBody(serial, name)
	body.GetUnblockAccount().Wait = true
	return body
}

// goldenDormancy covers dormant accounts, and permanent ids that tell people apart. The entries are
// part of goldenLog; never change them.
func goldenDormancy() []goldenEntry {
	const serial, day = 5, 24 * time.Hour
	return []goldenEntry{
		{"block_dormant", 3 * day, DormantBody(serial, 2)},
		{"note_login", 0, LoginBody(serial, "anna")},
		{"sync_accounts", 0, SyncBody(serial, ListedIn("primary", "anna:8", "bob:9", "cid:10"))},
		{"block_account", 0, BlockBody(serial, "cid")},
		{"unblock_account", 0, waitBody(serial, "cid")},
		{"put_dormancy_rule", 0, dormancyRuleBody(serial, 1)},
		{"expire", 2 * day, ExpireBody()},
	}
}

// goldenProviders is part of goldenLog; never change its entries.
func goldenProviders() []goldenEntry {
	return []goldenEntry{
		{"create_account", 0, ProvisionBody(5, "gil")},
		{"replace_license_key", 0, ReplaceKeyBody(5)},
	}
}

// goldenTransfers is part of goldenLog; never change it.
func goldenTransfers() []goldenEntry {
	cmd := &fsmpb.TransferAccounts{Serial: 5, To: 1, Users: []string{"gil"}, WithLicenses: true}
	body := &fsmpb.Body{Kind: &fsmpb.Body_TransferAccounts{TransferAccounts: cmd}}
	return []goldenEntry{{"transfer_accounts", 0, body}}
}
