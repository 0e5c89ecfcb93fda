package fsm_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// backUpAndWait returns a backup, and lets a minute pass.
func backUpAndWait(r *Replica) []byte {
	backup := SnapshotBytes(r.T, r.State.View())
	r.Now = r.Now.Add(time.Minute)
	return backup
}

// effectsOf restores a backup, and returns what its preview says.
func effectsOf(r *Replica, restore func([]byte), backup []byte) *fsm.RestoreEffects {
	present := r.State.View()
	restore(backup)
	return present.EffectsOfRestoring(MustRestore(r.T, backup).View(), r.State.View())
}

// usersWithReasons returns the named users of an instance, each with the reason for their block.
func usersWithReasons(r *Replica, serial uint64) (list []string) {
	for a := range r.State.InstanceAccounts(serial) {
		list = append(list, a.Name+":"+a.Reason())
	}
	return list
}

// staffedReplica has the instance 1 with some active users.
func staffedReplica(t *testing.T, names ...string) *Replica {
	r := ClaroReplica(t)
	for _, name := range names {
		r.Must(AccountBody(1, name, "primary"))
	}
	return r
}

// rebuiltReplica returns an empty cluster that starts an hour after the last command of a lost one.
func rebuiltReplica(lost *Replica, id string) *Replica {
	r, founding := &Replica{T: lost.T, State: fsm.New(), Now: lost.Now.Add(time.Hour)}, InitialiseBody()
	founding.GetInitialise().ClusterId = id
	r.Must(founding)
	return r
}

// B2
func TestNamedUsersAfterARestore(t *testing.T) {
	r := staffedReplica(t, "ann", "bob", "cid", "dan", "eve", "fay", "gus")
	r.Must(BlockBody(1, "fay"))
	backup := backUpAndWait(r)

	r.Must(BlockBody(1, "bob"))
	r.Must(DeleteBody(1, "cid"))
	r.Must(RenameBody(1, "eve", "eva", false))
	r.Must(UnblockBody(1, "fay"))
	r.Must(InstanceBody("claro", "later", Primary(1)))
	transfer := &fsmpb.TransferAccounts{Serial: 1, To: 2, Users: []string{"gus"}}
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_TransferAccounts{TransferAccounts: transfer}})
	sync := EmptySyncBody(1, 1, "primary")
	sync.GetSyncAccounts().Accounts = ListedIn("primary", "ann", "bob", "eva", "fay", "hal")
	r.Must(sync)
	r.Must(ResizeBody(1, Primary(5)))

	for _, returning := range []int{1, 0} {
		effects := effectsOf(r, r.RestoreBackup, backup)
		Equal(t, "effects", effects, &fsm.RestoreEffects{ReturnBlocked: returning})
		Equal(t, "users", usersWithReasons(r, 1),
			[]string{"ann:", "bob:admin", "cid:directory", "dan:directory", "eva:", "fay:", "hal:"})
		Equal(t, "users of the later instance", usersWithReasons(r, 2), []string{"gus:"})
	}
	instance, _ := r.State.Instance(1)
	Equal(t, "allocation", instance.Allocation.Get("primary"), 10)

	r.Must(UnblockBody(1, "cid"))
	Equal(t, "active", r.State.ActiveAccountNames(1), []string{"ann", "cid", "eva", "fay", "hal"})
}

// B2: a user keeps an area that the backup's instance lacks, and a provider's deactivation lasts.
func TestProvisionedUsersAfterARestore(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(ResizeBody(1, Areas(map[string]uint64{"extranet": 3})))
	r.Must(InstanceBody("claro", "wiki", Primary(2)))
	r.Must(ProvisionBody(2, "ann"))
	r.Must(ProvisionBody(2, "bob"))
	backup := backUpAndWait(r)

	deactivation := BlockBody(2, "ann")
	deactivation.GetBlockAccount().ScimArea = "primary"
	r.Must(deactivation)
	r.Must(DeleteBody(2, "bob"))
	r.Must(ResizeBody(2, Areas(map[string]uint64{"extranet": 2})))
	r.Must(AccountBody(2, "cid", "extranet"))
	r.RestoreBackup(backup)
	r.Must(ExpireBody())
	Equal(t, "users", usersWithReasons(r, 2), []string{"ann:admin", "bob:directory", "cid:"})

	activation := UnblockBody(2, "bob")
	activation.GetUnblockAccount().ScimArea = "primary"
	r.Must(activation)
	Equal(t, "active", r.State.ActiveAccountNames(2), []string{"bob", "cid"})
}

