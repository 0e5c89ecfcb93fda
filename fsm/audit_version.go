package fsm

import (
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/store"
)

// The audit trail shows what a command has changed, such as a pool's size from 10 to 12. For this, the state machine
// calls editableValues before and after the command, and records the fields that differ. Each result is a version: a
// copy of the values that the command can edit.
//
// command_kinds.go assigns one of the functions below to a kind of command, and passes it the command from the body. It
// also passes applied to all of them, although only renamedAccountVersion needs it.

// The values for the parameter applied, which says whether the command has been applied yet.
const (
	beforeCommand = false
	afterCommand  = true
)

// editableValues returns the present values of the object that a command changes. It returns nil if the object doesn't
// exist, or if this kind of command records no difference.
func (t *tables) editableValues(body *fsmpb.Body, applied bool) *fsmpb.Version {
	versionOf := kindFor(body).editableValues
	if versionOf == nil {
		return nil
	}
	return versionOf(t, body, applied)
}

// settingsVersion returns the cluster's settings.
func settingsVersion(t *tables, cmd *fsmpb.PutSettings, _ bool) *fsmpb.Version {
	settings := t.Meta.Settings
	record := settings.Proto()
	// Proto omits some settings while they have their default. Fill these six in, so that a change of WarnPercent reads
	// "from 80 to 90". For the other omitted settings, the default means "none" or "off".
	// Older builds that lack a setting still write the same entry, as they must, because it has only changed values.
	record.WarnPercent = settings.WarnPercent
	record.AlarmPercent = settings.AlarmPercent
	record.OfflineHours = settings.OfflineHours
	record.MissedPerThousand = &settings.MissedPerThousand
	record.JobWaitMinutes = &settings.JobWaitMinutes
	record.Currency = &settings.Currency
	// Include only the prices that the command sets.
	for _, price := range cmd.GetSettings().GetPrices() {
		name := price.GetName()
		record.Prices = append(record.Prices, &fsmpb.Quantity{Name: name, N: t.Meta.Prices.Get(name)})
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Settings{Settings: record}}
}

// contactVersion returns a contract's contact address, which the protocol calls Responsible.
func contactVersion(t *tables, cmd *fsmpb.SetResponsible, _ bool) *fsmpb.Version {
	r := &fsmpb.ResponsibleStatus{Address: t.ContractContact(cmd.GetContract())}
	return &fsmpb.Version{Kind: &fsmpb.Version_Responsible{Responsible: r}}
}

func poolDefinitionVersion(t *tables, cmd *fsmpb.PutPool, _ bool) *fsmpb.Version {
	return t.PoolVersion(cmd.GetPool().GetName())
}

func poolActivationVersion(t *tables, cmd *fsmpb.ActivatePool, _ bool) *fsmpb.Version {
	return t.PoolVersion(cmd.GetPool())
}

func instanceVersion[C interface{ GetSerial() uint64 }](t *tables, cmd C, _ bool) *fsmpb.Version {
	i, ok := t.InstanceTable.Get(cmd.GetSerial())
	if !ok {
		return nil
	}
	r := &fsmpb.InstanceRecord{Allocation: i.Allocation.Proto(), Site: i.Site, Note: i.Note, DormantDays: i.DormantDays}
	return &fsmpb.Version{Kind: &fsmpb.Version_Instance{Instance: r}}
}

// renamedAccountVersion finds the account under its old name before the command, and under its new name afterwards.
func renamedAccountVersion(t *tables, cmd *fsmpb.RenameAccount, applied bool) *fsmpb.Version {
	if !applied {
		return accountVersion(t, cmd, applied)
	}
	// accountVersion looks up the command's Name, so give it a command that has the new name there.
	withNewName := &fsmpb.RenameAccount{Serial: cmd.GetSerial(), Name: cmd.GetNewName()}
	return accountVersion(t, withNewName, applied)
}

func accountVersion[C accountCommand](t *tables, cmd C, _ bool) *fsmpb.Version {
	a, ok := t.AccountTable.Get(accounts.AccountKey(cmd.GetSerial(), cmd.GetName()))
	if !ok {
		return nil
	}
	r := &fsmpb.AccountRecord{Name: a.Name, Area: a.Area, Blocked: a.Blocked}
	return &fsmpb.Version{Kind: &fsmpb.Version_Account{Account: r}}
}

// siteQuotaVersion returns a site's quota of a contract, which the protocol calls a Share. It is empty if there is
// none.
func siteQuotaVersion(t *tables, cmd *fsmpb.PutShare, _ bool) *fsmpb.Version {
	share := cmd.GetShare()
	r := new(fsmpb.ShareRecord)
	if stored, ok := t.ShareTable.Get(store.NameKey(share.GetContract(), share.GetSite())); ok {
		r.Areas = stored.Areas.Proto()
		r.Products = stored.Products.Proto()
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Share{Share: r}}
}

// tokenVersion returns an API token's limits, and also its pools if the command sets them.
func tokenVersion(t *tables, cmd *fsmpb.LimitToken, _ bool) *fsmpb.Version {
	token, ok := t.TokenTable.Get(cmd.GetToken())
	if !ok {
		return nil
	}
	r := &fsmpb.TokenRecord{MaxLeases: token.MaxLeases, MaxTickets: token.MaxTickets, MaxHeadStart: token.MaxPriority}
	if len(cmd.GetPools()) > 0 {
		r.Scope = &fsmpb.TokenScope{Pools: token.Scope.Pools}
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Token{Token: r}}
}

// webhookVersion returns a webhook's kinds of notification and its host. The rest of its URL is secret.
func webhookVersion(t *tables, cmd *fsmpb.PutWebhook, _ bool) *fsmpb.Version {
	w, ok := t.WebhookTable.Get(cmd.GetName())
	if !ok {
		return nil
	}
	r := &fsmpb.WebhookRecord{Url: notices.StripURLPaths(w.URL), Kinds: w.Proto().Kinds}
	return &fsmpb.Version{Kind: &fsmpb.Version_Webhook{Webhook: r}}
}
