package console

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/connection"
)

// firstSeatNews is how long the overview announces the first seat, if the seat is held that long.
const firstSeatNews = 5 * time.Minute

// guided reports whether a form was opened from the steps to a first seat, to which it leads back.
func (v *visit) guided() bool { return v.query.Has("guide") }

// firstSeat adds the steps towards the first seat to the overview of a cluster without contracts. Leases
// are numbered from 1, and the API distinguishes an ended lease from one that never existed, so a cluster
// in use needs only one look-up. It reports whether the page now lists the steps.
func (v *visit) firstSeat(p *page) (guides bool) {
	if v.cutOff || !v.may(roles.MayRead) {
		return false
	}
	first, err := v.api.Lease(v.ctx, 1, local)
	held := err == nil && !first.Value.Outside && v.now.Sub(first.Value.Since) < firstSeatNews
	if !held && client.CodeOf(err) != apiv1.CodeLeaseNotFound {
		return false
	}
	if a, err := v.api.Contracts(v.ctx, client.ContractPage{Limit: 1}, local); err != nil || len(a.Value.Contracts) > 0 {
		return false
	}
	if !held {
		return v.firstSteps(p)
	}
	x := first.Value
	p.Verdict = &verdict{
		Level: "ok", Title: "Your first seat is in use.",
		Text:    fmt.Sprintf("%s checked it out on %s. The seat is released when the job ends.", x.User, x.Client),
		Actions: []link{{Text: "View the pool", To: address("pools", x.Pool)}},
	}
	return false
}

// firstSteps lists the steps, unless the cluster only has pools of another kind.
func (v *visit) firstSteps(p *page) (listed bool) {
	a, err := v.api.Pools(v.ctx, client.PoolPage{Limit: fewPools}, local)
	if err != nil {
		return false
	}
	pool := cell{Text: "For test rigs, or anything else that jobs share."}
	file := cell{Text: "The file gives a machine the cluster's address and an access token."}
	job := cell{Text: "One command checks out a seat, runs a program and releases the seat."}
	create := v.offer(roles.MayManagePools,
		link{Text: "Create a resource pool", To: "/new/own-pool?guide=1", Main: true})
	var connect []link
	if i := slices.IndexFunc(a.Value.Pools, lendsOwnSeats); i >= 0 {
		d := a.Value.Pools[i].Definition
		pool = cell{Text: "Done: ", Parts: []link{{Text: "pool " + d.Name, To: address("pools", d.Name)}}}
		create = nil
		get := link{Text: "Get the connection file", To: "/new/token" + asking("guide", "1", "pool", d.Name), Main: true}
		if v.hasClient(d.Name) {
			file.Text = "Done. On a Linux or macOS machine with licet installed, " +
				"open a terminal in the directory that contains the file."
			get.Text = "Get another file"
			get.Main = false
			command := fmt.Sprintf("%s=%s licet run %s %s -- sleep 60",
				connection.Variable, connection.DefaultName, d.Name, sorted(d.Products)[0])
			job = cell{Parts: []link{{Text: command, Command: true}}}
		}
		connect = v.offer(roles.MayMakeTokens, get)
	} else if len(a.Value.Pools) > 0 {
		return false
	}
	var guide page
	s := guide.table("With a shared resource", "", "Step", "How", "")
	s.Ordered = true
	s.add("1. Create a pool", pool, create)
	s.add("2. Get the connection file", file, connect)
	s.add("3. Run a job", job, []link(nil))
	s.add("4. See the seat in use", "This page shows the seat as soon as the job checks it out.", []link(nil))
	guide.table("Or with a vendor's licenses",
		"No contract is loaded yet. Start with the file that your vendor sent.").Actions = v.loadLink()
	p.Level = ""
	p.Title = "Check out your first seat"
	p.Lead = "It takes four steps, and you don't need a vendor or a contract."
	p.Sections = slices.Concat(guide.Sections, p.Sections)
	return true
}

func lendsOwnSeats(x apiv1.Pool) bool {
	return x.Watch == nil && x.State == apiv1.PoolStateActive && len(x.Definition.Products) > 0
}

// hasClient reports whether there is a token with which anybody's job can use a pool.
func (v *visit) hasClient(pool string) bool {
	a, err := v.api.Tokens(v.ctx, client.NumberPage{Limit: mostListed}, local)
	return err == nil && slices.ContainsFunc(a.Value.Tokens, func(x apiv1.Token) bool {
		coversPool := func(entry string) bool { return entry == pool || entry == "*" || entry == "own:*" }
		return x.Role == "client" && x.User == "" && slices.ContainsFunc(x.Pools, coversPool)
	})
}
