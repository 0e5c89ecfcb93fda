package peoplepages

import (
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/wording"
	"github.com/licet/licet/internal/humanize"
)

// This file has the part of a person's page that says whether they would get a seat now. The API makes one prediction
// for each product, and calls it a chance.

// addPredictionTable shows for each product whether a checkout would succeed now.
func (v *personView) addPredictionTable() {
	title := "Would they get a seat now?"
	if v.viewingSelf {
		title = "Would you get a seat now?"
	}
	table := v.page.AddTable(title, "Enter a product above to find out.", "Product", "Answer", "Why", "Last request")
	for _, chance := range v.Chances {
		notInPool := chance.Pool == "" || chance.Code == apiv1.CodeProductNotInPool ||
			chance.Code == apiv1.CodePoolNotFound
		target := ""
		if !notInPool {
			target = v.ProductLink(chance.Product).URL
		}
		product := ui.Cell{Text: chance.Product, URL: target}
		answer := ui.BadgeCell("No", "fail")
		if chance.Granted {
			answer = ui.BadgeCell("Yes", "ok")
		}
		sameProduct := func(l apiv1.Lease) bool { return l.Product == chance.Product }
		if !chance.Granted && slices.ContainsFunc(v.Leases, sameProduct) {
			answer = ui.BadgeCell("No additional seat", "")
		}
		table.AddRow(product, answer, v.LinkPoolIn(v.explainPrediction(chance), chance.Pool).Cell(),
			describeLastRequest(chance))
	}
}

// explainPrediction says why a checkout would be denied, or which pool would grant it.
func (v *personView) explainPrediction(chance apiv1.PersonChance) string {
	switch {
	case chance.Granted:
		return "Pool " + chance.Pool + " has a free seat."
	case chance.Pool == "":
		scope := "that you manage"
		if v.viewingSelf {
			scope = "that you may use"
		}
		return "No pool " + scope + " has this product."
	}
	otherPool := ""
	if chance.OtherPool != "" {
		otherPool = " Pool " + chance.OtherPool + " has a free seat, but the program doesn't use that pool."
	}
	denial := wording.Denial{Code: chance.Code, Detail: chance.Detail, Facts: chance.Facts}
	const pastTense = false
	return wording.ExplainDenial(v.Request, denial, pastTense) + otherPool
}

// describeLastRequest lists the details of the person's last request for a product.
func describeLastRequest(chance apiv1.PersonChance) string {
	var details []string
	if chance.Count > 1 {
		details = append(details, humanize.Plural(chance.Count, "seat"))
	}
	if chance.Project != "" {
		details = append(details, "project "+chance.Project)
	}
	if chance.BorrowDays != 0 {
		details = append(details, "to borrow for "+humanize.Plural(chance.BorrowDays, "day"))
	}
	if chance.Client != "" {
		details = append(details, "on "+chance.Client)
	}
	return strings.Join(details, ", ")
}
