package tokens

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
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
	// MaxHostedTokens is the maximum for all customers together. A buyer usually has two, one of them a license key.
	MaxHostedTokens, earlierMaxHostedTokens = 500_000, 100_000
	// tokenUsesAtOnce is the maximum number of tokens in one NoteTokenUses command.
	tokenUsesAtOnce = 1000
	// TokenUseIntervalMs is the minimum time between two recorded uses of a token, in milliseconds.
	TokenUseIntervalMs = 3600 * 1000
)

// Token is an API token without its secret. It is immutable.
type Token struct {
	// ID is never reused.
	ID    uint64
	Name  string
	Role  roles.Role
	Scope roles.Scope
	// Hash is the SHA-256 of the secret. With at least 144 random bits, the secret needs no slow password hash.
	Hash [sha256.Size]byte
	// CreatedMs, ExpiryMs and LastUsedMs are wall clock milliseconds. ExpiryMs is 0 if the token never
	// expires, and LastUsedMs is 0 until a use is recorded.
	CreatedMs, ExpiryMs, LastUsedMs int64
	// MaxLeases and MaxTickets limit how many leases and tickets a client token may hold at once. 0 means no limit.
	MaxLeases, MaxTickets uint64
	// MaxHeadStart is the highest priority that the token may request in a queue, even if the pool allows less. A
	// request with priority n queues as if it had arrived n seconds earlier (rule Q8).
	MaxHeadStart uint32
	// CreatedBy is the actor who created the token (rule R1). It is empty for tokens created before rules.Revision3.
	CreatedBy string
	// RevokedMs is when the token was revoked, or 0.
	RevokedMs int64
	// Person, if set, names the company account that gets the role. The token then has no secret and no Hash.
	Person string
	// PoolChanges counts the changes to Scope.Pools and ExpiryMs. Revision covers this count instead of them, so that
	// a token in which they never changed has the same revision as in earlier releases.
	PoolChanges uint64
	// FormerUsers has the person.Hash of earlier names of Scope.User, whose seats the token can keep (rule R9).
	FormerUsers []string
	// Origin is set for a buyer's key, unless it was sold before rules.KeysBelongToSales.
	Origin *fsmpb.KeyOrigin
	// issuedBy and issuedAs are set if a restore has added the token: the cluster that created it, and its id there.
	issuedBy string
	issuedAs uint64
	store.Hashed
}

// Message implements store.Row.
func (t *Token) Message(*store.Encoder) store.Message { return t.Proto() }

// Proto converts the token for a snapshot. The record includes the hash, so use TokenResult for an outcome.
func (t *Token) Proto() *fsmpb.TokenRecord {
	return &fsmpb.TokenRecord{
		Id:           t.ID,
		Name:         t.Name,
		Role:         string(t.Role),
		Scope:        t.Scope.Proto(),
		Hash:         t.Hash[:],
		CreatedMs:    t.CreatedMs,
		ExpiryMs:     t.ExpiryMs,
		UsedMs:       t.LastUsedMs,
		MaxLeases:    t.MaxLeases,
		MaxTickets:   t.MaxTickets,
		Maker:        t.CreatedBy,
		RevokedMs:    t.RevokedMs,
		Person:       t.Person,
		MaxHeadStart: t.MaxHeadStart,
		PoolChanges:  t.PoolChanges,
		FormerUsers:  t.FormerUsers,
		Origin:       t.Origin,
		IssuedBy:     t.issuedBy,
		IssuedAs:     t.issuedAs,
	}
}

// TokenFromProto converts the token record of a snapshot or outcome. In an outcome, the hash is absent.
func TokenFromProto(p *fsmpb.TokenRecord) *Token {
	x := &Token{
		ID:           p.GetId(),
		Name:         p.GetName(),
		Role:         roles.Role(p.GetRole()),
		Scope:        roles.ScopeFromProto(p.GetScope()),
		CreatedMs:    p.GetCreatedMs(),
		ExpiryMs:     p.GetExpiryMs(),
		LastUsedMs:   p.GetUsedMs(),
		MaxLeases:    p.GetMaxLeases(),
		MaxTickets:   p.GetMaxTickets(),
		CreatedBy:    p.GetMaker(),
		RevokedMs:    p.GetRevokedMs(),
		Person:       p.GetPerson(),
		MaxHeadStart: p.GetMaxHeadStart(),
		PoolChanges:  p.GetPoolChanges(),
		FormerUsers:  p.GetFormerUsers(),
		Origin:       p.GetOrigin(),
		issuedBy:     p.GetIssuedBy(),
		issuedAs:     p.GetIssuedAs(),
	}
	copy(x.Hash[:], p.GetHash())
	return x
}

