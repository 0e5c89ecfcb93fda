package command

import (
	"errors"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// adviseOnCommandLine replaces the advice of an API error that speaks of HTTP headers, or of a flag that the command
// lacks, with advice for the command that has run.
func adviseOnCommandLine(app *cli.App, err error) {
	called, _ := app.Metadata[calledKey].(*cli.Command)
	e, ok := errors.AsType[*client.Error](err)
	if !ok || called == nil {
		return
	}

	canRetry := flagNamed(called.Flags, "request-id") != nil
	switch {
	case e.Code == apiv1.CodeInternal && e.Meta.ExchangeID != "":
		e.Next = "Ask an operator to look for " + e.Meta.ExchangeID + " in the node's log."
	case e.Code == apiv1.CodeIdempotencyMismatch && canRetry:
		e.Next = "Run the command without --request-id, or with a new id."
	case e.Code == apiv1.CodeOutcomeUnknown && e.RequestID != "" && !canRetry:
		e.RequestID = "" // or AsFailure would advise --request-id
		e.Next = "Check whether the change was made, and run the command again if it was not."
	}
}
