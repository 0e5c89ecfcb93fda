package fsm

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

const (
	// kindRestore marks the rows of the audit trail that tell of a restored backup. It is no field of Body and never
	// will be, as Body reserves it: such a row tells what was restored, not how it came here in parts.
	kindRestore = 10_000
	// numbersAMs is how many numbers, such as fences, a cluster can't have given out in a millisecond.
	numbersAMs = 1000
)

// Restoration says where the contents of a backup are put.
type Restoration struct {
	// Index and Term are where the log goes on.
	Index, Term uint64
	// NowMs is the present time, milliseconds since 1970-01-01 UTC.
	NowMs int64
	// Actor and RequestID are for the audit trail.
	Actor, RequestID string
	// Backup is what was restored, for the audit trail.
	Backup RestoredBackup
	// SigningKey is the backup's current signing key, if the cluster is to sign with it; nil if not. The members have its private half.
	SigningKey ed25519.PublicKey
}

// RestoredBackup is what the audit trail keeps of a restoration: whose backup it was, index and digest of the state in it, and its checksum in hex.
type RestoredBackup struct {
	Cluster string `json:"cluster"`
	Index   uint64 `json:"index"`
	Digest  string `json:"digest"`
	SHA256  string `json:"sha256"`
}

// row is the body of the row that tells of it.
func (b RestoredBackup) row() []byte {
	text, err := json.Marshal(b)
	if err != nil {
		panic("fsm: text and a number cannot be encoded: " + err.Error())
	}
	return protowire.AppendBytes(protowire.AppendTag(nil, kindRestore, protowire.BytesType), text)
}

// stepRestoration applies the commands of which a restoration consists, nil if it is another one. One row of the audit trail tells of all of them; what is
// refused has none, and can be tried again with the same request id.
func (s *State) stepRestoration(c *fsmpb.Command, body *fsmpb.Body) *fsmpb.Outcome {
	switch k := body.Kind.(type) {
	case *fsmpb.Body_StageRestoration:
		return &fsmpb.Outcome{Index: s.index, Term: s.term, Refusal: s.stageRestoration(k.StageRestoration)}
	case *fsmpb.Body_CompleteRestoration:
		if err := checkCaller(c); err != nil {
			return s.refused(invalid(err))
		}
		return s.completeRestoration(c, k.CompleteRestoration)
	}
	return nil
}

// completeRestoration makes a state of the parts that are staged, and that the present one.
func (s *State) completeRestoration(c *fsmpb.Command, cmd *fsmpb.CompleteRestoration) *fsmpb.Outcome {
	backup := RestoredBackup{Cluster: cmd.Cluster, Index: cmd.Index, Digest: cmd.Digest, SHA256: cmd.BackupSha256}
	known, _ := s.answered(&fsmpb.Command{RequestId: c.RequestId, Body: backup.row()}, requestKey(c.Actor, c.RequestId))
	switch {
	case known != nil:
		return known
	case s.meta.ClusterID == "":
		return s.refused(refuse(NotInitialised))
	case s.position > 0:
		// The rows of commands before it would be lost before any view has them.
		return s.refused(invalid(errors.New("a restoration is the first command of its entry")))
	}
	next, refusal, err := s.staged(cmd)
	if next == nil {
		s.unreadable = err
		return s.refused(refusal)
	}
	err = next.Succeed(&View{tables: s.tables}, Restoration{
		Index: s.index, Term: s.term, NowMs: s.clock.WallMs, Actor: c.Actor, RequestID: c.RequestId, Backup: backup, SigningKey: cmd.SigningKey,
	})
	if err != nil {
		return s.refused(invalid(err))
	}
	s.tables = next.tables
	return &fsmpb.Outcome{Index: s.index, Term: s.term}
}

