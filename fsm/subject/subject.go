// Package subject says what a row of the audit trail is about, for people, searches and exports. It only reads
// rows, and has no state. It is not a stable API.
//
// It offers three views of a row:
//
//   - JSON. [CommandJSON] returns the row's command and [ResultJSON] its result, and [Of] picks the
//     more informative of the two. All three leave out the hashes of handles and tokens. Of and ResultJSON also cut
//     webhook URLs down to their host.
//   - The pools, users, leases and tickets that the row concerns, each as a [Reference].
//   - The fields that the command changed, each as a [Change].
//
// A row for a bulk command holds several commands. [Decisions] decodes a row into one [Decision] for each of them,
// and is the place to start reading.
package subject

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/trail"
)

// Of returns JSON that says what a row of the audit trail (a trail.Write) is about. That is usually the row's command.
// For tokens, contracts, webhooks, the clock and observations it is the command's result, which says more. The secret
// part of webhook URLs is left out. The errors are those of CommandJSON.
func Of(w *trail.Write) (json.RawMessage, error) {
	switch w.KindName() {
	case "create_token", "revoke_token", "put_contract", "put_webhook", "set_clock", "observe":
		if result, err := ResultJSON(w); result != nil || err != nil {
			return result, err
		}
		// There is no result, as after a refusal, so show the command.
	}
	command, err := CommandJSON(w)
	return withoutSecretURLs(w, command), err
}

// withoutSecretURLs cuts the webhook URLs in a row's JSON down to their hosts.
func withoutSecretURLs(w *trail.Write, text json.RawMessage) json.RawMessage {
	kind := w.KindName()
	hasURLs := kind == "note_delivery" || strings.HasSuffix(kind, "_webhook")
	if text == nil || !hasURLs {
		return text
	}
	return json.RawMessage(notices.StripURLPaths(string(text)))
}

// CommandJSON returns a row's command as JSON, without the hashes of secrets. Every build that knows the
// command gives the same output. It returns nil if the row has no body, and an error wrapping
// store.ErrUnknown for an unknown command. It is safe for concurrent use.
func CommandJSON(w *trail.Write) (json.RawMessage, error) {
	if len(w.Body()) == 0 {
		return nil, nil
	}
	if restored := w.RestoredJSON(); restored != nil {
		return restored, nil // the row records a restore, and holds a description of the backup instead of a command
	}
	body, err := fsm.DecodeBody(w.Body())
	if err != nil {
		return nil, fmt.Errorf("audit entry %d: %w", w.Seq, err)
	}
	return oneofJSON(w, body.ProtoReflect())
}

// ResultJSON returns the result of a row's command as JSON, without the hashes of secrets. It returns nil if
// the outcome has no result, as after most refusals. It is safe for concurrent use.
func ResultJSON(w *trail.Write) (json.RawMessage, error) {
	o, err := w.DecodeOutcome()
	if err != nil || o.Result == nil {
		return nil, err
	}
	result, err := oneofJSON(w, o.ProtoReflect())
	return withoutSecretURLs(w, result), err
}

// oneofJSON returns as JSON the message that is set in the oneof of a Body or Outcome.
func oneofJSON(w *trail.Write, m protoreflect.Message) (json.RawMessage, error) {
	text, err := MessageJSON(m.Get(oneofField(m)).Message().Interface())
	if err != nil {
		return nil, fmt.Errorf("audit entry %d: %w", w.Seq, err)
	}
	return text, nil
}

// MessageJSON returns a message as JSON. It first clears the hashes of secrets in m itself.
func MessageJSON(m protoreflect.ProtoMessage) (json.RawMessage, error) {
	clearHashes(m.ProtoReflect())
	text, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(m)
	if err != nil {
		return nil, err
	}
	// protojson inserts random spaces on purpose. Remove them to get stable output.
	var compact bytes.Buffer
	err = json.Compact(&compact, text)
	return compact.Bytes(), err
}

// clearHashes clears the hashes of handles and API tokens, at any depth.
func clearHashes(m protoreflect.Message) {
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.Name() == "holder", f.Name() == "hash": // of a lease's handle, and of an API token
			m.Clear(f)
		case f.Message() == nil || f.IsMap():
			// Scalars and maps are not searched.
		case f.IsList():
			for i := range v.List().Len() {
				clearHashes(v.List().Get(i).Message())
			}
		default:
			clearHashes(v.Message())
		}
		return true
	})
}

