package fsm_test

import (
	"cmp"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// op is a command for the naive model. Its documents are unsigned, and the model does not validate
// its form.
type op struct {
	actor, id string
	body      *fsmpb.Body
	// doc, key and token are the contents of the documents in put_contract, activate_instance and
	// return_borrow. If bad is true, the wrong key signs them.
	doc   *signed.Contract
	key   *signed.LicenseKey
	token *signed.Borrow
	bad   bool
	// malformed is true if the command must be refused as invalid.
	malformed bool
	// ip and groups are what the node observed.
	ip     string
	groups []string
}

// naive is a second, simple implementation of the rules. It keeps only plain lists, and recomputes
// use, free seats and queue order whenever it needs them. If one of its refusals has no facts, the
// test compares only the code.
type naive struct {
	choosing    bool // the current checkout named no pool
	wall, pause int64
	// rememberUntil is on the lease clock.
	rememberUntil int64
	// entries is the number of entries applied so far.
	entries int
	// index is that of the current entry in the log.
	index uint64
	// ttl and limit are the maximum age in seconds and the maximum number of remembered requests.
	ttl, limit uint64
	writes     []naiveWrite

	contracts []*naiveContract
	instances []*naiveInstance
	pools     []*naivePool
	leases    []*fsmpb.LeaseRecord
	projects  []*fsmpb.ProjectRecord
	tickets   []*fsmpb.TicketRecord
	endings   []*fsmpb.EndingRecord
	cancelled []uint64
	// These count all objects ever created, because ids are issued in order (I3, K6, Q1).
	writesEver, instancesEver, blockingsEver, poolsEver, leasesEver, ticketsEver uint64

	// changes lists all changes of use and all denials, in order.
	changes []naiveChange
	notices []string
	// leftovers is true while the accounts of a removed instance wait for an Expire.
	leftovers bool
	// limits holds the API token limits by actor. actor is the current caller.
	limits map[string]naiveLimit
	actor  string
	// groups are those that the cluster keeps. ip and vouched come with the current command.
	groups  map[string]*fsmpb.Members
	ip      string
	vouched []string
	// dry is true during a dry run, whose outcome has extra details.
	dry bool
}

type naiveWrite struct {
	caller, content string
	outcome         *fsmpb.Outcome
	// answers is true if the row can answer a repeated request.
	answers bool
	wall    int64
	entry   int
}

// now returns the lease clock (D2).
func (n *naive) now() int64 { return n.wall - n.pause }

// tick advances the clocks at the start of an entry (D2).
func (n *naive) tick(stamp, pause int64) {
	n.entries++
	passed := max(0, stamp-n.wall)
	if n.wall != 0 {
		n.pause += max(0, min(pause, passed))
		if min(pause, passed) >= 60_000 {
			n.rememberUntil = stamp - n.pause + int64(n.ttl)*1000
		}
	}
	n.wall += passed
}

// clone returns a copy that can change independently.
func (n *naive) clone() *naive {
	c := *n
	c.contracts, c.instances, c.pools = copies(n.contracts), copies(n.instances), copies(n.pools)
	for _, i := range c.instances {
		i.model = &c
		i.areas, i.reported, i.accounts, i.stopped = maps.Clone(i.areas), maps.Clone(i.reported),
			slices.Clone(i.accounts), maps.Clone(i.stopped)
	}
	c.leases, c.projects, c.tickets = clones(n.leases), clones(n.projects), clones(n.tickets)
	c.changes, c.notices, c.writes = slices.Clone(n.changes), slices.Clone(n.notices), slices.Clone(n.writes)
	return &c
}

func copies[T any](list []*T) []*T {
	next := make([]*T, len(list))
	for i, x := range list {
		one := *x
		next[i] = &one
	}
	return next
}

func clones[M proto.Message](list []M) []M {
	next := make([]M, len(list))
	for i, x := range list {
		next[i] = store.Clone(x)
	}
	return next
}

// do applies a command and returns its outcome, or the remembered one for a repeat (E1).
func (n *naive) do(o op) *fsmpb.Outcome {
	if o.body.GetExpire() != nil {
		n.forget()
		out := &fsmpb.Outcome{Result: &fsmpb.Outcome_Expired{Expired: n.expire()}}
		n.write(naiveWrite{})
		return out
	}
	if login := o.body.GetNoteLogin(); login != nil {
		n.forget()
		n.write(naiveWrite{})
		return n.noteLogin(login)
	}
	if o.id == "" {
		return &fsmpb.Outcome{Refusal: refusals.New(refusals.Invalid)}
	}
	row := naiveWrite{caller: o.actor + "/" + o.id, content: string(mustMarshal(o.body)), answers: true}
	for _, w := range slices.Backward(n.writes) {
		if !w.answers || w.caller != row.caller {
			continue
		}
		if n.old(w) {
			break
		}
		if w.content == row.content {
			again := store.Clone(w.outcome)
			again.Repeated = true
			return again
		}
		row.answers, row.outcome = false, &fsmpb.Outcome{Refusal: refusals.New(refusals.IdempotencyMismatch, "request_id", o.id)}
		break
	}
	n.forget()
	n.actor, n.ip, n.vouched = o.actor, o.ip, o.groups
	if row.answers {
		row.outcome = n.decide(o)
	}
	n.write(row)
	return row.outcome
}

func (n *naive) write(row naiveWrite) {
	row.wall, row.entry = n.wall, n.entries
	n.writes = append(n.writes, row)
	n.writesEver++
}

func (n *naive) old(w naiveWrite) bool {
	return w.wall < n.wall-int64(n.ttl)*1000 && n.now() >= n.rememberUntil
}

// forget drops up to 16 writes beyond the age or count limit, but none from the current entry.
func (n *naive) forget() {
	for i := 0; i < 16 && len(n.writes) > 0; i++ {
		if w := n.writes[0]; w.entry == n.entries || !n.old(w) && uint64(len(n.writes)) < n.limit {
			break
		}
		n.writes = n.writes[1:]
	}
}

// requests returns the number of remembered request ids.
func (n *naive) requests() int {
	callers := map[string]bool{}
	for _, w := range n.writes {
		if w.answers {
			callers[w.caller] = true
		}
	}
	return len(callers)
}

func (n *naive) putSettings(out *fsmpb.Outcome, cmd *fsmpb.Settings) {
	ttl, limit := cmp.Or(cmd.RequestTtlSeconds, n.ttl), cmp.Or(cmd.RequestLimit, n.limit)
	if ttl < 60 || ttl > 604800 || limit < 1000 || limit > 10_000_000 {
		out.Refusal = refusals.New(refusals.Invalid)
		return
	}
	n.ttl, n.limit = ttl, limit
	out.Result = &fsmpb.Outcome_Settings{Settings: &fsmpb.Settings{RequestTtlSeconds: ttl, RequestLimit: limit}}
}

func mustMarshal(m proto.Message) []byte {
	b, err := fsm.Marshal.Marshal(m)
	if err != nil {
		panic(err)
	}
	return b
}

func (n *naive) decide(o op) *fsmpb.Outcome {
	out := new(fsmpb.Outcome)
	if o.malformed {
		out.Refusal = refusals.New(refusals.Invalid)
		return out
	}
	defer n.endSharedEpisodes(n.activeUsers())
	switch k := o.body.Kind.(type) {
	case *fsmpb.Body_PutSettings:
		n.putSettings(out, k.PutSettings.Settings)
	case *fsmpb.Body_PutContract:
		n.putContract(out, o)
	case *fsmpb.Body_CreateInstance:
		n.createInstance(out, k.CreateInstance)
	case *fsmpb.Body_ResizeInstance:
		n.resizeInstance(out, k.ResizeInstance)
	case *fsmpb.Body_RemoveInstance:
		n.removeInstance(out, k.RemoveInstance)
	case *fsmpb.Body_ActivateInstance:
		n.activateInstance(out, k.ActivateInstance, o)
	case *fsmpb.Body_CreateAccount:
		n.createAccount(out, k.CreateAccount)
	case *fsmpb.Body_BlockAccount:
		n.blockAccount(out, k.BlockAccount)
	case *fsmpb.Body_UnblockAccount:
		n.unblockAccount(out, k.UnblockAccount)
	case *fsmpb.Body_MoveAccount:
		n.moveAccount(out, k.MoveAccount)
	case *fsmpb.Body_RenameAccount:
		n.renameAccount(out, k.RenameAccount)
	case *fsmpb.Body_PutProfile:
		n.putProfile(out, k.PutProfile)
	case *fsmpb.Body_DeleteAccount:
		n.deleteAccount(out, k.DeleteAccount)
	case *fsmpb.Body_ImportAccounts:
		n.importAccounts(out, k.ImportAccounts)
	case *fsmpb.Body_SyncAccounts:
		n.syncAccounts(out, k.SyncAccounts)
	case *fsmpb.Body_BlockDormant:
		n.blockDormant(out, k.BlockDormant.Serial, k.BlockDormant.Days, false)
	case *fsmpb.Body_PutDormancyRule:
		n.blockDormant(out, k.PutDormancyRule.Serial, k.PutDormancyRule.Days, true)
	case *fsmpb.Body_ChangeGroup:
		n.changeGroup(out, k.ChangeGroup)
	case *fsmpb.Body_PutPool:
		n.putPool(out, k.PutPool)
	case *fsmpb.Body_ActivatePool:
		n.activatePool(out, k.ActivatePool)
	case *fsmpb.Body_DeletePool:
		n.deletePool(out, k.DeletePool)
	case *fsmpb.Body_Checkout:
		n.checkout(out, k.Checkout)
	case *fsmpb.Body_Renew:
		n.renew(out, k.Renew)
	case *fsmpb.Body_CheckIn:
		n.checkIn(out, k.CheckIn)
	case *fsmpb.Body_ReturnBorrow:
		n.returnBorrow(out, o)
	case *fsmpb.Body_Revoke:
		n.revoke(out, k.Revoke)
	case *fsmpb.Body_ConvertProject:
		n.convert(out, k.ConvertProject)
	case *fsmpb.Body_KeepTicket:
		n.keep(out, k.KeepTicket)
	case *fsmpb.Body_ClaimOffer:
		n.claim(out, k.ClaimOffer)
	case *fsmpb.Body_LeaveQueue:
		n.leave(out, k.LeaveQueue)
	case *fsmpb.Body_RevokeTicket:
		n.revokeTicket(out, k.RevokeTicket)
	case *fsmpb.Body_MoveToFront:
		n.moveToFront(out, k.MoveToFront)
	case *fsmpb.Body_Bulk:
		done := new(fsmpb.BulkDone)
		for _, item := range k.Bulk.Items {
			done.Outcomes = append(done.Outcomes, n.decide(op{body: item}))
		}
		out.Result = &fsmpb.Outcome_Bulk{Bulk: done}
	}
	// Q2: the same command offers the seats that it has freed.
	n.offerAll()
	n.showTicket(out)
	return out
}
