// Package keeper holds a seat for an application, as its child process. The two exchange lines of text on a pipe, as
// docs/internals/pipe-protocol.md describes. Proofs, clocks and retries are thus implemented once for all languages.
package keeper

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop"
)

// Protocol is the version of the protocol. Words and fields may be added within a version.
const Protocol = "1"

// closeTimeout is how long an application that closes waits for a cluster that doesn't answer. The
// seat is then free after its TTL.
const closeTimeout = 5 * time.Second

// Serve handles one request, and reports whether it succeeded. It returns when the request is done, or when the
// application closes its seat or exits.
//
// signalled is a context that ends when the process gets a signal. Serve normally releases the seat and returns then.
// But it ignores the signal if the seat has shared resources, such as a test rig. The application may have got the same
// signal, and needs the resources while it cleans up.
func Serve(signalled context.Context, protocol string, in io.Reader, out io.Writer) bool {
	k := &keeper{out: newSender(out), store: desktop.Open(os.Getenv), retryRequested: make(chan struct{}, 1)}
	ctx, stop := context.WithCancel(context.WithoutCancel(signalled))
	defer stop()
	stopWatchingSignal := context.AfterFunc(signalled, func() {
		if !k.hasResources() {
			stop()
		}
	})
	defer stopWatchingSignal()
	result := make(chan line, 1)
	go func() { result <- k.readAndHandleRequest(ctx, stop, protocol, in) }()
	finalLine := awaitFinalLine(ctx, result)
	k.out.finish(finalLine)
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
	go func() {
		closeRequested := k.readCommands(lines)
		// Without "close", the input has simply ended. That stops only a request that holds a seat. Other requests,
		// such as a borrow, go on, so that a script can pipe one line in.
		if closeRequested || k.holdsSeat() {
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
			k.requestRetry()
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
	return k.borrowOrReturnOnline(ctx)
}

// borrowOrReturnOnline is handleRequest for the verbs "return", "borrow" and "move".
func (k *keeper) borrowOrReturnOnline(ctx context.Context) (line, error) {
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
		"lease", formatNumber(l.ID),
		"pool", l.Pool,
		"product", l.Product,
		"count", formatNumber(l.Count),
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

func formatNumber(n uint64) string { return strconv.FormatUint(n, 10) }

// errorLine returns a line with an error in words for the application's user. verb is "error" for a failed request, or
// "lost" for a lost seat.
func errorLine(verb string, err error) line {
	e := &client.Error{Code: apiv1.CodeInternal, Detail: asSentence(err)}
	errors.As(err, &e) // replaces the fallback if err is a client error
	message := e.Detail
	advice := e.Advice()
	switch e.Code {
	case client.CodeUnreachable, apiv1.CodeOutcomeUnknown:
		message = "The license server can't be reached. " + message
	case apiv1.CodeBadRequest,
		apiv1.CodeInvalid,
		apiv1.CodeProjectNotAllowed,
		apiv1.CodeTTLOutOfBounds,
		apiv1.CodeProductAmbiguous:
		// The application has built the request, so the user can't correct it.
		advice = "Tell your license administrator, or the application's vendor."
	}
	return line{verb, "code", string(e.Code), "message", message, "advice", advice}
}

func asSentence(err error) string {
	text := err.Error()
	return strings.ToUpper(text[:1]) + strings.TrimSuffix(text[1:], ".") + "."
}
