package rules_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/fsm/refusals"
)

// scripts is where the rule scripts are.
var scripts = filepath.Join("..", "testdata", "rules")

// TestRules plays each rule script on one state machine. -run TestRules/k2-leases plays one, here and on a cluster.
func TestRules(t *testing.T) { playAll(t, "state", newMachine) }

// TestRulesOnClusters plays each rule script on three nodes of its own.
func TestRulesOnClusters(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it starts three nodes for each script")
	}
	playAll(t, "cluster", newNodes)
}

// playAll plays all scripts. A line that begins with [state] is played only where that is the kind of the target.
func playAll(t *testing.T, kind string, start func(t testing.TB, script string) target) {
	for name, text := range scriptTexts(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			virtually(t, func(t *testing.T) {
				on := start(t, text)
				testscript.RunT(scriptT{t}, testscript.Params{
					Files: []string{filepath.Join(scripts, name+".txtar")}, Cmds: commands(),
					Condition: func(name string) (bool, error) {
						if name != "state" {
							return false, fmt.Errorf("[%s] would be played nowhere", name)
						}
						return name == kind, nil
					},
					Setup: func(env *testscript.Env) error {
						env.Values[playerKey{}] = newPlayer(t, on)
						return nil
					},
				})
				on.verify()
			})
		})
	}
}

// scriptT plays a script in the test itself, since virtual time allows no subtests.
type scriptT struct{ *testing.T }

func (s scriptT) Run(_ string, f func(testscript.T)) { f(s) }
func (scriptT) Parallel()                            {}
func (scriptT) Verbose() bool                        { return testing.Verbose() }

// TestEveryWordIsUsed: a word that no script needs goes.
func TestEveryWordIsUsed(t *testing.T) {
	all := strings.Join(slices.Collect(maps.Values(scriptTexts(t))), "")
	for _, w := range vocabulary() {
		if !regexp.MustCompile(`(?m)^(\[state\] )?(! |dry-run )?` + strings.Join(w.name, " ") + `( |$)`).MatchString(all) {
			t.Errorf("no script says %s", w.usage)
		}
	}
}

// stateOnly says how many lines of which script are marked [state], so that none is left out on clusters by accident.
var stateOnly = map[string]int{
	// Only a leader can send it.
	"c2-signature": 2, "d2-clocks": 9, "seen-stale-expiry": 4,
	// It is so between an end and the leader's command, for which a real leader leaves no time.
	"a4-block-delete": 2, "c5-pools": 3, "k7-dry-run": 4, "k7-explain": 5, "p3-valid-until": 1, "p6-deletion": 3,
	// The anchors of a cluster confirm at once.
	"s1-anchors": 4, "s4-forced": 1, "s4-withdrawn": 2,
}

