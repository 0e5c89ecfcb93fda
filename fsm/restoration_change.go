package fsm

import (
	"cmp"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// A restore is recorded like the commands that it undoes: by the versions of each object before and after it (rule R2).

// PoolList is the ObjectChange.List of pools.
const PoolList = "pools"

// These bound the audit entry of a restore.
const (
	// maxRestoredObjects is how many objects of each table the entry names.
	maxRestoredObjects = 5000
	// maxRestoredVersionBytes is the size of all versions together. Further objects have only their names.
	maxRestoredVersionBytes = 1 << 20
)

// ChangesOfRestoring returns what a restore that turns v into restored does to the objects that administrators edit.
func (v *View) ChangesOfRestoring(restored *View) *fsmpb.RestoreChanges {
	c := &stateComparison{before: &v.tables, after: &restored.tables, changes: new(fsmpb.RestoreChanges)}
	compareTable(c, v.PoolTable(), restored.PoolTable(), poolObject)
	compareTable(c, v.InstanceTable, restored.InstanceTable, instanceObject)
	compareTable(c, v.GroupTable, restored.GroupTable, groupObject)
	compareTable(c, v.SiteQuotaTable, restored.SiteQuotaTable, siteQuotaObject)
	compareTable(c, v.WebhookTable, restored.WebhookTable, webhookObject)
	c.add(changedObject(settingsObject(c.before), settingsObject(c.after)))
	compareTable(c, v.AccountTable, restored.AccountTable, accountObject)
	return c.changes
}

type stateComparison struct {
	before, after *tables
	changes       *fsmpb.RestoreChanges
	versionBytes  int
}

// compareTable adds the objects that differ, the removed ones first. describe returns a row's object with its version
// in After, or nil if the row doesn't count.
func compareTable[K cmp.Ordered, R store.Row](
	c *stateComparison, before, after store.Table[K, R], describe func(*tables, R) *fsmpb.ObjectChange,
) {
	room := maxRestoredObjects
	add := func(x *fsmpb.ObjectChange) {
		if x != nil && room == 0 {
			c.changes.Omitted++
		} else if x != nil {
			room--
			c.add(x)
		}
	}
	// objects returns the two objects with a key. Both are nil if the rows are equal, as most are.
	objects := func(key K) (old, next *fsmpb.ObjectChange) {
		oldRow, existed := before.Get(key)
		nextRow, exists := after.Get(key)
		if existed && exists && oldRow.RowHash() == nextRow.RowHash() {
			return nil, nil
		}
		if existed {
			old = describe(c.before, oldRow)
		}
		if exists {
			next = describe(c.after, nextRow)
		}
		return old, next
	}

	for key := range before.Scan {
		if old, next := objects(key); old != nil && !isSameObject(old, next) {
			old.Removed, old.After = true, nil
			add(old)
		}
	}
	for key := range after.Scan {
		if old, next := objects(key); isSameObject(old, next) {
			add(changedObject(old, next))
		} else if next != nil {
			next.Added, next.After = true, nil
			add(next)
		}
	}
}

// isSameObject reports whether two objects with one key exist and are the same. A pool's name can pass to another
// customer, and another cluster's backup has other instances under the same serial numbers.
func isSameObject(a, b *fsmpb.ObjectChange) bool {
	return a != nil && b != nil && a.Customer == b.Customer && plain.Lower(a.Name) == plain.Lower(b.Name)
}

// changedObject returns next with its difference from old, or nil if there is none.
func changedObject(old, next *fsmpb.ObjectChange) *fsmpb.ObjectChange {
	next.Before, next.After = store.Difference(old.After, next.After)
	if next.After == nil {
		return nil
	}
	return next
}

// add adds an object, which may be nil, and keeps its versions within the bounds.
func (c *stateComparison) add(x *fsmpb.ObjectChange) {
	if x == nil {
		return
	}
	if old, next := x.Before.GetGroup(), x.After.GetGroup(); old != nil {
		c.keepDifference(&old.Users, &next.Users)
		c.keepDifference(&old.Machines, &next.Machines)
		c.keepDifference(&old.Networks, &next.Networks)
	}

	if size := x.Before.SizeVT() + x.After.SizeVT(); c.versionBytes+size <= maxRestoredVersionBytes {
		c.versionBytes += size
	} else {
		x.Before, x.After = nil, nil
		c.changes.Omitted++
	}
	c.changes.Objects = append(c.changes.Objects, x)
}

// keepDifference reduces two sorted lists of members to as many removed and added ones as ChangeGroup records.
func (c *stateComparison) keepDifference(old, next *[]string) {
	*old, *next = lists.Difference(*old, *next), lists.Difference(*next, *old)
	for _, list := range []*[]string{old, next} {
		kept := min(len(*list), base.NamedAtOnce)
		c.changes.Omitted += uint64(len((*list)[kept:]))
		*list = (*list)[:kept]
	}
}

func poolObject(t *tables, p *pools.Pool) *fsmpb.ObjectChange {
	if p.Deleting {
		return nil
	}
	customer := t.CustomerOf(p.Contract)
	return &fsmpb.ObjectChange{List: PoolList, Name: p.Name, Customer: customer, After: t.PoolVersion(p.Name)}
}

func instanceObject(t *tables, i *accounts.Instance) *fsmpb.ObjectChange {
	x := t.customerObject("instances", t.CustomerOf(i.Contract), i.Name)
	x.After = instanceVersion(t, &fsmpb.InstanceRecord{Serial: i.Serial})
	return x
}

func accountObject(t *tables, a *accounts.Account) *fsmpb.ObjectChange {
	i, exists := t.InstanceTable.Get(a.Serial)
	if !exists {
		return nil // the users of a removed instance are deleted in batches
	}
	x := t.customerObject("instances", t.CustomerOf(i.Contract), i.Name)
	x.User = a.Name
	x.After = accountVersion(t, &fsmpb.AccountRecord{Serial: a.Serial, Name: a.Name})
	return x
}

func groupObject(t *tables, g *groups.Group) *fsmpb.ObjectChange {
	x := t.customerObject("groups", g.Customer, g.Name)
	x.After = &fsmpb.Version{Kind: &fsmpb.Version_Group{Group: g.Who().Members(groups.MaxMembers)}}
	return x
}

func siteQuotaObject(t *tables, q *contracts.SiteQuota) *fsmpb.ObjectChange {
	version := siteQuotaVersion(t, &fsmpb.PutShare{Share: q.Proto()})
	name := q.Contract + "/" + q.Site
	return &fsmpb.ObjectChange{List: "quotas", Name: name, Customer: t.CustomerOf(q.Contract), After: version}
}

func webhookObject(t *tables, w *notices.Webhook) *fsmpb.ObjectChange {
	version := webhookVersion(t, &fsmpb.PutWebhook{Name: w.Name})
	return &fsmpb.ObjectChange{List: "webhooks", Name: w.Name, After: version}
}

func settingsObject(t *tables) *fsmpb.ObjectChange {
	everyPrice := &fsmpb.PutSettings{Settings: &fsmpb.Settings{Prices: t.Meta.Prices.Proto()}}
	return &fsmpb.ObjectChange{After: settingsVersion(t, everyPrice)}
}

// customerObject names an object of a kind for which each hosted customer has their own names.
func (t *tables) customerObject(list, customer, name string) *fsmpb.ObjectChange {
	if t.IsHosted(customer) {
		name = customer + "/" + name
	}
	return &fsmpb.ObjectChange{List: list, Name: name, Customer: customer}
}
