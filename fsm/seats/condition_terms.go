package seats

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// This file checks whether the terms of a pool and its contract allow a checkout (Request.Ask), however many seats are
// free. Each check returns a denial, or nil. condition.go runs them in order.

// resolvePool checks that the pool exists, and sets r.pool and r.contract.
func (r *Request) resolvePool() (refusal *fsmpb.Refusal) {
	r.pool, refusal = r.Tables.findPool(r.Ask.Pool)
	if refusal == nil {
		r.contract = r.Tables.leadContract(r.pool, r.Ask)
	}
	return refusal
}

func (r *Request) checkContract() *fsmpb.Refusal {
	c := r.contract
	if c.HasEnded(r.Tables.Now) {
		return c.EndedRefusal()
	}
	if r.Tables.Now.Wall().Before(c.Doc.Start) {
		return refusals.New(refusals.ContractPending, "contract", c.Key(), "start", c.Doc.Start.Format(time.RFC3339))
	}
	return r.Tables.CustomerRefusal(r.pool.Contract)
}

func (r *Request) checkPoolExpiry() *fsmpb.Refusal {
	if until := r.pool.ValidUntilMs; until != 0 && (r.pool.Ended || r.Tables.Now.WallMs >= until) {
		end := time.UnixMilli(until).UTC().Format(time.RFC3339)
		return refusals.New(refusals.PoolEnded, "pool", r.pool.Name, "end", end)
	}
	return nil
}

func (r *Request) checkActive() *fsmpb.Refusal {
	if !r.pool.Active {
		return refusals.New(refusals.PoolInactive, "pool", r.pool.Name)
	}
	return nil
}

// resolveProduct checks that the pool and the contract have the product, and sets r.product, r.model and r.reservation.
func (r *Request) resolveProduct() *fsmpb.Refusal {
	r.product = r.pool.Product(r.Ask.Product)
	if r.product == nil {
		return refusals.New(refusals.ProductNotInPool, "pool", r.pool.Name, "product", r.Ask.Product)
	}
	line, ok := r.contract.Doc.Products[r.Ask.Product]
	if !ok {
		return refusals.New(refusals.ProductNotGranted, "contract", r.contract.Key(), "product", r.Ask.Product)
	}
	r.model = line.Model
	r.reservation = r.Tables.ReservationFor(r.pool, r.product, r.Ask)
	return nil
}

// checkRelease refuses a program that was released after the contract's updates ended (rule C7). A
// program without a release date passes.
func (r *Request) checkRelease() *fsmpb.Refusal {
	until, limited := r.contract.Doc.Updates[r.Ask.Product]
	if !limited || r.Ask.ReleasedMs < until.UnixMilli() {
		return nil
	}
	return refusals.New(refusals.ReleaseNotCovered, "contract", r.contract.Key(), "product", r.Ask.Product,
		"released", time.UnixMilli(r.Ask.ReleasedMs).UTC().Format(time.RFC3339), "until", until.Format(time.RFC3339))
}

// checkModel checks that the request suits the product's license model (rules T1, K4). A floating seat takes no
// project. The other models grant one token for a named project, which can't be borrowed.
func (r *Request) checkModel() *fsmpb.Refusal {
	var code refusals.Code
	switch isProjectToken := r.model != signed.Floating; {
	case isProjectToken && r.Ask.Project == "":
		code = refusals.ProjectRequired
	case !isProjectToken && r.Ask.Project != "":
		code = refusals.ProjectNotAllowed
	case isProjectToken && (r.Ask.Count > 1 || r.Ask.BorrowDays > 0):
		code = refusals.TokenIsOne
	default:
		return nil
	}
	return refusals.New(code, "product", r.product.Name, "model", string(r.model))
}

func (r *Request) checkTTL() *fsmpb.Refusal { return r.pool.ttlRefusal(r.Ask.Ttl) }

// ttlRefusal refuses a lease time that a pool doesn't allow. 0 leaves the choice to the pool.
func (p *Pool) ttlRefusal(ttl uint32) *fsmpb.Refusal {
	if ttl != 0 && (ttl < p.TtlMin || ttl > p.TtlMax) {
		return refusals.New(refusals.TTLOutOfBounds, "pool", p.Name,
			"ttl", uint64(ttl), "min", uint64(p.TtlMin), "max", uint64(p.TtlMax))
	}
	return nil
}

// checkBorrow checks the length of a borrow (rules C8, P4).
func (r *Request) checkBorrow() *fsmpb.Refusal {
	days, maximum := r.Ask.BorrowDays, r.product.MaxCheckoutDays
	if days == 0 {
		return nil
	}
	if refusal := r.contract.BorrowRefusal(r.Ask); refusal != nil {
		return refusal
	}
	if days <= maximum {
		return r.checkBorrower()
	}
	// The borrow is denied. The rest only chooses the reason.
	if monitoring := r.pool.Monitoring; monitoring != nil { // the seats belong to another license server
		return refusals.New(refusals.BorrowNotAllowed,
			"pool", r.pool.Name, "product", r.product.Name, "server", monitoring.Server)
	}
	code := refusals.BorrowTooLong
	if maximum == 0 {
		code = refusals.BorrowNotAllowed
	}
	return refusals.New(code, "pool", r.pool.Name, "product", r.product.Name,
		"days", uint64(days), "max", uint64(maximum))
}

// projectOpenCodes has the denial for a project that is already open with another product, by that product's model.
var projectOpenCodes = map[signed.Model]refusals.Code{
	signed.Mono: refusals.ProjectOpenAsMono,
	signed.Team: refusals.ProjectOpenAsTeam,
}

// projectModel returns the model of a project's token. It assumes Team if a contract revision has dropped
// the product.
func (t *Tables) projectModel(p *Pool, product string) signed.Model {
	if t.definingContract(p, product).Doc.Products[product].Model == signed.Mono {
		return signed.Mono
	}
	return signed.Team
}
