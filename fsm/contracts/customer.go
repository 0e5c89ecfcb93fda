package contracts

import "github.com/licet/licet/fsm/store"

// A vendor can host many customers in one cluster. A customer's id is the customer name in their first contract
// (rule M1). Queries run on a view, a read-only copy of the tables, whose lists can be limited to one customer.

// CustomerOf returns the id of a contract's customer, or "" if there is no such contract.
func (t *Tables) CustomerOf(contract string) string {
	if c, ok := t.ContractTable.Get(contract); ok {
		return c.Customer()
	}
	return ""
}

// Customer returns the customer to whom the view's lists are limited, or "".
func (t *Tables) Customer() string { return t.OnlyCustomer }

// CustomerContracts returns a customer's contracts, sorted by key.
func (t *Tables) CustomerContracts(customer string) (list []*Contract) {
	for _, key := range store.NamesOwnedBy(t.ContractsByCustomer, customer) {
		c, _ := t.ContractTable.Get(key)
		list = append(list, c)
	}
	return list
}

// AscendForCustomer visits rows until visit returns false. If customer is empty, it visits the table's rows, beginning
// at startKey. Otherwise it ignores startKey, and visits all rows that rowsOf returns for the customer.
func AscendForCustomer[R store.Row](
	table store.Table[string, R], customer string, rowsOf func(customer string) []R,
	startKey string, visit func(R) bool,
) {
	if customer == "" {
		table.Rows.Ascend(startKey, func(_ string, r R) bool { return visit(r) })
		return
	}
	for _, r := range rowsOf(customer) {
		if !visit(r) {
			return
		}
	}
}

// AscendContracts visits the view's contracts whose keys sort after the given one, until visit returns false.
func (t *Tables) AscendContracts(after string, visit func(*Contract) bool) {
	AscendForCustomer(t.ContractTable, t.OnlyCustomer, t.CustomerContracts, after, func(c *Contract) bool {
		if c.Key() <= after {
			return true // skip it: AscendForCustomer starts at this key, or even earlier for a customer
		}
		return visit(c)
	})
}
