package fsm

import (
	"fmt"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/fsm/uses"
)

// init registers every kind of command, with the getter of its message and its handler. The methods of kindBuilder
// explain the options that follow.
//
// The list can't initialise a variable, because some handlers look up kinds, which would be an initialisation cycle.
//
//nolint:funlen // It is the whole list of what the state machine does.
func init() {
	type body = fsmpb.Body

	// Seats.
	register((*body).GetRenew, (*seats.State).Renew).requires(roles.MayHaveSeats, heldLeaseTarget).allowInBulk()
	registerRaw((*body).GetCheckout, (*seats.State).Checkout).
		requires(roles.MayHaveSeats, checkoutTarget).allowInBulk()
	register((*body).GetCheckIn, (*seats.State).CheckIn).requires(roles.MayHaveSeats, heldLeaseTarget).allowInBulk()
	// A Bulk needs no right of its own, because View.Authorise authorises each of its items.
	register((*body).GetBulk, (*State).applyBulk)
	register((*body).GetKeepTicket, (*seats.State).KeepTicket).requires(roles.MayHaveSeats, heldTicketTarget)
	register((*body).GetClaimOffer, (*seats.State).ClaimOffer).requires(roles.MayHaveSeats, heldTicketTarget)
	register((*body).GetLeaveQueue, (*seats.State).LeaveQueue).requires(roles.MayHaveSeats, heldTicketTarget)
	// View.Authorise authorises each pool in which the ticket of a RevokeTicket or a MoveToFront waits.
	register((*body).GetRevokeTicket, (*seats.State).RevokeTicket).
		requires(roles.MayEndSeats, ticketTarget).minRules(rules.Revision10)
	register((*body).GetMoveToFront, (*seats.State).MoveToFront).
		requires(roles.MayManagePools, ticketTarget).minRules(rules.Revision9)
	register((*body).GetConvertProject, (*seats.State).ConvertProject).requires(roles.MayHaveSeats, projectTarget)
	register((*body).GetReturnBorrow, (*seats.State).ReturnBorrow).requires(roles.MayHaveSeats, borrowTarget)
	register((*body).GetConfirmBorrow, (*seats.State).ConfirmBorrow).
		requires(roles.MayHaveSeats, borrowTarget).minRules(rules.Revision7)
	register((*body).GetRevoke, (*seats.State).Revoke).requires(roles.MayEndSeats, leaseTarget)

	// Uses.
	register((*body).GetUse, (*uses.State).Use).
		requires(roles.MayHaveSeats, useTarget).minRules(uint32(rules.UsesAreCounted))
	register((*body).GetSettleUses, (*uses.State).Settle).
		requires(roles.MayHaveSeats, settlementTarget).minRules(uint32(rules.UsesAreCounted))

	// Accounts.
	register((*body).GetCreateAccount, (*accounts.State).CreateAccount).
		requires(roles.MayManageAccounts, instanceTarget)
	register((*body).GetBlockAccount, (*accounts.State).BlockAccount).
		requires(roles.MayManageAccounts, instanceTarget).checksRevision(replacedAccount).recordsDiff(accountVersion)
	register((*body).GetUnblockAccount, (*accounts.State).UnblockAccount).
		requires(roles.MayManageAccounts, instanceTarget).checksRevision(replacedAccount).recordsDiff(accountVersion)
	register((*body).GetMoveAccount, (*accounts.State).MoveAccount).
		requires(roles.MayManageAccounts, instanceTarget).checksRevision(replacedAccount).recordsDiff(accountVersion)
	register((*body).GetRenameAccount, (*accounts.State).RenameAccount).
		requires(roles.MayManageAccounts, instanceTarget).checksRevision(replacedAccount).
		recordsDiffBetween(accountVersion, renamedAccountVersion)
	register((*body).GetDeleteAccount, (*accounts.State).DeleteAccount).
		requires(roles.MayManageAccounts, instanceTarget).minRulesFunc(rulesForDeletion)
	register((*body).GetPutProfile, (*accounts.State).PutProfile).requires(roles.MayManageAccounts, instanceTarget)
	register((*body).GetImportAccounts, (*accounts.State).ImportAccounts).
		requires(roles.MayManageAccounts, instanceTarget)
	register((*body).GetStageAccounts, (*accounts.State).StageAccounts).
		requires(roles.MayManageAccounts, instanceTarget)
	registerRaw((*body).GetDropStaged, (*accounts.State).CancelStaging).
		requires(roles.MayManageAccounts, instanceTarget)
	register((*body).GetSyncAccounts, (*accounts.State).SyncAccounts).
		requires(roles.MayManageAccounts, instanceTarget).minRulesFunc(rulesForSync).checksRevision(replacedAccounts)
	// View.Authorise authorises both instances of a TransferAccounts.
	register((*body).GetTransferAccounts, (*State).transferAccounts).
		requires(roles.MayManageInstances, instanceTarget).minRules(uint32(rules.DirectoriesDecide))
	register((*body).GetBlockDormant, (*accounts.State).BlockDormant).
		requires(roles.MayManageAccounts, instanceTarget).minRules(rules.Revision4)
	register((*body).GetExemptAccount, (*accounts.State).ExemptAccount).
		requires(roles.MayManageAccounts, instanceTarget).minRules(rules.Revision5).checksRevision(replacedAccount)
	register((*body).GetPutDormancyRule, (*accounts.State).PutDormancyRule).
		requires(roles.MayManageAccounts, instanceTarget).minRules(rules.Revision4).
		checksRevision(replacedInstance).recordsDiff(instanceVersion)

	// Instances.
	register((*body).GetCreateInstance, (*accounts.State).CreateInstance).
		requires(roles.MayManageInstances, newInstanceTarget)
	register((*body).GetResizeInstance, (*accounts.State).ResizeInstance).
		requires(roles.MayManageInstances, resizeTarget).checksRevision(replacedInstance).recordsDiff(instanceVersion)
	register((*body).GetRemoveInstance, (*accounts.State).RemoveInstance).
		requires(roles.MayManageInstances, instanceTarget)
	register((*body).GetReplaceLicenseKey, (*accounts.State).ReplaceLicenseKey).
		requires(roles.MayManageInstances, instanceTarget).minRules(uint32(rules.KeysCanBeReplaced))
	register((*body).GetActivateInstance, (*accounts.State).ActivateInstance).
		requires(roles.MayActivate, licenseKeyTarget)
	register((*body).GetAddReported, (*accounts.State).AddReportedUser).requires(roles.MayActivate, instanceTarget)
	register((*body).GetForgetReport, (*accounts.State).ForgetReport).requires(roles.MayActivate, instanceTarget)

	// Pools.
	registerRaw((*body).GetPutPool, (*seats.State).PutPool).
		requires(roles.MayManagePools, poolDefinitionTarget).minRulesFunc(rulesForPutPool).
		recordsDiff(poolDefinitionVersion)
	register((*body).GetActivatePool, (*seats.State).ActivatePool).
		requires(roles.MayManagePools, poolTarget).recordsDiff(namedPoolVersion)
	register((*body).GetPlanMaintenance, (*seats.State).PlanMaintenance).
		requires(roles.MayManagePools, poolTarget).minRules(uint32(rules.OutagesArePlanned)).
		recordsDiff(namedPoolVersion)
	registerRaw((*body).GetReportFault, (*seats.State).ReportFault).
		requires(roles.MayHaveSeats, poolTarget).minRules(uint32(rules.OutagesArePlanned)).recordsDiff(namedPoolVersion)
	register((*body).GetDeletePool, (*seats.State).DeletePool).requires(roles.MayManagePools, poolTarget)
	register((*body).GetObserve, (*monitoring.State).Observe).
		requires(roles.MayObserve, nil).minRulesFunc(monitoring.RulesForObserve)
	// View.Authorise authorises each pool of a PutPools or MoveSeats separately.
	register((*body).GetPutPools, (*seats.State).PutPools).minRulesFunc(rulesForPutPools)
	register((*body).GetMoveSeats, (*seats.State).MoveSeats).minRules(rules.Revision4)
	register((*body).GetChangeGroup, (*seats.State).ChangeGroup).
		requires(roles.MayManageGroups, customerTarget).minRulesFunc(rulesForGroup).checksRevision(replacedGroup)
	register((*body).GetPutShare, (*State).putSiteQuota).requires(roles.MayAdminister, nil).
		minRules(rules.Revision3).checksRevision(replacedSiteQuota).recordsDiff(siteQuotaVersion)
	register((*body).GetDeclareDark, (*seats.State).MarkSiteDown).
		requires(roles.MayAdminister, nil).minRules(rules.Revision4)

	// Contracts and vendors.
	registerRaw((*body).GetPutContract, (*State).putContractOrOrder).
		requires(roles.MayLoadContracts, contractTarget).minRulesFunc(rulesForPutContract)
	register((*body).GetSetResponsible, (*notices.State).SetContact).
		requires(roles.MayAdminister, nil).checksRevision(replacedContact).recordsDiff(contactVersion)
	register((*body).GetOpenLicenseRequest, (*accounts.State).OpenLicenseRequest).
		requires(roles.MayOpenRequests, newRequestTarget)
	register((*body).GetCloseLicenseRequest, (*accounts.State).CloseLicenseRequest).
		requires(roles.MayCloseRequests, requestTarget)
	register((*body).GetChangeVendorKeys, (*contracts.State).ChangeVendorKeys).
		requires(roles.MayChangeVendorKeys, keyRotationTarget).minRulesFunc((*fsmpb.ChangeVendorKeys).GetRules)
	register((*body).GetAdmitVendor, (*contracts.State).AddVendor).
		requires(roles.MayAdminister, nil).minRules(rules.Revision4)
	register((*body).GetRenameVendor, (*contracts.State).RenameVendor).
		requires(roles.MayAdminister, nil).minRules(rules.Revision4).checksRevision(replacedVendor)
	register((*body).GetRemoveVendor, (*State).removeVendor).
		requires(roles.MayAdminister, nil).minRules(rules.Revision4)

	// Hosted customers.
	register((*body).GetChangeCustomer, (*State).changeCustomer).
		requires(roles.MayAdminister, nil).minRulesFunc(rulesForCustomer).checksRevision(replacedCustomer)

	// Tokens, keys and people.
	register((*body).GetCreateToken, (*State).createToken).
		requires(roles.MayManageTokens, newTokenTarget).minRulesFunc(rulesForToken)
	register((*body).GetRevokeToken, (*tokens.State).RevokeToken).requires(roles.MayManageTokens, revokeTokenTarget)
	register((*body).GetLimitToken, (*State).limitToken).requires(roles.MayManageTokens, limitTokenTarget).
		minRulesFunc(rulesForLimits).checksRevision(replacedToken).recordsDiff(tokenVersion)
	register((*body).GetAddSigningKey, (*base.State).AddSigningKey).requires(roles.MayAdminister, nil)
	register((*body).GetRetireSigningKey, (*base.State).RetireSigningKey).requires(roles.MayAdminister, nil)
	// ExportSigningKey exists only to leave an audit entry.
	registerRaw[State]((*body).GetExportSigningKey, nil).requires(roles.MayAdminister, nil)
	// Authorise lets every role send a NoteAccess.
	registerRaw((*body).GetNoteAccess, (*trail.State).NoteAccess).minRules(rules.Revision3)
	register((*body).GetForgetPerson, (*State).forgetPerson).
		requires(roles.MayForget, personTarget).minRulesFunc(rulesForForgetting)
	register((*body).GetBlockPerson, (*State).blockPerson).
		requires(roles.MayBlockPeople, customerTarget).minRulesFunc(rulesForBlock)
	register((*body).GetRenamePerson, (*State).renamePerson).
		requires(roles.MayBlockPeople, customerTarget).minRules(rules.Revision9)

	// Notifications.
	register((*body).GetPutWebhook, (*notices.State).PutWebhook).minRulesFunc(notices.RulesForWebhook).
		requires(roles.MayAdminister, nil).checksRevision(replacedWebhook).recordsDiff(webhookVersion)
	register((*body).GetDeleteWebhook, (*notices.State).DeleteWebhook).
		requires(roles.MayAdminister, nil).checksRevision(replacedWebhook)
	registerRaw((*body).GetResendDelivery, (*notices.State).ResendDelivery).requires(roles.MayAdminister, nil)
	register((*body).GetTestNotice, (*notices.State).AddTestNotice).requires(roles.MayAdminister, nil)

	// The cluster.
	register((*body).GetPutSettings, (*State).putSettings).requires(roles.MayAdminister, nil).
		minRulesFunc(rulesForSettings).checksRevision(replacedSettings).
		recordsDiffBetween(settingsVersion, datedSettingsVersion)
	// View.Authorise authorises each object of a Configure.
	register((*body).GetConfigure, (*State).configure).
		minRulesFunc(rulesForConfigure).checksRevision(replacedConfiguration)
	register((*body).GetSetClock, (*State).setClock).requires(roles.MayAdminister, nil)
	registerRaw((*body).GetNoteSetback, (*base.State).RecordDataRollback).requires(roles.MaySelf, nil)
	// These two leave no audit entries of their own, so State.Step applies them in place of a handler.
	registerRaw[State]((*body).GetStageRestoration, nil)
	registerRaw[State]((*body).GetCompleteRestoration, nil)

	// What nodes propose by themselves.
	register((*body).GetExpire, (*State).expire).fromLeader()
	register((*body).GetKeepStandby, (*seats.State).KeepStandby).fromLeader().minRules(rules.Revision7)
	// Unlike the commands marked fromLeader, a ReportOutage needs a request id, so that a retry counts nothing twice.
	register((*body).GetReportOutage, (*seats.State).ReportOutage).minRules(rules.Revision7)
	registerRaw((*body).GetInitialise, func(s *State, o *fsmpb.Outcome, cmd *fsmpb.Initialise) {
		o.Refusal = s.initialise(cmd)
	}).fromLeader().minRulesFunc((*fsmpb.Initialise).GetRules)
	// State.execute has already adopted the new rules. The handler only has the queues checked again, because the new
	// rules may serve tickets that the old rules left waiting. An operator may send this command too (rule D7).
	registerRaw((*body).GetAdoptRules, func(s *State, _ *fsmpb.Outcome, _ *fsmpb.AdoptRules) {
		s.seats().MarkContractsChanged(s.ContractTable.Rows.Keys()...)
	}).fromLeader().requires(roles.MayAdminister, nil).minRulesFunc((*fsmpb.AdoptRules).GetRules)
	registerRaw((*body).GetRecount, func(s *State, o *fsmpb.Outcome, _ *fsmpb.Recount) { s.recountAll(o) }).
		fromLeader().minRules(rules.Revision5)
	registerRaw((*body).GetNoteTokenUses, (*tokens.State).NoteTokenUses).fromLeader()
	registerRaw((*body).GetSignOut, (*tokens.State).SignOut).fromLeader().minRules(uint32(rules.SignOutsAreShared))
	registerRaw((*body).GetNoteLogin, (*accounts.State).NoteLogin).fromLeader()
	registerRaw((*body).GetPostNotices, (*State).postNotices).fromLeader()
	registerRaw((*body).GetNoteDelivery, (*notices.State).NoteDelivery).fromLeader()
}