// elsewhere are the rules and codes that no script can show, and what does.
var elsewhere = map[string]string{
	"D1": "TestViewConcurrently and the digests after each script", "D3": "TestD3LeadersClockJumps", "D5": "TestD5TimeIsSetBack",
	"D6": "TestEveryDifferenceIsFound, TestWrongCountsAreMendedByTheUpgrade and the check after each step of a script",
	"D7": "TestOnlyFinalisingEndsTheWayBack",
	"S6": "TestSitesHaveNetworks and TestSeatComesHomeAndIsHandedOver",
	"E2": "TestLeaderKilled", "E3": "TestAllKilled",
	"G1": "TestExportedConfigurationsApplyElsewhere", "G2": "TestPruning", "G3": "TestTokensInFiles",
	"G4": "TestChangesByHandAndFilesLearnOfEachOther", "G5": "TestOlderPipelineIsRejected",
	"G6":                "TestUnmentionedSettingsStay",
	"R10":               "TestYearsOfStaffChangesWithFilesAndBackups",
	"not_prunable":      "TestPruning",
	"sequence_outdated": "TestOlderPipelineIsRejected",
	"not_initialised":   "TestInitialise: a cluster that serves is initialised",
	"P8":                "scopes.txtar of e2e", "R1": "scopes.txtar of e2e", "R2": "scopes.txtar of e2e",
	"R3": "TestRetention", "R4": "TestForget", "R5": "TestPseudonyms", "R6": "TestPeopleSeeTheirOwnHistoryAlone",
	"person_ambiguous": "TestNamesakesAtSeveralCompanies", "login_ambiguous": "TestBlockAsksWhoIsMeant",
	"erasure_readmits": "TestNamesakesAtSeveralCompanies", "no_logins": "TestNobodyIsDormantWithoutLogins",
	"share_exceeded": "TestRefusalsOfSharesAndPeople", "person_has_seats": "TestRefusalsOfSharesAndPeople",
	"N1": "TestAnySpellingIsOnePerson and the others of api/spelling_test.go: the state machine knows A to Z alone",
	// The scripts' requests all come with a token that may do everything.
	"forbidden": "TestEveryRouteWithEveryRole and roles.txtar of e2e", "already_bootstrapped": "roles.txtar of e2e",
	"last_operator_token": "TestTokenModel and roles.txtar of e2e", "token_not_found": "TestTokenModel",
	"token_expired": "TestTokenModel", "fault_not_allowed": "TestJobReportsItsRig",
	"changed_meanwhile": "TestEveryReplacementCanNameItsRevision", "person_has_role": "TestRoleOfAPerson",
	"token_limit_reached": "TestTokensAreBounded", "group_limit_reached": "TestGroupsAreBounded",
	"too_many_watched": "TestLimitOfWatchedPools",
	// Scripts have no words for the cluster's own keys.
	"signing_key_not_found": "TestSigningKeys", "signing_key_in_use": "TestSigningKeys", "signing_key_limit_reached": "TestSigningKeys",
	"C6": "TestContractIsForOneCluster and TestVendorsProgram", "contract_elsewhere": "TestContractIsForOneCluster",
	"contract_unbound":     "TestContractIsForOneCluster",
	"C9":                   "TestEndorsementsModel and TestVendorsAcrossAnUpgrade",
	"C7":                   "TestReleasesAreCovered and TestContractsWithMoreTerms",
	"release_not_covered":  "TestReleasesAreCovered",
	"vendor_key_limited":   "TestLimitedVendorKeys",
	"I7":                   "TestYearOfTheIntranet and TestPermitsCannotBeEdited",
	"area_over_allocation": "TestReportsBeyondTheAllocation: earlier rules alone refuse so",
	// Nor for vendors.
	"V1": "three-vendors.txtar of e2e", "V2": "TestVendorsSeeOnlyTheirOwn", "V3": "TestRemovedVendor",
	"V4": "TestOwnPool", "V5": "TestSeatNumbers",
	"vendor_not_found": "TestVendorRefusals", "vendor_exists": "TestVendorRefusals",
	"vendor_removed": "TestVendorRefusals", "vendor_in_use": "TestVendorRefusals",
	"vendor_name_fixed": "TestVendorRefusals", "vendor_needed": "TestVendorRefusals",
	"vendor_differs": "TestVendorRefusals", "vendor_key_taken": "TestVendorRefusals",
	"vendor_limit_reached": "TestVendorRefusals", "contract_ambiguous": "TestAmbiguousContract",
	"product_ambiguous": "three-vendors.txtar of e2e",
	// Nor for customers.
	"M1": "TestNoRouteCrossesCustomers", "M2": "TestNamesStayWithTheirOwners", "M3": "TestGroupsOfCustomers", "M4": "TestTokensOfCustomers",
	"M5": "TestFixedPool", "M6": "TestCustomerStaysWithinHerShare", "M7": "TestPeopleWithoutARoleAmongCustomers",
	"pool_name_taken": "TestNamesStayWithTheirOwners", "customer_differs": "TestNothingPassesToAnotherCustomer",
	"pool_fixed":             "TestFixedPool",
	"customer_limit_reached": "TestCustomerStaysWithinHerShare",
	"M8":                     "TestSuspension", "M9": "TestRemoval", "M10": "TestShopToken", "M11": "TestFurtherOrdersJoinThePool",
	"U3": "TestPurchaseTakesOverFromTheTrial", "customer_suspended": "TestSuspension", "customer_removed": "TestRemoval",
	"customer_not_found": "TestRenamedCustomer", "customer_name_taken": "TestRenamedCustomer",
	"order_overtaken":       "TestOvertakenOrder",
	"rename_needs_operator": "TestRenameIsRefused",
	"block_of_self":         "TestBlockedAdministrator", "block_limit_reached": "TestBlocksAreBounded",
	// Nor for cuts.
	"S2": "TestExtensions and TestAnchorRidesOutTheLossOfTheMajority", "S3": "TestExtendOrConfirm",
	"S7": "TestIsolatedNodeResumesOnlyTheSameSeats",
	"S8": "TestStandbySeatsAreNotUsage", "S9": "TestStandbySeatsGiveWay", "S10": "TestStandbySeatsAreGrantedOnce",
	"S5": "TestDarkSite", "nothing_anchored": "TestDarkSite",
	// Nor for the logs of monitored servers, or the members' addresses.
	"O8": "TestLogFillsTheTimeBetweenObservations and TestYearOfLog", "log_cursor_moved": "TestLogEventsCountOnce",
	"E5": "TestCallersLearnTheMembers and TestAllMachinesAreReplaced",
	"E6": "TestChoresStrandNobodySilently", "E7": "TestBuyerBehindInspection",
	"V9": "TestOffersAgreeWithBruteForceMatching and selections.txtar of e2e",
	"U5": "TestOrderOfContractsChangesNothing", "U6": "TestBestEdition",
	"B1": "TestRemovalsOutlastARestore", "B2": "TestNamedUsersAfterARestore", "B3": "TestUsersAsInTheBackup",
	"B4": "TestTokensOfARebuiltCluster", "B5": "TestRestoreAfterARecovery",
	"B6": "TestYearsOfStaffChangesWithFilesAndBackups", "B7": "TestOnlyARebuildContinuesTheBackupsTrail",
	// Nor for counted products.
	"X1": "TestBalanceAgreesWithALedger", "X2": "TestAllOrNothing", "X3": "TestRetries", "X4": "TestReservations",
	"X5": "TestNothingGivesUsesBack", "X6": "TestMonthlyLimits and TestNotificationsOfUses",
	"uses_exhausted": "TestAllOrNothing", "product_counted": "TestAllOrNothing", "request_too_old": "TestRetries",
	"product_not_counted": "TestAllOrNothing", "proof_unavailable": "TestRefusalsOfUses",
	"request_too_new": "TestRetries", "reservation_ended": "TestReservations",
	"use_limit_reached": "TestMonthlyLimits", "use_capacity_reached": "TestReservationsAreBounded",
	// Nor for deliveries.
	"webhook_not_found": "TestWebhooks", "webhook_limit_reached": "TestWebhooks", "delivery_not_found": "TestDeliveriesAreGivenUp",
}

