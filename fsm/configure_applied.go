package fsm

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// Files and administrators change the same objects, so each must learn of the other. The state remembers which objects
// a Configure has defined, and who has changed them by hand since (rule G4). The same table has the rows of
// configure_sequence.go.

const (
	// maxHandChanges is how many changes by hand an object's row keeps.
	maxHandChanges = 5
	// maxApplied is the number of rows above which the state forgets the objects that were deleted by hand.
	maxApplied = 100_000
	// filesAbandonedMs is how long a change by hand must stand before licet assumes that nobody applies the files.
	filesAbandonedMs = 30 * base.DayMs
)

// appliedObject is a row of the table applied. It is immutable.
type appliedObject struct {
	*fsmpb.AppliedRecord
	store.Hashed
}

// Message implements store.Row.
func (x *appliedObject) Message(*store.Encoder) store.Message { return x.AppliedRecord }

// String returns the key of the object's row. A deleted group may be created again in another case.
func (k objectKey) String() string {
	if k.kind == ObjectGroup {
		k.name = plain.Lower(k.name)
	}
	return fmt.Sprintf("%s\x00%s\x00%s\x00%d", k.kind, k.contract, k.name, k.id)
}

func (s *State) setApplied(r *fsmpb.AppliedRecord) {
	s.SetRow(&s.applied, keyOf(r.Object).String(), &appliedObject{AppliedRecord: r})
}

// objectRevision returns a checksum of what files can say about an object, or 0 if it is not in the configuration.
func (t *tables) objectRevision(key objectKey) uint64 {
	switch key.kind {
	case ObjectSettings:
		return t.Meta.Settings.Revision()
	case ObjectPrice:
		return t.Prices().Get(key.name)
	case ObjectGroup:
		return t.groupRevision(key.name)
	case ObjectQuota:
		if x, ok := t.SiteQuotaTable.Get(store.NameKey(key.contract, key.name)); ok && !t.isHostedContract(x.Contract) {
			return x.Revision()
		}
	case ObjectPool:
		return t.presentPoolRevision(key.name)
	case ObjectInstance:
		if i := t.InstanceNamed(key.contract, key.name); i != nil && !t.isHostedContract(i.Contract) {
			return i.Revision()
		}
	case ObjectToken:
		if token := t.Token(key.id); token != nil {
			return store.RevisionOf(definitionOf(token))
		}
	case ObjectWebhook:
		if w, ok := t.WebhookTable.Get(key.name); ok {
			return w.Revision()
		}
	}
	return 0
}

func (t *tables) presentPoolRevision(name string) uint64 {
	p := t.PoolDefinition(name)
	return t.poolRevision(p, p != nil && p.Active)
}

func (t *tables) isHostedContract(contract string) bool { return t.IsHosted(t.CustomerOf(contract)) }

func (t *tables) groupRevision(name string) uint64 {
	switch g := t.FindGroup("", name); {
	case g == nil:
		return 0
	case g.Synced:
		return 1 // its members are not configuration
	default:
		return g.Revision()
	}
}

// poolRevision is objectRevision for a pool, which may be nil, as if it were active or inactive.
func (t *tables) poolRevision(p *pools.Pool, active bool) uint64 {
	if p == nil || p.Monitoring != nil || p.Deleting || t.isHostedContract(p.Contract) {
		return 0
	}

	definition := store.Clone(p.Pool)
	if definition.GetFollow() {
		definition.Size = 0
	}
	for _, resource := range definition.Seats {
		resource.Id, resource.OutOfService = 0, nil
	}
	return store.RevisionOf(&fsmpb.PoolRecord{Pool: definition, Active: active})
}

