//go:build suites

package browser

import (
	"strconv"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/signed"
)

// administration is what needed a terminal, or undid a colleague's work.
func administration(t *testing.T, w *week) {
	twoAdministrators(t, w)
	rolesForColleagues(w)

	b := w.dana().click("Contracts", "Vendors", "first", "Site quotas: alpha", "Add a quota")
	b.fill("Site", "paris", "Users in staff", "10", "Seats of solver", "5").
		click("Save").sees("more than its quota of 10").click("Confirm: Save").sees("Site paris", "The site keeps them")
	b.click("Add a quota").fill("Site", "paris").click("Save").complains("Site", "already has a quota").click("Cancel")
	b.click("Remove: paris", "Remove the quota").sees("No site has a quota")

	page := string(b.click("Back to the contract", "Signed usage report: alpha").
		sees("solver", "Seat hours").download("Download the signed usage report"))
	if !strings.HasPrefix(page, signed.UsageKind) {
		t.Errorf("the usage report is %.60q", page)
	}

	// The node sends this webhook's messages to itself, and has no certificate for that.
	address := "https://" + strings.TrimPrefix(w.url("/hook/secret"), "http://")
	b.click("Cluster", "Webhooks", "Add a webhook").
		fill("Name", "chat", "URL", "ftp://chat", "A node is unreachable", "on").
		click("Add the webhook").complains("URL", "https://")
	b.fill("URL", address).click("Add the webhook").sees("A node is unreachable.", "not secret")
	b.click("Test: chat", "Send the test").sees("The test failed", "chat")
	b.click("Webhooks", "Remove: chat", "Remove the webhook").sees("There are no webhooks yet")

	b.open(w.url("/groups")).click("Create a group").fill("Name", "leavers", "Users", "leaver@acme.example").
		click("Create the group").sees("1 member")
	b.click("leaver@acme.example", "Erase personal data").
		sees("1 other place").click("Confirm: Erase personal data").sees("The personal data was erased")
	b.open(w.url("/groups/leavers")).sees("The group is empty").click("Delete", "Confirm: Delete").sees("was deleted")
}

// E4: one raises an instance's users while the other has the form open for a note.
func twoAdministrators(t *testing.T, w *week) {
	omar := w.omar().click("Instances", "portal-paris", "Edit").fill("Note", "for the lab")
	was := omar.value("Users in staff")
	users, _ := strconv.Atoi(was)
	raised := strconv.Itoa(users + 2)
	dana := w.dana().click("Instances", "portal-paris", "Edit").
		fill("Users in staff", raised).click("Save").sees("It has a new license key")
	key := dana.click("License key").value("License key")
	omar.click("Save").sees("nothing was saved", "they changed "+was+" to "+raised).click("Save").sees("for the lab", "not new license key")
	if omar.click("License key").value("License key") != key {
		t.Error("a note gave the instance a new key")
	}

	const first, second = "First warning at this usage (%)", "Second warning at this usage (%)"
	omar.click("Cluster", "Settings").fill(second, "97")
	dana.click("Cluster", "Settings").fill(first, "85").click("Save")
	omar.click("Save").sees("they changed 80 to 85").click("Save").click("Settings")
	if got := omar.value(first) + " " + omar.value(second); got != "85 97" {
		t.Errorf("the warnings are at %s", got)
	}
}

// R1: a role counts in a session that is open, and so does its end.
func rolesForColleagues(w *week) {
	eve := w.as("eve", "staff").sees("not Audit")
	dana := w.dana().click("Cluster", "Roles", "Assign a role").
		fill("Person", "Eve@acme.example", "Role", "site-operator").click("Assign the role")
	dana.complains("Only at this site", "Enter the site").
		fill("Role", "read-only").click("Assign the role").sees("change nothing").click("Confirm: Assign the role")
	eve.open(w.url("/pools")).sees("cad-lyon", "Audit", "not Create a pool")
	dana.click("Remove: Eve@acme.example", "Confirm: Remove the role").sees("No roles have been assigned")
	eve.open(w.url("/pools")).sees("Your role does not allow this")
}