// TestEveryRuleAndCodeHasAScript: each rule of docs/internals/rules.md has a script named after it, each such script
// its rule, and each code of a refusal is refused in one.
func TestEveryRuleAndCodeHasAScript(t *testing.T) {
	named, refused := "", ""
	for name, text := range scriptTexts(t) {
		named += strings.ToUpper(name[:2]) + " "
		refused += text
	}
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", "internals", "rules.md"))
	check(t, err)
	all := map[string]bool{}
	for _, rule := range regexp.MustCompile(`\b[A-Z][0-9]\b`).FindAllString(string(text), -1) {
		all[rule] = strings.Contains(named, rule)
	}
	for code := range refusals.Codes() {
		// Import rows and conditions of explain name their codes after a "=".
		all[string(code)] = regexp.MustCompile(`(?m)(^(\[state\] )?refused |^(rejected|explain) .*=)` + string(code) +
			`\b`).MatchString(refused)
	}
	for rule := range strings.FieldsSeq(named) {
		if _, written := all[rule]; !written && rule[1] <= '9' {
			t.Errorf("a script shows rule %s, which docs/internals/rules.md does not have", rule)
		}
	}
	for what, shown := range all {
		if _, other := elsewhere[what]; shown == other {
			t.Errorf("%s: shown by a script %v, and elsewhere %v", what, shown, other)
		}
	}
}

// scriptTexts are the scripts by their names.
func scriptTexts(t *testing.T) map[string]string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(scripts, "*.txtar"))
	check(t, err)
	texts := map[string]string{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		check(t, err)
		texts[strings.TrimSuffix(filepath.Base(file), ".txtar")] = string(text)
	}
	return texts
}

func TestWhatIsPlayedOnTheStateAlone(t *testing.T) {
	found := map[string]int{}
	for name, text := range scriptTexts(t) {
		for line := range strings.Lines(text) {
			if strings.HasPrefix(line, "[") {
				found[name]++
			}
			if strings.Contains(line, "skip") && !strings.HasPrefix(line, "#") {
				t.Errorf("%s is not played everywhere: %s", name, line)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if found[name] != stateOnly[name] {
			t.Errorf("%s has %d lines with a condition, not %d", name, found[name], stateOnly[name])
		}
	}
	for name := range stateOnly {
		if found[name] == 0 {
			t.Errorf("%s has no line with a condition", name)
		}
	}
}