// Revision returns a number that changes with the token's limits, pools and expiry.
func (t *Token) Revision() uint64 {
	return store.RevisionOf(&fsmpb.TokenRecord{
		Id:           t.ID,
		MaxLeases:    t.MaxLeases,
		MaxTickets:   t.MaxTickets,
		MaxHeadStart: t.MaxHeadStart,
		PoolChanges:  t.PoolChanges,
	})
}

// Expired reports whether the token has expired at wall time nowMs.
func (t *Token) Expired(nowMs int64) bool { return t.ExpiryMs != 0 && nowMs >= t.ExpiryMs }

// ExpiryWarningsFromMs returns when expiry warnings for the token may start, in wall clock milliseconds. That
// is halfway through its life. warns is false for a token that never expires or lasts a day at
// most, because its maker expects the end.
func (t *Token) ExpiryWarningsFromMs() (ms int64, warns bool) {
	life := t.ExpiryMs - t.CreatedMs // negative if the token never expires
	return t.CreatedMs + life/2, life > base.DayMs
}

// Principal returns the identity that the token authenticates.
func (t *Token) Principal() roles.Principal {
	return roles.Principal{
		Kind:     roles.ByToken,
		ID:       strconv.FormatUint(t.ID, 10),
		Role:     t.Role,
		Scope:    t.Scope,
		ExpiryMs: t.ExpiryMs,
	}
}

// isPermanentOperator reports whether t is an unrestricted operator token that never expires and doesn't
// depend on a company account. The last such token can't be revoked.
func (t *Token) isPermanentOperator() bool {
	return t.Role == roles.Operator && t.Scope.Only == "" && t.ExpiryMs == 0 && t.Person == ""
}

// PermanentOperatorTokenCount returns the number of unrestricted operator tokens that have a secret and never expire.
func (t *Tables) PermanentOperatorTokenCount() uint64 {
	return uint64(t.operators.Len()) //nolint:gosec // G115: a length is not negative
}

// Token returns the token with the given id, or nil if it does not exist or was revoked. It does not scan the tokens.
func (t *Tables) Token(id uint64) *Token {
	return t.TokenTable.Row(id)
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
	if t.OnlyCustomer != "" { // this view of the state is limited to one customer
		return store.RowsOwned(t.TokenTable, t.tokensOf, []string{t.OnlyCustomer}, after, limit)
	}
	return store.RowsAfter(t.TokenTable, after, limit)
}

// NotableTokens is Tokens without the bulk of a vendor's: those of customers that never expire and are nobody's role.
func (t *Tables) NotableTokens(after uint64, limit int) []*Token {
	if t.OnlyCustomer != "" {
		return t.Tokens(after, limit)
	}
	return lists.UpTo(limit, func(yield func(*Token) bool) {
		t.notableTokens.Ascend(after+1, func(id uint64, _ struct{}) bool { return yield(t.TokenTable.Row(id)) })
	})
}

// LastToken returns the highest token id issued so far.
func (t *Tables) LastToken() uint64 { return t.Counters.LastToken }

// TokenResult builds the outcome. It leaves out the hash, because the audit trail keeps outcomes.
func TokenResult(x *Token) *fsmpb.Outcome_Token {
	p := x.Proto()
	p.Hash = nil
	p.FormerUsers = nil
	return &fsmpb.Outcome_Token{Token: p}
}

// SetToken stores a new or changed token, and updates the indexes.
func (s *State) SetToken(x *Token) {
	old := s.SetRow(&s.TokenTable, x.ID, x)
	s.indexToken(store.Remove, old)
	s.indexToken(store.Add, x)
}

func (s *State) removeToken(id uint64) {
	s.indexToken(store.Remove, s.Token(id))
	s.DeleteRow(&s.TokenTable, id)
}

// TokensOpenTo returns a customer's tokens, and then those that are not limited to any customer.
func (t *Tables) TokensOpenTo(customer string) []*Token {
	return append(store.RowsOwned(t.TokenTable, t.tokensOf, []string{customer}, 0, math.MaxInt),
		store.RowsOwned(t.TokenTable, t.clusterTokens, []string{""}, 0, math.MaxInt)...)
}

// indexToken adds a token, which may be nil, to the indexes or removes it.
func (s *State) indexToken(d store.Direction, token *Token) {
	if token == nil {
		return
	}
	if token.Scope.Customer != "" {
		s.UpdateIndex(&s.tokensOf, d, store.OwnedID{Owner: token.Scope.Customer, ID: token.ID})
		s.contracts().CountCustomerRef(d, token.Scope)
	} else {
		s.UpdateIndex(&s.clusterTokens, d, store.OwnedID{ID: token.ID})
		for _, pool := range token.Scope.Pools {
			s.UpdateIndex(&s.ListedPools, d, store.OwnedID{Owner: pool, ID: token.ID})
		}
	}
	isNotable := token.Scope.Customer == "" || token.ExpiryMs != 0 || token.Person != ""
	s.SetOrDelete(d == store.Add && isNotable, &s.notableTokens, token.ID, struct{}{})
	s.SetOrDelete(d == store.Add && token.isPermanentOperator(), &s.operators, token.ID, struct{}{})
	if token.Origin != nil || token.isRenumbered() {
		s.SetOrDelete(d == store.Add, &s.keysByHash, string(token.Hash[:]), token.ID)
	}
	s.SetOrDelete(d == store.Add && token.Person != "", &s.PersonTokens, plain.Lower(token.Person), token.ID)
}

