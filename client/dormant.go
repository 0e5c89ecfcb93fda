package client

import (
	"net/url"
	"strconv"
)

// DormantFor makes Accounts and AllAccounts list only the active users who have not logged in for
// the given number of whole days, from 1 to 3,650 (rule A9).
func DormantFor(days uint32) ReadOption {
	return func(q url.Values) { q.Set("dormant_days", strconv.FormatUint(uint64(days), 10)) }
}
