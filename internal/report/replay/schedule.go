package replay

import "math"

// schedule is a min-heap of requests by time. A recommendation schedules millions, for which container/heap allocates
// too much.
type schedule []scheduled

type scheduled struct {
	at      int64
	request *Request
}

// nextTime returns the earliest time, or math.MaxInt64 if the schedule is empty.
func (s *schedule) nextTime() int64 {
	if len(*s) == 0 {
		return math.MaxInt64
	}
	return (*s)[0].at
}

func (s *schedule) push(at int64, request *Request) {
	*s = append(*s, scheduled{})
	heap := *s
	i := len(*s) - 1
	// Move later parents down until the new entry's place is found.
	for i > 0 {
		parent := (i - 1) / 2
		if heap[parent].at <= at {
			break
		}
		heap[i] = heap[parent]
		i = parent
	}
	heap[i] = scheduled{at, request}
}

// pop removes and returns the earliest entry.
func (s *schedule) pop() scheduled {
	heap := *s
	last := len(*s) - 1
	i := 0
	first := heap[0]
	// The root is now a hole at i. Move the earlier child up into the hole, until the last entry fits there.
	for child := 1; child < last; child = 2*i + 1 {
		if child+1 < last && heap[child+1].at < heap[child].at {
			child++
		}
		if heap[child].at >= heap[last].at {
			break
		}
		heap[i] = heap[child]
		i = child
	}
	heap[i] = heap[last]
	*s = heap[:last]
	return first
}
