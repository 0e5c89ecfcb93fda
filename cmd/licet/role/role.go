// Package role reads a role with its scope from flags, and from the text that certificates carry.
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
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/noun"
)

// Flags say which role somebody gets, and how far it reaches.
func Flags(more ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		&cli.StringFlag{Name: "role", Usage: "`ROLE`, see above"},
		&cli.StringFlag{Name: "site", Usage: "`SITE` of a site-operator, or of who only reads reports"},
		&cli.StringFlag{Name: "customer", Usage: "only what belongs to `CUSTOMER`, as its contracts name it"},
		&cli.StringFlag{Name: "only", Usage: "cut the role down to a `TASK`: reports for an auditor, help-desk for a site-operator, observe for an operator"},
		&cli.BoolFlag{Name: "names", Usage: "for a site-operator, or with --only reports: may see names in reports"},
		&cli.StringFlag{Name: "instance", Usage: "`SERIAL` number of the instance; for a token, its name works too"},
		&cli.StringFlag{Name: "pools", Usage: "comma-separated `LIST` of a client's pools; '*' is all, and 'VENDOR:*' all of a vendor, later ones included"},
		&cli.StringFlag{Name: "vendor", Usage: "`NAME` of the vendor for the role vendor, if the cluster has several"},
		&cli.StringFlag{Name: "user", Usage: "the only `USER` of a client (default: any)"},
	}, more...)
}

// Read reads accessFlags.
func Read(s *command.Session) (role fsm.Role, x fsm.Scope, err error) {
	for _, flag := range []string{"role", "site", "user", "customer", "only", "vendor"} {
		if s.IsSet(flag) && s.String(flag) == "" {
			return "", x, s.Usagef("--%s is empty", flag)
		}
	}
	role, x.Site, x.User = fsm.Role(s.String("role")), s.String("site"), s.String("user")
	x.Customer, x.Only, x.Names = s.String("customer"), s.String("only"), s.Bool("names")
	if x.Vendor = s.String("vendor"); role == "" {
		role = fsm.RoleOfTask(x.Only)
	}
	if x.Pools, err = s.List("pools"); err != nil {
		return "", x, err
	}
	slices.Sort(x.Pools)
	if s.IsSet("instance") {
		if x.Instance, err = noun.Whole(s.String("instance"), 1, noun.MaxExact); err != nil {
			return "", x, s.Usagef("--instance: %v", err)
		}
	}
	if err := fsm.CheckRole(role, x); err != nil {
		words := strings.NewReplacer("\n", "; --", "site-operator needs one", "site-operator needs one, or --customer")
		return "", x, s.Usagef("--%s", words.Replace(err.Error()))
	}
	return role, x, nil
}

// Text is a role with its scope as a certificate carries it, after licet-role:.
func Text(role fsm.Role, x fsm.Scope) string {
	q := url.Values{}
	set := func(name, value string) {
		if value != "" {
			q.Add(name, value)
		}
	}
	set("site", x.Site)
	set("user", x.User)
	set("customer", x.Customer)
	set("only", x.Only)
	set("vendor", x.Vendor)
	if x.Names {
		set("names", "true")
	}
	for _, pool := range x.Pools {
		set("pool", pool)
	}
	if x.Instance != 0 {
		set("instance", strconv.FormatUint(x.Instance, 10))
	}
	if len(q) == 0 {
		return string(role)
	}
	return string(role) + "?" + q.Encode()
}

// Parse is the reverse; whatever accessText would not have written so is refused.
func Parse(text string) (role fsm.Role, x fsm.Scope, err error) {
	name, query, _ := strings.Cut(text, "?")
	q, err := url.ParseQuery(query)
	if err != nil {
		return "", x, errors.New("its role is malformed")
	}
	x = fsm.Scope{Site: q.Get("site"), User: q.Get("user"), Pools: q["pool"], Customer: q.Get("customer"), Only: q.Get("only"), Names: q.Has("names"), Vendor: q.Get("vendor")}
	if q.Has("instance") {
		if x.Instance, err = strconv.ParseUint(q.Get("instance"), 10, 64); err != nil {
			return "", x, errors.New("its role is malformed")
		}
	}
	role = fsm.Role(name)
	if err := fsm.CheckRole(role, x); err != nil {
		return "", x, fmt.Errorf("its role is not one that there is (%w)", err)
	}
	if Text(role, x) != text {
		return "", x, errors.New("its role is malformed")
	}
	return role, x, nil
}

// Help lists the roles.
const Help = `The roles are:
  operator       does everything except change vendor keys; --only observe: runs licet observe
  site-operator  changes the instances and pools of --site or --customer; --only help-desk: finds and ends seats
  auditor        reads everything, changes nothing; --only reports: reads reports, without names
  instance       manages the accounts of --instance and activates it
  client         uses seats of --pools, for --user or for any user
  vendor         loads the contracts of one --vendor, and answers its license requests
docs/roles.md explains them.`
