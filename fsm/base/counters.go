package base

import (
	"crypto/sha256"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// Counters holds the id counters, which only grow, and a few other single values of the state. They change with most
// commands, so they are not part of the running checksum of rows. Digest hashes them when it is called.
type Counters struct {
	// These are the last ids that were issued. LastSerial numbers instances.
	// LastBlockedSeq numbers the blocked named users, in the order in which they wait for a license.
	LastSerial         uint64
	LastAuditRow       uint64
	LastLease          uint64
	LastTicket         uint64
	LastBlockedSeq     uint64
	LastLicenseRequest uint64
	LastNotice         uint64
	LastPool           uint64
	LastToken          uint64
	LastDelivery       uint64

	// LastPostedNotice is the last notification whose deliveries have been created.
	LastPostedNotice uint64
	// UsageFromHour is the first hour from which the usage rows are complete.
	UsageFromHour int64
	// KeepOutcomesUntilMs keeps the outcomes of commands from expiring after an outage or a clock jump, so that retries
	// still find them. It is in milliseconds on the lease clock, which stops while the cluster has no leader.
	KeepOutcomesUntilMs int64
	// The audit rows form a hash chain. ChainHead is the hash after the last row, and ChainBase is the hash before the
	// oldest row that the state still has.
	ChainHead, ChainBase [sha256.Size]byte
}

// Message returns the counters' snapshot record and its field number in fsmpb.Record.
func (c *Counters) Message() (store.RecordKind, store.Message) {
	return store.KindCounters, &fsmpb.CountersRecord{
		LastSerial:         c.LastSerial,
		LastWrite:          c.LastAuditRow,
		LastLease:          c.LastLease,
		LastTicket:         c.LastTicket,
		LastBlock:          c.LastBlockedSeq,
		LastLicenseRequest: c.LastLicenseRequest,
		LastNotice:         c.LastNotice,
		LastPool:           c.LastPool,
		LastToken:          c.LastToken,
		LastDelivery:       c.LastDelivery,
		LastPosted:         c.LastPostedNotice,
		UsageFrom:          c.UsageFromHour,
		RememberUntilMs:    c.KeepOutcomesUntilMs,
		Chain:              c.ChainHead[:],
		ChainBase:          c.ChainBase[:],
	}
}

// Load replaces the counters with those of a snapshot record. It fails if a chain value has the wrong length.
func (c *Counters) Load(r *fsmpb.CountersRecord) error {
	if len(r.Chain) != sha256.Size || len(r.ChainBase) != sha256.Size {
		return fmt.Errorf("counters: chains of %d and %d bytes", len(r.Chain), len(r.ChainBase))
	}
	*c = Counters{
		LastSerial:          r.LastSerial,
		LastAuditRow:        r.LastWrite,
		LastLease:           r.LastLease,
		LastTicket:          r.LastTicket,
		LastBlockedSeq:      r.LastBlock,
		LastLicenseRequest:  r.LastLicenseRequest,
		LastNotice:          r.LastNotice,
		LastPool:            r.LastPool,
		LastToken:           r.LastToken,
		LastDelivery:        r.LastDelivery,
		LastPostedNotice:    r.LastPosted,
		UsageFromHour:       r.UsageFrom,
		KeepOutcomesUntilMs: r.RememberUntilMs,
		ChainHead:           [sha256.Size]byte(r.Chain),
		ChainBase:           [sha256.Size]byte(r.ChainBase),
	}
	return nil
}

// IDCounters returns pointers to the id counters, so that a restore can advance them past ids that may be in use.
// It leaves out LastAuditRow, because audit rows are numbered without gaps.
func (c *Counters) IDCounters() []*uint64 {
	return []*uint64{
		&c.LastSerial, &c.LastLease, &c.LastTicket, &c.LastBlockedSeq, &c.LastLicenseRequest,
		&c.LastNotice, &c.LastPool, &c.LastToken, &c.LastDelivery,
	}
}