// ConfigurationRevision returns a number that changes with any object of the configuration (rules E4, G1). It has to
// read them all. It is 0 until the cluster can check it.
func (t *tables) ConfigurationRevision() uint64 {
	if !t.HasRule(rules.FilesAreRemembered) {
		return 0
	}

	var sum uint64
	add := func(key objectKey) {
		if revision := t.objectRevision(key); revision != 0 {
			sum += store.RevisionOf(&fsmpb.AppliedRecord{Object: key.proto(), Revision: revision})
		}
	}
	add(objectKey{kind: ObjectSettings})
	for _, x := range t.Prices() {
		add(objectKey{kind: ObjectPrice, name: x.Name})
	}
	for _, x := range t.CustomerGroups("", "", math.MaxInt) {
		add(objectKey{kind: ObjectGroup, name: x.Name})
	}
	for _, x := range t.SiteQuotas() {
		add(objectKey{kind: ObjectQuota, contract: x.Contract, name: x.Site})
	}
	for _, x := range t.PoolDefinitions() {
		add(objectKey{kind: ObjectPool, name: x.Name})
	}
	for _, x := range t.InstanceTable.Scan {
		add(objectKey{kind: ObjectInstance, contract: x.Contract, name: x.Name})
	}
	for _, x := range t.TokensOpenTo("") {
		add(objectKey{kind: ObjectToken, id: x.ID})
	}
	for _, x := range t.Webhooks() {
		add(objectKey{kind: ObjectWebhook, name: x.Name})
	}
	return store.AsRevision(sum)
}

func replacedConfiguration(t *tables, _ *fsmpb.Configure) (what string, revision uint64) {
	return "the configuration", t.ConfigurationRevision()
}

// rememberObjects records the defined objects as set from files, and moves their changes by hand to the result.
func (c *configurer) rememberObjects() {
	c.eachDefined(c.rememberObject)

	// Only an operator's pruning shows that no file has a deleted object any more.
	if c.cmd.Prune && c.request.Site == "" || c.applied.Len() > maxApplied {
		c.DeleteRows(&c.applied, func(x *appliedObject) bool {
			return x.Object.GetKind() != objectSource && c.objectRevision(keyOf(x.Object)) == 0
		})
	}
}

func (c *configurer) rememberObject(at place, key objectKey) {
	object := c.objects[at]
	if key.kind == ObjectToken && object != nil {
		key.id = cmp.Or(object.Id, key.id) // the token may be new
	}
	old, exists := c.applied.Get(key.String())
	if exists && object != nil {
		object.HandChanges = old.HandChanges
	}

	revision := c.objectRevision(key)
	if revision == 0 || object.GetAction() == ActionExpired {
		return
	}
	inactive := false
	if key.kind == ObjectPool && c.HasRule(rules.FilesKeepTheUnmentioned) {
		// If the pool has only stayed inactive, activating it by hand contradicts no file (rule G6).
		inactive = c.cmd.Pools[at.index].Inactive
		revision = c.poolRevision(c.PoolDefinition(key.name), !inactive)
	}
	if !exists || len(old.HandChanges) > 0 || old.Inactive != inactive {
		c.result.Recorded++
	}
	record := &fsmpb.AppliedRecord{Object: key.proto(), Revision: revision, Inactive: inactive}
	if c.cmd.Sequence != 0 && c.HasRule(rules.SequencesHavePaths) {
		record.Source, record.Sequence = c.source(), c.cmd.Sequence
	} else if exists {
		record.Source, record.Sequence = old.Source, old.Sequence
	}
	c.setApplied(record)
}