// commandKind is all that the state machine knows about one kind of command.
type commandKind struct {
	// matches reports whether a body is of this kind.
	matches func(*fsmpb.Body) bool
	// decide runs the command's handler. It is nil if the kind has none.
	decide func(*State, *fsmpb.Outcome, *fsmpb.Body)

	// The methods of kindBuilder set the remaining fields. The functions may be nil.

	leaderOnly, inBulk          bool
	right                       roles.Right
	findTarget                  func(*View, *fsmpb.Body) target
	requiredRules               func(*fsmpb.Body) uint32
	describeReplaced            func(*tables, *fsmpb.Body) (what string, revision uint64)
	versionBefore, versionAfter func(*tables, *fsmpb.Body) *fsmpb.Version
}

// rootOnlyRight is the right of a kind that names none. Only root may send such a command.
const rootOnlyRight roles.Right = "none"

var commandKinds []*commandKind

// unknownKind is the kind of an empty body. No such body is ever applied, because DecodeBody rejects it.
var unknownKind = &commandKind{right: rootOnlyRight, decide: func(_ *State, o *fsmpb.Outcome, body *fsmpb.Body) {
	o.Refusal = refusals.BadInput(fmt.Errorf("kind %T", body.GetKind()))
}}

// kindFor returns a command's kind. The frequent kinds come first, so a search is faster than
// asking protobuf for the field's number.
func kindFor(body *fsmpb.Body) *commandKind {
	if kind := findKind(body); kind != unknownKind {
		return kind
	}
	// A body that was built in code may have a kind with a nil message, which matches no kind. Cloning the body
	// replaces nil with an empty message.
	return findKind(store.Clone(body))
}

