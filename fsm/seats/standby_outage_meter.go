package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// During a network partition (an outage), an isolated node grants standby seats, which it has taken in advance. The
// cluster learns of their use only afterwards. This file adds that past use to the meters, which sum up each contract's
// usage by product and month.

// meterOutage accounts for the time that a standby seat was used before countedFromMs, when normal metering took over.
// It adds the time to the usage meters, and to the grant that the caller has just recorded for the audit trail.
func (s *State) meterOutage(request *fsmpb.OutageRequest, l *Lease, countedFromMs int64) {
	if s.findContractsOfCharge(l.Pool, request.Charge) == nil {
		return // the pool or one of the contracts no longer exists
	}
	p := s.PoolDefinition(l.Pool)
	// The seat was in use for one more lease time after its last renewal. An isolated node limits that time.
	ttlSeconds := min(cmp.Or(request.Ask.Ttl, p.TtlDefault), maxExtensionSeconds)
	lastRenewalMs := max(l.SinceMs, l.HeardMs)
	endMs := min(countedFromMs, lastRenewalMs+int64(ttlSeconds)*1000)
	usedMs := uint64(max(endMs-l.SinceMs, 0))
	const oneSeat = 1
	// Each element has a contract's key (Name), and the seats or units that are charged to it (N).
	for _, charged := range p.ChargedTo(request.Charge, oneSeat) {
		contract := charged.Name
		s.addPastUseToMeter(contract, l.Product, oneSeat, usedMs)
		if unitsProduct := request.Charge.GetUnits(); unitsProduct != "" {
			// The seat cost units. They are metered for the product that provides them, and for the one that used them.
			s.addPastUseToMeter(contract, unitsProduct, charged.N, usedMs)
			s.addPastUseToMeter(contract, l.Product+contracts.UnitsSuffix, charged.N, usedMs)
		}
	}
	if changes := s.Recorder.Outcome.GetSeatChanges(); len(changes) > 0 {
		grant := changes[len(changes)-1]
		seatsOrUnits := max(request.Charge.GetCost(), oneSeat)
		grant.EarlierSeatMs = seatsOrUnits * usedMs
	}
}

// addPastUseToMeter records that an amount of seats or units was used for usedMs. The use counts for the present month,
// because an earlier month's usage report may be signed already.
func (s *State) addPastUseToMeter(contract, product string, amount, usedMs uint64) {
	meter := &Meter{Contract: contract, Product: product}
	// The current use is the same before and after, so this only brings the month's row up to date.
	row := store.Edit(s.updateMeter(meter, s.meteredUse(meter), s.meteredUse(meter)))
	row.SeatMs += amount * usedMs
	row.Peak = max(row.Peak, amount)
	s.MeterTable.Set(&s.Checksum, row.Key(), row)
}