// Succeed makes a state out of a backup that follows on the present one: contents and settings are the
// backup's; what the cluster is, its audit trail and all that only grows go on.
//
//   - Tokens stay, if an operator has one: what was revoked since stays revoked. Else they are the backup's.
//   - Cluster id and vendor keys stay, and what the backup knows to be revoked is revoked. A contract that no key in force signed is
//     taken from the present state, if that has it in the same or a higher revision; otherwise there is an error (rule C2).
//   - The backup's signing keys are added to those of the cluster, so that license keys and borrow tokens still verify. Those that
//     either knows to be retired stay retired.
//   - The wall clock goes on. The lease clock is the backup's and has stood still since: leases have the time that they had (rule D2).
//   - Serial numbers, lease ids and all other numbers are higher than any that was given out since the backup (rules I3, K6). If
//     nobody knows which these were, because the backup is another cluster's, more are passed over than there can have been.
//   - The audit trail is the present one with one more row. Request ids are forgotten: what they did is undone, or done in the backup.
//
// Only a state that no one else has may be given; after an error it is of no use.
func (s *State) Succeed(present *View, r Restoration) error {
	foreign := s.meta.ClusterID != present.meta.ClusterID
	before := s.clock
	wall := max(s.clock.WallMs, present.clock.WallMs, r.NowMs)
	s.clock = Clock{WallMs: wall, PauseMs: s.clock.PauseMs + wall - s.clock.WallMs}
	s.actor = r.Actor
	if err := s.takeIdentity(present, r.SigningKey); err != nil {
		return err
	}
	if foreign {
		s.passOver(wall - before.WallMs)
	}
	if s.takeTokens(present) && foreign {
		s.forgetHolds()
	}
	s.takeMeters(present)
	s.giveUpLate()
	s.dropRestoration()
	known := s.counters.lastWrite
	if foreign {
		known = 0
	}
	s.takeTrail(present)
	s.forgetAgain(present, known)
	s.index, s.term, s.position = r.Index, r.Term, 0
	s.record(requestKey(r.Actor, r.RequestID), r.Actor, r.Backup.row(), &fsmpb.Outcome{Index: s.index, Term: s.term}, false)
	return nil
}

// takeIdentity makes the state one of the present cluster.
func (s *State) takeIdentity(present *View, signing ed25519.PublicKey) error {
	m := edit(present.meta)
	m.Settings = s.meta.Settings
	if m.ClusterID == s.meta.ClusterID {
		// The audit trail goes on, and so does what was agreed about it.
		m.Settings.RetentionDays, m.Settings.PseudonymDays = present.meta.Settings.RetentionDays, present.meta.Settings.PseudonymDays
	}
	m.Rules = max(m.Rules, s.meta.Rules)
	m.VendorKeys = slices.Clone(m.VendorKeys)
	for i, k := range m.VendorKeys {
		if theirs := s.meta.VendorKeys.place(k.ID()); !k.Revoked() && s.meta.VendorKeys.revoked(k.ID()) {
			m.VendorKeys[i].RevokedMs, m.VendorKeys[i].RevokedBy = s.clock.WallMs, s.actor
			m.VendorKeys[i].RevokedWith = s.meta.VendorKeys[theirs].RevokedWith
		}
	}
	if m.VendorKeys.inForce() == 0 {
		return errors.New("the backup knows every vendor key of this cluster to be revoked: found it with one that is in force")
	}
	if err := m.joinSigningKeys(s.meta, signing); err != nil {
		return err
	}
	s.setMeta(m)
	return s.takeContracts(present)
}

// joinSigningKeys adds the keys that another state signed with, unless one of the two knows them to be retired.
func (m *meta) joinSigningKeys(from *meta, first ed25519.PublicKey) error {
	for i := len(m.SigningKeys) - 1; i > 0; i-- {
		if indexOfKey(from.RetiredKeys, signed.KeyID(m.SigningKeys[i])) >= 0 {
			m.retire(i)
		}
	}
	for _, key := range from.RetiredKeys {
		if id := signed.KeyID(key); indexOfKey(m.RetiredKeys, id) < 0 && indexOfKey(m.SigningKeys, id) < 0 && len(m.RetiredKeys) < maxRetired {
			m.RetiredKeys = append(slices.Clone(m.RetiredKeys), key)
		}
	}
	m.SigningKeys = slices.Clone(m.SigningKeys)
	for _, key := range from.SigningKeys {
		if id := signed.KeyID(key); indexOfKey(m.SigningKeys, id) < 0 && indexOfKey(m.RetiredKeys, id) < 0 {
			m.SigningKeys = append(m.SigningKeys, key)
		}
	}
	if n := len(m.SigningKeys); n > maxKeys {
		return fmt.Errorf("cluster and backup have %d signing keys together; %d are possible", n, maxKeys)
	}
	m.joinSuccessors(from)
	if i := indexOfKey(m.SigningKeys, signed.KeyID(first)); first != nil && i > 0 {
		m.SigningKeys = slices.Insert(slices.Delete(m.SigningKeys, i, i+1), 0, first)
	}
	return nil
}