func findKind(body *fsmpb.Body) *commandKind {
	for _, kind := range commandKinds {
		if kind.matches(body) {
			return kind
		}
	}
	return unknownKind
}

// MayChangeRights reports whether a command may take a right away from a caller. One for seats never does.
func MayChangeRights(body *fsmpb.Body) bool {
	kind := kindFor(body)
	return kind.right != roles.MayHaveSeats && !kind.leaderOnly && body.GetBulk() == nil
}

// kindBuilder sets the options of a commandKind from functions that take the command's own message, of type C.
type kindBuilder[C any] struct {
	*commandKind
	messageOf func(*fsmpb.Body) *C
}

// registerRaw adds a kind whose handler fills in the outcome itself. handler is nil if there is nothing to decide.
func registerRaw[S, C any](get func(*fsmpb.Body) *C, handler func(*S, *fsmpb.Outcome, *C)) kindBuilder[C] {
	k := &commandKind{matches: func(body *fsmpb.Body) bool { return get(body) != nil }, right: rootOnlyRight}
	if handler != nil {
		k.decide = func(s *State, o *fsmpb.Outcome, body *fsmpb.Body) { handler(handlerState[S](s), o, get(body)) }
	}
	commandKinds = append(commandKinds, k)
	return kindBuilder[C]{k, get}
}