// editedObjects returns the objects of the configuration that a single command can change.
func (t *tables) editedObjects(body *fsmpb.Body) (keys []objectKey) {
	add := func(kind, contract, name string) { keys = append(keys, objectKey{kind, contract, name, 0}) }
	addInstance := func(serial uint64) {
		if i, ok := t.InstanceTable.Get(serial); ok {
			add(ObjectInstance, i.Contract, i.Name)
		}
	}

	switch k := body.Kind.(type) {
	case *fsmpb.Body_PutSettings:
		add(ObjectSettings, "", "")
		for _, price := range k.PutSettings.GetSettings().GetPrices() {
			add(ObjectPrice, "", price.GetName())
		}
	case *fsmpb.Body_ChangeGroup:
		add(ObjectGroup, "", k.ChangeGroup.GetGroup())
	case *fsmpb.Body_PutShare:
		add(ObjectQuota, k.PutShare.GetShare().GetContract(), k.PutShare.GetShare().GetSite())
	case *fsmpb.Body_PutPool, *fsmpb.Body_ActivatePool, *fsmpb.Body_DeletePool:
		add(ObjectPool, "", cmp.Or(body.GetPutPool().GetPool().GetName(), body.GetActivatePool().GetPool(),
			body.GetDeletePool().GetPool()))
	case *fsmpb.Body_PutPools:
		for _, put := range k.PutPools.GetPools() {
			add(ObjectPool, "", put.GetPool().GetName())
		}
	case *fsmpb.Body_MoveSeats:
		for _, move := range k.MoveSeats.GetMoves() {
			add(ObjectPool, "", move.GetFrom())
			add(ObjectPool, "", move.GetTo())
		}
	case *fsmpb.Body_CreateInstance:
		add(ObjectInstance, k.CreateInstance.GetContract(), k.CreateInstance.GetName())
	case *fsmpb.Body_ResizeInstance, *fsmpb.Body_RemoveInstance, *fsmpb.Body_PutDormancyRule:
		addInstance(cmp.Or(body.GetResizeInstance().GetSerial(), body.GetRemoveInstance().GetSerial(),
			body.GetPutDormancyRule().GetSerial()))
	case *fsmpb.Body_PutWebhook, *fsmpb.Body_DeleteWebhook:
		add(ObjectWebhook, "", cmp.Or(body.GetPutWebhook().GetName(), body.GetDeleteWebhook().GetName()))
	case *fsmpb.Body_LimitToken: // an apply doesn't undo a revocation
		return []objectKey{{kind: ObjectToken, id: k.LimitToken.GetToken()}}
	}
	return keys
}

// watchedObject is an object that was set from files, with its revision before a command.
type watchedObject struct {
	*appliedObject
	before uint64
}

// appliedRevisions returns the objects that were set from files, and that a command is about to change by hand.
func (t *tables) appliedRevisions(body *fsmpb.Body) (list []watchedObject) {
	if t.applied.Len() == 0 {
		return nil
	}
	for _, key := range t.editedObjects(body) {
		if row, ok := t.applied.Get(key.String()); ok {
			list = append(list, watchedObject{row, t.objectRevision(key)})
		}
	}
	return list
}

// noteHandChanges records which of the objects the current command has changed, and says so in its outcome.
func (s *State) noteHandChanges(watched []watchedObject, o *fsmpb.Outcome) {
	for _, x := range watched {
		key, changes := keyOf(x.Object), slices.Clone(x.HandChanges)
		switch s.objectRevision(key) {
		case x.before:
			continue
		case x.Revision: // the object is as the files left it
			changes = nil
		default:
			if len(changes) == maxHandChanges {
				changes = slices.Delete(changes, 1, 2)
			}
			change := &fsmpb.HandChange{Actor: strings.Clone(s.Actor), WallMs: s.Now.WallMs}
			if plain.CheckLine("", s.Command.ActorName) == nil {
				change.ActorName = strings.Clone(s.Command.ActorName)
			}
			changes = append(changes, change)
			if s.Now.WallMs-changes[0].WallMs < filesAbandonedMs {
				o.Overridden = key.kind
			}
		}
		// Once somebody has activated or deleted a pool, it is no longer the files that keep it inactive.
		pool := s.PoolDefinition(key.name)
		record := store.Clone(x.AppliedRecord)
		record.HandChanges, record.Inactive = changes, x.Inactive && pool != nil && !pool.Active
		s.setApplied(record)
	}
}

func (f *erasurePass) eraseInHandChanges() {
	f.location = new(trail.Location)
	for _, x := range f.applied.Values() {
		erase(f, x.AppliedRecord, f.setApplied)
	}
}