// B3
func TestUsersAsInTheBackup(t *testing.T) {
	r := staffedReplica(t, "ann", "bob", "cid", "dan")
	firstKey := r.LicenseKey(1)
	token := r.Must(TokenBody("wiki", roles.Instance, &fsmpb.TokenScope{Instance: 1})).GetToken().Id
	backup := backUpAndWait(r)
	r.Must(ResizeBody(1, Primary(20)))
	laterKey := r.LicenseKey(1)
	r.Must(ForgetBody("cid"))
	r.FinishErasure()
	r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "dan"}))
	r.Must(RemoveInstanceBody(1))

	Equal(t, "effects", effectsOf(r, r.RestoreBackup, backup),
		&fsm.RestoreEffects{RemovedInstances: []string{"intranet"}})
	r.MustFail(refusals.InstanceRemoved, ActivateBody(firstKey, false, nil))

	Equal(t, "effects with the users", effectsOf(r, r.RestoreWithUsers, backup), &fsm.RestoreEffects{
		RevivedInstances: []string{"intranet"}, Readmitted: []string{"ann (intranet)", "bob (intranet)"},
		ReturnBlocked: 1,
	})
	Equal(t, "users", usersWithReasons(r, 1), []string{"ann:", "bob:", "dan:admin"})
	Equal(t, "the removed instance's token is revoked", r.State.Token(token) == nil, true)
	r.RestoreBackup(backup)
	for _, text := range []string{firstKey, laterKey} {
		key, err := signed.VerifyLicenseKey(text, r.State.View().SigningKeys())
		Equal(t, "an earlier key is revoked", err == nil && r.State.KeyReplaced(key), true)
	}
	r.Must(ActivateBody(r.LicenseKey(1), false, nil))
}

// B1, M9, V3
func TestRemovalsOutlastARestore(t *testing.T) {
	for _, withUsers := range []bool{false, true} {
		r := CustomersReplica(t, "rose", "tulip")
		r.Must(membersBody("rose", "staff", "ann"))
		r.Must(ContactBody("rose", "ann@rose.example"))
		r.Must(SeatOrTicket("rose", "ann"))
		r.Must(AddVendorBody("north", NorthKey))
		north := NewContract("polar", 1, PrimaryUsers(1))
		north.Products = map[string]signed.Product{"f": {Model: signed.Floating, Quantity: 1}}
		r.Must(ContractBody(MustSign(t, north, NorthKey)))
		r.OpenPoolOfOne(base.ContractKey("north", "polar"), "polar")
		r.Must(InstanceBody(base.ContractKey("north", "polar"), "main", Primary(1)))
		backup := backUpAndWait(r)

		r.Must(CustomerBody(&fsmpb.ChangeCustomer{Customer: "rose", State: uint32(contracts.Removed)}))
		for _, pool := range []string{"rose", "polar", "tulip"} {
			r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: pool, Force: true}}})
		}
		r.Must(RemoveInstanceBody(1))
		r.Must(RemoveInstanceBody(3))
		r.Must(ChangeGroupBody(&fsmpb.ChangeGroup{Customer: "rose", Group: "staff", Delete: true}))
		r.Must(RemoveVendorBody("north"))

		restore := map[bool]func([]byte){false: r.RestoreBackup, true: r.RestoreWithUsers}[withUsers]
		Equal(t, "effects", effectsOf(r, restore, backup),
			&fsm.RestoreEffects{RemovedOwners: []string{"customer rose", "vendor north"}})
		Equal(t, "pools", r.State.PoolTable().Rows.Keys(), []string{"tulip"})
		Equal(t, "instances", r.State.InstanceTable.Rows.Keys(), []uint64{2})
		Equal(t, "groups, contacts and leases",
			r.State.GroupTable.Len()+r.State.ContactTable.Len()+r.State.LeaseTable().Len(), 0)
		Equal(t, "contracts on the shelf", r.Must(AddVendorBody("north", NorthKey)).GetVendor().Contracts, 1)
	}
}

// B1: a directory's word on a group lasts, and a change by hand is undone.
func TestSyncedGroupsOutlastARestore(t *testing.T) {
	r := NewReplica(t)
	set := func(users ...string) {
		r.Must(membersBody("", "by-hand", users...))
		synced := membersBody("", "synced", users...)
		synced.GetChangeGroup().Synced = new(true)
		r.Must(synced)
	}
	set("ann", "bob")
	backup := backUpAndWait(r)
	set("ann", "cid")
	r.RestoreBackup(backup)
	Equal(t, "by hand", r.State.FindGroup("", "by-hand").Who().Users, []string{"ann", "bob"})
	Equal(t, "synced", r.State.FindGroup("", "synced").Who().Users, []string{"ann", "cid"})
}

