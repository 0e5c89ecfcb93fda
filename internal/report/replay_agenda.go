package report

import "math"

// agenda is a heap of needs, the earliest first. A verdict plans millions, for which container/heap allocates too much.
type agenda []entry

type entry struct {
	at   int64
	need *need
}

func (a *agenda) first() int64 {
	if len(*a) == 0 {
		return math.MaxInt64
	}
	return (*a)[0].at
}

func (a *agenda) add(at int64, n *need) {
	*a = append(*a, entry{})
	list := *a
	i := len(*a) - 1
	for ; i > 0 && list[(i-1)/2].at > at; i = (i - 1) / 2 {
		list[i] = list[(i-1)/2]
	}
	list[i] = entry{at, n}
}

func (a *agenda) take() entry {
	list := *a
	n := len(*a) - 1
	i := 0
	first := list[0]
	for child := 1; child < n; child = 2*i + 1 {
		if child+1 < n && list[child+1].at < list[child].at {
			child++
		}
		if list[child].at >= list[n].at {
			break
		}
		list[i] = list[child]
		i = child
	}
	list[i] = list[n]
	*a = list[:n]
	return first
}
