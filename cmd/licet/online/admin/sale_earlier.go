package admin

import (
	"cmp"
	"errors"
	"net/http"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

func isNotFound(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && e.Status == http.StatusNotFound
}

// findCustomerOnEarlierNode keeps sales working during an upgrade from 0.7.0, which lacks Client.CustomerContracts.
func (s *sale) findCustomerOnEarlierNode(c *client.Client, name string) (found apiv1.CustomerContracts, err error) {
	if known, err := c.Customer(s.Ctx(), name); err == nil {
		found.Customer, found.ContactAddress = known.Value.ID, known.Value.ContactAddress
	} else if !isNotFound(err) {
		return found, err
	}

	for listed, err := range c.AllContracts(s.Ctx()) {
		if err != nil {
			return found, err
		}
		if cmp.Or(listed.CustomerID, listed.Customer) != cmp.Or(found.Customer, name) {
			continue
		}
		contract, err := c.Contract(s.Ctx(), listed.ID)
		if err != nil {
			return found, err
		}
		found.Contracts = append(found.Contracts, contract.Value)
	}
	return found, nil
}
