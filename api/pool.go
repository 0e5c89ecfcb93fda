package api

import (
	"reflect"
	"slices"
	"weak"

	lru "github.com/hashicorp/golang-lru/v2"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/customers"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

func (s *service) listPools(c *call) (any, error) {
	contract := c.query.Text("contract", signed.CheckContractName)
	after := c.query.Name("after")
	limit := c.query.PageSize()
	matches := readSearchMatcher(c.query)
	product := c.query.Name("product")
	onlyFull, attention := c.query.Bool("full"), c.query.Bool("attention")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}

	t := v.SeatTables()
	fetch := func(after string, n int) []*pools.Pool { return t.PoolDefinitionsAfter(contract, after, n) }
	wanted := func(p *pools.Pool) bool {
		ofCustomer := c.customer == "" || v.CustomerOf(p.Contract) == c.customer
		hasProduct := product == "" || p.Product(product) != nil || p.Stock.GetUnits() == product
		return ofCustomer && hasProduct && v.Covers(c.principal, p.Site, p.Contract) &&
			(matches(p.Name) || matches(convert.SoldTo(v, c.principal, p.Contract))) &&
			(!onlyFull || t.PoolStatus(p).UnderPressure())
	}

	var page apiv1.PoolList
	var found []*pools.Pool
	s.withRoutineCustomers(c, v, attention, func(known customers.Current) {
		if known.View != nil {
			listed := known.Pools(v)
			fetch = func(after string, _ int) []*pools.Pool {
				skips := func(p *pools.Pool) bool { return p.Name <= after || contract != "" && !p.DrawsOn(contract) }
				return slices.DeleteFunc(slices.Clone(listed), skips)
			}
			if after == "" {
				page.Routine = known.RoutinePools()
			}
		}
		found = fetchMatching(c.ctx, after, limit, fetch, (*pools.Pool).GetName, wanted)
	})
	cursorOf := func(x apiv1.Pool) string { return x.Definition.Name }
	page.Pools, page.Next, err = buildPage(c.ctx, found, limit, convert.PoolsFor(v, c.principal), cursorOf)
	return page, err
}

func (s *service) lookUpPool(c *call) (*fsm.View, *pools.Pool, error) {
	v, err := s.readView(c)
	if err != nil {
		return nil, nil, err
	}
	pool, refusal := v.FindPool(c.PathValue("pool"))
	if refusal != nil {
		return nil, nil, problems.FromRefusal(refusal)
	}
	return v, pool, nil
}

func (s *service) getPool(c *call, v *fsm.View) (any, error) {
	name := c.PathValue("pool")
	var encoded *cachedPool
	var err error
	if spent := s.Node.SpentStandby(); len(spent) > 0 {
		// The cache follows only the cluster's state, in which these seats may still be ready.
		encoded, err = s.encodePool(c, v, name, spent)
	} else {
		encode := func() (*cachedPool, error) { return s.encodePool(c, v, name, nil) }
		encoded, err = s.poolCache.getOrEncode(c, v, name, encode)
	}
	if err != nil {
		return nil, err
	}
	c.responseHeader.Set("Etag", encoded.etag)
	return encoded.body, nil
}

// encodePool builds the response about a pool. spent lists the standby leases that this node can't grant.
func (s *service) encodePool(c *call, v *fsm.View, name string, spent []uint64) (*cachedPool, error) {
	status, refusal := v.Pool(name)
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	pool := convert.PoolStatus(status)
	pool.SoldTo = convert.SoldTo(v, c.principal, status.Contract)
	if c.customer == "" { // a hosted customer sees nothing about the cluster's nodes
		pool.Use.Standby = convert.StandbySeats(v, status.Pool, spent)
	}
	if !hasRight(c.principal, roles.MayReadUse) {
		hidePeople(&pool.Definition)
		for i := range pool.Maintenance {
			pool.Maintenance[i].Where = "" // it has values of resources
		}
	}
	text, err := encodeJSON(s.withContractNames(c, pool))
	return &cachedPool{etag: etag(status.Revision), body: encodedBody{"application/json", text}}, err
}

func (s *service) getLimitUse(c *call) (any, error) {
	v, pool, err := s.lookUpPool(c)
	if err != nil {
		return nil, err
	}

	out := apiv1.PoolLimitUse{Limits: map[string]apiv1.SeatLimitUse{}}
	for _, limit := range pool.Limits {
		if limit.Uses > 0 {
			continue
		}
		use := v.UseOfLimit(pool, limit)
		if limit.Each != pools.EachGroup && !hasRight(c.principal, roles.MayListSeats) {
			use.Fullest = ""
		}
		out.Limits[limit.Name] = apiv1.SeatLimitUse{Used: use.Used, Fullest: use.Fullest, Full: use.Full}
	}
	return out, nil
}

