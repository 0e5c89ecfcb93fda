package tokens

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Limits for API tokens.
const (
	// MaxTokens is the maximum number of API tokens, besides those of customers.
	MaxTokens = 10_000
	// tokenUsesAtOnce is the maximum number of tokens in one NoteTokenUses command.
	tokenUsesAtOnce = 1000
	// TokenUseStep is the minimum time between two recorded uses of a token, in milliseconds.
	TokenUseStep = 3600 * 1000
)

// Token is an API token without its secret. It is immutable.
type Token struct {
	// ID is never reused.
	ID    uint64
	Name  string
	Role  roles.Role
	Scope roles.Scope
	// Hash is the SHA-256 of the secret. The secret has 256 random bits, so it needs no slow
	// password hash.
	Hash [sha256.Size]byte
	// CreatedMs, ExpiryMs and UsedMs are wall clock milliseconds. ExpiryMs is 0 if the token never
	// expires, and UsedMs is 0 until a use is recorded.
	CreatedMs, ExpiryMs, UsedMs int64
	// MaxLeases and MaxTickets limit how many leases and tickets a client token may hold at once. 0
	// means no limit.
	MaxLeases, MaxTickets uint64
	// MaxHeadStart is the priority in seconds that the token may request in a queue, even if the pool allows
	// less (rule Q8).
	MaxHeadStart uint32
	// Maker is the actor who created the token (rule R1). It is empty for tokens created before
	// rules.OfPrivacy.
	Maker string
	// RevokedMs is when the token was revoked, or 0.
	RevokedMs int64
	// Person, if set, names the company account that gets the role. The token then has no secret and no Hash.
	Person string
	// PoolChanges counts the changes to Scope.Pools. Revision covers this count instead of the pools, so that
	// a token whose pools never changed has the same revision as in earlier releases.
	PoolChanges uint64
	store.Hashed
}

// Message implements store.Row. Revoked tokens have their own kind of record.
func (x *Token) Message(*store.Encoder) (store.RecordKind, store.Message) {
	if x.RevokedMs != 0 {
		return store.KindRevokedToken, x.Proto()
	}
	return store.KindToken, x.Proto()
}

// Proto converts the token for a snapshot. The record includes the hash, so use TokenResult for an outcome.
func (x *Token) Proto() *fsmpb.TokenRecord {
	return &fsmpb.TokenRecord{
		Id:           x.ID,
		Name:         x.Name,
		Role:         string(x.Role),
		Scope:        x.Scope.Proto(),
		Hash:         x.Hash[:],
		CreatedMs:    x.CreatedMs,
		ExpiryMs:     x.ExpiryMs,
		UsedMs:       x.UsedMs,
		MaxLeases:    x.MaxLeases,
		MaxTickets:   x.MaxTickets,
		Maker:        x.Maker,
		RevokedMs:    x.RevokedMs,
		Person:       x.Person,
		MaxHeadStart: x.MaxHeadStart,
		PoolChanges:  x.PoolChanges,
	}
}

// TokenFromProto converts the token record of a snapshot or outcome. In an outcome, the hash is
// absent.
func TokenFromProto(p *fsmpb.TokenRecord) *Token {
	x := &Token{
		ID:           p.GetId(),
		Name:         p.GetName(),
		Role:         roles.Role(p.GetRole()),
		Scope:        roles.ScopeFromProto(p.GetScope()),
		CreatedMs:    p.GetCreatedMs(),
		ExpiryMs:     p.GetExpiryMs(),
		UsedMs:       p.GetUsedMs(),
		MaxLeases:    p.GetMaxLeases(),
		MaxTickets:   p.GetMaxTickets(),
		Maker:        p.GetMaker(),
		RevokedMs:    p.GetRevokedMs(),
		Person:       p.GetPerson(),
		MaxHeadStart: p.GetMaxHeadStart(),
		PoolChanges:  p.GetPoolChanges(),
	}
	copy(x.Hash[:], p.GetHash())
	return x
}

// Revision returns a number that changes with the token's limits and pools.
func (x *Token) Revision() uint64 {
	return store.RevisionOf(&fsmpb.TokenRecord{
		Id:           x.ID,
		MaxLeases:    x.MaxLeases,
		MaxTickets:   x.MaxTickets,
		MaxHeadStart: x.MaxHeadStart,
		PoolChanges:  x.PoolChanges,
	})
}

// Expired reports whether the token has expired at wall time nowMs.
func (x *Token) Expired(nowMs int64) bool { return x.ExpiryMs != 0 && nowMs >= x.ExpiryMs }

// WarnsFrom returns when expiry warnings for the token may start, in wall clock milliseconds. That
// is halfway through its life. warns is false for a token that never expires or lasts a day at
// most, because its maker expects the end.
func (x *Token) WarnsFrom() (ms int64, warns bool) {
	life := x.ExpiryMs - x.CreatedMs
	return x.CreatedMs + life/2, life > base.DayMs
}

// Principal returns the identity that the token authenticates.
func (x *Token) Principal() roles.Principal {
	return roles.Principal{
		Kind:     roles.ByToken,
		ID:       strconv.FormatUint(x.ID, 10),
		Role:     x.Role,
		Scope:    x.Scope,
		ExpiryMs: x.ExpiryMs,
	}
}

// isPermanentOperator reports whether x is an unrestricted operator token that never expires and doesn't
// depend on a company account. The last such token can't be revoked.
func (x *Token) isPermanentOperator() bool {
	return x.Role == roles.Operator && x.ExpiryMs == 0 && x.Person == "" && x.Scope.Only == ""
}