// NeedsUseNoted reports whether to record a use of a token at wall time nowMs: once every TokenUseIntervalMs, and at
// the first attempt with a customer's key that has ended (rule M15).
func (t *Tables) NeedsUseNoted(x *Token, nowMs int64) bool {
	isDue := nowMs-x.LastUsedMs >= TokenUseIntervalMs
	if !x.IsValid(nowMs) && x.IsCustomersClient() && t.HasRule(rules.OldKeysAreRecognised) {
		return isDue || x.LastUsedMs <= x.EndMs()
	}
	return isDue && x.RevokedMs == 0
}

// NoteTokenUses sets the tokens' last use to now, where NeedsUseNoted says so. It skips tokens that no longer exist.
func (s *State) NoteTokenUses(o *fsmpb.Outcome, cmd *fsmpb.NoteTokenUses) {
	if n := len(cmd.Tokens); n == 0 || n > tokenUsesAtOnce {
		err := fmt.Errorf("tokens: the list has %d entries, but must have 1 to %d", n, tokenUsesAtOnce)
		o.Refusal = refusals.BadInput(err)
		return
	}
	for _, id := range cmd.Tokens {
		x := s.TokenEvenIfRevoked(id)
		if x == nil || !s.NeedsUseNoted(x, s.Now.WallMs) {
			continue
		}

		next := store.Edit(x)
		next.LastUsedMs = s.Now.WallMs
		if x.RevokedMs == 0 {
			s.SetToken(next)
		} else {
			s.SetRevokedToken(next)
		}
	}
}

// loadToken validates and stores an unrevoked token from a snapshot.
func (s *State) loadToken(r *fsmpb.TokenRecord) error {
	token := TokenFromProto(r)
	if token.ID == 0 || token.ID > s.Counters.LastToken || len(r.Hash) != sha256.Size {
		return store.Damaged(fmt.Errorf("token %d was never issued, or has a hash of %d bytes", token.ID, len(r.Hash)))
	}
	err := errors.Join(
		signed.CheckName("name", token.Name),
		roles.CheckRole(token.Role, token.Scope),
		CheckTokenLimits(token.Role, token.MaxLeases, token.MaxTickets, token.MaxHeadStart),
	)
	if err != nil {
		return store.Damaged(fmt.Errorf("token %d: %w", token.ID, err))
	}
	s.SetToken(token)
	return nil
}

// OwnTokenCount returns the number of the cluster's own tokens, and their limit.
func (t *Tables) OwnTokenCount() (count, limit int) {
	if !t.HasRule(rules.CustomersAreApart) {
		return t.TokenTable.Len(), MaxTokens
	}
	return t.TokenTable.Len() - t.tokensOf.Keys.Len(), MaxTokens
}

// HostedTokenCount is OwnTokenCount for the tokens of all customers. They share a separate limit, so that they can't
// crowd out the vendor's (rule M6).
func (t *Tables) HostedTokenCount() (count, limit int) {
	return t.tokensOf.Keys.Len(), t.RaisedLimit(earlierMaxHostedTokens, MaxHostedTokens)
}

// CheckTokenQuota refuses a new token if the cluster or the customer has too many. customer is empty for a token of
// the vendor.
func (s *State) CheckTokenQuota(customer string) *fsmpb.Refusal {
	count, limit := s.OwnTokenCount()
	if customer != "" && s.HasRule(rules.CustomersAreApart) {
		count, limit = s.HostedTokenCount()
	}
	if count >= limit {
		return refusals.New(refusals.TokenLimitReached, "max", int64(limit))
	}
	owned := len(store.RowsOwned(s.TokenTable, s.tokensOf, []string{customer}, 0, math.MaxInt))
	return s.contracts().CustomerQuotaRefusal("tokens", owned, owned+1, contracts.MaxCustomerTokens)
}

// SeparatesCustomers reports whether the current command must keep two customers apart, so that no contract
// or pool passes from one to the other. That is so if either is hosted, or if a customer sent the command.
func (s *State) SeparatesCustomers(a, b string) bool {
	if a == b || !s.HasRule(rules.CustomersAreApart) {
		return false
	}
	return s.Command.GetCustomer() != "" || s.isOrWasHosted(a) || s.isOrWasHosted(b)
}