// hidePeople removes what client tokens must not see, because such a token is installed on every desktop.
func hidePeople(definition *apiv1.PoolDefinition) {
	definition.Restriction = nil
	definition.Guests = nil
	for i := range definition.Seats {
		definition.Seats[i].Values = nil
	}
	for i := range definition.Limits {
		definition.Limits[i].Users = nil
		definition.Limits[i].Machines = nil
		definition.Limits[i].Networks = nil
	}
	for name, product := range definition.Products {
		product.Restriction, product.BorrowRestriction = nil, nil
		for i := range product.Reservations {
			r := &product.Reservations[i]
			r.Users, r.Machines, r.Networks = nil, nil, nil
		}
		definition.Products[name] = product
	}
}

func readPoolDefinition(f *request.Form, pool *fsmpb.Pool) {
	f.FillMessage(noun.PoolDefinitionFields, pool)
	if f.Has("guests") && len(pool.Guests) == 0 {
		pool.Guests = []*fsmpb.Guests{{}} // with an empty list, the pool would keep its guests
	}
}

func (s *service) createPool(c *call) (any, error) {
	command := &fsmpb.PutPool{Pool: new(fsmpb.Pool), Create: true}
	readPoolDefinition(c.form, command.Pool)
	// Any other pool is inactive anyway.
	command.Inactive = c.query.Bool("inactive") && contracts.IsResourceContract(command.Pool.Contract)
	err := c.query.Err()
	if err == nil && command.Inactive {
		err = s.requireSupport(c, rules.PoolsCanBeginInactive, "creating an inactive resource pool",
			"create an active one with `licet pool create`")
	}
	if err != nil {
		return nil, err
	}

	change, err := s.changePool(c, command)
	if err != nil {
		return nil, s.explainTakenPoolName(c, command.Pool.Name, err)
	}
	c.created("/v1/pools/" + command.Pool.Name)
	return change, nil
}

// explainTakenPoolName tells a hosted customer that the name of a new pool is taken, if the command was forbidden
// because somebody else has such a pool. Other errors stay as they are.
func (s *service) explainTakenPoolName(c *call, name string, err error) error {
	if c.customer == "" || problems.From(err).Code != apiv1.CodeForbidden {
		return err
	}
	v := s.latestView(c)
	if v.PoolDefinition(name) != nil && !v.CoversPool(c.principal, name) {
		return problems.FromRefusal(pools.PoolNameTaken(name))
	}
	return err
}

func (s *service) replacePool(c *call) (any, error) {
	name := c.PathValue("pool")
	command := &fsmpb.PutPool{Pool: new(fsmpb.Pool), Expected: c.expectedRevision}
	readPoolDefinition(c.form, command.Pool)
	if len(c.form.Faults) == 0 && command.Pool.Name != name {
		c.form.Rejectf("name", "name: %s doesn't match the pool %s in the path", command.Pool.Name, name)
	}
	return s.changePool(c, command)
}

// activatePool activates a pool, so that it starts granting seats (rule P6).
func (s *service) activatePool(c *call) (any, error) { return s.setPoolActive(c, true) }

// deactivatePool deactivates a pool, so that it stops granting and offering seats (rule P6).
func (s *service) deactivatePool(c *call) (any, error) { return s.setPoolActive(c, false) }

func (s *service) setPoolActive(c *call, active bool) (any, error) {
	return s.changePool(c, &fsmpb.ActivatePool{Pool: c.PathValue("pool"), Active: active})
}

func (s *service) deletePool(c *call) (any, error) {
	force := c.query.Bool("force")
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	if err := c.checkPathParam("pool", signed.CheckName); err != nil {
		return nil, err
	}
	return s.changePool(c, &fsmpb.DeletePool{Pool: c.PathValue("pool"), Force: force})
}

func (s *service) changePool(c *call, command proto.Message) (any, error) {
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}
	result := outcome.GetPool()
	pool := result.GetPool().GetPool() // the definition within the pool's record
	if result.GetDeleted() && pool.GetRideOut() != 0 {
		// An isolated node may still be extending leases, so the pool exists until their home nodes confirm its end.
		s.awaitHomeNodes(c, outcome, func(v *fsm.View) bool { return v.PoolIsDeleting(pool.Name) })
	}
	change := s.convertPoolChange(c, outcome)
	if put, ok := command.(*fsmpb.PutPool); ok {
		s.reviewDefinition(c, s.viewWithChange(c, put, outcome), put, outcome, &change)
		change.Losses = s.previewLosses(c, put)
	}
	return change, nil
}

