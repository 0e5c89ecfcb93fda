package nearest

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// S6
func TestFind(t *testing.T) {
	const down, nobody = -1, -1
	for name, x := range map[string]struct {
		ms         []float64
		home, want int
		missing    []int
	}{
		"on Wi-Fi":                      {[]float64{70, 40, 70}, nobody, 1, nil},
		"sites close by":                {[]float64{1.5, 1.2, 0.3}, nobody, 2, nil},
		"nodes of one site":             {[]float64{0.4, 0.3, 9}, nobody, 0, nil},
		"the networks know better":      {[]float64{5, 40, 70}, 1, 1, nil},
		"the silent one may be home":    {[]float64{down, 40, 70}, nobody, 1, []int{0}},
		"at home, nobody is looked for": {[]float64{down, 40, 70}, 2, 2, nil},
		"no network":                    {[]float64{down, down}, nobody, 0, []int{0, 1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			got, missing := Find(len(x.ms), 0, func(node int) (bool, bool) {
				<-time.After(time.Duration(x.ms[node] * float64(time.Millisecond)))
				return x.ms[node] != down, node == x.home
			})
			if got != x.want || !slices.Equal(missing, x.missing) {
				t.Errorf("%s: node %d, and %v are missing", name, got, missing)
			}
		})
	}
}
