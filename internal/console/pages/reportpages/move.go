package reportpages

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// moveFormat encodes a move in a URL: the seats, the source pool and its revision, and the target pool and
// its revision. A dash means no pool, because it is not a valid name.
const moveFormat = "%d %s %d %s %d"

// moveURL encodes the recommended moves with the revisions of their pools, so that the form applies exactly what the
// user has read, or nothing (rule E4).
func (p *productInfo) moveURL() string {
	revision := func(name string) uint64 {
		if pool := p.findPool(name); pool != nil {
			return pool.Revision
		}
		return 0
	}
	query := url.Values{}
	for _, transfer := range p.recommendation.Moves {
		query.Add("move", fmt.Sprintf(moveFormat, transfer.Seats, cmp.Or(transfer.From, "-"),
			revision(transfer.From), transfer.To, revision(transfer.To)))
	}
	if p.nameIsAmbiguous {
		query.Set("vendor", p.vendor)
	}
	return ui.Path("products", p.recommendation.Product, "move") + "?" + query.Encode()
}

// MoveSeatsForm moves seats between pools, as a recommendation proposed.
func MoveSeatsForm(req *web.Request) (*ui.Form, error) {
	product := &productInfo{
		name:            req.HTTP.PathValue("product"),
		vendor:          req.Query.Get("vendor"),
		nameIsAmbiguous: req.Query.Has("vendor"),
	}
	moves := []apiv1.SeatMove{}
	for _, text := range req.Query["move"] {
		var move apiv1.SeatMove
		_, err := fmt.Sscanf(text, moveFormat, &move.Seats, &move.From, &move.FromRevision, &move.To, &move.ToRevision)
		if err != nil {
			return nil, ui.ErrNoPage
		}
		move.From = strings.TrimPrefix(move.From, "-")
		moves = append(moves, move)
	}
	if len(moves) == 0 {
		_, err := req.Redirect(product.pageURL())
		return nil, err
	}

	form := &ui.Form{
		Title:        "Move " + product.name + " between pools?",
		Lead:         "All these pools are changed in one step, and nobody loses a seat that is in use.",
		Button:       "Move the seats",
		Back:         product.pageURL(),
		DryRunOnOpen: true,
	}
	sendMoves := func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.MoveSeats(ctx, product.name, moves...)
		switch {
		case client.CodeOf(err) == apiv1.CodePoolChanged:
			return nil, ui.Errorf(http.StatusPreconditionFailed, "Somebody has changed pool %s since the "+
				"recommendation was made, so nothing was moved. Open the page of %s again for a new recommendation.",
				ui.AsAPIError(err).Facts["pool"], product.name)
		case err != nil:
			return nil, err
		}
		return append(describeNewSizes(product.name, moves, resp.Value.Pools),
			ui.DropCommandAdvice(resp.Value.Warnings)...), nil
	}
	// DryRun also runs before each Apply, so it sends the form's request ID: a second click then gets the first click's
	// response, instead of an error that the pools have changed.
	form.DryRun = func(ctx context.Context) ([]string, error) {
		requestID := cmp.Or(req.HTTP.PostForm.Get(ui.RequestIDField), form.ID)
		return sendMoves(client.WithRequestID(ctx, requestID))
	}

	form.Apply = func(ctx context.Context) (string, error) {
		_, err := sendMoves(ctx)
		return "The seats were moved. Waiting requests get the new seats first.", err
	}
	return form, nil
}

// describeNewSizes compares each pool's seats before and after the moves. pools already have their new sizes.
func describeNewSizes(product string, moves []apiv1.SeatMove, pools []apiv1.Pool) (lines []string) {
	for _, pool := range pools {
		_, after := noun.ProductUsage(pool, product)
		before := after
		for _, move := range moves {
			if move.From == pool.Definition.Name {
				before += move.Seats
			}
			if move.To == pool.Definition.Name {
				before -= move.Seats
			}
		}
		lines = append(lines, fmt.Sprintf("Pool %s will have %s of %s instead of %d.",
			pool.Definition.Name, humanize.Plural(after, noun.UnitName(pool)), product, before))
	}
	if slices.ContainsFunc(moves, func(m apiv1.SeatMove) bool { return m.From == "" }) {
		lines = append(lines, "This uses seats of the contract that aren't allocated to any pool.")
	}
	return lines
}
