package rules

import (
	"cmp"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/fsm/signed"
)

// CheckoutArgs are the arguments of the checkout command in a rule script.
type CheckoutArgs struct {
	// Label is the name by which later lines of the script refer to the seat.
	Label                                string
	Pool, Product, User, Client, Project string
	Seat                                 string
	Groups                               []string
	Count                                uint64
	TTL, Days                            uint32
	Released                             *time.Time
	Replaces, MoveFrom                   string
	Priority                             uint32
	Queue, Move                          bool
	// Fingerprint is that of the machine that the script names.
	Fingerprint string
}

// ParseCheckout parses WHO POOL PRODUCT [NAME=VALUE...]. WHO is the label and the default user. The pool * lets the
// cluster choose.
func ParseCheckout(ts *testscript.TestScript, args []string) CheckoutArgs {
	requireArgs(ts, args, 3, "checkout WHO POOL PRODUCT [NAME=VALUE...]")
	checkout := CheckoutArgs{Label: args[0], Pool: args[1], Product: args[2], User: args[0], Client: "host"}
	if checkout.Pool == "*" {
		checkout.Pool = ""
	}
	login := ""
	textFields := map[string]*string{
		"user":      &checkout.User,
		"login":     &login,
		"client":    &checkout.Client,
		"replaces":  &checkout.Replaces,
		"move-from": &checkout.MoveFrom,
		"project":   &checkout.Project,
		"seat":      &checkout.Seat,
	}
	for name, value := range Pairs(ts, args[3:]) {
		switch name {
		case "count":
			checkout.Count = Number(ts, value)
		case "ttl":
			checkout.TTL = Seconds(ts, value)
		case "head-start":
			checkout.Priority = Seconds(ts, value)
		case "groups":
			checkout.Groups = strings.Split(value, ",")
		case "days":
			checkout.Days = uint32(Number(ts, value))
		case "released":
			checkout.Released = new(Time(ts, value))
		case "queue":
			checkout.Queue = value == "yes"
		case "machine":
			checkout.Fingerprint = signed.Sum([]byte(value))
		case "move":
			checkout.Move = value == "yes"
		default:
			if textFields[name] == nil {
				ts.Fatalf("a checkout has no %s", name)
			}
			*textFields[name] = value
		}
	}
	// user= becomes an e-mail address, whereas login= is used as it is.
	if !strings.Contains(checkout.User, "@") {
		checkout.User += "@example.org"
	}
	checkout.User = cmp.Or(login, checkout.User)
	return checkout
}
