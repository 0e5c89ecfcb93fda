package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// tokenPair has the tokens that a definition stands for (rule G3).
type tokenPair struct {
	// equal has the tokens that already match. There are several during a rotation.
	equal []uint64
	// id is the token to change if none matches, or 0.
	id uint64
}

// pairTokens pairs each definition that names no id with the unlisted tokens that are equal to it, or else with the
// newest other one of its name.
func (c *configurer) pairTokens() {
	c.pairs = lists.Map(c.cmd.Tokens, func(x *fsmpb.TokenConfiguration) tokenPair { return tokenPair{id: x.Id} })
	if !c.HasRule(rules.FilesAreRemembered) {
		return
	}

	var candidates []uint64
	for _, x := range c.cmd.Unlisted {
		if token := c.Token(x.Id); x.Kind == ObjectToken && token != nil && !token.Expired(c.Now.WallMs) {
			candidates = append(candidates, x.Id)
		}
	}
	candidates = lists.SortedSet(candidates)
	matched := c.pairEqualTokens(candidates)

	others := map[string][]uint64{}
	for _, id := range slices.DeleteFunc(candidates, func(id uint64) bool { return matched[id] }) {
		others[c.Token(id).Name] = append(others[c.Token(id).Name], id)
	}
	for i, x := range c.cmd.Tokens {
		if ids := others[x.Token.GetName()]; x.Id == 0 && c.pairs[i].equal == nil && len(ids) > 0 {
			c.pairs[i].id, others[x.Token.GetName()] = ids[len(ids)-1], ids[:len(ids)-1]
		}
	}
}

// pairEqualTokens finds the candidates that are equal to each definition, and returns them all.
func (c *configurer) pairEqualTokens(candidates []uint64) map[uint64]bool {
	byDefinition := map[string][]uint64{}
	for _, id := range candidates {
		// A token goes on listing a pool that was deleted, which its definition may leave out.
		token := c.Token(id)
		all, existing := definitionKey(definitionOf(token)), definitionKey(c.withoutDeletedPools(definitionOf(token)))
		for _, key := range lists.SortedSet([]string{all, existing}) {
			byDefinition[key] = append(byDefinition[key], id)
		}
	}

	matched, seen := map[uint64]bool{}, map[string]bool{}
	for i, x := range c.cmd.Tokens {
		wanted, refusal := c.wantedToken(x)
		if refusal != nil || x.Id != 0 {
			continue
		}
		if pools, missing := c.ResolveTokenPools(wanted.Scope.GetPools()); missing == nil && wanted.Scope != nil {
			wanted.Scope.Pools = pools
		}
		key := definitionKey(wanted)
		c.pairs[i].equal = byDefinition[key]
		if seen[key] { // the files repeat the definition, and one token is enough to show that it is met
			c.pairs[i].equal = byDefinition[key][:min(1, len(byDefinition[key]))]
		}
		seen[key] = true
		for _, id := range c.pairs[i].equal {
			matched[id] = true
		}
	}
	return matched
}

// definitionOf returns the command that would create a token like this one.
func definitionOf(x *tokens.Token) *fsmpb.CreateToken {
	return &fsmpb.CreateToken{
		Name: x.Name, Role: string(x.Role), Scope: x.Scope.Proto(), ExpiryMs: x.ExpiryMs, Person: x.Person,
		MaxLeases: x.MaxLeases, MaxTickets: x.MaxTickets, MaxHeadStart: x.MaxHeadStart,
	}
}

func (t *tables) withoutDeletedPools(x *fsmpb.CreateToken) *fsmpb.CreateToken {
	if x.Scope != nil {
		x.Scope.Pools = slices.DeleteFunc(slices.Clone(x.Scope.Pools), func(name string) bool {
			return !roles.IsWildcard(name) && t.PoolDefinition(name) == nil
		})
	}
	return x
}

// definitionKey is the same for tokens that differ only in their secrets, and in the spelling and order of names.
func definitionKey(x *fsmpb.CreateToken) string {
	scope := roles.ScopeFromProto(x.Scope)
	scope.User, scope.Groups = plain.Lower(scope.User), lists.SortedSet(lists.Map(scope.Groups, plain.Lower))
	scope.Pools = lists.SortedSet(slices.Clone(scope.Pools))

	x = store.Clone(x)
	x.Hash, x.Person, x.Scope = nil, plain.Lower(x.Person), scope.Proto()
	return string(store.AppendSized(nil, x, x.SizeVT()))
}

