// Package keeper holds a seat for an application, as its child process. The two exchange lines of text on a pipe, as
// docs/internals/pipe-protocol.md describes. Proofs, clocks and retries are thus implemented once for all languages.
//
// keeper.go has the protocol, seat.go holds the seat and reports its state, resource.go deals with shared
// resources, use.go with counted products, and parent.go finds out whether the application still has its pipe.
package keeper

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/desktop/resume"
	"github.com/licet/licet/internal/desktop/rig"
	"github.com/licet/licet/internal/humanize"
)

// Protocol is the version of the protocol. Words and fields may be added within a version.
const Protocol = "1"

// closeTimeout is how long an application that closes waits for a cluster that doesn't answer. The
// seat is then free after its TTL.
const closeTimeout = 5 * time.Second

// checkInLimit leaves time to record that a check-in has failed, before the keeper exits or its library kills it.
const checkInLimit = closeTimeout - time.Second

// Serve handles one request, and reports whether it succeeded. It returns when the request is done, or when the
// application closes its seat or exits.
//
// terms has the process's TERM signals. A service manager sends TERM to every process, and the application then needs
// its seat to save its work. So TERM releases a seat only if the application can no longer send "close", and never
// releases shared resources.
func Serve(ctx context.Context, terms <-chan os.Signal, protocol string, in io.Reader, out io.Writer) bool {
	k := &keeper{out: newSender(out), store: desktop.Open(os.Getenv), retryRequested: make(chan struct{}, 1)}
	ctx, stop := context.WithCancel(resume.WithCheckInLimit(ctx, checkInLimit))
	defer stop()
	parentLacksPipe := watchParent(in)
	var terminated atomic.Bool
	go func() {
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-terms:
				if !k.isCounting.Load() && (!k.hadSeat.Load() || !k.hasResources() && parentLacksPipe()) {
					terminated.Store(true)
					stop()
				}
			}
		}
	}()

	result := make(chan line, 1)
	go func() { result <- k.readAndHandleRequest(ctx, stop, protocol, in) }()
	finalLine := awaitFinalLine(ctx, result)
	if terminated.Load() && !k.hadSeat.Load() && finalLine.verb() == "closed" {
		// The libraries would report "closed" as a seat that was released.
		finalLine = errorLine("error", &client.Error{
			Code: "cancelled", Detail: "The wait was cancelled by a TERM signal.", Next: "Try again later.",
		})
	}
	k.out.send(finalLine)
	select { // wait a moment for the pipe to take the line
	case <-k.out.done:
	case <-time.After(time.Second):
	}
	return finalLine.verb() != "error"
}

// awaitFinalLine waits for the request's result. Once ctx has ended, it allows closeTimeout for releasing the seat.
func awaitFinalLine(ctx context.Context, result <-chan line) line {
	select {
	case finalLine := <-result:
		return finalLine
	case <-ctx.Done():
	}
	select {
	case finalLine := <-result:
		return finalLine
	case <-time.After(closeTimeout):
		return line{"closed"}
	}
}

// readAndHandleRequest serves the request in the first line of input, and returns the final line to send. It calls
// stop, which ends ctx, when the application closes its seat.
func (k *keeper) readAndHandleRequest(ctx context.Context, stop func(), protocol string, in io.Reader) line {
	if protocol != Protocol {
		return errorLine("error", &client.Error{
			Code: apiv1.CodeUnsupported,
			Detail: fmt.Sprintf("The application uses protocol version %.20s, but licet-seat supports version %s.",
				protocol, Protocol),
			Next: "Install the licet-seat that came with the application.",
		})
	}
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, maxLineBytes)
	hasRequest := lines.Scan()
	switch {
	case errors.Is(lines.Err(), bufio.ErrTooLong):
		return errorLine("error", badRequest(fmt.Errorf("it is longer than %d bytes", maxLineBytes)))
	case !hasRequest || lines.Text() == "close":
		return line{"closed"}
	}
	var err error
	if k.request, err = readRequest(lines.Text()); err != nil {
		return errorLine("error", badRequest(err))
	}
	if slices.Contains(useVerbs, k.verb) {
		k.isCounting.Store(true)
		answer, err := k.countUses(context.WithoutCancel(ctx))
		if err != nil {
			return errorLine("error", err)
		}
		return answer
	}
	go func() {
		closeRequested := k.readCommands(lines)
		// Without "close", the input has simply ended. That stops only a request that holds a seat. Other requests,
		// such as a borrow, go on, so that a script can pipe one line in.
		if closeRequested || k.verb == "take" || k.verb == "activate" {
			stop()
		}
	}()
	l, err := k.handleRequest(ctx)
	switch {
	case err == nil:
		return l
	case ctx.Err() != nil:
		return line{"closed"}
	}
	return errorLine("error", err)
}