// register adds a kind whose handler returns a result or a refusal, which is all that most outcomes have.
// get returns the command's message, or nil for a body of another kind. S is the State of the handler's package.
func register[S, C any](get func(*fsmpb.Body) *C, handler func(*S, *C) (fsmpb.Result, *fsmpb.Refusal)) kindBuilder[C] {
	r := registerRaw[S](get, nil) // the handler is set below
	r.decide = func(s *State, o *fsmpb.Outcome, body *fsmpb.Body) {
		o.Result, o.Refusal = handler(handlerState[S](s), get(body))
	}
	return r
}

// handlerState returns the receiver for a handler. S is the State type of this package, or of one below it.
func handlerState[S any](s *State) *S {
	var subject any = s
	var wanted *S // only its type matters
	switch any(wanted).(type) {
	case *seats.State:
		subject = s.seats()
	case *uses.State:
		subject = s.uses()
	case *monitoring.State:
		subject = &monitoring.State{State: s.seats()}
	case *accounts.State:
		subject = s.accounts()
	case *notices.State:
		subject = s.notices()
	case *tokens.State:
		subject = s.tokens()
	case *contracts.State:
		subject = s.contracts()
	case *trail.State:
		subject = s.trail()
	case *base.State:
		subject = s.base()
	}
	return subject.(*S)
}

