package batcher

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
)

// collector is a flush function that tests can block.
type collector struct {
	mu      sync.Mutex
	batches [][]int
	begun   chan struct{}
	goOn    chan struct{}
}

func near() bool { return false }
func far() bool  { return true }

func newCollector() *collector {
	return &collector{begun: make(chan struct{}, 100), goOn: make(chan struct{}, 100)}
}

func (c *collector) flush(batch []int) {
	c.mu.Lock()
	c.batches = append(c.batches, slices.Clone(batch))
	c.mu.Unlock()
	c.begun <- struct{}{}
	<-c.goOn
}

func TestBatcher(t *testing.T) {
	one := func(int) int { return 1 }
	for name, c := range map[string]struct {
		most, bytes int
		size        func(int) int
		want        [][]int
	}{
		"what arrives meanwhile goes together": {10, 100, one, [][]int{{0}, {1, 2, 3, 4, 5}}},
		"bounded by count":                     {2, 100, one, [][]int{{0}, {1, 2}, {3, 4}, {5}}},
		"bounded by bytes":                     {10, 6, func(i int) int { return i }, [][]int{{0}, {1, 2, 3}, {4}, {5}}},
		"a large one goes alone":               {10, 3, func(i int) int { return i * i }, [][]int{{0}, {1}, {2}, {3}, {4}, {5}}},
	} {
		t.Run(name, func(t *testing.T) {
			defer goleak.VerifyNone(t)
			got := newCollector()
			b := New(10, 1, near, c.most, c.bytes, c.size, got.flush)
			b.TryEnqueue(0)
			<-got.begun // An idle batcher flushes the first item at once.
			for i := 1; i <= 5; i++ {
				if !b.TryEnqueue(i) {
					t.Fatalf("item %d was refused", i)
				}
			}
			got.goOn <- struct{}{}
			for range len(c.want) - 1 {
				<-got.begun
				got.goOn <- struct{}{}
			}
			b.Close()
			if !slices.EqualFunc(got.batches, c.want, slices.Equal) {
				t.Errorf("batches %v, want %v", got.batches, c.want)
			}
		})
	}
}

func TestBatcherRefusesAtOnceWhatIsBeyondItsQueue(t *testing.T) {
	defer goleak.VerifyNone(t)
	got := newCollector()
	b := New(3, 1, near, 10, 100, func(int) int { return 1 }, got.flush)
	b.TryEnqueue(0)
	<-got.begun
	for i := range 3 {
		if !b.TryEnqueue(i) {
			t.Fatalf("item %d was refused", i)
		}
	}
	if b.TryEnqueue(9) {
		t.Error("the fourth of three was taken")
	}
	got.goOn <- struct{}{}
	<-got.begun
	if !b.TryEnqueue(9) {
		t.Error("nothing is taken although there is room again")
	}
	got.goOn <- struct{}{}
	got.goOn <- struct{}{}
	b.Close()
}

// On a long line, a new batch doesn't wait for the earlier ones. The number in flight is
// still limited.
func TestBatcherDoesNotWaitWhereTheWayIsLong(t *testing.T) {
	defer goleak.VerifyNone(t)
	got := newCollector()
	b := New(10, 1, far, 10, 100, func(int) int { return 1 }, got.flush)
	for range maxBatchesInFlight {
		b.TryEnqueue(0)
		<-got.begun // although no batch has finished
	}
	b.TryEnqueue(0)
	if len(b.hardSlots) != cap(b.hardSlots) || len(got.begun) != 0 {
		t.Error("more are under way than may be")
	}
	got.goOn <- struct{}{}
	<-got.begun
	for range maxBatchesInFlight {
		got.goOn <- struct{}{}
	}
	b.Close()
}

// On a long line, no item waits for more than a small part of the round trip.
func TestBatchesAreSpreadOverTheRoundTrip(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const roundTrip = 640 * time.Millisecond
		settled := time.Now().Add(3 * roundTrip)
		b := New(1000, 1, far, 1000, 1000, func(time.Time) int { return 1 }, func(batch []time.Time) {
			if waited := time.Since(batch[0]); batch[0].After(settled) && waited > roundTrip/20 {
				t.Errorf("an item waited for %s", waited)
			}
			<-time.After(roundTrip)
		})
		defer b.Close()
		for range 5000 {
			b.TryEnqueue(<-time.After(time.Millisecond))
		}
	})
}

// A lingering batcher sends a batch when its first item has waited, or when it is full. Batches in
// flight hold nothing back.
func TestLingering(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCollector()
		b := NewLingering(10, func() time.Duration { return time.Second }, 3, 100, func(int) int { return 1 }, c.flush)
		defer b.Close()
		defer close(c.goOn)
		for _, step := range []struct {
			items []int
			takes time.Duration
		}{{[]int{0, 1}, time.Second}, {[]int{2, 3, 4}, 300 * time.Millisecond}, {[]int{5}, time.Second}} {
			began := time.Now()
			for _, x := range step.items {
				b.TryEnqueue(x)
				if len(c.begun) == 0 && time.Since(began) < 300*time.Millisecond {
					<-time.After(150 * time.Millisecond)
				}
			}
			<-c.begun
			if got := c.batches[len(c.batches)-1]; !slices.Equal(got, step.items) || time.Since(began) != step.takes {
				t.Errorf("%v went after %s, want %v after %s", got, time.Since(began), step.items, step.takes)
			}
		}
	})
}
