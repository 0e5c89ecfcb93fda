package fsm_test

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// instancesPerContract is the number of instances in each contract of a benchmark state.
const instancesPerContract = 1000

// sizes lists the numbers of instances in the benchmark states.
var sizes = []struct {
	name string
	n    int
}{{"1k", 1_000}, {"100k", 100_000}, {"1M", 1_000_000}}

var benchViews = map[int]*fsm.View{}

// benchView returns a cached state with n instances. It writes the rows straight into the tables,
// because only the later commands are measured.
func benchView(b *testing.B, n int) *fsm.View {
	b.Helper()
	if v := benchViews[n]; v != nil {
		return v
	}
	r := &Replica{T: b, State: fsm.New(), Now: Epoch}
	r.Must(InitialiseBody())
	s := r.State
	for c := range (n + instancesPerContract - 1) / instancesPerContract {
		document := MustSign(b, NewContract(benchContract(c), 1, map[string]uint64{"primary": 1_000_000_000}),
			VendorKey)
		contract, err := s.VerifyContract(document, "")
		if err != nil {
			b.Fatal(err)
		}
		s.SetRow(&s.ContractTable, contract.Doc.ID, contract)
		contracts.NewState(s.ContractTables(), &s.Current).IndexContract(store.Add, contract)
	}
	for i := range n {
		x := &accounts.Instance{
			Serial: uint64(i + 1), Contract: benchContract(i / instancesPerContract), Name: fmt.Sprint("n", i),
			Allocation: base.Quantities{{Name: "primary", N: 15}}, KeyRevisionOffset: 1, CreatedMs: Epoch.UnixMilli(),
			KeepsOwnAccounts: true, Active: base.Quantities{{Name: "primary", N: 12}},
		}
		s.SetRow(&s.InstanceTable, x.Serial, x)
		accounts.NewState(s.AccountTables(), &s.Current).IndexInstance(x)
	}
	s.Counters.LastSerial = uint64(n)
	benchViews[n] = s.View()
	return benchViews[n]
}

func benchContract(n int) string { return fmt.Sprintf("contract-%05d", n) }

// benchAccounts returns a state whose instance 1 has n accounts. 1,000 of them wait for a seat.
func benchAccounts(b *testing.B, n int) *fsm.State {
	b.Helper()
	r := &Replica{T: b, State: fsm.New(), Now: Epoch}
	r.Must(InitialiseBody())
	r.Must(ContractBody(MustSign(b, NewContract("bench", 1, map[string]uint64{"primary": 1_000_000_000}), VendorKey)))
	r.Must(InstanceBody("bench", "intranet", Primary(uint64(2*n))))
	i := r.State.InstanceTable.Row(1)
	for k := range n {
		why := accounts.NotBlocked
		if k < 1000 {
			why = accounts.BlockedByLimit
		}
		r.Accounts().NewAccount(i, fmt.Sprint("u", k), "primary", why)
	}
	return r.State
}

// BenchmarkAccounts applies account commands to instances of several sizes. Its sync lists 1,000
// users: some waiting, some active and some new.
func BenchmarkAccounts(b *testing.B) {
	for _, size := range sizes {
		v := benchAccounts(b, size.n).View()
		for _, step := range []struct {
			kind string
			body func(i int) *fsmpb.Body
		}{
			{"create", func(i int) *fsmpb.Body { return AccountBody(1, fmt.Sprint("new", i), "primary") }},
			{"block", func(i int) *fsmpb.Body { return BlockBody(1, fmt.Sprint("u", i*7919%size.n)) }},
			{"sync", func(i int) *fsmpb.Body {
				return SyncBody(1, append(ManyListed("primary", "u", 500),
					ManyListed("primary", fmt.Sprint("s", i, "-"), 500)...))
			}},
		} {
			b.Run(step.kind+"/"+size.name, func(b *testing.B) {
				s := v.Fork()
				b.ReportAllocs()
				for i := 0; b.Loop(); i++ {
					b.StopTimer()
					body := step.body(i)
					command := MustCommand(b, fmt.Sprint("b", i), body)
					b.StartTimer()
					s.LastIndex++
					s.Step(command, body)
				}
			})
		}
	}
}