// isOrWasHosted reports whether the cluster hosts a customer, or has done so in the past.
func (t *Tables) isOrWasHosted(customer string) bool {
	if hosted := t.IsHosted(customer); hosted || t.HasRule(rules.CustomersHaveRecords) {
		return hosted // the customer's record stays even after their removal
	}
	// Earlier rules keep no such record, so a revoked token without a site is the only trace of a former customer.
	revoked := store.RowsOwned(t.RevokedTokenTable, t.revokedOf, []string{customer}, 0, MaxTokens)
	return slices.ContainsFunc(revoked, func(x *Token) bool { return x.Scope.Site == "" })
}

// CheckPersonRole checks that a person's company account can be given the role.
func CheckPersonRole(r roles.Role) error {
	if r != roles.Operator && r != roles.SiteOperator && r != roles.Auditor {
		return errors.New("person: a sign-in account can only have the role operator, site-operator or auditor")
	}
	return nil
}

// CheckCredential checks that a new token has either the hash of a secret or the name of a person, but not both.
func CheckCredential(cmd *fsmpb.CreateToken) error {
	const hashSize = len(Token{}.Hash)
	if cmd.Person == "" {
		return plain.ErrorIf(len(cmd.Hash) != hashSize, "hash: it has %d bytes instead of %d", len(cmd.Hash), hashSize)
	}
	// The bootstrap token, a cluster's first operator token, always has a secret.
	if len(cmd.Hash) > 0 || cmd.Bootstrap {
		return errors.New("person: a token for a person has no secret")
	}
	return errors.Join(plain.CheckLine("person", cmd.Person), CheckPersonRole(roles.Role(cmd.Role)))
}

// CheckPersonHasNoRole refuses a role for a person who already has one, so that no administrator overrides a
// colleague's choice by accident.
func (t *Tables) CheckPersonHasNoRole(person string) *fsmpb.Refusal {
	if token := t.TokenOfPerson(person); token != nil && !token.Expired(t.Now.WallMs) {
		return refusals.New(refusals.PersonHasRole, "user", token.Person, "token", token.ID)
	}
	return nil
}

// TokenOfPerson returns the token that gives a person a role, or nil. It may have expired.
func (t *Tables) TokenOfPerson(name string) *Token {
	id, _ := t.PersonTokens.Get(plain.Lower(name)) // 0 if the person has no role, and no token has that id
	return t.Token(id)
}

// The default limits of a client token, and the highest limit allowed.
const (
	DefaultMaxLeases  = 250_000
	DefaultMaxTickets = 25_000
	MaxTokenLimit     = 1_000_000_000
)

// TokenWithLimits returns the API token of an actor, such as "token-7", if it has limits, or else nil.
//
// A lease or ticket stores its token's id only if the token has limits. For all other tokens, the stored rows thus stay
// the same as on nodes with an older build, which knows no limits.
func (t *Tables) TokenWithLimits(actor string) *Token {
	number, ok := strings.CutPrefix(actor, roles.TokenActorPrefix)
	if !ok {
		return nil
	}
	id, _ := strconv.ParseUint(number, 10, 64) // a malformed number finds no token
	x, ok := t.TokenTable.Get(id)
	if ok && (x.MaxLeases != 0 || x.MaxTickets != 0 || x.MaxHeadStart != 0 || x.Scope.ReportsFaults) {
		return x
	}
	return nil
}

// IDOrZero returns the token id to record in a lease or ticket, or 0 for a nil token.
func (t *Token) IDOrZero() uint64 {
	if t == nil {
		return 0
	}
	return t.ID
}

// CheckTokenLimits rejects limits that are too high, and any limit for a role other than client.
func CheckTokenLimits(role roles.Role, leases, tickets uint64, priority uint32) error {
	check := func(field string, n, limit uint64) error {
		if n != 0 && role != roles.Client {
			return fmt.Errorf("%s: the role %s does not support it", field, role)
		}
		return plain.ErrorIf(n > limit, "%s: %d is more than %d", field, n, limit)
	}
	return errors.Join(
		check("max_leases", leases, MaxTokenLimit),
		check("max_tickets", tickets, MaxTokenLimit),
		check("max_head_start", uint64(priority), base.MaxTTL), // a priority is a head start in the queue, in seconds
	)
}

// CheckLimit refuses another lease or queue ticket if the token already holds as many as its limit allows. A limit of
// 0 means no limit. kind names the counted things for the message. replaces is true if the request gives up an
// existing lease or ticket in exchange.
func (t *Token) CheckLimit(kind string, held uint64, replaces bool, limit uint64) *fsmpb.Refusal {
	staysAtLimit := replaces && held == limit
	if limit == 0 || held < limit || staysAtLimit {
		return nil
	}
	return refusals.New(refusals.ClientLimitReached,
		"token", t.ID, "name", t.Name, "what", kind, "held", held, "max", limit)
}
