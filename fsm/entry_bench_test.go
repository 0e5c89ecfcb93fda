package fsm_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// hotKinds lists the most common commands. For each kind, commands 0, 1, 2 and so on can be applied
// in order to a fork of hotView.
var hotKinds = []struct {
	kind string
	body func(i int) *fsmpb.Body
}{
	{"create", func(i int) *fsmpb.Body { return InstanceBody("acme", fmt.Sprint("i", i), Primary(1)) }},
	{"checkout", func(i int) *fsmpb.Body {
		return CheckoutBody(&fsmpb.Checkout{
			Pool: "pool", Product: "a", User: newUser(i), Client: "host", Holder: benchHolder(hotLeases + i),
		})
	}},
	{"renew", func(i int) *fsmpb.Body { return renewBody(i % hotLeases) }},
	{"check-in", func(i int) *fsmpb.Body {
		return &fsmpb.Body{
			Kind: &fsmpb.Body_CheckIn{
				CheckIn: &fsmpb.CheckIn{Lease: uint64(i%hotLeases + 1), Holder: benchHolder(i % hotLeases)},
			},
		}
	}},
}

// hotLeases is the number of leases in hotView. Lease i+1 has holder i.
const hotLeases = 20_000

var hotViews []*fsm.View

// hotView returns a cached state with a contract, a pool and hotLeases leases.
func hotView(t TB) *fsm.View {
	if hotViews != nil {
		return hotViews[0]
	}
	r := &Replica{T: t, State: fsm.New(), Now: Epoch}
	r.Must(InitialiseBody())
	c := NewContract("acme", 1, map[string]uint64{"primary": signed.MaxQuantity})
	c.Products = map[string]signed.Product{"a": {Model: signed.Floating, Quantity: signed.MaxQuantity}}
	r.Must(ContractBody(MustSign(t, c, VendorKey)))
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "pool", Contract: "acme", Size: signed.MaxQuantity, TtlMax: 30 * 24 * 3600, Products: []*fsmpb.PoolProduct{{Name: "a"}},
	}, true))
	r.Must(ActivatePoolBody("pool", true))
	for i := range hotLeases {
		r.Must(CheckoutBody(&fsmpb.Checkout{
			Pool: "pool", Product: "a", User: newUser(i), Client: "host", Ttl: 24 * 3600, Holder: benchHolder(i),
		}))
	}
	hotViews = []*fsm.View{r.State.View()}
	return hotViews[0]
}

// hotEntry returns entry number e, which holds n commands of one kind.
func hotEntry(t TB, body func(i int) *fsmpb.Body, e, n int) []byte {
	batch := make([]*fsmpb.Command, n)
	for c := range batch {
		i := e*n + c
		batch[c] = MustCommand(t, fmt.Sprintf("01KBENCH%018d", i), body(i))
	}
	return MustEntry(t, 1, Epoch.Add(time.Second), batch...)
}

// BenchmarkApply applies entries of 256 commands and publishes a view after each, as a replica
// does. One operation is one command.
func BenchmarkApply(b *testing.B) {
	for _, hot := range hotKinds {
		b.Run(hot.kind, func(b *testing.B) {
			const n = 256
			v := hotView(b)
			entries := make([][]byte, (b.N+n-1)/n)
			for e := range entries {
				entries[e] = hotEntry(b, hot.body, e, n)
			}
			s := v.Fork()
			runtime.GC()
			b.ReportAllocs()
			b.ResetTimer()
			for _, data := range entries {
				outcomes, err := s.Apply(s.LastIndex+1, 1, data)
				if err != nil || outcomes[0].Refusal != nil {
					b.Fatalf("got %v, %v, want success", outcomes, err)
				}
				_ = s.View()
			}
		})
	}
}
