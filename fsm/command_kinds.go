package fsm

import (
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
)

// init registers every kind of command, with the getter of its message and its handler. With register, the handler
// returns a result. With registerRaw, it fills in the outcome itself, or is nil if there is nothing to decide.
//
// These options can follow (see command_kind.go):
//
//   - requires names the right that the sender needs. Its second argument, unless nil, finds the objects that the
//     command acts on, which must be within the scope of the sender's token.
//   - minRules is the version of the state machine's rules that the cluster must have adopted. minRulesFunc computes
//     that version from the command.
//   - checksRevision lets the sender guard against concurrent edits. Its argument finds the current revision of the
//     object that the command replaces.
//   - recordsDiff adds to the outcome what has changed. Its argument reads the object, before and after the handler.
//   - allowInBulk lets the command be an item of a Bulk command.
//   - fromLeader marks a command that only the nodes themselves propose.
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
	register((*body).GetConvertProject, (*seats.State).ConvertProject).requires(roles.MayHaveSeats, projectTarget)
	register((*body).GetReturnBorrow, (*seats.State).ReturnBorrow).requires(roles.MayHaveSeats, borrowTarget)
	register((*body).GetConfirmBorrow, (*seats.State).ConfirmBorrow).
		requires(roles.MayHaveSeats, borrowTarget).minRules(rules.Revision7)
	register((*body).GetRevoke, (*seats.State).Revoke).requires(roles.MayEndSeats, leaseTarget)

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
		recordsDiff(renamedAccountVersion)
	register((*body).GetDeleteAccount, (*accounts.State).DeleteAccount).
		requires(roles.MayManageAccounts, instanceTarget)
	register((*body).GetPutProfile, (*accounts.State).PutProfile).requires(roles.MayManageAccounts, instanceTarget)
	register((*body).GetImportAccounts, (*accounts.State).ImportAccounts).
		requires(roles.MayManageAccounts, instanceTarget)
	register((*body).GetStageAccounts, (*accounts.State).StageAccounts).
		requires(roles.MayManageAccounts, instanceTarget)
	registerRaw(
		(*body).GetDropStaged,
		(*accounts.State).CancelStaging,
	).requires(roles.MayManageAccounts, instanceTarget)
	register((*body).GetSyncAccounts, (*accounts.State).SyncAccounts).
		requires(roles.MayManageAccounts, instanceTarget).checksRevision(replacedAccounts)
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
	registerRaw((*body).GetPutPool, (*seats.State).PutAnyPool).
		requires(roles.MayManagePools, poolDefinitionTarget).minRulesFunc(rulesForPutPool).
		recordsDiff(poolDefinitionVersion)
	register((*body).GetActivatePool, (*seats.State).ActivatePool).
		requires(roles.MayManagePools, poolTarget).recordsDiff(poolActivationVersion)
	register((*body).GetDeletePool, (*seats.State).DeletePool).requires(roles.MayManagePools, poolTarget)
	register((*body).GetObserve, (*monitoring.State).Observe).
		requires(roles.MayObserve, nil).minRulesFunc(monitoring.RulesForObserve)
	// View.Authorise authorises each pool of a PutPools or MoveSeats separately.
	register((*body).GetPutPools, (*seats.State).PutPools).minRulesFunc(rulesForPutPools)
	register((*body).GetMoveSeats, (*seats.State).MoveSeats).minRules(rules.Revision4)
	register((*body).GetChangeGroup, (*seats.State).ChangeGroup).
		requires(roles.MayManageGroups, groupTarget).minRulesFunc(rulesForGroup).checksRevision(replacedGroup)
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
		requires(roles.MayBlockPeople, blockTarget).minRules(rules.Revision7)

	// Notifications.
	register((*body).GetPutWebhook, (*notices.State).PutWebhook).minRulesFunc(notices.RulesForWebhook).
		requires(roles.MayAdminister, nil).checksRevision(replacedWebhook).recordsDiff(webhookVersion)
	register((*body).GetDeleteWebhook, (*notices.State).DeleteWebhook).
		requires(roles.MayAdminister, nil).checksRevision(replacedWebhook)
	registerRaw((*body).GetResendDelivery, (*notices.State).ResendDelivery).requires(roles.MayAdminister, nil)
	register((*body).GetTestNotice, (*notices.State).AddTestNotice).requires(roles.MayAdminister, nil)

	// The cluster.
	register((*body).GetPutSettings, (*base.State).PutSettings).requires(roles.MayAdminister, nil).
		minRulesFunc(rulesForSettings).checksRevision(replacedSettings).recordsDiff(settingsVersion)
	register((*body).GetSetClock, (*State).setClock).requires(roles.MayAdminister, nil)
	registerRaw((*body).GetNoteSetback, (*base.State).RecordDataRollback).requires(roles.MaySelf, nil)
	// These two restore a backup. They leave no audit entries of their own, so State.stepRestoration applies them
	// in place of a handler.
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
	// rules may serve tickets that the old rules left waiting.
	registerRaw((*body).GetAdoptRules, func(s *State, _ *fsmpb.Outcome, _ *fsmpb.AdoptRules) {
		s.seats().MarkContractsChanged(s.ContractTable.Rows.Keys()...)
	}).fromLeader().minRulesFunc((*fsmpb.AdoptRules).GetRules)
	registerRaw((*body).GetRecount, func(s *State, o *fsmpb.Outcome, _ *fsmpb.Recount) { s.recountAll(o) }).
		fromLeader().minRules(rules.Revision5)
	registerRaw((*body).GetNoteTokenUses, (*tokens.State).NoteTokenUses).fromLeader()
	registerRaw((*body).GetNoteLogin, (*accounts.State).NoteLogin).fromLeader()
	registerRaw((*body).GetPostNotices, (*State).postNotices).fromLeader()
	registerRaw((*body).GetNoteDelivery, (*notices.State).NoteDelivery).fromLeader()
}
