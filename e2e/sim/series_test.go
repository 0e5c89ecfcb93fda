package sim

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// series are runs of one seed after the other. Safe for concurrent use by workers.
type series struct {
	from uint64
	// next is how many seeds have begun, of most.
	next atomic.Uint64
	most uint64
	end  time.Time

	mu   sync.Mutex
	sums map[string]int
	// lasted is virtual time.
	lasted                time.Duration
	seeds, faults, failed int
}

// work runs seeds until it is time to end, or one fails.
func (s *series) work(t *testing.T) {
	for {
		n := s.next.Add(1) - 1
		if n >= s.most || s.most == math.MaxUint64 && !time.Now().Before(s.end) || s.hasFailed() {
			return
		}
		r := runSeed(t, chosen(t, s.from+n))
		judge(t, r)
		s.add(t, r)
	}
}

func (s *series) hasFailed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failed > 0
}

// add adds what a run came to, and says now and then what all came to.
func (s *series) add(t *testing.T, r result) {
	s.mu.Lock()
	s.seeds++
	s.lasted += r.lasted
	s.faults += r.faults
	if r.failed || t.Failed() {
		s.failed++
	}
	if _, counts, found := strings.Cut(r.output, " faults: "); found {
		counts, _, _ = strings.Cut(counts, "\n")
		for pair := range strings.SplitSeq(counts, ", ") {
			if at := strings.LastIndexByte(pair, ' '); at > 0 {
				n, _ := strconv.Atoi(pair[at+1:])
				s.sums[pair[:at]] += n
			}
		}
	}
	tell := *soakFlag && s.seeds%100 == 0
	s.mu.Unlock()
	if tell {
		t.Log(s)
	}
}

// String is what all runs came to.
func (s *series) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var counts []string
	for _, what := range slices.Sorted(maps.Keys(s.sums)) {
		counts = append(counts, fmt.Sprintf("%s %d", what, s.sums[what]))
	}
	return fmt.Sprintf("SUM: %d seeds, %d failed, %.2f hours of virtual time, %d faults: %s",
		s.seeds, s.failed, s.lasted.Hours(), s.faults, strings.Join(counts, ", "))
}
