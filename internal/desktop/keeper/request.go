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

const (
	maxTTLSeconds = 30 * 24 * 3600
	maxBorrowDays = 3650
)

// requestVerbs are the verbs with which a request can begin.
var requestVerbs = []string{
	"take",
	"borrow",
	"return",
	"activate",
	"move",
	"write_request",
	"load_response",
	"write_return",
}

// request is the parsed first line from the application. The application's license library starts the keeper
// (licet-seat) as a child process, which gets and holds a seat for it. The line has a verb, such as take, and then the
// names and values of fields.
type request struct {
	desktop.Request
	verb string
	// connection is a connection file or string. If it is empty, vendor selects one of the installed connection files.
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

// readRequest parses and checks a request, and fills in its defaults. An unknown verb takes precedence over any other
// error.
func readRequest(text string) (request, error) {
	words, syntaxErr := parseLine(text)
	r := request{verb: words.verb()}
	if !slices.Contains(requestVerbs, r.verb) {
		// Keep the beginning of this message. From it, a library learns that the keeper is too old for the verb.
		return r, fmt.Errorf("%.40q is not %s", r.verb, strings.Join(requestVerbs, " or "))
	}
	if syntaxErr != nil {
		return r, syntaxErr
	}
	// After the verb, names and values alternate.
	for i := 1; i < len(words); i += 2 {
		name := words[i]
		value := words[i+1]
		if err := r.setField(name, value); err != nil {
			return r, fmt.Errorf("%.40s: %w", name, err)
		}
	}
	if err := r.checkFields(); err != nil {
		return r, err
	}
	if r.Checkout.User == "" {
		r.Checkout.User = desktop.Login()
	}
	r.Checkout.Client = cmp.Or(r.Checkout.Client, desktop.Host())
	r.ForApplication = true
	return r, signed.CheckName("product", r.Checkout.Product)
}

// checkFields checks that the request has the fields that its verb requires, and none that belong to other verbs.
func (r *request) checkFields() error {
	type restrictedField struct {
		name  string
		given bool
		// verbs are the verbs that allow the field. If required is set, they also need it.
		verbs    []string
		required bool
	}
	fileVerbs := []string{"write_request", "load_response", "write_return"}
	fields := []restrictedField{
		{name: "days", given: r.Checkout.BorrowDays != 0, verbs: []string{"borrow"}, required: true},
		{name: "file", given: r.file != "", verbs: fileVerbs, required: true},
		{name: "move", given: r.Checkout.Move, verbs: []string{"borrow", "write_request"}},
		{name: "move_from", given: r.Checkout.MoveFrom != "", verbs: []string{"borrow", "move", "write_request"}},
		{name: "wait", given: r.Checkout.Queue, verbs: []string{"take"}},
	}
	for _, field := range fields {
		allowed := slices.Contains(field.verbs, r.verb)
		switch {
		case allowed && field.required && !field.given:
			return fmt.Errorf("%s: the value is missing", field.name)
		case !allowed && field.given:
			return fmt.Errorf("%s: allowed only with %s", field.name, strings.Join(field.verbs, " or "))
		}
	}
	return nil
}

func (r *request) setField(name, value string) (err error) {
	checkout := &r.Checkout
	textFields := map[string]*string{
		"product":     &checkout.Product,
		"pool":        &checkout.Pool,
		"user":        &checkout.User,
		"client":      &checkout.Client,
		"project":     &checkout.Project,
		"cost_centre": &checkout.CostCentre,
		"seat":        &checkout.Seat,
		"job":         &checkout.Job,
		"move_from":   &checkout.MoveFrom,
		"connection":  &r.connection,
		"vendor":      &r.vendor,
		"file":        &r.file,
	}
	switch name {
	case "vendor_key":
		err = r.addVendorKey(value)
	case "group":
		checkout.Groups = append(checkout.Groups, value)
	case "count":
		checkout.Count, err = humanize.ParseUint(value, 1, signed.MaxQuantity)
	case "ttl":
		checkout.TTL, err = parseUint32(value, maxTTLSeconds)
	case "days":
		checkout.BorrowDays, err = parseUint32(value, maxBorrowDays)
	case "wait":
		checkout.Queue, err = parseFlag(value)
	case "move":
		checkout.Move, err = parseFlag(value)
	case "released": // the release date of the application's version
		const startOfDay = false // a date means the start of that day
		var at time.Time
		at, err = humanize.ParseTime(value, startOfDay)
		checkout.Released = &at
	default:
		if textFields[name] == nil {
			return errors.New("unknown field")
		}
		*textFields[name] = value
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
	n, err := humanize.ParseUint(value, 1, uint64(limit))
	return uint32(n), err //nolint:gosec // G115: ParseUint has checked the limit
}

// addVendorKey trusts a vendor's public key. An empty key is an error, so that a mistake can't turn verification off.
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

// connect creates a client, and stores its endpoints in the request. This host may have stored seats from several
// clusters, and the endpoints select those that the request is about.
func (r *request) connect() (*client.Client, error) {
	c, err := r.newClient()
	if err == nil {
		r.Endpoints = c.Endpoints()
	}
	return c, err
}

// newClient creates a client from the connection file. It reads the file on every attempt, so that a running
// application picks up a new one.
func (r *request) newClient() (*client.Client, error) {
	var options client.Options
	var err error
	if r.connection != "" {
		options, err = client.FromFile(r.connection)
	} else {
		options, err = client.ForVendor(r.vendor)
	}
	if err != nil {
		return nil, desktop.NoConnectionError(err)
	}
	options.VendorKeys = r.VendorKeys
	c, err := client.New(options)
	if err != nil {
		return nil, desktop.NoConnectionError(err)
	}
	return c, nil
}
