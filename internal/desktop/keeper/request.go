package keeper

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/desktop"
	"github.com/licet/licet/internal/humanize"
)

// requestVerbs are those with which a request can begin.
var requestVerbs = []string{"take", "borrow", "return", "activate", "move", "write_request", "load_response", "write_return"}

// request is the first line of the application.
type request struct {
	desktop.Request
	verb string
	// connection is a connection file or string, and vendor chooses one in the usual places.
	connection, vendor string
	// file is the path of a request, response or return file.
	file string
}

// holdsSeat reports whether the request lasts until the application closes its seat.
func (r *request) holdsSeat() bool { return r.verb == "take" || r.verb == "activate" }

func badRequest(err error) error {
	return &client.Error{
		Code: apiv1.CodeBadRequest, Detail: "The application's request is invalid: " + err.Error() + ".",
	}
}

func readRequest(text string) (request, error) {
	l, err := parseLine(text)
	r := request{verb: l.verb()}
	if !slices.Contains(requestVerbs, r.verb) {
		// The libraries recognise a licet-seat that is too old by the beginning of this text.
		return r, fmt.Errorf("%.40q is not %s", r.verb, strings.Join(requestVerbs, " or "))
	}
	for i := 1; i < len(l) && err == nil; i += 2 {
		if err = r.setField(l[i], l[i+1]); err != nil {
			err = fmt.Errorf("%.40s: %w", l[i], err)
		}
	}
	if err := cmp.Or(err, r.checkFields()); err != nil {
		return r, err
	}
	if r.Ask.User == "" {
		r.Ask.User = desktop.Login()
	}
	r.Ask.Client, r.Child = cmp.Or(r.Ask.Client, desktop.Host()), true
	return r, signed.CheckName("product", r.Ask.Product)
}

// checkFields refuses the fields that don't suit the request's word.
func (r *request) checkFields() error {
	for _, field := range []struct {
		name            string
		given, required bool
		words           []string
	}{
		{"days", r.Ask.BorrowDays != 0, true, []string{"borrow"}},
		{"file", r.file != "", true, []string{"write_request", "load_response", "write_return"}},
		{"move", r.Ask.Move, false, []string{"borrow", "write_request"}},
		{"move_from", r.Ask.MoveFrom != "", false, []string{"borrow", "move", "write_request"}},
		{"wait", r.Ask.Queue, false, []string{"take"}},
	} {
		switch suits := slices.Contains(field.words, r.verb); {
		case suits && field.required && !field.given:
			return fmt.Errorf("%s: the value is missing", field.name)
		case !suits && field.given:
			return fmt.Errorf("%s: allowed only with %s", field.name, strings.Join(field.words, " or "))
		}
	}
	return nil
}

func (r *request) setField(name, value string) (err error) {
	ask := &r.Ask
	texts := map[string]*string{
		"product": &ask.Product, "pool": &ask.Pool, "user": &ask.User, "client": &ask.Client, "project": &ask.Project,
		"cost_centre": &ask.CostCentre, "seat": &ask.Seat, "job": &ask.Job, "move_from": &ask.MoveFrom,
		"connection": &r.connection, "vendor": &r.vendor, "file": &r.file,
	}
	switch name {
	case "vendor_key":
		err = r.addVendorKey(value)
	case "group":
		ask.Groups = append(ask.Groups, value)
	case "count":
		ask.Count, err = humanize.ParseUint(value, 1, signed.MaxQuantity)
	case "ttl":
		ask.TTL, err = parseUint32(value, 30*24*3600)
	case "days":
		ask.BorrowDays, err = parseUint32(value, 3650)
	case "wait":
		ask.Queue, err = parseFlag(value)
	case "move":
		ask.Move, err = parseFlag(value)
	case "released":
		var at time.Time
		at, err = humanize.ParseTime(value, false)
		ask.Released = &at
	default:
		if texts[name] == nil {
			return errors.New("unknown field")
		}
		*texts[name] = value
	}
	return err
}

func parseFlag(value string) (bool, error) {
	if value != "0" && value != "1" {
		return false, errors.New("must be 0 or 1")
	}
	return value == "1", nil
}

func parseUint32(value string, limit uint32) (uint32, error) {
	n, err := noun.Whole(value, 1, uint64(limit))
	return uint32(n), err //nolint:gosec // G115: it was held to its bounds when it was read
}

// addVendorKey adds a vendor's key. An empty one is an error, so that a slip can't switch the proof off.
func (r *request) addVendorKey(key string) error {
	if !strings.Contains(key, "-----BEGIN") {
		key = "-----BEGIN PUBLIC KEY-----\n" + key + "\n-----END PUBLIC KEY-----"
	}
	if _, err := client.ParsePublicKeys([]byte(key)); err != nil {
		return errors.New("not a public key; use the contents of vendor.pub, or just its base64 line")
	}
	r.VendorKeys = append(r.VendorKeys, key+"\n"...)
	return nil
}

// connect is like newClient, and narrows the request to that cluster's seats.
func (r *request) connect() (*client.Client, error) {
	c, err := r.newClient()
	if err == nil {
		r.Endpoints = c.Endpoints()
	}
	return c, err
}

// newClient reads the connection file. It does so for every attempt, so that a new file helps an
// application that runs.
func (r *request) newClient() (*client.Client, error) {
	var o client.Options
	var err error
	if r.connection != "" {
		o, err = client.FromFile(r.connection)
	} else {
		o, err = client.ForVendor(r.vendor)
	}
	var c *client.Client
	o.VendorKeys = r.VendorKeys
	if err == nil {
		c, err = client.New(o)
	}
	if err != nil {
		return nil, desktop.NoConnection(err)
	}
	return c, nil
}
