package api

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/names"
)

func (s *service) listTokens(c *call) (any, error) {
	after := c.query.AfterID()
	limit := c.query.PageSize()
	attention := c.query.Bool("attention")
	fetch := (*fsm.View).Tokens
	if c.query.Bool("revoked") {
		fetch = (*fsm.View).RevokedTokens
	} else if attention {
		fetch = (*fsm.View).NotableTokens
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.TokenList
	fetchPage := func(after uint64, n int) []*tokens.Token { return fetch(v, after, n) }
	wanted := func(x *tokens.Token) bool {
		return !attention || c.customer != "" || x.Person != "" || s.tokenNeedsAttention(x)
	}
	found := fetchMatching(c.ctx, after, limit, fetchPage, func(x *tokens.Token) uint64 { return x.ID }, wanted)
	toAPI := func(x *tokens.Token) apiv1.Token { return s.tokenWithCounts(v, x) }
	page.Tokens, page.Next, err = buildPage(c.ctx, found, limit, toAPI, func(x apiv1.Token) uint64 { return x.ID })
	return page, err
}

func (s *service) tokenNeedsAttention(x *tokens.Token) bool {
	return x.Scope.Customer == "" || health.ExpiresSoon(x, s.Node.Wall())
}

func (s *service) getToken(c *call, v *fsm.View) (any, error) {
	token, refusal := v.FindToken(c.pathNumber("token"))
	// This check comes first, so that a customer can't tell another customer's token from a missing one.
	if c.customer != "" && (token == nil || token.Scope.Customer != c.customer) {
		return nil, problems.Forbidden(c.principal, "the object does not exist, or belongs to a different customer")
	}
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	return c.withETag(token.Revision(), s.tokenWithCounts(v, token)), nil
}

func (s *service) getPrincipal(c *call, v *fsm.View) (any, error) {
	caller := c.principal
	out := apiv1.Principal{
		Kind:     apiv1.PrincipalKind(caller.Kind),
		Actor:    caller.Actor(),
		Role:     string(caller.Role),
		Site:     caller.Scope.Site,
		Instance: caller.Scope.Instance,
		Pools:    v.ExpandTokenPools(caller.Scope.Pools),
		User:     caller.Scope.User,
		Person:   c.personName(),
		Customer: caller.Scope.Customer,
		Only:     caller.Scope.Only,
		Names:    caller.Scope.Names,
		Vendor:   convert.VendorNameOfRole(v, caller.Role, caller.Scope),
	}
	out.Suspension = v.SuspensionMessage(caller.Scope)
	if isCompanySignIn(caller) { // the ID is ISSUER#SUBJECT
		out.Issuer, out.Subject, _ = strings.Cut(caller.ID, "#")
	}
	if caller.Kind == roles.ByToken {
		id, err := strconv.ParseUint(caller.ID, 10, 64)
		if err != nil {
			return nil, err
		}
		if stored := v.Token(id); stored != nil {
			out.Token = new(s.tokenWithCounts(v, stored))
		}
	}
	return out, nil
}

func (s *service) revokeToken(c *call) (any, error) {
	outcome, err := s.submit(c, &fsmpb.RevokeToken{Token: c.pathNumber("token")})
	if err != nil {
		return nil, err
	}
	revoked := tokens.TokenFromProto(outcome.GetToken())
	out := s.convertToken(revoked)
	// List the tokens that were created with the revoked one, so that the caller can review them too.
	for _, created := range s.viewAfter(c, outcome).TokensCreatedBy(revoked) {
		out.Made = append(out.Made, apiv1.MadeToken{ID: created.ID, Name: created.Name, Role: string(created.Role)})
	}
	out.Warnings = warnings.AfterRevokeToken(c.principal, c.actor, out)
	return out, nil
}

func (s *service) limitToken(c *call) (any, error) {
	command := &fsmpb.LimitToken{
		Token:        c.pathNumber("token"),
		MaxLeases:    c.form.NumberOrNil("max_leases", tokens.MaxTokenLimit),
		MaxTickets:   c.form.NumberOrNil("max_tickets", tokens.MaxTokenLimit),
		NeverExpires: c.form.Bool("never_expires"),
		ExpiryMs:     c.form.OptionalMillis("expires"),
	}
	if n := c.form.NumberOrNil("max_head_start", base.MaxTTL); n != nil {
		command.MaxHeadStart = new(uint32(*n)) //nolint:gosec // G115: the form has checked its range
	}
	command.Pools = c.form.Texts("pools", plain.MaxTokenPools, roles.CheckPoolEntry)
	if len(c.form.Faults) == 0 && c.form.Has("pools") && len(command.Pools) == 0 {
		c.form.Rejectf("pools", "pools: name at least one, or leave the field out")
	}
	if len(c.form.Fields) == 0 {
		c.form.Rejectf("body",
			"at least one of pools, max_leases, max_tickets, max_head_start, expires and never_expires is required")
	}
	if command.ExpiryMs != 0 {
		if err := s.requireSupport(c, rules.ExpiriesCanChange, "another expiry", "create a new token"); err != nil {
			return nil, err
		}
	}
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}
	return s.tokenWithCounts(s.Node.View(), tokens.TokenFromProto(outcome.GetToken())), nil
}