// takeContracts keeps later revisions of the present state, and verifies the backup's contracts with the vendor keys that are in force now. What only a revoked key, or none of
// this cluster, vouches for must be in the present state, too: otherwise a backup would be the way around a revocation (rule C2).
func (s *State) takeContracts(present *View) error {
	for _, old := range slices.Clone(s.contracts.rows.Values()) {
		if err := s.takeContract(s.withoutDoubtfulNext(old), present); err != nil {
			return err
		}
	}
	return nil
}

// withoutDoubtfulNext drops a waiting revision of a backup if no key in force vouches for it.
func (s *State) withoutDoubtfulNext(c *Contract) *Contract {
	if c.Next == nil {
		return c
	}
	if _, err := s.newContract(c.Next.Document, c.Next.Binding); err == nil && !s.meta.VendorKeys.revoked(c.Next.Signer) {
		return c
	}
	s.setNext(c, nil)
	c, _ = s.contracts.get(c.Doc.ID)
	return c
}

func (s *State) takeContract(old *Contract, present *View) error {
	_, err := s.newContract(old.Document, old.Binding)
	good := err == nil && !s.meta.VendorKeys.revoked(old.Signer)
	now, ok := present.contracts.get(old.Doc.ID)
	if good {
		if ok && now.last().Doc.Revision > old.last().Doc.Revision && !s.meta.VendorKeys.revoked(now.Signer) {
			// What the vendor has ended or reduced since does not come back.
			s.replaceContract(old, edit(now))
		}
		return nil
	}
	switch {
	case (!ok || now.Doc.Revision < old.Doc.Revision) && err == nil:
		return fmt.Errorf("contract %s is signed by vendor key %s, which was revoked: have the vendor sign it with a key that is in force, and import that first", old.Doc.ID, old.Signer)
	case !ok || now.Doc.Revision < old.Doc.Revision:
		return fmt.Errorf("contract %s is not signed by a vendor of this cluster: %w", old.Doc.ID, err)
	case now.Document != old.Document:
		s.replaceContract(old, edit(now))
	}
	return nil
}

// numbers are all counters of what was given a number.
func (c *counters) numbers() []*uint64 {
	return []*uint64{&c.lastSerial, &c.lastLease, &c.lastTicket, &c.lastBlock, &c.lastLicenseRequest, &c.lastNotice, &c.lastPool, &c.lastToken, &c.lastDelivery}
}

// passOver leaves out numbers that may have been given out in a time that the state knows nothing of.
func (s *State) passOver(ms int64) {
	for _, n := range s.counters.numbers() {
		*n += uint64(max(ms, 1)) * numbersAMs
	}
}

// takeTrail goes on with the present audit trail and the higher numbers.
func (s *State) takeTrail(present *View) {
	for _, w := range s.writes.rows.Values() {
		s.forget(w)
	}
	ours := present.counters
	theirs := ours.numbers()
	for i, n := range s.counters.numbers() {
		*n = max(*n, *theirs[i])
	}
	s.counters.lastWrite, s.counters.chain, s.counters.chainBase = ours.lastWrite, ours.chain, ours.chain
}

// Recovered makes a state out of that of a node which goes on without the others: they may have given out
// numbers that it never heard of. NowMs is the present time, milliseconds since 1970-01-01 UTC.
func (s *State) Recovered(nowMs int64) { s.passOver(nowMs - s.clock.WallMs) }

// Restored tells of which backup a row of the audit trail tells, as JSON; nil if it tells of something else.
func (w *Write) Restored() json.RawMessage {
	if w.Kind != kindRestore {
		return nil
	}
	_, _, n := protowire.ConsumeTag(w.Body())
	text, _ := protowire.ConsumeBytes(w.Body()[max(n, 0):])
	return text
}