// oneofField returns the field that is set in the oneof of a Body, Outcome or Version, or nil.
func oneofField(m protoreflect.Message) protoreflect.FieldDescriptor {
	return m.WhichOneof(m.Descriptor().Oneofs().Get(0))
}

// Change is a field that a command changed. A value is empty if the field had none.
type Change struct {
	Field, Before, After string
	// IsList is true if Before has only the names that a list has lost, and After those that it has gained.
	IsList bool
}

// Changes returns what a command changed, in the order of the fields.
func Changes(o *fsmpb.Outcome) (list []Change) {
	list = append(compareVersions("", o.GetBefore(), o.GetAfter()), restoreChanges(o.GetRestored())...)
	if group := o.GetGroup(); group != nil {
		list = append(list, compare("", group.Removed.ProtoReflect(), group.Added.ProtoReflect())...)
		if synced := group.Synced; synced != nil {
			list = append(list, Change{Field: "synced", Before: fmt.Sprint(!*synced), After: fmt.Sprint(*synced)})
		}
	}
	// A directory sync has renamed these accounts.
	for _, r := range o.GetSynced().GetRenames() {
		list = append(list, Change{Field: "name", Before: r.Name, After: r.NewName})
	}
	// These pools were resized automatically, because their contracts changed.
	for _, record := range o.GetFollowed() {
		change := Change{Field: "pools." + record.Pool.GetName() + ".size", After: fmt.Sprint(record.Pool.GetSize())}
		if record.FormerSize != 0 {
			change.Before = fmt.Sprint(record.FormerSize)
		}
		if change.Before != change.After {
			list = append(list, change)
		}
	}
	// These pools mirror a monitored license server, whose status changed.
	for _, record := range o.GetWatched() {
		observed := fmt.Sprintf("%d issued, %d reserved", record.Pool.GetSize(), record.Watch.GetReserved())
		if record.Watch.GetStale() {
			observed = "stale"
		}
		list = append(list, Change{Field: "pools." + record.Pool.GetName() + ".observed", After: observed})
	}
	return list
}

// OmittedChanges returns how many changes Changes lacks, because they didn't fit into the audit entry.
func OmittedChanges(o *fsmpb.Outcome) uint64 {
	group := o.GetGroup()
	omitted := o.GetRestored().GetOmitted() + group.GetAddedTotal() + group.GetRemovedTotal()
	for _, m := range []*fsmpb.Members{group.GetAdded(), group.GetRemoved()} {
		omitted -= uint64(len(m.GetUsers())) + uint64(len(m.GetMachines())) + uint64(len(m.GetNetworks()))
	}
	return omitted
}

// restoreChanges is Changes for a restore. An object that it adds or removes is a change of a list such as "pools" or
// "instances.lyon.named_users", and the fields of any other object begin like "pools.lab.".
func restoreChanges(restored *fsmpb.RestoreChanges) (list []Change) {
	for _, x := range restored.GetObjects() {
		path, name := x.List, x.Name
		if x.User != "" {
			path, name = path+"."+name+".named_users", x.User
		}

		switch {
		case x.Added:
			list = append(list, Change{Field: path, After: name, IsList: true})
		case x.Removed:
			list = append(list, Change{Field: path, Before: name, IsList: true})
		case path == "":
			list = append(list, compareVersions("", x.Before, x.After)...)
		default:
			list = append(list, compareVersions(path+"."+name+".", x.Before, x.After)...)
		}
	}
	return list
}

// compareVersions is compare for two versions of an object, which may be nil.
func compareVersions(prefix string, before, after *fsmpb.Version) []Change {
	kind := oneofField(before.ProtoReflect()) // says what the object is, such as a pool
	if kind == nil {
		return nil
	}
	return compare(prefix, before.ProtoReflect().Get(kind).Message(), after.ProtoReflect().Get(kind).Message())
}

// compare returns the differences between two messages of one type. prefix goes before the names of their fields,
// and ends with a dot unless it is empty.
func compare(prefix string, before, after protoreflect.Message) (list []Change) {
	fields := before.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		name := prefix + fieldName(f)
		old, next := before.Get(f), after.Get(f)
		switch {
		case before.Has(f) == after.Has(f) && old.Equal(next): // unchanged
		case f.IsList() && f.Message() != nil:
			list = append(list, compareNamed(name, old.List(), next.List())...)
		case f.IsList():
			removed, added := joinDifference(old.List(), next.List()), joinDifference(next.List(), old.List())
			list = append(list, Change{Field: name, Before: removed, After: added, IsList: true})
		case f.Name() == "pool":
			// A pool's settings appear without the prefix "pool.".
			list = append(list, compare(prefix, old.Message(), next.Message())...)
		case f.Message() != nil:
			list = append(list, compare(name+".", old.Message(), next.Message())...)
		default:
			list = append(list, Change{Field: name, Before: formatField(before, f), After: formatField(after, f)})
		}
	}
	return list
}