func (s *service) convertPoolChange(c *call, outcome *fsmpb.Outcome) apiv1.PoolChange {
	result := outcome.GetPool()
	change := apiv1.PoolChange{
		Pool:         convert.Pool(result.GetPool(), result.GetUse()),
		Deleted:      result.GetDeleted(),
		Tickets:      append([]uint64{}, result.GetTickets()...),
		TicketsTotal: result.GetTicketsTotal(),
		Leases:       append([]uint64{}, result.GetLeases()...),
		LeasesTotal:  result.GetLeasesTotal(),
		Users:        append([]string{}, result.GetUsers()...),
		UsersTotal:   result.GetUsersTotal(),
		AtRisk:       s.seatsAtRisk(c, outcome),
	}
	change.Warnings = warnings.Overfull(change)
	return change
}

// reviewDefinition adds the remarks about a pool's new definition to the response. v must include the change.
func (s *service) reviewDefinition(
	c *call, v *fsm.View, put *fsmpb.PutPool, outcome *fsmpb.Outcome, change *apiv1.PoolChange,
) {
	pool := outcome.GetPool().GetPool().GetPool()
	change.Warnings = slices.Concat(
		warnings.AfterPutPool(v, c.principal, put, outcome), s.standbyWarnings(c, pool), change.Warnings)
	change.NoClient = put.Create && !v.HasClientToken(pool)
}

func (s *service) applyPools(c *call) (any, error) {
	puts := readPoolBatch(c.form)
	command := &fsmpb.PutPools{Pools: puts}
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}
	changed := map[string]*fsmpb.Outcome{}
	for _, item := range outcome.GetBulk().GetOutcomes() {
		changed[item.GetPool().GetPool().GetPool().GetName()] = item
	}
	var result apiv1.PoolBatchResult
	v := s.viewWithChange(c, command, outcome)
	for _, put := range puts {
		change := s.convertPoolChange(c, changed[put.Pool.Name])
		s.reviewDefinition(c, v, put, changed[put.Pool.Name], &change)
		result.Pools = append(result.Pools, change)
	}
	for _, loss := range s.previewLosses(c, command) {
		if i := slices.IndexFunc(puts, func(put *fsmpb.PutPool) bool { return put.Pool.Name == loss.Pool }); i >= 0 {
			result.Pools[i].Losses = append(result.Pools[i].Losses, loss)
		} else {
			result.Losses = append(result.Losses, loss)
		}
	}
	return result, nil
}

// readPoolBatch reads the pools' definitions, each with the revision that it expects to replace.
func readPoolBatch(f *request.Form) (puts []*fsmpb.PutPool) {
	f.Objects("pools", plain.MaxPoolsAtOnce, func(item *request.Form) {
		put := &fsmpb.PutPool{
			Pool:     new(fsmpb.Pool),
			Create:   item.Bool("create"),
			Expected: item.Number("revision", 1, request.MaxID),
		}
		item.Require("definition")
		item.Object("definition", func(d *request.Form) { readPoolDefinition(d, put.Pool) })
		puts = append(puts, put)
	})
	if len(puts) == 0 && len(f.Faults) == 0 {
		f.Rejectf("pools", "pools: at least one pool is required")
	}
	return puts
}

// A node caches up to maxCachedPools responses about pools, each of up to maxCachedBytes.
const maxCachedPools, maxCachedBytes = 64, 64 << 10

// poolCache keeps the latest responses about pools until the state changes. Programs that wait for a seat poll far
// more often than the state changes, and building the response takes a fifth of the time of a read. The cache is
// safe for concurrent use.
type poolCache struct {
	entries *lru.Cache[poolCacheKey, *cachedPool]
}

type poolCacheKey struct{ pool, actor string }

// cachedPool is the response about a pool for one principal and one view.
type cachedPool struct {
	// view is a weak pointer, because an old view keeps everything alive that the state has dropped since.
	view      weak.Pointer[fsm.View]
	principal roles.Principal
	etag      string
	body      encodedBody
}

func newPoolCache() poolCache {
	entries, _ := lru.New[poolCacheKey, *cachedPool](maxCachedPools) // it fails only for a size below 1
	return poolCache{entries}
}

// getOrEncode returns the response about a pool for the caller. It calls encode unless the response is cached.
func (p poolCache) getOrEncode(
	c *call, v *fsm.View, poolName string, encode func() (*cachedPool, error),
) (*cachedPool, error) {
	key := poolCacheKey{poolName, c.actor}
	fullView := v.ForCustomer("") // the view of all customers, whose address identifies this version of the state
	// The same actor can come with other rights, for example with another token of an issuer.
	cached, ok := p.entries.Get(key)
	if ok && cached.view.Value() == fullView && reflect.DeepEqual(&cached.principal, &c.principal) {
		return cached, nil
	}
	encoded, err := encode()
	if err == nil && len(encoded.body.text) <= maxCachedBytes {
		encoded.view = weak.Make(fullView)
		encoded.principal = c.principal
		p.entries.Add(key, encoded)
	}
	return encoded, err
}

