// Package spelling normalises the names of people, hosts, groups and areas before they go into a command or query
// (rule N1). Older versions stored names as they were typed. Those names keep their spelling, and any other
// spelling finds them.
package spelling

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/input/names"
)

// NormaliseCommand rewrites the names in a command to the spelling that the state uses. During an upgrade, it also
// drops optional fields that older nodes can't read.
func NormaliseCommand(v *fsm.View, body *fsmpb.Body) {
	if cmd := body.GetRenameAccount(); cmd != nil && names.Key(cmd.Name) == names.Key(cmd.NewName) {
		// The rename only changes the spelling, so the new name must not be rewritten to the stored one.
		spellRename(v, cmd)
		return
	}
	dropFieldsDuringUpgrade(v, body)
	newStateSpeller(v).rewriteCommand(body)
}

// dropFieldsDuringUpgrade clears the optional fields that the cluster's current rules don't have yet.
func dropFieldsDuringUpgrade(v *fsm.View, body *fsmpb.Body) {
	if v.Rules() < rules.Revision2 {
		// An older version may still take over, and it can't read external ids. Drop them, so that
		// nightly syncs keep working during an upgrade.
		accounts := slices.Concat(
			body.GetImportAccounts().GetAccounts(),
			body.GetSyncAccounts().GetAccounts(),
			body.GetStageAccounts().GetAccounts(),
		)
		for _, a := range accounts {
			a.ExternalId = ""
		}
	}
	if !v.HasRule(rules.IdleSeatsGoBack) {
		// No pool takes idle seats back yet, and an older version can't read the field.
		for _, item := range append([]*fsmpb.Body{body}, body.GetBulk().GetItems()...) {
			if renewal := item.GetRenew(); renewal != nil {
				renewal.Idle = 0
			}
		}
	}
	if p := body.GetPutPool().GetPool(); p.GetTrustCallerGroups() && !v.HasRule(rules.PoolsKnowWhoAsks) {
		// Until the upgrade is finalised, every pool trusts the caller's groups, and reads show the setting as
		// true. A client may send that definition back. Storing the field would prevent a rollback, so drop it.
		p.TrustCallerGroups = nil
	}
	if p := body.GetPutPool().GetPool(); p != nil && !p.GetFollow() && !v.HasRule(rules.PoolsFollowContracts) {
		// Until the upgrade is finalised, no pool grows with its contracts. Storing an explicit "follow: false"
		// would prevent a rollback, so drop it.
		p.Follow = nil
	}
}

// newStateSpeller returns a speller that spells names as the state stores them.
func newStateSpeller(v *fsm.View) speller {
	return speller{
		spellPerson:  names.Person,
		spellAccount: func(serial uint64, name string) string { return StoredAccountName(v, serial, name) },
		areaSpeller: func(contract string, serial uint64) func(string) string {
			return AreaSpeller(v, contract, serial)
		},
		rewriteCheckout: func(checkout *fsmpb.Checkout) { NormaliseCheckout(v, checkout) },
	}
}

// Canonicalise rewrites the names in a command so that two spellings of one request become equal.
func Canonicalise(body *fsmpb.Body) { canonicalSpeller.rewriteCommand(body) }

// canonicalSpeller maps all spellings of a person's or machine's name to one key, so that commands can be
// compared.
var canonicalSpeller = speller{
	spellPerson:  names.Key,
	spellAccount: func(_ uint64, name string) string { return names.Key(name) },
	areaSpeller:  func(string, uint64) func(string) string { return strings.ToLower },
	rewriteCheckout: func(checkout *fsmpb.Checkout) {
		checkout.User = names.Key(checkout.User)
		checkout.Client = names.Machine(checkout.Client)
		checkout.ReleasedMs = 0
		checkout.Machine = ""
	},
}