// PermanentOperatorTokens returns the number of unrestricted operator tokens that have a secret and never expire.
func (t *Tables) PermanentOperatorTokens() uint64 {
	return uint64(t.operators.Len()) //nolint:gosec // G115: a length is not negative
}

// Token returns the token with the given id, or nil if it does not exist or was revoked. It does
// not scan the tokens.
func (t *Tables) Token(id uint64) *Token {
	x, _ := t.TokenTable.Get(id)
	return x
}

// FindToken returns the token with the given id, or a refusal if there is none. Ids are never reused.
func (t *Tables) FindToken(id uint64) (*Token, *fsmpb.Refusal) {
	if x, ok := t.TokenTable.Get(id); ok {
		return x, nil
	}
	return nil, refusals.New(refusals.TokenNotFound, "token", id)
}

// Tokens returns up to limit tokens in id order, starting after the given id.
func (t *Tables) Tokens(after uint64, limit int) []*Token {
	if t.OnlyCustomer != "" {
		return store.RowsOwned(t.TokenTable, t.tokensOf, []string{t.OnlyCustomer}, after, limit)
	}
	return store.RowsAfter(t.TokenTable, after, limit)
}

// LastToken returns the highest token id issued so far.
func (t *Tables) LastToken() uint64 { return t.Counters.LastToken }

// TokenResult builds the outcome. It leaves out the hash, because the audit trail keeps outcomes.
func TokenResult(x *Token) *fsmpb.Outcome_Token {
	p := x.Proto()
	p.Hash = nil
	return &fsmpb.Outcome_Token{Token: p}
}

// SetToken stores a new or changed token, and updates the indexes.
func (s *State) SetToken(x *Token) {
	old := s.TokenTable.Set(&s.Checksum, x.ID, x)
	s.indexToken(store.Remove, old)
	s.indexToken(store.Add, x)
}

func (s *State) removeToken(id uint64) {
	x, _ := s.TokenTable.Get(id)
	s.indexToken(store.Remove, x)
	s.TokenTable.Delete(&s.Checksum, id)
}

// indexToken adds a token, which may be nil, to the indexes or removes it.
func (t *Tables) indexToken(d store.Direction, x *Token) {
	if x == nil {
		return
	}
	if x.Scope.Customer != "" {
		store.UpdateIndex(&t.tokensOf, d, store.OwnedID{Owner: x.Scope.Customer, ID: x.ID})
		t.CountCustomerRef(d, x.Scope)
	} else {
		for _, pool := range x.Scope.Pools {
			store.UpdateIndex(&t.ListedPools, d, store.OwnedID{Owner: pool, ID: x.ID})
		}
	}
	store.SetOrDelete(d == store.Add && x.isPermanentOperator(), t.operators, x.ID, struct{}{})
	store.SetOrDelete(d == store.Add && x.Person != "", t.PersonTokens, plain.Lower(x.Person), x.ID)
}

// NoteTokenUses sets the tokens' last use to now, at most once every TokenUseStep. It skips tokens
// that no longer exist.
func (s *State) NoteTokenUses(o *fsmpb.Outcome, cmd *fsmpb.NoteTokenUses) {
	if n := len(cmd.Tokens); n == 0 || n > tokenUsesAtOnce {
		err := fmt.Errorf("tokens: the list has %d entries, but must have 1 to %d", n, tokenUsesAtOnce)
		o.Refusal = refusals.BadInput(err)
		return
	}
	for _, id := range cmd.Tokens {
		if x, ok := s.TokenTable.Get(id); ok && s.Now.WallMs-x.UsedMs >= TokenUseStep {
			next := store.Edit(x)
			next.UsedMs = s.Now.WallMs
			s.SetToken(next)
		}
	}
}

// LoadToken validates and stores an unrevoked token from a snapshot.
func (s *State) LoadToken(r *fsmpb.TokenRecord) error {
	x := TokenFromProto(r)
	if x.ID == 0 || x.ID > s.Counters.LastToken || len(r.Hash) != sha256.Size {
		return store.Damaged(fmt.Errorf("token %d was never issued, or has a hash of %d bytes", x.ID, len(r.Hash)))
	}
	err := errors.Join(
		signed.CheckName("name", x.Name),
		roles.CheckRole(x.Role, x.Scope),
		CheckTokenLimits(x.Role, x.MaxLeases, x.MaxTickets, x.MaxHeadStart),
	)
	if err != nil {
		return store.Damaged(fmt.Errorf("token %d: %w", x.ID, err))
	}
	s.SetToken(x)
	return nil
}

// CopyTokensTo replaces the tokens of a restored backup with those of the running cluster, t, so that revoked tokens
// stay revoked. It reports whether it has replaced them. The exception is a cluster that was newly set up for the
// restore: it has no permanent operator token, and doesn't continue the backup's history. The backup then keeps its
// own tokens, so that applications need no new ones. foreign is true if the backup is from another cluster.
func (t *Tables) CopyTokensTo(s *State, foreign bool) bool {
	continues := !foreign && t.Follows(rules.RestoresKeepTokens) &&
		t.Counters.LastToken >= s.Counters.LastToken
	if t.PermanentOperatorTokens() == 0 && !continues {
		return false
	}
	for _, x := range slices.Clone(s.TokenTable.Rows.Values()) {
		s.removeToken(x.ID)
	}
	for _, x := range t.TokenTable.Rows.Values() {
		s.SetToken(store.Edit(x))
	}
	for _, x := range s.RevokedTokenTable.Rows.Values() {
		s.ForgetRevokedToken(x.ID)
	}
	for _, x := range t.RevokedTokenTable.Rows.Values() {
		s.SetRevokedToken(store.Edit(x))
	}
	return true
}