// convertToken converts a token for the API, without its secret or hash.
func (s *service) convertToken(token *tokens.Token) apiv1.Token {
	out := apiv1.Token{
		ID:           token.ID,
		Name:         token.Name,
		Role:         apiv1.AccessRole(token.Role),
		Created:      convert.Time(token.CreatedMs),
		State:        apiv1.TokenStateActive,
		Site:         token.Scope.Site,
		Instance:     token.Scope.Instance,
		Pools:        s.Node.View().TokenPoolsForDisplay(token.Scope.Pools),
		User:         token.Scope.User,
		ReadOnly:     token.Scope.ReadOnly,
		MaxLeases:    token.MaxLeases,
		MaxTickets:   token.MaxTickets,
		MaxHeadStart: token.MaxHeadStart,
		Groups:       token.Scope.Groups,
		Customer:     token.Scope.Customer,
		Only:         token.Scope.Only,
		SellsTo:      token.Scope.SellsTo,
		Names:        token.Scope.Names,
		Maker:        token.CreatedBy,
		Revoked:      convert.OptionalTime(token.RevokedMs),
		Expires:      convert.OptionalTime(token.ExpiryMs),
		Used:         convert.OptionalTime(token.LastUsedMs),
		Vendor:       convert.VendorNameOfRole(s.Node.View(), token.Role, token.Scope),
		Person:       token.Person,

		ReportsFaults: token.Scope.ReportsFaults,
	}
	if token.Role == roles.Client {
		// Only a client token can be changed, so no other token needs a revision for If-Match.
		out.Revision = token.Revision()
	}
	if token.RevokedMs != 0 || token.Expired(s.nowMs()) {
		out.State = apiv1.TokenStateExpired
	}
	return out
}

// tokenWithCounts is like convertToken, and adds how many leases and tickets the token holds.
func (s *service) tokenWithCounts(v *fsm.View, x *tokens.Token) apiv1.Token {
	out := s.convertToken(x)
	out.Leases, out.Tickets = v.LeasesOfToken(x.ID), v.TicketsOfToken(x.ID)
	return out
}

func (s *service) createToken(c *call) (any, error) {
	command := readNewToken(c.form)
	command.Scope.Instance = c.form.Number("instance", 1, request.MaxID)
	command.Replaces = c.form.Number("replaces", 1, request.MaxID)
	asKey := c.form.Bool("license_key")
	if asKey && roles.Role(command.Role) != roles.Client {
		c.form.Rejectf("license_key", "license_key: this field doesn't apply to the role %.40q", command.Role)
	}
	requestedMs := command.ExpiryMs
	if limit := c.principal.ExpiryMs; limit != 0 { // a token must not outlive its creator (rule R1)
		command.ExpiryMs = min(cmp.Or(command.ExpiryMs, limit), limit)
	}
	if err := c.completeAndCheckTokenScope(command); err != nil {
		return nil, err
	}
	if command.Scope.GetCustomer() != "" {
		id, err := s.customerID(c, command.Scope.Customer)
		if err != nil {
			return nil, err
		}
		command.Scope.Customer = id
	}
	if err := s.bindTokenToVendor(c, command); err != nil {
		return nil, err
	}
	if command.Replaces != 0 {
		const workaround = "create a key, and revoke the old one"
		if err := s.requireSupport(c, rules.OldKeysAreRecognised, "replacing a key", workaround); err != nil {
			return nil, err
		}
	}
	before := s.Node.View()
	token, err := s.commitNewToken(c, command, asKey)
	if err != nil {
		return nil, err
	}
	token.Warnings = warnings.AfterCreateToken(s.Node.View(), c.principal, token, command.ExpiryMs != requestedMs)
	if token.Site == "" {
		token.Warnings = append(token.Warnings, warnings.NewlyHosted(before, token.Customer)...)
	}
	return token, nil
}

