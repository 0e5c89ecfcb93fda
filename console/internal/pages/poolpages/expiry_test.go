package poolpages

import (
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/web"
)

func TestPoolShowsItsLastDay(t *testing.T) {
	expiry := time.Date(2027, 1, 11, 0, 0, 0, 0, time.UTC)
	for _, name := range []string{"Pacific/Honolulu", "UTC", "Europe/Paris", "Pacific/Kiritimati"} {
		zone, _ := time.LoadLocation(name)
		ends := []time.Time{time.Date(2027, 1, 1, 0, 0, 0, 0, zone), time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)}
		for _, own := range ends {
			got := describeExpiry((&web.Request{Zone: zone}), &apiv1.Pool{
				Definition: apiv1.PoolDefinition{ValidUntil: &own}, Ends: &own, Expiry: &expiry,
			})
			if got != "31 Dec 2026" {
				t.Errorf("%s: a pool that ends at %s runs until %s", name, own, got)
			}
		}
	}
}