// B1: a user who was excluded by name stays out. All else in the pool is as in the backup.
func TestExclusionsOutlastARestore(t *testing.T) {
	type rule = fsmpb.Restriction
	names := func(list ...string) []string { return list }
	for name, x := range map[string]struct{ monday, friday, want *rule }{
		"an open pool": {
			nil,
			&rule{ExcludeUsers: names("bob"), ExcludeDomains: names("acme.example")},
			&rule{ExcludeUsers: names("bob")},
		},
		"a lifted exclusion": {
			&rule{ExcludeUsers: names("ann")},
			&rule{ExcludeEmails: names("bob@acme.example")},
			&rule{ExcludeUsers: names("ann"), ExcludeEmails: names("bob@acme.example")},
		},
		"an allow list": {
			&rule{IncludeUsers: names("ann", "bob")},
			&rule{ExcludeUsers: names("bob")},
			&rule{IncludeUsers: names("ann"), ExcludeUsers: names("bob")},
		},
		"its last entry": {
			&rule{IncludeUsers: names("bob")},
			&rule{ExcludeUsers: names("bob")},
			&rule{IncludeUsers: names("bob"), ExcludeUsers: names("bob")},
		},
	} {
		r := SmallReplica(t, &fsmpb.Pool{Name: "lab", Size: 1})
		define := func(size uint64, restriction *rule) {
			products := []*fsmpb.PoolProduct{{Name: "f", Restriction: restriction, BorrowRestriction: restriction}}
			pool := &fsmpb.Pool{Name: "lab", Contract: "acme", Size: size, Restriction: restriction, Products: products}
			r.Must(PoolBody(pool, false))
		}
		define(2, x.monday)
		backup := backUpAndWait(r)
		define(3, x.friday)
		r.RestoreBackup(backup)
		r.Restart()

		p := r.State.PoolDefinition("lab")
		Expect(t, name+": the size", p.Size, uint64(2))
		for _, got := range []*rule{p.Restriction, p.Products[0].Restriction, p.Products[0].BorrowRestriction} {
			if !proto.Equal(got, x.want) {
				t.Errorf("%s: the restriction is %v, want %v", name, got, x.want)
			}
		}
	}
}

// B6
func TestRestoreNamesTheTicketsThatItDrops(t *testing.T) {
	r := CustomersReplica(t, "plain")
	backup := backUpAndWait(r)
	r.OpenPoolOfOne("plain", "later")
	for _, pool := range []string{"plain", "later"} {
		r.Must(SeatOrTicket(pool, "ann"))
		r.Must(SeatOrTicket(pool, "waits-for-"+pool))
	}
	dropped := effectsOf(r, r.RestoreBackup, backup).DroppedTickets
	Equal(t, "dropped", Pluck(dropped, func(x *queue.Ticket) string { return x.Ask.User }), []string{"waits-for-later"})
}

func TestRestoreKeepsAWithheldURL(t *testing.T) {
	r := NewReplica(t)
	const url = "https://hooks.example.com/secret"
	r.Must(WebhookBody("chat", url))
	r.RestoreBackup(SnapshotBytes(t, r.State.View().WithoutCredentials()))
	Equal(t, "URL", r.State.View().Webhooks()[0].URL, url)
}

// keyring has the texts of tokens, by their names: the id that each was created with.
type keyring map[string]uint64

func (k keyring) create(r *Replica, name, maker string) {
	body, hash := TokenBody(name, roles.Operator, nil), sha256.Sum256([]byte(name))
	body.GetCreateToken().Hash = hash[:]
	command := MustCommand(r.T, name, body)
	if maker != "" {
		command.Actor = k.present(r, maker).Principal().Actor()
	}
	outcomes, err := r.State.Apply(r.State.LastIndex+1, 1, MustEntry(r.T, 1, r.Now, command))
	if err != nil {
		r.T.Fatal(err)
	}
	k[name] = outcomes[0].GetToken().GetId()
}

// present returns the token that a text authenticates, or nil.
func (k keyring) present(r *Replica, name string) *tokens.Token {
	hash := sha256.Sum256([]byte(name))
	if x := r.State.PresentedToken(k[name], hash); x != nil && x.Hash == hash {
		return x
	}
	return nil
}

func (k keyring) revoke(r *Replica, name string) { r.Must(RevokeTokenBody(k.present(r, name).ID)) }

func (k keyring) wantWorking(r *Replica, names ...string) {
	r.T.Helper()
	for _, name := range names {
		Equal(r.T, name+" works", k.present(r, name) != nil, true)
	}
	Equal(r.T, "the number of tokens", r.State.TokenTable.Len(), len(names))
}