// readCommands handles the lines that follow the request. It returns true after "close", and false at the end of input.
func (k *keeper) readCommands(lines *bufio.Scanner) bool {
	for lines.Scan() {
		// A line that this version doesn't understand is no reason to end a seat.
		switch l, _ := parseLine(lines.Text()); l.verb() {
		case "close":
			return true
		case "status":
			k.repeatState()
		case "active":
			k.recordActivity()
		case "again":
			wake(k.retryRequested)
		}
	}
	return false
}

// handleRequest carries out the request, and returns the line that reports its success.
func (k *keeper) handleRequest(ctx context.Context) (line, error) {
	switch k.verb {
	case "take", "activate":
		return line{"closed"}, k.keepSeat(ctx)
	// The next three verbs let a machine without a network borrow and return a seat, by exchanging files.
	case "write_request":
		return line{"written"}, k.store.SaveRequest(ctx, k.Request, k.file)
	case "write_return":
		return line{"written"}, k.store.SaveReturn(ctx, k.Request, k.file)
	case "load_response":
		lease, err := k.store.LoadResponse(ctx, k.Request, k.file, k.newClient)
		return append(line{"borrowed"}, leaseFields(lease)...), err
	}
	c, err := k.connect()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if k.verb == "return" {
		_, err := k.store.Return(ctx, c, k.Request)
		return line{"returned"}, err
	}
	borrow := k.store.Borrow
	if k.verb == "move" {
		borrow = k.store.Move
	}
	lease, err := borrow(ctx, c, k.Request)
	return append(line{"borrowed"}, leaseFields(lease)...), err
}

// leaseFields returns the fields that describe a lease, as alternating names and values.
func leaseFields(l apiv1.Lease) []string {
	fields := []string{
		"lease", humanize.FormatUint(l.ID),
		"pool", l.Pool,
		"product", l.Product,
		"count", humanize.FormatUint(l.Count),
	}
	if l.Borrow {
		fields = append(fields, "borrowed", "1", "expires", l.Ends.UTC().Format(time.RFC3339))
	}
	validity := l.Validity
	if validity != nil && validity.Trial {
		fields = append(fields, "trial", "1")
	}
	if validity != nil && validity.Ends != nil {
		// Send the days too, because C has no portable way to parse a time.
		const secondsPerDay = 24 * 60 * 60
		secondsLeft := max(validity.Ends.Unix()-time.Now().Unix(), 0)
		daysLeft := (secondsLeft + secondsPerDay - 1) / secondsPerDay // rounded up
		fields = append(fields,
			"contract_ends", validity.Ends.UTC().Format(time.RFC3339),
			"days_left", strconv.FormatInt(daysLeft, 10))
	}
	return fields
}