// fromLeader marks a command that only nodes propose. It is safe to repeat, and needs no request id.
func (r kindBuilder[C]) fromLeader() kindBuilder[C] {
	r.leaderOnly = true
	return r
}

// allowInBulk lets the command be an item of a Bulk.
func (r kindBuilder[C]) allowInBulk() { r.inBulk = true }

// requires names the right that the sender needs. find returns the objects that scopes are checked
// against, and may name another right. It is nil if the command touches none.
func (r kindBuilder[C]) requires(right roles.Right, find func(*View, *C) target) kindBuilder[C] {
	r.right = right
	if find != nil {
		r.findTarget = func(v *View, body *fsmpb.Body) target { return find(v, r.messageOf(body)) }
	}
	return r
}

// minRulesFunc names a function that returns the rules revision that a command needs.
func (r kindBuilder[C]) minRulesFunc(revision func(*C) uint32) kindBuilder[C] {
	r.requiredRules = func(body *fsmpb.Body) uint32 { return revision(r.messageOf(body)) }
	return r
}

// minRules names the rules revision that all commands of the kind need.
func (r kindBuilder[C]) minRules(revision uint32) kindBuilder[C] {
	return r.minRulesFunc(func(*C) uint32 { return revision })
}

// checksRevision lets the sender name the revision of the object that they expect to replace, to detect concurrent
// edits (rule E4). replaced returns a description of the object, which must name no person, and its revision or 0.
func (r kindBuilder[C]) checksRevision(replaced func(*tables, *C) (string, uint64)) kindBuilder[C] {
	r.describeReplaced = func(t *tables, body *fsmpb.Body) (string, uint64) { return replaced(t, r.messageOf(body)) }
	return r
}

// recordsDiff puts what the command changed into its outcome. version is called before and after the handler.
func (r kindBuilder[C]) recordsDiff(version func(*tables, *C) *fsmpb.Version) {
	r.recordsDiffBetween(version, version)
}

// recordsDiffBetween is recordsDiff for a command after which its object is found in another way.
func (r kindBuilder[C]) recordsDiffBetween(before, after func(*tables, *C) *fsmpb.Version) {
	r.versionBefore = func(t *tables, body *fsmpb.Body) *fsmpb.Version { return before(t, r.messageOf(body)) }
	r.versionAfter = func(t *tables, body *fsmpb.Body) *fsmpb.Version { return after(t, r.messageOf(body)) }
}
