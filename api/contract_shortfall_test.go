package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

func (x visitor) shortfalls() string {
	var list []string
	for _, c := range into[apiv1.ContractList](x.ask("GET", "contracts", "").want(200)).Contracts {
		for _, s := range c.Shortfalls {
			list = append(list, fmt.Sprintf("%s %d/%d %s:%s", c.ID, s.Usable, s.Bought, s.Cause, s.Pool))
		}
	}
	return strings.Join(list, ", ")
}

// P11, M1: a shortfall names the pool that is too small, and only to those who may see that pool.
func TestShortfalls(t *testing.T) {
	f := newFixture(t)
	sell := func(id, customer string) visitor {
		f.putContract(id, 1, someUsers, func(c *signed.Contract) {
			c.Customer = customer
			c.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 4}}
		})
		return visitor{f, token, id}
	}
	first, second := sell("a1", "alder"), sell("a2", "alder")
	operator := sell("b1", "birch")
	first.open("half", "")
	first.open("other-half", "")
	second.open("small", "")
	alder := operator.makes(`"role":"site-operator","customer":"alder"`)
	wantText(t, operator.shortfalls(), "a2 6/8 size:small, b1 0/4 no_pool:")
	wantText(t, alder.shortfalls(), "a2 6/8 size:small")
	wantText(t, operator.makes(`"role":"vendor"`).shortfalls(), "")
	second.define("PUT", "small", 4, `,"valid_until":"2020-01-01T00:00:00Z"`).want(200)
	wantText(t, alder.shortfalls(), "a2 4/8 expired:small")
	second.define("PUT", "small", 3, `,"fixed":true`).want(200)
	wantText(t, alder.shortfalls(), "a2 7/8 fixed:small")
	second.define("PUT", "small", 4, "").want(200)
	wantText(t, alder.shortfalls(), "")
}