// errorLine returns a line with an error in words for the application's user. verb is "error" for a failed request, or
// "lost" for a lost seat.
func errorLine(verb string, err error) line {
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		e = &client.Error{Code: apiv1.CodeInternal, Detail: asSentence(err)}
	}
	message := e.Detail
	advice := e.Advice()
	switch e.Code {
	case client.CodeUnreachable, apiv1.CodeOutcomeUnknown:
		message = "The license server can't be reached. " + message
	case apiv1.CodeBadRequest, apiv1.CodeInvalid, apiv1.CodeProjectNotAllowed, apiv1.CodeTTLOutOfBounds,
		apiv1.CodeProductAmbiguous:
		// The application has built the request, so the user can't correct it.
		advice = "Tell your license administrator, or the application's vendor."
	}
	l := line{verb, "code", string(e.Code), "message", message, "advice", advice}
	if e.Code == apiv1.CodeOutcomeUnknown && e.RequestID != "" {
		l = append(l, "request_id", e.RequestID)
	}
	return l
}

func asSentence(err error) string {
	text := err.Error()
	return strings.ToUpper(text[:1]) + strings.TrimSuffix(text[1:], ".") + "."
}

// maxLineBytes bounds a line in either direction.
const maxLineBytes = 64 << 10

// line is one message of the pipe protocol: a verb, followed by alternating field names and values.
type line []string

func (l line) verb() string { return l[0] }

// isFinal reports whether the keeper exits after this line.
func (l line) isFinal() bool {
	return slices.Contains([]string{"borrowed", "returned", "written", "uses", "error", "closed"}, l.verb())
}

// String encodes the line as the verb and tab-separated NAME=VALUE fields, with percent escapes.
func (l line) String() string {
	var b strings.Builder
	b.WriteString(l.verb())
	for i, part := range l[1:] {
		isName := i%2 == 0
		if isName {
			b.WriteByte('\t')
		} else {
			b.WriteByte('=')
		}
		for _, c := range []byte(part) {
			if c < ' ' || c == '%' || isName && c == '=' {
				fmt.Fprintf(&b, "%%%02X", c)
			} else {
				b.WriteByte(c)
			}
		}
	}
	return b.String() + "\n"
}

func parseLine(text string) (line, error) {
	// .NET writes a byte order mark unless it is told not to.
	fields := strings.Split(strings.TrimPrefix(text, "\ufeff"), "\t")
	l := line{fields[0]}
	for _, field := range fields[1:] {
		name, escaped, found := strings.Cut(field, "=")
		value, err := url.PathUnescape(escaped)
		switch {
		case !found:
			return l, fmt.Errorf("%.40q is not NAME=VALUE", field)
		case err != nil:
			return l, fmt.Errorf("%.40s: write a percent sign as %%25", name)
		}
		l = append(l, name, value)
	}
	return l, nil
}

// sender writes lines, and never makes its caller wait: an application may not read for hours, and
// its seat must be renewed meanwhile.
type sender struct {
	mu      sync.Mutex
	pending []line
	wake    chan struct{}
	done    chan struct{}
}

// maxPendingLines bounds the lines that wait for room in the pipe.
const maxPendingLines = 16

func newSender(w io.Writer) *sender {
	s := &sender{wake: make(chan struct{}, 1), done: make(chan struct{})}
	go func() {
		defer close(s.done)
		for range s.wake {
			s.mu.Lock()
			lines := s.pending
			s.pending = nil
			s.mu.Unlock()
			var text strings.Builder
			for _, l := range lines {
				text.WriteString(l.String())
			}
			_, _ = io.WriteString(w, text.String()) // if the application has gone, the input ends too
			if slices.ContainsFunc(lines, line.isFinal) {
				return
			}
		}
	}()
	return s
}

// send queues a line. If the queue is full, it drops the oldest line.
func (s *sender) send(l line) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.pending) == maxPendingLines {
		s.pending = slices.Delete(s.pending, 0, 1)
	}
	s.pending = append(s.pending, l)
	wake(s.wake)
}

// wake signals on a channel with room for one value, unless a signal is already pending.
func wake(signal chan<- struct{}) {
	select {
	case signal <- struct{}{}:
	default:
	}
}

const (
	maxTTLSeconds = 30 * 24 * 3600
	maxBorrowDays = 3650
)