// BenchmarkLargestSync measures one sync of MaxInline users.
func BenchmarkLargestSync(b *testing.B) {
	r := ClaroReplica(b)
	r.FillAccounts(accounts.MaxInline)
	r.Must(ResizeBody(1, Primary(2*accounts.MaxInline)))
	for _, c := range []struct {
		name string
		list []*fsmpb.ListedAccount
	}{
		{"unchanged", ManyListed("primary", "u", accounts.MaxInline)},
		{"new", ManyListed("primary", "n", accounts.MaxInline)},
	} {
		b.Run(c.name, func(b *testing.B) {
			body := SyncBody(1, c.list)
			command := MustCommand(b, "b", body)
			for b.Loop() {
				b.StopTimer()
				s := r.State.View().Fork()
				b.StartTimer()
				s.Step(command, body)
			}
		})
	}
}

// benchSteps builds one command of each kind. i is the iteration, and n the number of instances.
var benchSteps = []struct {
	kind string
	body func(b *testing.B, i, n int) *fsmpb.Body
}{
	{"initialise", func(*testing.B, int, int) *fsmpb.Body { return InitialiseBody() }},
	{"expire", func(*testing.B, int, int) *fsmpb.Body { return ExpireBody() }},
	{"settings", func(*testing.B, int, int) *fsmpb.Body { return settingsBody(3600, 250_000) }},
	{"contract", func(b *testing.B, i, _ int) *fsmpb.Body { return ContractBody(benchDocument(b, i)) }},
	{"create", func(_ *testing.B, i, n int) *fsmpb.Body {
		return InstanceBody(benchContract(i%(n/instancesPerContract)), fmt.Sprint("new", i), Primary(1))
	}},
	{"resize", func(_ *testing.B, i, n int) *fsmpb.Body {
		return ResizeBody(uint64(i*7919%n+1), Primary(uint64(20+i/n)))
	}},
	{"remove", func(_ *testing.B, i, n int) *fsmpb.Body { return RemoveInstanceBody(uint64(i%n + 1)) }},
	{"activate", func(b *testing.B, i, _ int) *fsmpb.Body {
		return ActivateBody(benchKey(b), true, Primary(uint64(i%12)))
	}},
}

var benchDocuments = sync.OnceValue(func() []string {
	list := make([]string, 500)
	for i := range list {
		list[i], _ = NewContract("bench", uint64(i+1), map[string]uint64{"primary": 30}).Sign(VendorKey)
	}
	return list
})

func benchDocument(b *testing.B, i int) string {
	b.Helper()
	return benchDocuments()[i%500]
}

var benchKeys string

// benchKey returns the current license key of the first instance. All activations use it.
func benchKey(b *testing.B) string {
	if benchKeys == "" {
		benchKeys = CurrentLicenseKey(b, benchView(b, sizes[0].n), 1)
	}
	return benchKeys
}

// BenchmarkStep applies one command of each kind to states of several sizes. It includes writing
// the audit row, but not decoding the entry.
func BenchmarkStep(b *testing.B) {
	for _, size := range sizes {
		for _, step := range benchSteps {
			b.Run(step.kind+"/"+size.name, func(b *testing.B) {
				s := benchView(b, size.n).Fork()
				s.Now.WallMs++
				commands := make([]*fsmpb.Command, b.N)
				bodies := make([]*fsmpb.Body, b.N)
				for i := range b.N {
					bodies[i] = step.body(b, i, size.n)
					commands[i] = MustCommand(b, fmt.Sprint("b", i), bodies[i])
				}
				b.ReportAllocs()
				b.ResetTimer()
				for i := range b.N {
					if step.kind == "remove" && i > 0 && i%size.n == 0 {
						// All instances are gone, so start with a fresh state.
						b.StopTimer()
						s = benchView(b, size.n).Fork()
						b.StartTimer()
					}
					s.LastIndex++
					s.Step(commands[i], bodies[i])
				}
			})
		}
	}
}

func renewEntries(b *testing.B, entries, commands, n int) [][]byte {
	list := make([][]byte, entries)
	for e := range list {
		batch := make([]*fsmpb.Command, commands)
		for c := range batch {
			i := e*commands + c
			batch[c] = MustCommand(b, fmt.Sprint("r", i), renewBody(i*7919%n))
		}
		list[e] = MustEntry(b, 1, Epoch.Add(time.Second), batch...)
	}
	return list
}

