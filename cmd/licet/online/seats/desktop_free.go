package seats

import (
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/humanize"
)

// freeProduct is a product's availability in a pool, without personal data. Free is nil if the nodes' version
// doesn't report it.
type freeProduct struct {
	Pool    string  `json:"pool"`
	Product string  `json:"product"`
	Free    *uint64 `json:"free,omitempty"`
	Used    uint64  `json:"used"`
	Waiting uint64  `json:"waiting"`
}

// desktopFree shows how many seats are free in the pools that the caller's token can use. A caller who is a person
// gets the output of `licet lease mine --free` instead.
func desktopFree(s *command.Session) error {
	s.Vendor = s.String("vendor")
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	principal, err := c.Principal(s.Ctx())
	if err != nil {
		return seatrequest.ForEndUser(err)
	}
	if seatrequest.IsPerson(principal.Value) {
		return seatrequest.ForEndUser(mineFree(s))
	}
	pools, err := readAccessiblePools(s, c, principal.Value)
	if err != nil {
		return seatrequest.ForEndUser(err)
	}
	products := []freeProduct{}
	var rows [][]string
	for _, pool := range pools {
		for _, name := range slices.Sorted(maps.Keys(pool.Definition.Products)) {
			use := pool.Use.Products[name]
			free := ""
			if use.Free != nil {
				free = humanize.FormatUint(*use.Free)
			}
			products = append(products, freeProduct{pool.Definition.Name, name, use.Free, use.Used, use.Waiting})
			rows = append(rows, []string{
				pool.Definition.Name, name, free, humanize.FormatUint(use.Used), humanize.FormatUint(use.Waiting),
			})
		}
	}
	return s.PrintValue(map[string]any{"products": products}, func(p *command.Page) {
		p.Table([]string{"POOL", "PRODUCT", "FREE", "IN USE", "WAITING"}, rows)
	})
}

// readAccessiblePools returns the pools that a token can use. If the token names its pools, they are read one by
// one, because a client token may not list pools.
func readAccessiblePools(
	s *command.Session, c *client.Client, principal apiv1.Principal,
) (pools []apiv1.Pool, err error) {
	if len(principal.Pools) > 0 {
		for _, name := range principal.Pools {
			answer, err := c.Pool(s.Ctx(), name)
			if client.CodeOf(err) == apiv1.CodePoolNotFound {
				continue
			}
			if err != nil {
				return nil, err
			}
			pools = append(pools, answer.Value)
		}
		return pools, nil
	}
	for pool, err := range c.AllPools(s.Ctx(), "") {
		if err != nil {
			return nil, err
		}
		pools = append(pools, pool)
	}
	return pools, nil
}
