package rules

import (
	"cmp"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/fsm/signed"
)

// Ask is what a checkout asks for.
type Ask struct {
	// Who is what the script calls the seat from then on.
	Who                                  string
	Pool, Product, User, Client, Project string
	Seat                                 string
	Groups                               []string
	Count                                uint64
	TTL, Days                            uint32
	Released                             *time.Time
	Replaces, MoveFrom                   string
	HeadStart                            uint32
	Queue, Move                          bool
	// Fingerprint is that of the machine that the script names.
	Fingerprint string
}

// Checkout reads WHO POOL PRODUCT [NAME=VALUE...]. WHO is the user, too. The pool * is none.
func Checkout(ts *testscript.TestScript, args []string) Ask {
	need(ts, args, 3, "checkout WHO POOL PRODUCT [NAME=VALUE...]")
	ask := Ask{Who: args[0], Pool: args[1], Product: args[2], User: args[0], Client: "host"}
	if ask.Pool == "*" {
		ask.Pool = ""
	}
	login := ""
	texts := map[string]*string{
		"user":      &ask.User,
		"login":     &login,
		"client":    &ask.Client,
		"replaces":  &ask.Replaces,
		"move-from": &ask.MoveFrom,
		"project":   &ask.Project,
		"seat":      &ask.Seat,
	}
	for name, value := range Pairs(ts, args[3:]) {
		switch name {
		case "count":
			ask.Count = Number(ts, value)
		case "ttl":
			ask.TTL = Seconds(ts, value)
		case "head-start":
			ask.HeadStart = Seconds(ts, value)
		case "groups":
			ask.Groups = strings.Split(value, ",")
		case "days":
			ask.Days = uint32(Number(ts, value))
		case "released":
			ask.Released = new(Moment(ts, value))
		case "queue":
			ask.Queue = value == "yes"
		case "machine":
			ask.Fingerprint = signed.Sum([]byte(value))
		case "move":
			ask.Move = value == "yes"
		default:
			if texts[name] == nil {
				ts.Fatalf("a checkout has no %s", name)
			}
			*texts[name] = value
		}
	}
	if !strings.Contains(ask.User, "@") {
		ask.User += "@example.org"
	}
	ask.User = cmp.Or(login, ask.User)
	return ask
}
