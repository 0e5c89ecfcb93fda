// Package pools has the definitions of pools, and counts their seats. It validates a definition (check.go), divides a
// pool's size among its contracts (stock.go), and says whom its access rules name (who.go). Package seats changes
// pools, because that affects their holders. It is not a stable API.
//
// # Operations
//
//	NextPool, CheckAndCompletePool   turn a command into a pool
//	StorePool, AddUse                keep the indexes and seat counts, for the Put functions of package seats
//	RetirePool, FreePoolName         the names of deleted pools
//	SetObservation                   what a monitored server has last reported
//
// # Terms
//
//	ask      the checkout command of a request or a ticket
//	line     what a contract grants of one product: a bought quantity, and an overdraft on top of it
//	weight   what seats take of a pool: their number, or their cost if the product is priced in units of a line
//	promise  the part of a line that is set aside for a pool; a shared pool has none
//	stock    what each contract gives a pool that has several, or that counts units
//	charge   the record of which contracts some seats come from
package pools