func checkRole(field, role string) error {
	if slices.Contains(roles.Roles(), roles.Role(role)) {
		return nil
	}
	return fmt.Errorf("%s: it is not one of the roles %v", field, roles.Roles())
}

func readNewToken(form *request.Form) *fsmpb.CreateToken {
	command := &fsmpb.CreateToken{
		Name:     form.Name("name"),
		Role:     form.Text("role", checkRole),
		ExpiryMs: form.OptionalEndMillis("expires"),
		Person:   names.Person(form.OptionalText("person", request.CheckPerson)),
		Scope: &fsmpb.TokenScope{
			Site:     form.OptionalName("site"),
			Pools:    form.Texts("pools", plain.MaxTokenPools, roles.CheckPoolEntry),
			User:     form.OptionalText("user", request.CheckPerson),
			ReadOnly: form.Bool("read_only"),
			Groups:   form.Texts("groups", roles.MaxRequestGroups, request.CheckGroup),
			Customer: form.OptionalText("customer", plain.CheckLine),
			Only:     form.OptionalName("only"), // limits the role to one task
			Names:    form.Bool("names"),        // shows real names in reports
			Vendor:   form.OptionalName("vendor"),
			SellsTo:  form.Texts("sells_to", roles.MaxSellsTo, plain.CheckLine),

			ReportsFaults: form.Bool("reports_faults"),
		},
	}
	if len(form.Faults) == 0 && form.Has("groups") && len(command.Scope.Groups) == 0 {
		form.Rejectf("groups", "groups: name at least one, or leave the field out")
	}
	if len(form.Faults) == 0 && form.Has("sells_to") && len(command.Scope.SellsTo) == 0 {
		form.Rejectf("sells_to", "sells_to: name at least one customer, or leave the field out")
	}
	command.MaxLeases = readTokenLimit(form, roles.Role(command.Role), "max_leases", tokens.DefaultMaxLeases)
	command.MaxTickets = readTokenLimit(form, roles.Role(command.Role), "max_tickets", tokens.DefaultMaxTickets)
	command.MaxHeadStart = form.Uint32("max_head_start", base.MaxTTL)
	if command.MaxHeadStart != 0 && roles.Role(command.Role) != roles.Client {
		form.Rejectf("max_head_start", "max_head_start: this field doesn't apply to the role %.40q", command.Role)
	}
	return command
}

// completeAndCheckTokenScope checks that a new token's scope suits its role, and returns all faults of the form. A
// hosted customer can create tokens only for itself, so the scope's customer defaults to the caller's (rule M4).
func (c *call) completeAndCheckTokenScope(command *fsmpb.CreateToken) error {
	role := roles.Role(command.Role)
	scope := roles.ScopeFromProto(command.Scope)
	scope.Customer = cmp.Or(scope.Customer, c.customer)
	command.Scope = scope.Proto()
	if len(c.form.Faults) > 0 {
		return c.form.Finish() // the checks below need valid fields
	}
	if c.customer != "" && !scope.FitsCustomer(role) {
		return problems.Forbidden(c.principal, "the new token would have access beyond the caller's customer")
	}
	if err := roles.CheckRole(role, scope); err != nil {
		c.form.Rejectf("role", "%s", err.Error())
	}
	if err := tokens.CheckPersonRole(role); err != nil && command.Person != "" {
		c.form.Rejectf("person", "%s", err.Error())
	}
	return c.form.Finish()
}

func (s *service) bootstrapTokens(c *call) (any, error) {
	name := cmp.Or(c.form.OptionalName("name"), "bootstrap")
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return s.commitNewToken(c, &fsmpb.CreateToken{Name: name, Role: string(roles.Operator), Bootstrap: true}, false)
}