func fieldName(f protoreflect.FieldDescriptor) string {
	return strings.TrimSuffix(string(f.Name()), "_ms")
}

// compareNamed returns the differences between two lists of objects, such as products. path is the list's name.
func compareNamed(path string, before, after protoreflect.List) (list []Change) {
	names, pairs := pairByName(before, after)
	for _, name := range names {
		pair := pairs[name]
		_, isQuantity := pair.before.Interface().(*fsmpb.Quantity)
		itemPath, key := path+"."+pair.title(name), string(keyFieldOf(pair.before).Name())
		for _, change := range compare(itemPath+".", pair.before, pair.after) {
			addedOrRemoved := change.Field == itemPath+"."+key // otherwise both versions have the same key
			switch {
			case change.Field == itemPath+".id", change.Field == itemPath+".begun":
				continue // only licet reads them
			case addedOrRemoved && (isQuantity || key != "name"):
				continue // the item's other fields already show the addition or removal
			case addedOrRemoved:
				change.Field, change.IsList = path, true // "products" instead of "products.editor.name"
			case isQuantity:
				change.Field = itemPath // "allocation.staff" instead of "allocation.staff.n"
			}
			list = append(list, change)
		}
	}

	// The order of a pool's limits matters.
	if old, next := orderOfKept(before, pairs), orderOfKept(after, pairs); old != next {
		list = append(list, Change{Field: path + "_order", Before: old, After: next})
	}
	return list
}

