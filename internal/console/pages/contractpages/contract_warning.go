package contractpages

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/humanize"
)

// This file warns of contracts that need attention. A contract expires at Expiry, but keeps working during a grace
// period until Ends. A vendor renews it either with a new revision (Next), or with another contract (Replaced).

// NoteContracts adds a note (a banner on the page) for each problem of the contracts. Contracts that will expire on
// the same day without a renewal share one note.
func NoteContracts(req *web.Request, page *ui.Page, contracts ...apiv1.Contract) {
	var expiring []apiv1.Contract
	for _, contract := range contracts {
		timeLeft := contract.Expiry.Sub(req.Now)
		hasSuccessor := contract.Replaced || contract.Next != nil
		expiresSoon := timeLeft >= 0 && timeLeft < web.ExpiryWarningPeriod
		if !contract.Ended && !hasSuccessor && expiresSoon {
			expiring = append(expiring, contract)
		}
		noteLapsedTerm(req, page, contract)
		noteContractDefects(req, page, contract)
	}
	slices.SortStableFunc(expiring, func(a, b apiv1.Contract) int { return a.Expiry.Compare(b.Expiry) })
	lastDay := func(x apiv1.Contract) string { return humanize.LastDayWithGrace(x.Expiry, x.Ends) }
	for _, group := range ui.GroupBy(expiring, lastDay) {
		noteExpiring(req, page, group)
	}
}

func gracePeriodClause(contract apiv1.Contract) string {
	if contract.Ends.After(contract.Expiry) {
		return ", with a grace period until " + humanize.LastDay(contract.Ends)
	}
	return ""
}

// noteExpiring adds one note for contracts that expire on the same day.
func noteExpiring(req *web.Request, page *ui.Page, expiring []apiv1.Contract) {
	var ids []string
	for _, contract := range expiring {
		ids = append(ids, contract.ID)
	}
	contract := expiring[0]
	target := web.RenewalLink.URL
	if len(expiring) == 1 {
		target += ui.QueryString("contract", contract.ID)
	}
	orderLink := ui.Link{Text: "What to order", URL: target, Subject: humanize.AbbreviateList(ids)}
	actions := req.LinksIf(roles.MayReport, orderLink)
	opening := humanize.PluralWord(len(expiring), "Contract %s expires", "Contracts %s expire")
	page.AddNote("warn", append(actions, req.LoadContractLink()...),
		opening+" in %s, on %s%s. No renewal has been loaded.",
		humanize.AbbreviateList(ids), humanize.FormatElapsed(contract.Expiry.Sub(req.Now)),
		humanize.LastDay(contract.Expiry), gracePeriodClause(contract))
}

// NoteExpired adds a note that a contract has expired.
func NoteExpired(req *web.Request, page *ui.Page, level string, contract apiv1.Contract) {
	page.AddNote(level, req.LoadContractLink(), "Contract %s has expired. It ran until %s%s.",
		contract.ID, humanize.LastDay(contract.Expiry), gracePeriodClause(contract))
}

// noteLapsedTerm adds a note if a contract has expired, or if its renewal starts too late.
func noteLapsedTerm(req *web.Request, page *ui.Page, contract apiv1.Contract) {
	switch timeLeft := contract.Expiry.Sub(req.Now); {
	case contract.Replaced:
		// Another contract has taken over, so the expiry doesn't matter.
	case contract.Ended:
		NoteExpired(req, page, "fail", contract)
	case renewsWithoutGap(contract), timeLeft >= web.ExpiryWarningPeriod:
		// Nothing is due yet.
	case contract.Next != nil:
		page.AddNote("warn", req.LoadContractLink(), "Contract %s runs until %s%s. Its renewal doesn't start until %s.",
			contract.ID, humanize.LastDay(contract.Expiry), gracePeriodClause(contract),
			humanize.FirstDay(contract.Next.Start))
	case timeLeft < 0:
		page.AddNote("fail", req.LoadContractLink(),
			"Contract %s expired on %s. It keeps working until its grace period ends on %s.",
			contract.ID, humanize.LastDay(contract.Expiry), humanize.LastDay(contract.Ends))
	}
}

// noteContractDefects adds notes if a contract is over-allocated or needs a new copy.
func noteContractDefects(req *web.Request, page *ui.Page, contract apiv1.Contract) {
	if contract.OverAllocated {
		totalsLink := ui.Link{Text: "View totals", URL: ui.Path("contracts", contract.ID), Subject: contract.ID}
		page.AddNote("fail", []ui.Link{totalsLink}, "More is allocated than contract %s allows. "+
			"Reduce the allocations of its instances or the sizes of its pools.", contract.ID)
	}
	if needsNewCopy(contract) {
		fault := "is signed with a revoked key"
		if contract.Unproven {
			fault = "was issued for another license server"
		}
		page.AddNote("warn", req.LoadContractLink(), "Contract %s %s. Ask the vendor for a new copy.",
			contract.ID, fault)
	}
}