// B4
func TestTokensOfARebuiltCluster(t *testing.T) {
	k, lost := keyring{}, NewReplica(t)
	k.create(lost, "boss", "")
	k.create(lost, "leaver", "boss")
	k.create(lost, "leaked", "")
	monday := backUpAndWait(lost)
	k.revoke(lost, "leaked")
	k.create(lost, "newcomer", "boss")
	tuesday := backUpAndWait(lost)

	r := rebuiltReplica(lost, "second")
	k.create(r, "rescuer", "")
	Equal(t, "effects", effectsOf(r, r.RestoreBackup, monday), &fsm.RestoreEffects{IsNews: true, AddedTokens: 3})
	k.wantWorking(r, "rescuer", "boss", "leaver", "leaked")
	Equal(t, "the rescuer's id", k.present(r, "rescuer").ID, 1)
	Equal(t, "tokens that the rescuer has created", len(r.State.TokensCreatedBy(k.present(r, "rescuer"))), 0)

	// The cluster knows a token even after it has forgotten its revocation.
	leaver := k.present(r, "leaver").ID
	k.revoke(r, "leaver")
	tokens.NewState(r.State.TokenTables(), &r.State.Current).ForgetRevokedToken(leaver)
	Equal(t, "effects of a second restore", effectsOf(r, r.RestoreBackup, monday), new(fsm.RestoreEffects))
	k.wantWorking(r, "rescuer", "boss", "leaked")
	for _, backup := range [][]byte{tuesday, monday} {
		r.RestoreBackup(backup)
		k.wantWorking(r, "rescuer", "boss", "newcomer")
	}
	Equal(t, "tokens that the boss has created", r.State.TokensCreatedBy(k.present(r, "boss")),
		[]*tokens.Token{k.present(r, "newcomer")})

	// A third cluster gets the same tokens from two others.
	third := rebuiltReplica(r, "third")
	third.RestoreBackup(monday)
	k.revoke(third, "boss")
	third.RestoreBackup(backUpAndWait(r))
	k.wantWorking(third, "rescuer", "newcomer")
}

// B4, M10: a customer's first token says who has set them up, so new ids keep their order.
func TestNewIDsKeepTheOrderOfACustomersTokens(t *testing.T) {
	lost := CustomersReplica(t, "rose")
	lost.Must(TokenBody("second", roles.SiteOperator, &fsmpb.TokenScope{Customer: "rose"}))
	r := rebuiltReplica(lost, "second")
	r.Must(BootstrapBody("rescuer"))
	r.RestoreBackup(backUpAndWait(lost))
	names := Pluck(r.State.Tokens(0, 10), func(x *tokens.Token) string { return x.Name })
	Equal(t, "tokens", names, []string{"rescuer", "admin", "second"})
}

// B5: a rebuilt cluster descends from its backup.
func TestSecondRestoreInARebuiltCluster(t *testing.T) {
	lost := staffedReplica(t, "ann", "bob", "cid")
	backup := backUpAndWait(lost)
	r := rebuiltReplica(lost, "second")
	r.RestoreBackup(backup)
	Equal(t, "users", usersWithReasons(r, 1), []string{"ann:", "bob:", "cid:"})

	r.Must(BlockBody(1, "bob"))
	r.Must(DeleteBody(1, "cid"))
	r.Must(AccountBody(1, "dan", "primary"))
	r.RestoreBackup(backup)
	Equal(t, "users", usersWithReasons(r, 1), []string{"ann:", "bob:admin", "cid:directory", "dan:"})
}

// B5, R10: a rebuilt cluster repeats the lost one's erasures and renames in a backup that lacks them, and only there.
func TestOlderBackupInARebuiltCluster(t *testing.T) {
	lost := CustomersReplica(t, "rose", "tulip")
	lost.Must(membersBody("", "staff", "ann", "bob", "dan"))
	lost.Must(membersBody("rose", "staff", "cid"))
	lost.Must(membersBody("tulip", "staff", "cid"))
	older := backUpAndWait(lost)
	lost.Must(ForgetBody("ann"))
	atRose := ForgetBody("cid")
	atRose.GetForgetPerson().Within = &fsmpb.Belongings{Customer: "rose", Contracts: []string{"rose"}}
	lost.Must(atRose)
	lost.FinishErasure()
	lost.Must(RenamePersonBody(&fsmpb.RenamePerson{User: "bob", NewName: "rob"}))
	lost.Must(membersBody("", "newcomers", "ann", "bob"))
	newer := backUpAndWait(lost)

	r := rebuiltReplica(lost, "second")
	members := func(customer, group string) []string {
		return slices.DeleteFunc(slices.Clone(r.State.GroupNamedExactly(customer, group).Who().Users), base.IsErased)
	}
	for _, backup := range [][]byte{newer, older, newer} {
		r.RestoreWithUsers(backup)
		r.Restart()
		Equal(t, "the staff", members("", "staff"), []string{"dan", "rob"})
		Equal(t, "the staff at rose", len(members("rose", "staff")), 0)
		Equal(t, "the staff at tulip", members("tulip", "staff"), []string{"cid"})
	}
	Equal(t, "the newcomers", members("", "newcomers"), []string{"ann", "bob"})
}

