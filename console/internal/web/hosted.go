package web

import (
	"encoding/base64"
	"html/template"
	"slices"
	"strings"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/display/noun"
)

// IsHostedCustomer reports whether the user is a hosted customer. How the vendor runs the cluster is not their
// business, so they see nothing about sites, nodes or partitions.
func (req *Request) IsHostedCustomer() bool { return req.User.Customer != "" && req.User.Site == "" }

// clusterFields are the fields that a hosted customer's forms lack. Saving a form keeps their values.
var clusterFields = []string{"site", "ride_out", "standby"}

// hostedMessages has pairs of an error message that mentions the cluster, and its replacement.
var hostedMessages = []string{
	ui.NoQuorumMessage, "The license server can't save changes at the moment, so nothing was changed. Try again later.",

	ui.ErrorMessages[apiv1.CodeOutcomeUnknown],
	"The license server didn't respond in time, so the change may or may not " +
		"have been made. Submit the form again: the change won't be applied twice.",

	ui.ErrorMessages[apiv1.CodeShuttingDown], "The license server is restarting. Try again in a moment.",

	ui.ErrorMessages[apiv1.CodeUnsupported],
	"The license server is being upgraded, so nothing was changed. Try again later.",
}

// hideClusterDetails removes the site column and site options from a page, and rewords errors that mention the
// cluster.
func hideClusterDetails(page *ui.Page) {
	reword := strings.NewReplacer(hostedMessages...).Replace
	page.Lead = reword(page.Lead)
	for _, form := range []*ui.Form{page.Form, page.Filter} {
		if form == nil {
			continue
		}
		form.Error = reword(form.Error)
		for _, field := range form.Fields {
			if field.Labels["site"] != "" {
				field.Options = slices.DeleteFunc(field.Options, func(option string) bool { return option == "site" })
			}
		}
	}
	for _, table := range page.Sections {
		table.Empty = reword(table.Empty)
		if i := slices.Index(table.Head, "Site"); i >= 0 && i < len(table.Columns) {
			table.Columns[i].Blank = true
		}
	}
}

// RedactLease hides network partitions from a hosted customer. It removes the partition grace period (Riding and
// RideUntil) from a lease. A revoked lease that lasts until the end of that period simply appears to end then.
func (req *Request) RedactLease(lease apiv1.Lease) apiv1.Lease {
	if req.IsHostedCustomer() && lease.RideUntil != nil {
		if lease.Revoked && !lease.Borrow {
			lease.Ends = *lease.RideUntil
		}
		lease.RideUntil = nil
		lease.Riding = false
	}
	return lease
}

// RoleName returns the name to show for a role. A hosted customer's site operator is called an administrator.
func (req *Request) RoleName(role string) string {
	if req.IsHostedCustomer() && role == "site-operator" {
		return "administrator"
	}
	return role
}

// HostsCustomers reports whether the cluster has hosted customers that the user may list.
func (req *Request) HostsCustomers() bool {
	if !req.HasRight(roles.MayRead) {
		return false
	}
	resp, err := req.Client.Customers(req.Ctx, "", 1, client.WithRemoved(), remote.LocalRead)
	return err == nil && len(resp.Value.Customers) > 0
}

// SoldTo returns the name of a contract's hosted customer if the user is their vendor, and otherwise "".
func (req *Request) SoldTo(contract string) string {
	x, err := req.ReadContract(contract)
	if err != nil {
		return ""
	}
	return x.SoldTo
}

// NameCustomers adds the customer to each sold pool or contract in a table's column "Pool" or "Contract". It reads
// each of them, so the table must have only the rows of one page.
func (req *Request) NameCustomers(table *ui.Section) {
	column := slices.IndexFunc(table.Head, func(x string) bool { return x == "Pool" || x == "Contract" })
	if column < 0 || !req.HostsCustomers() {
		return
	}
	soldTo := req.SoldTo
	if table.Head[column] == "Pool" {
		soldTo = func(name string) string {
			pool, _ := req.Read(req.Client.Pool, name) // a deleted pool has only its name
			return pool.SoldTo
		}
	}

	titles := map[string]string{"": ""}
	for _, row := range table.Rows {
		name := row[column].Text
		if _, known := titles[name]; !known {
			titles[name] = noun.WithCustomer(name, soldTo(name))
		}
		row[column].Text = titles[name]
	}
}

// RequestMoreLink returns the button that asks a contract's vendor for more, with further parameters for its form. A
// user who hosts the contract's customer is that vendor, and gets none.
func (req *Request) RequestMoreLink(contract string, parameters ...string) []ui.Link {
	if req.SoldTo(contract) != "" {
		return nil
	}
	query := ui.QueryString(append([]string{"contract", contract}, parameters...)...)
	return req.LinkIf(roles.MayOpenRequests, "Request more", "/new/request"+query)
}

// PersonCellAt is PersonCell for a user of a hosted customer, who is not their namesake at another. customer may be "".
func (req *Request) PersonCellAt(name, customer string) ui.Cell {
	cell := req.PersonCell(name)
	if cell.URL != "" && customer != "" && req.HasRight(roles.MayRead) {
		cell.URL += ui.QueryString("customer", customer)
	}
	return cell
}

// connectionFile returns a file with a token, the cluster's addresses and its CA. It returns nil for an empty token.
func (req *Request) connectionFile(token string) *ui.Download {
	if token == "" {
		return nil
	}
	endpoints := req.desktopEndpoints()
	var ca []byte
	if req.CAPEM != nil {
		ca = req.CAPEM(endpoints[0])
	}
	file := connection.New(endpoints, nil, ca, token)
	return &ui.Download{
		Label: "Download the connection file", Name: connection.DefaultName, Line: file.ConnectionString(),
		Hint: "The file contains the token and the addresses to connect to: " +
			strings.Join(file.Endpoints, ", ") + `. Copy it to each desktop: into C:\ProgramData\licet on Windows, ` +
			"/Library/Application Support/licet on macOS, /etc/licet on Linux.",
		//nolint:gosec // G203: it is base64.
		Content: template.URL("data:application/octet-stream;base64," + base64.StdEncoding.EncodeToString(file.Text())),
	}
}

// KeyWarning says so if a customer's programs would refuse to send a license key to the cluster, and is otherwise "".
func (req *Request) KeyWarning() string {
	if connection.New(req.desktopEndpoints(), nil, nil, "").HasTLS() {
		return ""
	}
	return "License keys don't work with this cluster, because its addresses don't use https. " +
		"Send the customer the new connection file instead."
}

// desktopEndpoints returns the cluster's public address. Without one, it returns the address at which the browser
// has reached this node, followed by the members' addresses.
func (req *Request) desktopEndpoints() []string {
	browserURL := req.browserURL("")
	endpoints := []string{browserURL.String()}
	if status, err := req.Client.Status(req.Ctx); err == nil {
		if status.Value.PublicURL != "" {
			return []string{status.Value.PublicURL}
		}
		if req.IsBrowserOnlyHost != nil && req.IsBrowserOnlyHost(browserURL.Hostname()) {
			// This host name's certificate isn't from the CA in the file, so use the node's own address.
			endpoints = []string{status.Value.HTTP}
		}
	}
	if members, err := req.Client.MemberEndpoints(req.Ctx); err == nil {
		endpoints = append(endpoints, members.Value.Endpoints...)
	}
	return endpoints
}