func applyBench(b *testing.B, s *fsm.State, data []byte) {
	if _, err := s.Apply(s.LastIndex+1, 1, data); err != nil {
		b.Fatal(err)
	}
}

// BenchmarkView publishes a view after each change, as a replica does. It includes the
// copy-on-write cost of the next change.
func BenchmarkView(b *testing.B) {
	for _, size := range sizes {
		b.Run(size.name, func(b *testing.B) {
			s := benchView(b, size.n).Fork()
			b.ReportAllocs()
			for b.Loop() {
				_ = s.View()
			}
		})
	}
}

// BenchmarkSnapshot writes a snapshot with a million live leases.
func BenchmarkSnapshot(b *testing.B) {
	b.Run("1M-leases", func(b *testing.B) {
		v := seatView(b, 1_000_000)
		var size countingWriter
		b.ReportAllocs()
		for b.Loop() {
			size = 0
			if err := v.Snapshot(&size); err != nil {
				b.Fatal(err)
			}
		}
		b.SetBytes(int64(size))
		b.ReportMetric(float64(size)/(1<<20), "MiB")
		b.ReportMetric(b.Elapsed().Seconds()/float64(b.N), "s")
	})
}

type countingWriter int64

func (w *countingWriter) Write(p []byte) (int, error) {
	*w += countingWriter(len(p))
	return len(p), nil
}

// BenchmarkRestore reads a snapshot with a million live leases.
func BenchmarkRestore(b *testing.B) {
	b.Run("1M-leases", func(b *testing.B) {
		snapshot := SnapshotBytes(b, seatView(b, 1_000_000))
		b.SetBytes(int64(len(snapshot)))
		b.ReportAllocs()
		for b.Loop() {
			if _, err := fsm.Restore(bytes.NewReader(snapshot)); err != nil {
				b.Fatal(err)
			}
		}
		b.ReportMetric(b.Elapsed().Seconds()/float64(b.N), "s")
	})
}

// BenchmarkMiscounted checks the counts of a state with a million live leases.
func BenchmarkMiscounted(b *testing.B) {
	b.Run("1M-leases", func(b *testing.B) {
		v := seatView(b, 1_000_000)
		b.ReportAllocs()
		for b.Loop() {
			if wrong, err := v.Miscounted(nil); len(wrong) > 0 || err != nil {
				b.Fatalf("Miscounted = %v, %v, want no differences", wrong, err)
			}
		}
		b.ReportMetric(b.Elapsed().Seconds()/float64(b.N), "s")
	})
}

// BenchmarkSnapshotStall measures the longest time to apply an entry of 8 renewals, with and
// without a concurrent snapshot of a million leases.
func BenchmarkSnapshotStall(b *testing.B) {
	const n = 1_000_000
	for _, c := range []struct {
		name     string
		snapshot bool
	}{{"1M-leases/without", false}, {"1M-leases/with", true}} {
		b.Run(c.name, func(b *testing.B) {
			v := seatView(b, n)
			entries := renewEntries(b, 20_000, 8, n)
			var pauses []time.Duration
			for range b.N {
				pauses = append(pauses, writeDuring(b, v.Fork(), entries, c.snapshot)...)
			}
			slices.Sort(pauses)
			ms := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
			b.ReportMetric(ms(pauses[len(pauses)-1]), "longest-ms")
			b.ReportMetric(ms(pauses[len(pauses)*99/100]), "p99-ms")
			b.ReportMetric(float64(len(pauses))/float64(b.N), "entries")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// writeDuring applies entries until the snapshot is finished, and returns how long each took.
// Without a snapshot, it applies half of them.
func writeDuring(b *testing.B, s *fsm.State, entries [][]byte, snapshot bool) (pauses []time.Duration) {
	written := make(chan error, 1)
	if snapshot {
		v := s.View()
		go func() { written <- v.Snapshot(io.Discard) }()
	}
	for _, data := range entries {
		start := time.Now()
		applyBench(b, s, data)
		_ = s.View()
		pauses = append(pauses, time.Since(start))
		select {
		case err := <-written:
			if err != nil {
				b.Fatal(err)
			}
			return pauses
		default:
			if !snapshot && len(pauses) == len(entries)/2 {
				return pauses
			}
		}
	}
	if snapshot {
		b.Fatalf("the snapshot was not written within %d entries", len(pauses))
	}
	return pauses
}
