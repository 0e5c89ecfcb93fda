package fsm

import (
	"cmp"
	"errors"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// A Configure says how some objects are to be. The state machine gets them there in steps, which are the commands that
// an administrator would send one by one. So each step has the rules and the audit entry of its command, and only its
// order is decided here. If a step is refused, all are undone (rule G1). configure_objects.go has the steps of each
// kind of object, and configure_applied.go remembers what was set from files.

// The lists of a Configure. All but ObjectUnlisted are also the kinds of an fsmpb.ObjectName.
const (
	ObjectSettings = "settings"
	ObjectPrice    = "price"
	ObjectGroup    = "group"
	ObjectQuota    = "quota"
	ObjectPool     = "pool"
	ObjectInstance = "instance"
	ObjectToken    = "token"
	ObjectWebhook  = "webhook"
	ObjectUnlisted = "unlisted"
)

// What a Configure does with an object. The last three change nothing.
const (
	ActionCreate = "create"
	ActionUpdate = "update"
	ActionDelete = "delete"
	// ActionKeep is for an unlisted object, or for what a definition doesn't mention, if the command doesn't prune.
	ActionKeep = "keep"
	// ActionRevoked and ActionExpired say why a token is not created.
	ActionRevoked = "revoked"
	ActionExpired = "expired"
)

// configurer applies one Configure.
type configurer struct {
	*State
	cmd     *fsmpb.Configure
	request *fsmpb.Command
	// current is the place of the object whose steps are running.
	current place
	result  *fsmpb.Configured
	objects map[place]*fsmpb.ConfiguredObject
	// tokens has the cluster's own tokens by name, and revoked the names of its revoked ones.
	tokens  map[string][]uint64
	revoked map[string]bool
	// pairs has the tokens that each definition stands for.
	pairs []tokenPair
	// instanceTokens has the name of an unexpired token for each instance that has one.
	instanceTokens map[uint64]string
}

// place is a list of the command, and an index in it.
type place struct {
	list  string
	index uint32
}

// configure applies a Configure. A refusal's facts "object" and "position" say which list and entry it is about.
func (s *State) configure(cmd *fsmpb.Configure) (fsmpb.Result, *fsmpb.Refusal) {
	if !s.HasRule(rules.ConfigurationsApplyAtOnce) {
		// Adopting the rules here would mix their migration into the first step.
		return nil, refusals.BadInput(errors.New("the cluster's upgrade is not finalised yet"))
	}
	longest := max(len(cmd.Prices), len(cmd.Groups), len(cmd.Quotas), len(cmd.Pools), len(cmd.Instances),
		len(cmd.Tokens), len(cmd.Webhooks), len(cmd.Unlisted))
	if err := plain.CheckRange("objects of one kind", uint64(longest), 0, plain.MaxConfigured); err != nil {
		return nil, refusals.BadInput(err)
	}

	c := &configurer{State: s, cmd: cmd, request: s.Command}
	c.pairTokens()
	if refusal := c.sequenceRefusal(); refusal != nil {
		return nil, refusal
	}

	recorder := s.seats().Recorder
	dropped, refusal := s.seats().PostponeQueues(func() *fsmpb.Refusal {
		refusal := c.attempt(false)
		if refusals.Code(refusal.GetCode()) == refusals.ShareExceeded {
			// A site may have had more than its quota before it got one, and a copy of that cluster must be possible.
			refusal = c.attempt(true)
		}
		s.Command, s.seats().Recorder = c.request, recorder
		return refusal
	})
	if refusal != nil {
		return nil, refusal
	}

	c.result.TicketsTotal = dropped
	if s.HasRule(rules.FilesAreRemembered) {
		c.rememberSequence()
		c.rememberObjects()
	}
	return &fsmpb.Outcome_Configured{Configured: c.result}, nil
}

// attempt runs all steps, or leaves the state as it was. Whatever frees seats or names comes first, and a group is
// deleted only after the pools have stopped naming it.
func (c *configurer) attempt(newQuotasLast bool) *fsmpb.Refusal {
	before := c.View()
	c.result, c.objects = new(fsmpb.Configured), map[place]*fsmpb.ConfiguredObject{}
	c.tokens = nil
	defined := map[objectKey]bool{}
	c.eachDefined(func(_ place, key objectKey) { defined[key] = true })
	former := c.formerPools()

	for _, stage := range []func() *fsmpb.Refusal{
		func() *fsmpb.Refusal { return c.prune(defined, pruneFirst) },
		func() *fsmpb.Refusal { return c.prune(defined, pruneSecond) },
		c.putDefinedSettings,
		func() *fsmpb.Refusal { return forEach(c, ObjectPrice, c.cmd.Prices, c.putPrice) },
		func() *fsmpb.Refusal { return forEach(c, ObjectGroup, c.cmd.Groups, c.putGroup) },
		func() *fsmpb.Refusal { return c.putQuotas(!newQuotasLast) },
		func() *fsmpb.Refusal { return c.putPools(former) },
		func() *fsmpb.Refusal { return forEach(c, ObjectPool, c.cmd.Pools, c.activatePool) },
		c.putInstances,
		func() *fsmpb.Refusal { return c.putQuotas(true) },
		func() *fsmpb.Refusal { return forEach(c, ObjectToken, c.cmd.Tokens, c.putToken) },
		func() *fsmpb.Refusal { return forEach(c, ObjectWebhook, c.cmd.Webhooks, c.putWebhook) },
		func() *fsmpb.Refusal { return c.prune(defined, pruneLast) },
	} {
		if refusal := stage(); refusal != nil {
			c.copyFrom(&before.tables)
			where := refusals.New("", "object", c.current.list, "position", uint64(c.current.index+1))
			refusal.Facts = append(refusal.Facts, where.Facts...)
			return refusal
		}
	}
	return nil
}

// forEach runs the steps for each object of a list, until one is refused.
func forEach[T any](c *configurer, list string, objects []T, steps func(T) *fsmpb.Refusal) *fsmpb.Refusal {
	for c.current = (place{list: list}); int(c.current.index) < len(objects); c.current.index++ {
		if refusal := steps(objects[c.current.index]); refusal != nil {
			return refusal
		}
	}
	return nil
}

// step applies a single command to the current object. An update that changes nothing leaves no trace.
func (c *configurer) step(action string, command store.Message) *fsmpb.Refusal {
	before := c.Checksum
	o := c.try(command)
	if o.Refusal != nil || action == ActionUpdate && c.Checksum == before {
		return o.Refusal
	}

	c.record(o)
	object := c.note(action)
	object.Rows = append(object.Rows, c.Counters.LastAuditRow)
	object.Id = cmp.Or(o.GetToken().GetId(), o.GetInstance().GetInstance().GetSerial(), object.Id)
	return nil
}

// try decides a single command. The caller must then record the outcome, or undo the command.
func (c *configurer) try(command store.Message) *fsmpb.Outcome {
	body := BodyOf(command)
	c.Command = &fsmpb.Command{
		Actor: c.request.Actor, ActorName: c.request.ActorName, RequestId: c.request.RequestId,
		Customer: c.request.Customer, Site: c.request.Site, Body: store.AppendSized(nil, body, body.SizeVT()),
	}
	return c.execute(c.Command, body)
}

// record gives a step its audit entry, which has the request's id. Only the request's own entry answers a retry.
func (c *configurer) record(o *fsmpb.Outcome) {
	c.trail().DropOldWrites()
	c.recordRequest(c.Command, trail.RequestKey(c.request.Actor, c.request.RequestId), o, true)
}

// note returns the result's entry for the current object. If the object has several steps, the first names the action.
func (c *configurer) note(action string) *fsmpb.ConfiguredObject {
	object := c.objects[c.current]
	if object == nil {
		object = &fsmpb.ConfiguredObject{List: c.current.list, Position: c.current.index + 1, Action: action}
		c.objects[c.current] = object
		c.result.Objects = append(c.result.Objects, object)
	}
	return object
}

// outcomeAndSteps is like outcomeAndBulkItems, and adds the steps of a Configure that has just been applied.
func (t *tables) outcomeAndSteps(o *fsmpb.Outcome) []*fsmpb.Outcome {
	list := outcomeAndBulkItems(o)
	var rows []uint64
	for _, object := range o.GetConfigured().GetObjects() {
		rows = append(rows, object.Rows...)
	}
	for _, row := range lists.SortedSet(rows) {
		entry := t.WriteTable.Row(row)
		step, _ := entry.DecodeOutcome() // this build has just encoded it
		list = append(list, outcomeAndBulkItems(step)...)
	}
	return list
}

func createOrUpdate(exists bool) string {
	if exists {
		return ActionUpdate
	}
	return ActionCreate
}

// objectKey is an fsmpb.ObjectName that can be compared.
type objectKey struct {
	kind, contract, name string
	id                   uint64
}

func keyOf(x *fsmpb.ObjectName) objectKey {
	return objectKey{x.GetKind(), x.GetContract(), x.GetName(), x.GetId()}
}

func (k objectKey) proto() *fsmpb.ObjectName {
	return &fsmpb.ObjectName{Kind: k.kind, Contract: k.contract, Name: k.name, Id: k.id}
}

// groupKey has the name as the group spells it, if the group exists.
func (t *tables) groupKey(name string) objectKey {
	if g := t.FindGroup("", name); g != nil {
		name = g.Name
	}
	return objectKey{kind: ObjectGroup, name: name}
}

// eachDefined visits the objects that the command defines. A client can't always tell that a file means an object of
// the cluster, because contracts and groups have several spellings, and tokens can share a name.
func (c *configurer) eachDefined(visit func(place, objectKey)) {
	at := func(index int, key objectKey) {
		visit(place{key.kind, uint32(index)}, key) //nolint:gosec // G115: it is below plain.MaxConfigured
	}
	if c.cmd.Settings != nil {
		at(0, objectKey{kind: ObjectSettings})
	}
	for i, x := range c.cmd.Prices {
		at(i, objectKey{kind: ObjectPrice, name: x.Name})
	}
	for i, x := range c.cmd.Groups {
		if c.FindGroup("", x.Group) != nil {
			at(i, c.groupKey(x.Group))
		}
	}
	for i, x := range c.cmd.Quotas {
		at(i, objectKey{kind: ObjectQuota, contract: x.Contract, name: x.Site})
	}
	for i, x := range c.cmd.Pools {
		at(i, objectKey{kind: ObjectPool, name: x.Pool.GetName()})
	}
	for i, x := range c.cmd.Instances {
		at(i, objectKey{kind: ObjectInstance, contract: x.Contract, name: x.Name})
	}
	for i, pair := range c.pairs {
		for _, id := range lists.SortedSet(append([]uint64{pair.id}, pair.equal...)) {
			at(i, objectKey{kind: ObjectToken, id: id})
		}
	}
	for i, x := range c.cmd.Webhooks {
		at(i, objectKey{kind: ObjectWebhook, name: x.Name})
	}
}

// Objects are pruned in turns, because a token keeps its instance in use, and a pool its groups.
const (
	pruneFirst = iota
	pruneSecond
	pruneLast
)

func pruningTurn(kind string) int {
	switch kind {
	case ObjectToken:
		return pruneFirst
	case ObjectGroup:
		return pruneLast
	}
	return pruneSecond
}

// prune deletes the unlisted objects of one turn (rule G2). Without Prune, it only reports them.
func (c *configurer) prune(defined map[objectKey]bool, turn int) *fsmpb.Refusal {
	return forEach(c, ObjectUnlisted, c.cmd.Unlisted, func(x *fsmpb.ObjectName) *fsmpb.Refusal {
		switch {
		case defined[keyOf(x)], pruningTurn(x.Kind) != turn:
			return nil
		case !c.cmd.Prune:
			c.note(ActionKeep)
			return nil
		}
		command := c.deletionOf(x)
		if command == nil {
			return refusals.BadInput(errors.New("kind: it is no kind of object"))
		}
		if refusal := c.inUseRefusal(command); refusal != nil {
			return refusal
		}
		return c.step(ActionDelete, command)
	})
}

// deletionOf returns the command that deletes an object, or nil for an unknown kind.
func (t *tables) deletionOf(x *fsmpb.ObjectName) store.Message {
	switch x.Kind {
	case ObjectSettings:
		return &fsmpb.PutSettings{Replace: true}
	case ObjectPrice:
		return &fsmpb.PutSettings{Settings: &fsmpb.Settings{Prices: []*fsmpb.Quantity{{Name: x.Name}}}}
	case ObjectGroup:
		return &fsmpb.ChangeGroup{Group: x.Name, Delete: true}
	case ObjectQuota:
		return &fsmpb.PutShare{Share: &fsmpb.ShareRecord{Contract: x.Contract, Site: x.Name}, Remove: true}
	case ObjectPool:
		return &fsmpb.DeletePool{Pool: x.Name}
	case ObjectInstance:
		if i := t.InstanceNamed(x.Contract, x.Name); i != nil {
			return &fsmpb.RemoveInstance{Serial: i.Serial}
		}
		return new(fsmpb.RemoveInstance)
	case ObjectToken:
		return &fsmpb.RevokeToken{Token: x.Id}
	case ObjectWebhook:
		return &fsmpb.DeleteWebhook{Name: x.Name}
	}
	return nil
}

// authoriseConfigure grants an operator everything. Of the configuration, other roles can change only pools and
// instances, within their scope. A hosted customer can only define pools, as `licet pool apply` does, and reset their
// own sources.
func (v *View) authoriseConfigure(p roles.Principal, cmd *fsmpb.Configure) (AuthResult, string) {
	reason := p.DenialReason(roles.MayAdminister)
	others := len(cmd.Prices) + len(cmd.Groups) + len(cmd.Quotas) + len(cmd.Tokens) + len(cmd.Webhooks)
	isHosted := p.Scope.Customer != ""
	ownsSources := isHosted && p.Scope.Site == "" && v.HasRule(rules.SequencesHavePaths)
	onlyPools := (len(cmd.Pools) > 0 || cmd.ResetSource != "") && len(cmd.Instances)+len(cmd.Unlisted) == 0
	switch {
	case reason == "":
		return Granted, ""
	case cmd.Settings != nil || others > 0, cmd.ResetSource != "" && !ownsSources:
		return Denied, reason
	case isHosted && (!onlyPools || cmd.Sequence != 0 && !v.HasRule(rules.SequencesHavePaths)):
		return Denied, reason
	}
	return v.authorisePoolsAndInstances(p, cmd)
}

// authorisePoolsAndInstances checks each change of a Configure as if it were a command of its own.
func (v *View) authorisePoolsAndInstances(p roles.Principal, cmd *fsmpb.Configure) (AuthResult, string) {
	var commands []*fsmpb.Body
	for _, x := range cmd.Pools {
		commands = append(commands, BodyOf(&fsmpb.PutPool{Pool: x.Pool}))
	}
	for _, x := range cmd.Instances {
		commands = append(commands, BodyOf(&fsmpb.CreateInstance{Contract: x.Contract, Site: x.Site}))
		if i := v.InstanceNamed(x.Contract, x.Name); i != nil {
			commands = append(commands, BodyOf(&fsmpb.ResizeInstance{Serial: i.Serial}))
		}
	}
	for _, x := range cmd.Unlisted {
		if !slices.Contains([]string{ObjectPool, ObjectInstance}, x.Kind) {
			return Denied, p.DenialReason(roles.MayAdminister)
		}
		commands = append(commands, BodyOf(v.deletionOf(x)))
	}
	return v.authoriseItems(p, roles.MayManagePools, commands)
}