// wantedToken returns the command that would create a token as it is defined.
func (c *configurer) wantedToken(x *fsmpb.TokenConfiguration) (*fsmpb.CreateToken, *fsmpb.Refusal) {
	wanted := store.Clone(cmp.Or(x.Token, new(fsmpb.CreateToken)))
	scope := roles.ScopeFromProto(wanted.Scope)
	if i := c.InstanceNamed(x.Contract, x.Instance); i != nil {
		scope.Instance = i.Serial
	} else if x.Instance != "" {
		err := fmt.Errorf("instance: contract %.64q has no instance %.64q", x.Contract, x.Instance)
		return nil, refusals.BadInput(err)
	}
	wanted.Scope = scope.Proto()
	err := cmp.Or(roles.CheckRole(roles.Role(wanted.Role), scope),
		plain.ErrorIf(scope.Customer != "" || wanted.Origin != nil, "customer: such a token is not configuration"),
		plain.ErrorIf(rulesForToken(wanted) > c.Meta.Rules, "the cluster's upgrade is not finalised yet"))
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	return wanted, nil
}

// putToken creates a token, or changes its pools, limits and expiry (rule G3).
func (c *configurer) putToken(x *fsmpb.TokenConfiguration) *fsmpb.Refusal {
	pair := c.pairs[c.current.index]
	wanted, refusal := c.wantedToken(x)
	if refusal != nil || pair.equal != nil {
		return refusal
	}

	old := c.Token(pair.id)
	changesExpiry := c.HasRule(rules.ExpiriesCanChange)
	if old == nil || old.Name != wanted.Name || changesExpiry && old.Expired(c.Now.WallMs) {
		return c.addToken(wanted, x.Recreate)
	}

	differences := accessDifferences(old, wanted)
	if changesExpiry && old.Role == roles.Client {
		differences = slices.DeleteFunc(differences, func(part string) bool { return part == "expiry" })
	}
	switch {
	case len(differences) == 0:
		return c.changeToken(old, wanted)
	case old.Person == "" || wanted.Person == "":
		return refusals.BadInput(fmt.Errorf("name: the cluster's token %s differs in %s, which can't change; "+
			"copy its definition from `licet export`, or give the new token another name",
			old.Name, strings.Join(differences, " and ")))
	}

	// A person's role has no secret that anybody would have to replace.
	if refusal := c.step(ActionUpdate, &fsmpb.RevokeToken{Token: old.ID}); refusal != nil {
		return refusal
	}
	return c.stepAsCaller(ActionCreate, wanted)
}

// accessDifferences compares what a token keeps for life, and names the parts that differ.
func accessDifferences(old *tokens.Token, wanted *fsmpb.CreateToken) (parts []string) {
	compare := func(part string, same bool) {
		if !same {
			parts = append(parts, part)
		}
	}
	groupsOf := func(scope roles.Scope) []string { return lists.SortedSet(lists.Map(scope.Groups, plain.Lower)) }
	restOf := func(scope roles.Scope) *fsmpb.TokenScope {
		scope.Pools, scope.User, scope.Groups = nil, "", nil
		return scope.Proto()
	}

	scope := roles.ScopeFromProto(wanted.Scope)
	compare("role", string(old.Role) == wanted.Role)
	compare("expiry", old.ExpiryMs == wanted.ExpiryMs)
	compare("person", plain.Lower(old.Person) == plain.Lower(wanted.Person))
	compare("user", plain.Lower(old.Scope.User) == plain.Lower(scope.User))
	compare("groups", slices.Equal(groupsOf(old.Scope), groupsOf(scope)))
	compare("scope", proto.Equal(restOf(old.Scope), restOf(scope)))
	return parts
}

