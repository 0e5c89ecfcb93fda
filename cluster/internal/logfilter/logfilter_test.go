package logfilter

import (
	"strconv"
	"testing"
	"time"
)

func TestFilterIsBounded(t *testing.T) {
	f := NewFilter(time.Now)
	for i := range 3 * Capacity {
		f.RecordAndChooseLevel(strconv.Itoa(i), "refused")
	}
	if n := len(f.lastSeen); n > Capacity {
		t.Errorf("%d hosts are remembered", n)
	}
}