// commitNewToken stores a validated token with the hash of its secret. The secret is derived from the caller and the
// request id, so that a retry through any node returns the same one (rule E1).
func (s *service) commitNewToken(c *call, command *fsmpb.CreateToken, asKey bool) (token apiv1.Token, err error) {
	secret, err := s.Node.TokenSecret(c.actor, c.requestID)
	if err != nil {
		return token, err
	}
	secret = giveSecret(command, secret, asKey)
	outcome, err := s.submit(c, command)
	if err != nil {
		return token, err
	}
	token = s.convertToken(tokens.TokenFromProto(outcome.GetToken()))
	if token.Person == "" && !c.dryRun {
		token.Token = connection.TokenText(token.ID, secret)
		token.LicenseKey = connection.LicenseKey(token.Token)
	}
	c.created("/v1/tokens/" + strconv.FormatUint(token.ID, 10))
	return token, nil
}

// giveSecret puts a secret's hash into a new token, and returns the secret. asKey gives it the form for a license key.
func giveSecret(command *fsmpb.CreateToken, secret []byte, asKey bool) []byte {
	if asKey {
		secret = connection.KeySecret(secret)
	}
	// A token for a person only assigns a role to their company sign-in, and has no secret.
	if command.Person == "" {
		hash := sha256.Sum256(secret)
		command.Hash = hash[:]
	}
	return secret
}

// readTokenLimit reads a client token's limit on leases or tickets. 0 means no limit.
func readTokenLimit(f *request.Form, role roles.Role, name string, fallback uint64) uint64 {
	switch {
	case f.Has(name):
		n := f.Number(name, 0, tokens.MaxTokenLimit)
		if n != 0 && role != roles.Client {
			f.Rejectf(name, "%s: this field doesn't apply to the role %.40q", name, role)
		}
		return n
	case role == roles.Client:
		return fallback
	}
	return 0
}

const (
	maxUsesPerCommand = 500
	tokenUseRetryMs   = 60_000 // the minimum time between two attempts to record a token's use
)

// tokenUses records in the state when each token was last used. It records a token at most once an hour,
// batches many tokens into one command, and writes nothing while the node is idle (rule D4).
// Requests never wait for it. It is safe for concurrent use.
type tokenUses struct {
	mu                sync.Mutex
	lastAttemptMsByID map[uint64]int64
	pendingIDs        []uint64
	isFlushing        bool
}

// recordUse is called on every use of a token. It only takes the lock if the recorded time is out of date.
func (u *tokenUses) recordUse(s *service, v *fsm.View, token *tokens.Token) {
	now := s.nowMs()
	if !v.NeedsUseNoted(token, now) {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	lastAttempt, tried := u.lastAttemptMsByID[token.ID]
	tried = tried && (token.IsValid(now) || lastAttempt > token.EndMs()) // a failed attempt is news after a recent use
	if tried && now-lastAttempt < tokenUseRetryMs || len(u.pendingIDs) >= maxUsesPerCommand || s.isDraining() {
		return
	}
	if u.lastAttemptMsByID == nil || len(u.lastAttemptMsByID) >= tokens.MaxTokens {
		// Starting afresh bounds the map. At worst, a token is tried again a little early.
		u.lastAttemptMsByID = make(map[uint64]int64)
	}
	u.lastAttemptMsByID[token.ID] = now
	u.pendingIDs = append(u.pendingIDs, token.ID)
	if !u.isFlushing {
		u.isFlushing = true
		go u.flush(s)
	}
}

// flush proposes the pending uses until none are left. If a proposal fails, a later use of the token tries again.
func (u *tokenUses) flush(s *service) {
	for {
		u.mu.Lock()
		batch := u.pendingIDs
		u.pendingIDs = nil
		u.isFlushing = len(batch) > 0
		u.mu.Unlock()
		if len(batch) == 0 {
			return
		}
		slices.Sort(batch)
		ctx, cancel := context.WithTimeout(context.Background(), s.RequestTimeout)
		err := s.Node.ProposeBody(ctx, fsm.BodyOf(&fsmpb.NoteTokenUses{Tokens: batch}))
		cancel()
		if err != nil {
			s.Log.Debug("failed to record when tokens were last used", "tokens", len(batch), "error", err)
		}
	}
}