// orderOfKept returns the names of a list's items that both of its versions have, separated by commas.
func orderOfKept(items protoreflect.List, pairs map[string]itemPair) string {
	var names []string
	for i := range items.Len() {
		name := listItemName(items.Get(i).Message())
		if pairs[name].before.IsValid() && pairs[name].after.IsValid() {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}

// itemPair holds the two versions of one item of a list.
type itemPair struct{ before, after protoreflect.Message }

// title returns the name of a shared resource, whose number may go to another one later. Any other item has its key.
func (p itemPair) title(key string) string {
	before, _ := p.before.Interface().(*fsmpb.OwnSeat)
	after, _ := p.after.Interface().(*fsmpb.OwnSeat)
	return cmp.Or(before.GetName(), after.GetName(), key)
}

// pairByName pairs the items of two lists, and returns their names in the order of first appearance. An item that
// one list lacks is paired with an empty message.
func pairByName(before, after protoreflect.List) (names []string, pairs map[string]itemPair) {
	pairs = map[string]itemPair{}
	for i := range before.Len() {
		item := before.Get(i).Message()
		name := listItemName(item)
		if _, known := pairs[name]; !known {
			names = append(names, name)
		}
		pairs[name] = itemPair{before: item, after: item.Type().Zero()}
	}
	for i := range after.Len() {
		item := after.Get(i).Message()
		name := listItemName(item)
		pair, known := pairs[name]
		if !known {
			names = append(names, name)
			pair.before = item.Type().Zero()
		}
		pair.after = item
		pairs[name] = pair
	}
	return names, pairs
}

// keyFieldOf returns the field that identifies an item in its list. That is its first one, such as a product's name, or
// the number of a shared resource, which may have no name.
func keyFieldOf(item protoreflect.Message) protoreflect.FieldDescriptor {
	return item.Descriptor().Fields().Get(0)
}

func listItemName(item protoreflect.Message) string { return item.Get(keyFieldOf(item)).String() }

// joinDifference returns the strings that are in a but not in b, separated by commas.
func joinDifference(a, b protoreflect.List) string {
	inB := map[string]bool{}
	for i := range b.Len() {
		inB[b.Get(i).String()] = true
	}
	var texts []string
	for i := range a.Len() {
		item := a.Get(i).String()
		if !inB[item] {
			texts = append(texts, item)
		}
	}
	return strings.Join(texts, ", ")
}

// formatField returns the value of a scalar field as text. A field whose name ends in _ms is a time.
func formatField(m protoreflect.Message, f protoreflect.FieldDescriptor) string {
	v := m.Get(f)
	isTime := strings.HasSuffix(string(f.Name()), "_ms")
	switch {
	case !m.Has(f) && (f.HasPresence() || isTime):
		return ""
	case isTime:
		return time.UnixMilli(v.Int()).UTC().Format(time.RFC3339)
	case f.Enum() != nil && v.Enum() == 0: // the compared messages have no other enumeration than BlockReason
		return "no"
	case f.Enum() != nil:
		return strings.ToLower(strings.TrimPrefix(fsmpb.BlockReason(v.Enum()).String(), "BLOCK_REASON_"))
	}
	return fmt.Sprint(v.Interface())
}

// Decision is a command with its outcome. A row of the audit trail (a trail.Write) holds one decision. If its command
// is a bulk, which is a batch of commands, the row holds a further decision for each item of the batch.
type Decision struct {
	// Body is nil if the row lacks it, or if this build doesn't know its kind.
	Body    *fsmpb.Body
	Outcome *fsmpb.Outcome
}

// Decisions decodes an audit row. The decision for the whole command comes first, followed by those for the items of a
// bulk.
func Decisions(w *trail.Write) ([]Decision, error) {
	o, err := w.DecodeOutcome()
	if err != nil {
		return nil, err
	}
	var body *fsmpb.Body
	if len(w.Body()) > 0 {
		body, _ = fsm.DecodeBody(w.Body()) // the outcome is useful even without the body
	}
	list := []Decision{{body, o}}
	items := body.GetBulk().GetItems()
	for i, outcome := range o.GetBulk().GetOutcomes() {
		d := Decision{Outcome: outcome}
		if i < len(items) {
			d.Body = items[i]
		}
		list = append(list, d)
	}
	return list, nil
}

// Renames returns the accounts or the person that a decision renamed.
func Renames(d Decision) []*fsmpb.RenameAccount {
	if r := d.Body.GetRenameAccount(); r != nil && d.Outcome.Refusal == nil {
		return []*fsmpb.RenameAccount{r}
	}
	if r := d.Outcome.GetRenamed(); fsm.HasRenamed(r) {
		return []*fsmpb.RenameAccount{{Name: r.User, NewName: r.NewName}}
	}
	return d.Outcome.GetSynced().GetRenames()
}

// Reference is a pool, user, lease or ticket that an audit row is about. Fields that the row doesn't give are
// zero, and users are spelt as in the row.
type Reference struct {
	Pool, User    string
	Lease, Ticket uint64
	// Changed is true if the command changed something.
	Changed bool
}

// References returns everything by which a search can find a row: its seats, the accounts that it names, renames or
// blocks, and the person who signed in to send it.
func References(w *trail.Write) ([]Reference, error) {
	decisions, err := Decisions(w)
	if err != nil {
		return nil, err
	}
	refs := SeatReferences(decisions)
	command := decisions[0] // any further decisions are for the items of a bulk command
	people := append(accountsOf(command), command.Outcome.ActorName, command.Body.GetBlockPerson().GetUser())
	rename := command.Body.GetRenamePerson() // as it was typed, whereas the outcome may have addresses
	for _, name := range append(people, rename.GetUser(), rename.GetNewName()) {
		if name != "" {
			refs = append(refs, Reference{User: name})
		}
	}
	return refs, nil
}

// SeatReferences returns the pools, leases and tickets that a row's decisions are about.
func SeatReferences(decisions []Decision) (refs []Reference) {
	for _, d := range decisions {
		changes := seats.SeatChanges(d.Outcome)
		for _, c := range changes {
			refs = append(refs, Reference{Pool: c.Pool, User: c.User, Lease: c.Lease, Ticket: c.Ticket, Changed: true})
		}
		for _, pool := range otherChangedPools(d.Outcome) {
			refs = append(refs, Reference{Pool: pool, Changed: true})
		}
		expired := d.Outcome.GetExpired()
		switch {
		case d.Outcome.GetBulk() != nil, expired != nil && len(changes) > 0:
			// Each item of a bulk is a decision of its own, and the seat changes cover what has expired.
		case expired != nil:
			// Rows from before revision 4 of the rules have only the ids, and no seat changes.
			for _, id := range expired.Leases {
				refs = append(refs, Reference{Lease: id, Changed: true})
			}
			for _, id := range slices.Concat(expired.Offers, expired.Tickets) {
				refs = append(refs, Reference{Ticket: id, Changed: true})
			}
		default:
			// The seat changes, if there are any, already cover the command's lease or ticket.
			if ref := referenceOf(d); len(changes) == 0 || ref.Lease == 0 && ref.Ticket == 0 {
				refs = append(refs, ref)
			}
		}
	}
	return refs
}

// otherChangedPools returns the pools that a command has changed without naming them: monitored pools, pools that
// follow their contracts, and those of a restore.
func otherChangedPools(o *fsmpb.Outcome) (names []string) {
	for _, record := range slices.Concat(o.GetWatched(), o.GetFollowed()) {
		names = append(names, record.Pool.GetName())
	}
	for _, x := range o.GetRestored().GetObjects() {
		if x.List == fsm.PoolList {
			names = append(names, x.Name)
		}
	}
	return names
}

// referenceOf combines what a command names with what its outcome names. Where both name a pool, a lease or a ticket,
// the outcome takes precedence.
func referenceOf(d Decision) Reference {
	ref := commandReference(d.Body)
	o := d.Outcome
	ref.Changed = o.GetRefusal() == nil && !o.GetLeaseEnded().GetAlready()
	request := seats.AskOf(d.Body, o)
	ref.User = request.GetUser()
	ref.Pool = cmp.Or(request.GetPool(), ref.Pool)
	ref.overrideIfPoolNamed(o.GetPool().GetPool().GetPool().GetName(), "")
	if x := o.GetLease().GetLease(); x != nil {
		ref.Lease = x.Id
		ref.overrideIfPoolNamed(x.Pool, x.User)
	}
	if x := o.GetTicket().GetTicket(); x != nil {
		ref.Ticket = x.Id
		ref.overrideIfPoolNamed(x.Ask.GetPool(), x.Ask.GetUser())
	}
	if x := o.GetLeaseEnded(); x != nil {
		ref.Lease = x.Lease
	}
	// A refusal names its pool in the fact "pool", or in "definition" if the command defines several pools.
	for _, f := range o.GetRefusal().GetFacts() {
		if (f.Name == "pool" || f.Name == "definition") && f.GetText() != "" {
			ref.Pool = f.GetText()
		}
	}
	return ref
}

// commandReference returns the pool, lease or ticket that a command names.
func commandReference(body *fsmpb.Body) Reference {
	return Reference{
		Pool: cmp.Or(
			body.GetConvertProject().GetPool(),
			body.GetPutPool().GetPool().GetName(),
			body.GetActivatePool().GetPool(),
			body.GetDeletePool().GetPool(),
			body.GetPlanMaintenance().GetPool(),
			body.GetReportFault().GetPool(),
		),
		Lease: cmp.Or(body.GetRenew().GetLease(), body.GetCheckIn().GetLease(), body.GetRevoke().GetLease()),
		Ticket: cmp.Or(
			body.GetKeepTicket().GetTicket(),
			body.GetClaimOffer().GetTicket(),
			body.GetLeaveQueue().GetTicket(),
			body.GetMoveToFront().GetTicket(),
			body.GetRevokeTicket().GetTicket(),
		),
	}
}

// overrideIfPoolNamed takes the pool and the user from a part of an outcome. It ignores a part that names no pool, such
// as the lease in the outcome of a renewal.
func (ref *Reference) overrideIfPoolNamed(pool, user string) {
	if pool != "" {
		ref.Pool, ref.User = pool, user
	}
}

// accountsOf returns the names of the accounts that a decision names, renames or blocks.
func accountsOf(d Decision) (names []string) {
	for _, r := range Renames(d) {
		names = append(names, r.Name, r.NewName)
	}
	// These accounts were blocked because the directory no longer lists them, or because they were dormant.
	names = append(names, d.Outcome.GetSynced().GetMissing()...)
	expired := d.Outcome.GetExpired()
	for _, batch := range append(expired.GetDormant(), d.Outcome.GetDormant()) {
		names = append(names, batch.GetNames()...)
	}
	// These accounts lost their license at the end of a trial, or got one after waiting.
	for _, batch := range slices.Concat(expired.GetWaiting(), expired.GetActivated()) {
		names = append(names, batch.Names...)
	}
	for _, block := range expired.GetBlocked() {
		names = append(names, block.User)
	}
	for _, x := range d.Outcome.GetRestored().GetObjects() {
		names = append(names, x.User)
	}
	// Commands such as create_account and block_account have a field "name". The audit trail may lack the body.
	body := d.Body.ProtoReflect()
	if kind := oneofField(body); kind != nil && strings.HasSuffix(string(kind.Name()), "_account") {
		if named, ok := body.Get(kind).Message().Interface().(interface{ GetName() string }); ok {
			names = append(names, named.GetName())
		}
	}
	return names
}
