package fsm_test

import (
	"bytes"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// drawPool usually changes one field of an existing pool.
func (m *modelRun) drawPool(t *rapid.T) op {
	name := m.drawPoolName(t)
	old := m.n.pool(name)
	if old == nil || OneIn(t, 15, "create again") {
		all := []*fsmpb.PoolProduct{{Name: "f", Cap: 1, MaxCheckoutDays: 3}, {Name: "g", Cap: 1}, {Name: "m", Cap: 1}, {Name: "t", Cap: 1}}
		if name == "p3" {
			all = all[:1]
		}
		return op{body: PoolBody(SeatPool(name, 2, all...), !OneIn(t, 10, "change what is not there"))}
	}
	p := store.Clone(old.Pool)
	m.changePool(t, p)
	o := poolOp(p)
	if OneIn(t, 3, "if the pool is as it was") {
		o.body.GetPutPool().Expected = old.revision - min(old.revision, rapid.SampledFrom([]uint64{0, 0, 0, 1}).Draw(t, "behind"))
	}
	return o
}

// poolOp changes a pool to a definition that may be malformed.
func poolOp(p *fsmpb.Pool) op {
	o, reserved := op{body: PoolBody(p, false)}, uint64(0)
	for _, x := range p.Products {
		count := pools.ReservedSeats(x, "")
		reserved += count
		o.malformed = o.malformed || x.Cap != 0 && count > x.Cap
	}
	o.malformed = o.malformed || reserved > p.Size || p.TtlDefault > p.TtlMax
	return o
}

func (m *modelRun) changePool(t *rapid.T, p *fsmpb.Pool) {
	switch Pick(t, "change", "setting", "size", "setting", "contract", "setting", "products", "setting", "ttl",
		"setting", "end") {
	case "size":
		p.Size = Pick[uint64](t, "size", 1, 2, 2, 3, 4)
	case "end":
		p.ValidUntilMs = m.now.Add(Pick(t, "valid for", 10*time.Second, -time.Hour, time.Minute)).UnixMilli()
	case "ttl":
		p.TtlMax, p.TtlDefault = Pick[uint32](t, "ttl max", 20, 600), Pick[uint32](t, "ttl default", 10, 20, 30)
	case "contract":
		p.Contract = map[string]string{"c0": "c1", "c1": "c0"}[p.Contract]
	case "products":
		m.changeProducts(t, p)
	default:
		WorldOf(t, m.now).Change(p, naiveSettings)
	}
}

func (m *modelRun) changeProducts(t *rapid.T, p *fsmpb.Pool) {
	name := rapid.SampledFrom([]string{"f", "g", "m", "t"}).Draw(t, "product to add or drop")
	at, found := slices.BinarySearchFunc(p.Products, name, func(x *fsmpb.PoolProduct, name string) int {
		return bytes.Compare([]byte(x.Name), []byte(name))
	})
	switch {
	case !found:
		p.Products = slices.Insert(p.Products, at, &fsmpb.PoolProduct{Name: name, Cap: 1, MaxCheckoutDays: 3})
	case len(p.Products) > 1:
		p.Products = slices.Delete(p.Products, at, at+1)
	}
}

// drawContract usually changes one field of an existing contract.
func (m *modelRun) drawContract(t *rapid.T) op {
	doc := *m.n.contract(rapid.SampledFrom([]string{"c0", "c0", "c1"}).Draw(t, "contract")).doc
	doc.Revision = uint64(int64(doc.Revision) + rapid.SampledFrom([]int64{1, 1, 1, 1, 1, 1, 0, -1}).Draw(t, "revision"))
	doc.Revision = max(doc.Revision, 1)
	products := map[string]signed.Product{}
	for name, x := range doc.Products {
		products[name] = x
	}
	doc.Products = products
	const hour = time.Hour
	switch name := rapid.SampledFrom([]string{"f", "g", "m", "t"}).Draw(t,
		"line"); rapid.SampledFrom([]int{0, 6, 5, 1, 5, 3, 4, 7, 8}).Draw(t, "revise") {
	case 0, 1:
		doc.Products[name] = signed.Product{
			Model: seatModels[name], Quantity: rapid.SampledFrom([]uint64{2, 4, 1, 3, 0, 6}).Draw(t, "quantity"),
			Overdraft: doc.Products[name].Overdraft,
		}
	case 3:
		doc.Products[name] = signed.Product{
			Model: seatModels[name], Quantity: doc.Products[name].Quantity,
			Overdraft: rapid.Uint64Range(0, 2).Draw(t, "overdraft"),
		}
	case 4:
		delete(doc.Products, name)
		if len(doc.Products) == 0 {
			doc.Products["g"] = signed.Product{Model: signed.Floating, Quantity: 1}
		}
	case 8:
		start := m.now.Add(rapid.SampledFrom([]time.Duration{-hour, 10 * time.Second, 30 * time.Second, 20 * hour}).Draw(t, "line start"))
		if _, granted := doc.Products[name]; granted {
			doc.Extra = []signed.Extra{
				{
					Product: name, Quantity: 2, Start: start,
					Expiry: start.Add(rapid.SampledFrom([]time.Duration{20 * time.Second, 2 * hour}).Draw(t,
						"line time")),
				},
			}
		}
	case 5:
		doc.Start = m.now.Add(rapid.SampledFrom([]time.Duration{20 * time.Second, -48 * hour}).Draw(t, "start"))
		doc.Expiry = doc.Start.Add(5000 * hour)
	default:
		doc.Expiry = m.now.Add(rapid.SampledFrom([]time.Duration{
			15 * time.Second, -hour, 5000 * hour, 2 * hour, 30 * hour, 5000 * hour,
		}).Draw(t, "expiry"))
		doc.GraceDays = rapid.SampledFrom([]uint32{0, 0, 1}).Draw(t, "grace")
		doc.Start = Epoch.Add(-48 * hour)
	}
	if !doc.Start.Before(doc.Expiry) {
		doc.Start = doc.Expiry.Add(-hour)
	}
	doc.Extra = slices.DeleteFunc(slices.Clone(doc.Extra), func(x signed.Extra) bool { return doc.Products[x.Product].Model == "" })
	drawTerms(t, &doc, Pick(t, "other terms for", nil, nil, []string{"f"}, []string{"g"})...)
	return op{doc: &doc, bad: OneIn(t, 12, "bad signature")}
}