// B1
func TestContactAddressOutlastsARestore(t *testing.T) {
	r := CustomersReplica(t, "rose", "tulip")
	r.Must(ContactBody("rose", "leaver@rose.example"))
	backup := backUpAndWait(r)
	r.Must(ContactBody("rose", ""))
	r.Must(ContactBody("tulip", "new@tulip.example"))
	r.RestoreBackup(backup)
	Equal(t, "the contracts with an address", r.State.ContactTable.Rows.Keys(), []string{"tulip"})
}

// B5: what the wrong cluster's backup has displaced was not removed.
func TestRestoreUndoesTheWrongBackup(t *testing.T) {
	r := staffedReplica(t, "ann")
	backup := backUpAndWait(r)
	r.RestoreBackup(backUpAndWait(rebuiltReplica(r, "staging")))
	r.RestoreBackup(backup)
	Equal(t, "users", usersWithReasons(r, 1), []string{"ann:"})
}

// B5: the backup and the recovered node each have withdrawals that the other lacks, however many rows they have.
func TestRestoreAfterARecovery(t *testing.T) {
	k, lost := keyring{}, staffedReplica(t, "ann", "bob", "cid", "dan")
	lost.Must(TokenBody("admin", roles.SiteOperator, &fsmpb.TokenScope{Customer: "ProMyze customer"}))
	k.create(lost, "boss", "")
	k.create(lost, "leaked", "")
	stale := backUpAndWait(lost)
	lost.Must(BlockBody(1, "bob"))
	lost.Must(AccountBody(1, "eve", "primary"))
	lost.Must(RevokeTokenBody(1))
	lost.Must(CustomerBody(&fsmpb.ChangeCustomer{Customer: "ProMyze customer", State: uint32(contracts.Suspended)}))
	k.revoke(lost, "leaked")
	k.create(lost, "newcomer", "")
	backup := backUpAndWait(lost)

	r := &Replica{T: t, State: MustRestore(t, stale), Now: lost.Now, Requests: 1000}
	r.State.PrepareRecovery(r.Now.UnixMilli())
	r.Must(BlockBody(1, "cid"))
	r.Must(DeleteBody(1, "dan"))
	for range 10 {
		r.Must(ResizeBody(1, Primary(10)))
	}
	r.RestoreBackup(backup)
	Equal(t, "users", usersWithReasons(r, 1), []string{"ann:", "bob:admin", "cid:admin", "dan:directory", "eve:"})
	Equal(t, "suspended", r.State.SuspendedCustomers(), []string{"ProMyze customer"})
	k.wantWorking(r, "boss", "newcomer")

	k.revoke(r, "newcomer")
	r.RestoreBackup(backup)
	k.wantWorking(r, "boss")
}

func TestAncestorsAreBounded(t *testing.T) {
	r := NewReplica(t)
	r.Must(BootstrapBody("boss"))
	for n := range base.MaxAncestors + 1 {
		Equal(t, fmt.Sprint("the first token is known after recoveries: ", n),
			r.State.HasKnownToken(ClusterID, 1), true)
		r.State.PrepareRecovery(r.Now.UnixMilli())
	}
	Equal(t, "ancestors", len(r.State.Meta.Lineage.Ancestors), base.MaxAncestors)
	Equal(t, "the first token is still known", r.State.HasKnownToken(ClusterID, 1), false)
}

// D1: a log of revision 10 keeps its meaning, and the preview shows what the leader must then refuse.
func TestEarlierRulesRestoreNamedUsers(t *testing.T) {
	r := staffedReplica(t, "bob")
	r.SetRules(rules.Revision10)
	backup := backUpAndWait(r)
	r.Must(BlockBody(1, "bob"))
	Equal(t, "readmitted", effectsOf(r, r.RestoreBackup, backup).Readmitted, []string{"bob (intranet)"})
}