// readPoolChoice reads a checkout's vendor and vendor keys, or returns nil if it has neither. Until
// preparePoolChoice has run, Vendor holds a name and not an id.
func readPoolChoice(f *request.Form) *fsmpb.Choice {
	vendor := f.OptionalName("vendor")
	keys := f.Texts("vendor_keys", base.MaxVendorKeys, signed.CheckKeyID)
	switch {
	case vendor != "":
		return &fsmpb.Choice{Vendor: new(vendor), VendorKeys: keys}
	case keys != nil:
		return &fsmpb.Choice{VendorKeys: keys}
	}
	return nil
}

// preparePoolChoice completes the Choice of each checkout that names no pool, so that the state machine can choose
// among the caller's pools (rule K8). It removes the Choice from the other checkouts.
func (s *service) preparePoolChoice(c *call, checkouts ...*fsmpb.Checkout) error {
	for _, checkout := range checkouts {
		if checkout == nil {
			continue
		}
		requested := checkout.Choice
		checkout.Choice = nil
		// In any pool, the vendor keys say which contracts can prove the seats to the program (rule C6). A call has
		// only one list of trusted keys, so in a batch of several checkouts they only help to choose the pool.
		if len(checkouts) == 1 {
			c.trustedVendorKeys = requested.GetVendorKeys()
		}
		if checkout.Pool != "" {
			continue
		}
		checkout.Choice = seats.ChoiceOf(c.principal)
		checkout.Choice.VendorKeys = slices.Sorted(slices.Values(requested.GetVendorKeys()))
		if name := requested.GetVendor(); name != "" {
			id, err := s.vendorIDForChoice(c, name)
			if err != nil {
				return err
			}
			checkout.Choice.Vendor = &id
		}
	}
	return nil
}

// vendorIDForChoice looks up a vendor in the latest state, because this node may not have heard of them yet. An unknown
// name gives the id of no vendor, so it finds no pool.
func (s *service) vendorIDForChoice(c *call, name string) (string, error) {
	v, err := s.leaderView(c)
	if problems.IsIsolated(err) {
		v = s.Node.View() // the node may still serve the request by itself (rule S7)
	} else if err != nil {
		return "", err
	}
	id, _ := v.VendorIDByName(name)
	return id, nil
}

// previewLosses returns the seats that pools would lose through a new contract or pool definition. It includes only the
// pools that the caller may list. Call it after a successful dry run, which has brought this node up to date.
func (s *service) previewLosses(c *call, change proto.Message) (list []apiv1.PoolLoss) {
	if !c.dryRun || !hasRight(c.principal, roles.MayList) {
		return nil
	}
	body := fsm.BodyOf(change)
	command, err := fsm.NewCommand(c.actor, c.requestID, body)
	if err != nil {
		return nil
	}
	v := s.Node.View()
	for _, loss := range v.PreviewLosses(command, body, s.nowMs()) {
		if v.CoversPool(c.principal, loss.Pool) {
			list = append(list, apiv1.PoolLoss{
				Pool:    loss.Pool,
				Product: loss.Product,
				At:      convert.OptionalTime(loss.AtMs),
				From:    loss.From,
				To:      loss.To,
				Used:    loss.Used,
				Units:   loss.Units,
				Stops:   loss.Stops,
				Why:     string(loss.Why),
			})
		}
	}
	return list
}

func (s *service) moveSeats(c *call) (any, error) {
	command := &fsmpb.MoveSeats{Product: c.form.Name("product")}
	c.form.Objects("moves", seats.MaxMoves, func(f *request.Form) {
		command.Moves = append(command.Moves, &fsmpb.SeatMove{
			From:         f.OptionalName("from"),
			To:           f.Name("to"),
			Seats:        f.RequiredNumber("seats", signed.MaxQuantity),
			FromRevision: f.Number("from_revision", 1, request.MaxID),
			ToRevision:   f.Number("to_revision", 1, request.MaxID),
		})
	})
	if len(command.Moves) == 0 && len(c.form.Faults) == 0 {
		c.form.Rejectf("moves", "moves: at least one move is required")
	}
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}
	var changed apiv1.PoolList
	for _, item := range outcome.GetBulk().GetOutcomes() {
		changed.Pools = append(changed.Pools, convert.Pool(item.GetPool().GetPool(), item.GetPool().GetUse()))
		changed.Warnings = append(changed.Warnings, warnings.FollowingEnded(nil, item)...)
	}
	return changed, nil
}