// limitsFor returns the command that gives a token the wanted pools, limits and expiry, or nil if it has them.
func (t *tables) limitsFor(old *tokens.Token, wanted *fsmpb.CreateToken) *fsmpb.LimitToken {
	pools := wanted.Scope.GetPools()
	// The list may have a pool that was deleted. If it has not changed, that is no error.
	if resolved, _ := t.ResolveTokenPools(pools); slices.Equal(resolved, old.Scope.Pools) ||
		slices.Equal(pools, old.Scope.Pools) {
		pools = nil
	}
	if pools == nil && old.MaxLeases == wanted.MaxLeases && old.MaxTickets == wanted.MaxTickets &&
		old.MaxHeadStart == wanted.MaxHeadStart && old.ExpiryMs == wanted.ExpiryMs {
		return nil
	}

	command := &fsmpb.LimitToken{
		Token: old.ID, Pools: pools,
		MaxLeases: &wanted.MaxLeases, MaxTickets: &wanted.MaxTickets, MaxHeadStart: &wanted.MaxHeadStart,
	}
	if old.ExpiryMs != wanted.ExpiryMs {
		command.ExpiryMs, command.NeverExpires = wanted.ExpiryMs, wanted.ExpiryMs == 0
	}
	return command
}

func (c *configurer) changeToken(old *tokens.Token, wanted *fsmpb.CreateToken) *fsmpb.Refusal {
	switch command := c.limitsFor(old, wanted); {
	case command == nil:
	case command.ExpiryMs != 0 && command.ExpiryMs <= c.Now.WallMs:
		c.note(ActionExpired).Id = old.ID // somebody has extended the token, and it may be in use
	default:
		return c.stepAsCaller(ActionUpdate, command)
	}
	return nil
}

// addToken creates a token, unless there is an equal one, or it has expired or was revoked.
func (c *configurer) addToken(wanted *fsmpb.CreateToken, recreate bool) *fsmpb.Refusal {
	c.indexTokens()
	isEqual := func(id uint64) bool {
		old := c.Token(id)
		return old != nil && accessDifferences(old, wanted) == nil && c.limitsFor(old, wanted) == nil
	}
	switch {
	case wanted.ExpiryMs != 0 && wanted.ExpiryMs <= c.Now.WallMs:
		c.note(ActionExpired)
	case slices.ContainsFunc(c.tokens[wanted.Name], isEqual):
	case c.revoked[wanted.Name] && !recreate:
		c.note(ActionRevoked)
	default:
		c.tokens[wanted.Name] = append(c.tokens[wanted.Name], c.LastToken()+1)
		return c.stepAsCaller(ActionCreate, wanted)
	}
	return nil
}

func (c *configurer) indexTokens() {
	if c.tokens != nil {
		return
	}
	c.tokens, c.revoked, c.instanceTokens = map[string][]uint64{}, map[string]bool{}, map[uint64]string{}
	for _, token := range c.TokensOpenTo("") {
		c.tokens[token.Name] = append(c.tokens[token.Name], token.ID)
		if token.Scope.Instance != 0 && !token.Expired(c.Now.WallMs) {
			c.instanceTokens[token.Scope.Instance] = token.Name
		}
		// Letting a token expire earlier than the files say is a way to revoke it.
		applied := c.applied.Row(objectKey{kind: ObjectToken, id: token.ID}.String())
		if applied != nil && len(applied.HandChanges) > 0 && token.Expired(c.Now.WallMs) {
			c.revoked[token.Name] = true
		}
	}
	for _, token := range c.RevokedTokens(0, math.MaxInt) {
		c.revoked[token.Name] = c.revoked[token.Name] || token.Scope.Customer == ""
	}
}

// stepAsCaller checks the one right that an operator can lack (rule R1). View.Authorise can't, because it doesn't know
// which tokens will be created or extended.
func (c *configurer) stepAsCaller(action string, command store.Message) *fsmpb.Refusal {
	expiryMs := c.cmd.CallerExpiryMs
	if caller := c.TokenOfActor(c.Actor); caller != nil && caller.Role == roles.Operator {
		expiryMs = caller.ExpiryMs // a command from before rules.FilesAreRemembered doesn't say it
	}
	if c.outlivesCaller(expiryMs, BodyOf(command)) {
		return refusals.BadInput(errors.New("expires: a token can't outlive the token or role that you are using"))
	}
	return c.step(action, command)
}
