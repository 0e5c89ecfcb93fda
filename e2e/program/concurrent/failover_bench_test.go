package concurrent

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// BenchmarkFailover measures the time from kill -9 of the leader to the first write that a surviving node
// acknowledges, with the default timing. An operation is one death.
func BenchmarkFailover(b *testing.B) {
	c := StartCluster(b, Setup{Set: DefaultTiming})
	c.PutContract("load", 1_000_000)
	var took []time.Duration
	for i := range b.N {
		leader := c.Leader()
		survivors := c.NewClient(client.Options{Endpoints: others(c, leader)})
		// A follower that is still catching up would be measured, too.
		c.Settled()
		begin := time.Now()
		leader.Kill()
		_, err := survivors.CreateInstance(context.Background(), "load", fmt.Sprint("after-", i), apiv1.Quantities{"primary": 1})
		if err != nil {
			b.Fatal(err)
		}
		took = append(took, time.Since(begin))
		leader.Start()
		c.WaitReady(leader)
	}
	ReportTimes(b, took)
}

func others(c *Cluster, but *Node) (list []string) {
	for _, n := range c.Nodes {
		if n != but {
			list = append(list, n.URL())
		}
	}
	return list
}
