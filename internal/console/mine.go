package console

import (
	"context"
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
)

var errNoPerson = refuse(http.StatusForbidden,
	"Your token isn't tied to a person, so there are no personal seats to show.")

func minePage(v *visit) (*page, error) {
	if v.who.Person == "" {
		return nil, errNoPerson
	}
	return v.portray(v.who.Person)
}

func freePage(v *visit) (*page, error) {
	if v.who.Person == "" {
		return nil, errNoPerson
	}
	p := &page{Title: "Available seats", Lead: "To check out a seat, start the program.", Live: true}
	s := p.table("Programs that you may use",
		"You don't have access to any pool.", "Program", "Pool", "For you", "In use", "Requests waiting")
	list(v, s, "after", pageRows, func(after string, limit int) (string, error) {
		a, err := v.api.MyPools(v.ctx, after, limit, local)
		if err != nil {
			return "", err
		}
		for _, pool := range a.Value.Pools {
			for _, x := range pool.Products {
				availability := badged("No seat free", "warn")
				if x.Free {
					availability = badged("Seat free", "ok")
				}
				s.add(cell{Text: x.Name, To: v.productLink(x.Name).To}, pool.Name,
					availability, x.Used, x.Waiting)
			}
		}
		return a.Value.Next, nil
	})
	return p, nil
}

func giveBack(v *visit) (*form, error) {
	a, err := v.api.MySeats(v.ctx, local)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(a.Value.Leases, func(x apiv1.Lease) bool { return x.ID == v.id() })
	if i < 0 {
		return nil, refuse(http.StatusNotFound, "You don't hold this seat. It may already have been released.")
	}
	x := a.Value.Leases[i]
	return &form{
		Title: "Release your seat of " + x.Product + "?", Verb: "Release", Back: "/mine", atOnce: true,
		try: func(dry context.Context) ([]string, error) {
			_, err := v.api.ReturnMine(dry, x.ID)
			return []string{
				x.Product + " on " + x.Client + " will lose its seat. " +
					"The program may close, and unsaved work may be lost.",
			}, err
		},
		do: func(ctx context.Context) (string, error) {
			a, err := v.api.ReturnMine(ctx, x.ID)
			if err == nil && a.Value.WaitsFor != "" {
				return "You have given up the seat. It " + v.endsWhenBack(a.Value) + ".", nil
			}
			return "You have released the seat.", err
		},
	}, nil
}

func stopWaiting(v *visit) (*form, error) {
	return &form{
		Title: "Stop waiting?", Lead: "You will lose your place in the queue.", Verb: "Stop waiting", Back: "/mine",
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.LeaveMine(ctx, v.id())
			return "You have left the queue.", err
		},
	}, nil
}
