package raftstore

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// BenchmarkAppend measures the longest wait of a log append during a snapshot or a compaction. It
// compares this package with the defaults of Raft and bbolt.
func BenchmarkAppend(b *testing.B) {
	const compacted = 8192
	for _, c := range []struct {
		name   string
		beside func(b *testing.B, s Store)
	}{
		{"alone", func(b *testing.B, _ Store) { <-time.After(time.Second) }},
		{"snapshot-synced-at-its-end", func(b *testing.B, _ Store) { writeSnapshot(b, 1<<40) }},
		{"snapshot-synced-steadily", func(b *testing.B, _ Store) { writeSnapshot(b, bytesPerSync) }},
		{"compaction-at-once", func(b *testing.B, s Store) { succeed(b, s.bolt.DeleteRange(1, compacted)) }},
		{"compaction-in-parts", func(b *testing.B, s Store) { succeed(b, s.DeleteRange(1, compacted)) }},
	} {
		b.Run(c.name, func(b *testing.B) {
			var waits []time.Duration
			for range b.N {
				s, err := Open(b.TempDir(), func(err error) { b.Error(err) })
				succeed(b, err)
				fill(b, s, compacted+10_240)
				waits = append(waits, appendDuring(b, s, func() { c.beside(b, s) })...)
				succeed(b, s.bolt.Close())
			}
			slices.Sort(waits)
			ms := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
			b.ReportMetric(ms(waits[len(waits)-1]), "longest-ms")
			b.ReportMetric(ms(waits[len(waits)/2]), "p50-ms")
			b.ReportMetric(0, "ns/op")
		})
	}
}

func succeed(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Error(err)
	}
}

// entry returns a log entry of about the size of 16 commands.
func entry(index uint64) *raft.Log { return &raft.Log{Index: index, Term: 1, Data: make([]byte, 2000)} }

func fill(b *testing.B, s Store, n uint64) {
	b.Helper()
	for next := uint64(1); next <= n; {
		var batch []*raft.Log
		for ; len(batch) < 512 && next <= n; next++ {
			batch = append(batch, entry(next))
		}
		succeed(b, s.StoreLogs(batch))
	}
}

// appendDuring appends entries one by one until work returns, and returns how long each took.
func appendDuring(b *testing.B, s Store, work func()) (waits []time.Duration) {
	b.Helper()
	last, err := s.LastIndex()
	succeed(b, err)
	done := make(chan struct{})
	go func() {
		defer close(done)
		work()
	}()
	for {
		last++
		begun := time.Now()
		succeed(b, s.StoreLog(entry(last)))
		waits = append(waits, time.Since(begun))
		select {
		case <-done:
			return waits
		default:
		}
	}
}

// writeSnapshot writes a 200 MB file at the speed of a real snapshot, and syncs it at the given
// interval in bytes.
func writeSnapshot(b *testing.B, every int) {
	f, err := os.Create(filepath.Join(b.TempDir(), "state.bin"))
	succeed(b, err)
	chunk := make([]byte, 256<<10)
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for written, synced := 0, 0; written < 200_000_000; written += len(chunk) {
		<-tick.C
		_, err := f.Write(chunk)
		succeed(b, err)
		if written-synced >= every {
			synced = written
			succeed(b, f.Sync())
		}
	}
	succeed(b, f.Sync())
	succeed(b, f.Close())
}
