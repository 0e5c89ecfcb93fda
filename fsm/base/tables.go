package base

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// The kinds of the two records that belong to no table.
const (
	MetaKind     store.RecordKind = 1
	CountersKind store.RecordKind = 5
)

// Tables holds the data that every part of the state machine needs. The Tables of the other packages embed it.
// Commands change one instance of the tables. Readers get a view, which is a read-only copy as of one Raft log entry.
type Tables struct {
	// LastIndex and LastTerm identify the last log entry that was applied.
	LastIndex, LastTerm uint64
	// Now is the time of that entry.
	Now Clock
	// Meta holds cluster-wide data, such as the settings and the signing keys.
	Meta     *Meta
	Counters Counters
	// Checksum covers the rows of all tables.
	Checksum store.Lanes
	// RecountIndex is the log index at which the derived data was last rebuilt. It is not replicated.
	RecountIndex uint64
	// OnlyCustomer makes a view's queries list only this customer's objects. It is empty while commands are applied.
	OnlyCustomer string
	// HidesSales makes a view of all customers list only the contracts of those that aren't hosted.
	HidesSales bool
	// Deadlines orders everything that is due at a time on the wall clock. It is derived from the rows.
	Deadlines store.Index[Deadline]
}

// Declare lists the tables and indexes of this package.
func (s *State) Declare(v store.Visitor) {
	v.Index("deadlines", &s.Deadlines, Deadline.Less)
}

// Init gives new tables their first meta row.
func (s *State) Init() {
	s.Meta = &Meta{Settings: DefaultSettings}
	s.AddToChecksum(MetaKind, s.Meta)
}

// Index returns the Raft index of the last entry in the view.
func (t *Tables) Index() uint64 { return t.LastIndex }

// Term returns the Raft term of the last entry in the view.
func (t *Tables) Term() uint64 { return t.LastTerm }

// Clock returns the state's time at the last entry.
func (t *Tables) Clock() Clock { return t.Now }

// CountedAt returns the log index at which this node last rebuilt its derived counts from the rows. That happens when
// it applies a Recount command, loads a snapshot or restores a backup.
func (t *Tables) CountedAt() uint64 { return t.RecountIndex }

// Digest returns the digest of the state, including its index and clock.
func (t *Tables) Digest() store.Digest {
	buf := make([]byte, 0, 256)
	buf = binary.LittleEndian.AppendUint64(buf, t.LastIndex)
	buf = binary.LittleEndian.AppendUint64(buf, uint64(t.Now.WallMs))  //nolint:gosec // G115: only the bits matter
	buf = binary.LittleEndian.AppendUint64(buf, uint64(t.Now.PauseMs)) //nolint:gosec // G115: only the bits matter
	for _, word := range t.Checksum {
		buf = binary.LittleEndian.AppendUint64(buf, word)
	}
	return sha256.Sum256(store.AppendRecord(buf, CountersKind, t.Counters.Message()))
}

// Current describes the command that is being applied, and lets it change the tables. It is not replicated.
type Current struct {
	store.Writer
	// CheckLoadedSignature verifies the contracts of the snapshot that is being loaded.
	CheckLoadedSignature signed.SignatureCheck

	PositionInEntry uint32
	// Stamp is the timestamp of the entry.
	Stamp Stamp
	// Actor is the sender. It is empty for a node's own commands.
	Actor string
	// Command is the command itself, with what the receiving node observed about the request.
	Command *fsmpb.Command

	// The command's handler fills the following lists, for the steps that run after it.

	// ChangedContracts lists the contracts whose instances have yet to be updated.
	ChangedContracts []string
	// AccountCountsBefore has the earlier counts of the contracts whose named users change, for the usage statistics.
	AccountCountsBefore []AccountsBefore
	// RevisedContracts lists the contracts that the command replaces with another revision.
	RevisedContracts []string
	// NewlyHosted is a customer whose pools must give up the cluster's login domain, or "".
	NewlyHosted string
}

// AccountsBefore holds a contract's numbers of active named users, by area, before the current command.
type AccountsBefore struct {
	Contract string
	Active   Quantities
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*Current
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *Current) *State { return &State{t, current} }

// RefusedOutcome returns the outcome of a command in the current log entry that was refused with r.
func (s *State) RefusedOutcome(r *fsmpb.Refusal) *fsmpb.Outcome {
	return &fsmpb.Outcome{Index: s.LastIndex, Term: s.LastTerm, Refusal: r}
}
