// Package role reads a role with its scope from flags, and from the text that certificates carry.
// It is not a stable API.
package role

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/roles"
)

// Flags returns the flags that select a role and limit its scope, followed by more.
func Flags(more ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		command.StringFlag("role", "`ROLE` to assign, from the list above"),
		command.StringFlag("site", "limit a site-operator, or --only reports, to `SITE`"),
		command.StringFlag("customer", "limit access to `CUSTOMER`, as named in the customer's contracts"),
		command.StringFlag("only", "restrict the role to one `TASK`: reports or slurm (auditor), "+
			"help-desk (site-operator), observe or shop (operator)"),
		command.BoolFlag("names", "allow a site-operator, or --only reports, to see user names in reports"),
		command.StringFlag("instance", "`SERIAL` number of the instance; for a token, the instance's name also works"),
		command.StringFlag("pools", "comma-separated `LIST` of the pools a client may use; "+
			"'*' means all pools and 'VENDOR:*' all of one vendor's, including future ones"),
		command.StringFlag("vendor", "vendor `NAME` for the vendor role, if the cluster has several vendors"),
		command.StringFlag("user", "limit a client to one `USER` (default: any user)"),
	}, more...)
}

// FromFlags returns the role and the scope that were given with the flags of Flags.
func FromFlags(s *command.Session) (role roles.Role, scope roles.Scope, err error) {
	if err := s.CheckNotEmpty("role", "site", "user", "customer", "only", "vendor"); err != nil {
		return "", scope, err
	}
	role = roles.Role(s.String("role"))
	scope = roles.Scope{
		Site:     s.String("site"),
		User:     s.String("user"),
		Customer: s.String("customer"),
		Only:     s.String("only"),
		Names:    s.Bool("names"),
		Vendor:   s.String("vendor"),
	}
	if role == "" {
		role = roles.RoleOfTask(scope.Only) // for example, --only reports implies the role auditor
	}
	if scope.Pools, err = s.ListFlag("pools"); err != nil {
		return "", scope, err
	}
	slices.Sort(scope.Pools)
	if scope.Instance, err = s.IDFlag("instance"); err != nil {
		return "", scope, err
	}
	if err := roles.CheckRole(role, scope); err != nil {
		// Each line of the error begins with a field, which has a flag of the same name.
		text := "--" + strings.ReplaceAll(err.Error(), "\n", "; --")
		// The error about a missing site doesn't mention that a customer will do as well.
		text = strings.ReplaceAll(text, "site-operator needs one", "site-operator needs one, or --customer")
		return "", scope, s.Usagef("%s", text)
	}
	return role, scope, nil
}

// Encode encodes a role and its scope, such as "client?pool=cad". A client certificate carries this after
// "licet-role:".
func Encode(role roles.Role, scope roles.Scope) string {
	params := url.Values{}
	set := func(name, value string) {
		if value != "" {
			params.Add(name, value)
		}
	}
	set("site", scope.Site)
	set("user", scope.User)
	set("customer", scope.Customer)
	set("only", scope.Only)
	set("vendor", scope.Vendor)
	if scope.Names {
		set("names", "true")
	}
	for _, pool := range scope.Pools {
		set("pool", pool)
	}
	if scope.Instance != 0 {
		set("instance", strconv.FormatUint(scope.Instance, 10))
	}
	if len(params) == 0 {
		return string(role)
	}
	return string(role) + "?" + params.Encode()
}

// Parse is the inverse of Encode. It accepts only the exact form that Encode writes. In its errors, "its" refers to the
// certificate.
func Parse(text string) (role roles.Role, scope roles.Scope, err error) {
	name, query, _ := strings.Cut(text, "?")
	params, err := url.ParseQuery(query)
	if err != nil {
		return "", scope, errors.New("its role is malformed")
	}
	scope = roles.Scope{
		Site:     params.Get("site"),
		User:     params.Get("user"),
		Pools:    params["pool"],
		Customer: params.Get("customer"),
		Only:     params.Get("only"),
		Names:    params.Has("names"),
		Vendor:   params.Get("vendor"),
	}
	if params.Has("instance") {
		if scope.Instance, err = strconv.ParseUint(params.Get("instance"), 10, 64); err != nil {
			return "", scope, errors.New("its role is malformed")
		}
	}
	role = roles.Role(name)
	if err := roles.CheckRole(role, scope); err != nil {
		return "", scope, fmt.Errorf("its role is invalid (%w)", err)
	}
	if Encode(role, scope) != text {
		return "", scope, errors.New("its role is malformed")
	}
	return role, scope, nil
}

// Help lists the roles.
const Help = `The roles are:
  operator       can do everything except change vendor keys
                 (with --only observe: can only run licet observe)
                 (with --only shop: can only sell to, suspend and resume hosted customers)
  site-operator  manages the instances and pools of one --site or --customer
                 (with --only help-desk: can only find users, explain denials and revoke seats)
  auditor        can read everything except credentials, and can change nothing
                 (with --only reports: can only read reports, without user names)
                 (with --only slurm: can only read pools and who uses them, for licet slurm sync)
  instance       activates one --instance and manages its named users
  client         checks out seats from --pools, for one --user or for any user
  vendor         loads the contracts of one --vendor and answers its license requests
See docs/reference/roles.md for details.`