var requestVerbs = []string{
	"take", "borrow", "return", "activate", "move", "write_request", "load_response", "write_return",
	"use", "reserve", "settle", "balance",
}

// request is the parsed first line from the application.
type request struct {
	desktop.Request
	verb string
	// connection is a connection file or string. If it is empty, vendor selects one of the installed connection files.
	connection, vendor string
	licenseKey         string
	// file is the path of a request, response or return file.
	file string
	// hasCount is set by the field count, which can be 0 in a settlement. requestID repeats an earlier use.
	hasCount               bool
	reservation, requestID string
}

func badRequest(err error) error {
	if client.CodeOf(err) == client.CodeKeyMistyped {
		return err // the mistake is the user's
	}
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
	for field := range slices.Chunk(words[1:], 2) {
		if err := r.setField(field[0], field[1]); err != nil {
			return r, fmt.Errorf("%.40s: %w", field[0], err)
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
	r.HasLicenseKey = cmp.Or(r.licenseKey, os.Getenv("LICET_LICENSE_KEY")) != ""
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
	countingVerbs := []string{"use", "reserve", "settle"}
	fields := []restrictedField{
		{name: "days", given: r.Checkout.BorrowDays != 0, verbs: []string{"borrow"}, required: true},
		{name: "file", given: r.file != "", verbs: fileVerbs, required: true},
		{name: "move", given: r.Checkout.Move, verbs: []string{"borrow", "write_request"}},
		{name: "move_from", given: r.Checkout.MoveFrom != "", verbs: []string{"borrow", "move", "write_request"}},
		{name: "reservation", given: r.reservation != "", verbs: []string{"settle"}, required: true},
		{name: "request_id", given: r.requestID != "", verbs: countingVerbs},
		{name: "wait", given: r.Checkout.Queue, verbs: []string{"take"}},
	}
	if slices.Contains(countingVerbs, r.verb) && !r.hasCount {
		return errors.New("count: the value is missing")
	}
	if r.verb == "write_request" && len(r.Checkout.Where) > 0 {
		return errors.New("where: a request file can't select shared resources")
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
		"reservation": &r.reservation,
		"request_id":  &r.requestID,
	}
	switch name {
	case "vendor_key":
		err = r.addVendorKey(value)
	case "license_key":
		r.licenseKey = value
		err = client.CheckLicenseKey(value) // a stored seat would hide the error until it expires
	case "group":
		checkout.Groups = append(checkout.Groups, value)
	case "where":
		var where selection.Selection
		where, err = selection.Parse("condition", append(rig.SelectionOf(*checkout).Conditions(), value)...)
		checkout.Where = where.Values()
	case "count":
		r.hasCount = true
		if r.verb != "settle" || value != "0" {
			checkout.Count, err = humanize.ParseUint(value, 1, signed.MaxQuantity)
		}
	case "ttl":
		checkout.TTL, err = parseUint32(value, maxTTLSeconds)
	case "days":
		checkout.BorrowDays, err = parseUint32(value, maxBorrowDays)
	case "wait":
		checkout.Queue, err = parseFlag(value)
	case "move":
		checkout.Move, err = parseFlag(value)
	case "released": // the release date of the application's version
		var at time.Time
		at, err = humanize.ParseTime(value, false) // a date means the start of that day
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

// connect creates a client, and limits the request to the stored seats of its cluster.
func (k *keeper) connect() (*client.Client, error) {
	c, err := k.newClient()
	if err == nil {
		k.Cluster = k.store.Cluster(c)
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
		return nil, desktop.NoConnectionError(err, r.HasLicenseKey)
	}
	options.VendorKeys = r.VendorKeys
	options.LicenseKey = cmp.Or(r.licenseKey, options.LicenseKey)
	c, err := client.New(options)
	if err != nil {
		return nil, desktop.NoConnectionError(err, r.HasLicenseKey || options.LicenseKey != "")
	}
	return c, nil
}
