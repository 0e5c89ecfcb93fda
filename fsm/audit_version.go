package fsm

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
)

// version returns the present values of what a command can change, or nil if the command changes
// nothing that exists. Done says that the command has been decided.
func (t *tables) version(body *fsmpb.Body, done bool) *fsmpb.Version {
	if version := kindFor(body).version; version != nil {
		return version(t, body, done)
	}
	return nil
}

func settingsVersion(t *tables, cmd *fsmpb.PutSettings, _ bool) *fsmpb.Version {
	x := t.meta.Settings
	p := x.proto()
	p.WarnPercent, p.AlarmPercent, p.OfflineHours = x.WarnPercent, x.AlarmPercent, x.OfflineHours
	// What stays the same is not recorded, so earlier builds write the same rows.
	p.MissedPerThousand, p.JobWaitMinutes, p.Currency = &x.MissedPerThousand, &x.JobWaitMinutes, &x.Currency
	for _, price := range cmd.GetSettings().GetPrices() {
		p.Prices = append(p.Prices, &fsmpb.Quantity{Name: price.GetName(), N: t.meta.Prices.Get(price.GetName())})
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Settings{Settings: p}}
}

func responsibleVersion(t *tables, cmd *fsmpb.SetResponsible, _ bool) *fsmpb.Version {
	r := &fsmpb.ResponsibleStatus{Address: t.responsible(cmd.GetContract())}
	return &fsmpb.Version{Kind: &fsmpb.Version_Responsible{Responsible: r}}
}

func definitionVersion(t *tables, cmd *fsmpb.PutPool, _ bool) *fsmpb.Version {
	return t.poolVersion(cmd.GetPool().GetName())
}

func activationVersion(t *tables, cmd *fsmpb.ActivatePool, _ bool) *fsmpb.Version {
	return t.poolVersion(cmd.GetPool())
}

func (t *tables) poolVersion(name string) *fsmpb.Version {
	p, ok := t.pools.get(name)
	if !ok {
		return nil
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Pool{Pool: &fsmpb.PoolRecord{Pool: p.Pool, Active: p.Active}}}
}

func instanceVersion[C interface{ GetSerial() uint64 }](t *tables, cmd C, _ bool) *fsmpb.Version {
	i, ok := t.instances.get(cmd.GetSerial())
	if !ok {
		return nil
	}
	r := &fsmpb.InstanceRecord{Allocation: i.Allocation.proto(), Site: i.Site, Note: i.Note, DormantDays: i.DormantDays}
	return &fsmpb.Version{Kind: &fsmpb.Version_Instance{Instance: r}}
}

func renamedVersion(t *tables, cmd *fsmpb.RenameAccount, done bool) *fsmpb.Version {
	if done {
		cmd = &fsmpb.RenameAccount{Serial: cmd.GetSerial(), Name: cmd.GetNewName()}
	}
	return accountVersion(t, cmd, done)
}

func accountVersion[C accountCommand](t *tables, cmd C, _ bool) *fsmpb.Version {
	a, ok := t.accounts.get(accountKey(cmd.GetSerial(), cmd.GetName()))
	if !ok {
		return nil
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Account{Account: &fsmpb.AccountRecord{Name: a.Name, Area: a.Area, Blocked: a.Blocked}}}
}

func shareVersion(t *tables, cmd *fsmpb.PutShare, _ bool) *fsmpb.Version {
	of, r := cmd.GetShare(), new(fsmpb.ShareRecord)
	if x, ok := t.shares.get(nameKey(of.GetContract(), of.GetSite())); ok {
		r.Areas, r.Products = x.Areas.proto(), x.Products.proto()
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Share{Share: r}}
}

func tokenVersion(t *tables, cmd *fsmpb.LimitToken, _ bool) *fsmpb.Version {
	x, ok := t.tokens.get(cmd.GetToken())
	if !ok {
		return nil
	}
	r := &fsmpb.TokenRecord{MaxLeases: x.MaxLeases, MaxTickets: x.MaxTickets, MaxHeadStart: x.MaxHeadStart}
	if len(cmd.GetPools()) > 0 {
		r.Scope = &fsmpb.TokenScope{Pools: x.Scope.Pools}
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Token{Token: r}}
}

func webhookVersion(t *tables, cmd *fsmpb.PutWebhook, _ bool) *fsmpb.Version {
	w, ok := t.webhooks.get(cmd.GetName())
	if !ok {
		return nil
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Webhook{Webhook: &fsmpb.WebhookRecord{Url: HostsOnly(w.URL), Kinds: w.proto().Kinds}}}
}

func (c *Contract) version() *fsmpb.Version {
	products := map[string]uint64{}
	for _, name := range slices.Sorted(maps.Keys(c.Doc.Products)) {
		products[name] = c.Doc.Products[name].Quantity
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Contract{Contract: &fsmpb.ContractTerms{
		Revision: c.Doc.Revision, StartMs: c.Doc.Start.UnixMilli(), ExpiryMs: c.Doc.Expiry.UnixMilli(), GraceDays: c.Doc.GraceDays,
		Areas: c.Users.proto(), Products: QuantitiesOf(products).proto(),
	}}}
}

// difference returns copies of two versions without the fields that are equal, or nil if all are.
func difference(before, after *fsmpb.Version) (_, _ *fsmpb.Version) {
	if after == nil || proto.Equal(before, after) {
		return nil, nil
	}
	before, after = clone(before), clone(after)
	clearEqual(before.ProtoReflect(), after.ProtoReflect())
	return before, after
}

func clearEqual(a, b protoreflect.Message) {
	for i := range a.Descriptor().Fields().Len() {
		switch f := a.Descriptor().Fields().Get(i); {
		case !a.Has(f) || !b.Has(f):
		case a.Get(f).Equal(b.Get(f)):
			a.Clear(f)
			b.Clear(f)
		case f.Message() != nil && !f.IsList():
			clearEqual(a.Mutable(f).Message(), b.Mutable(f).Message())
		}
	}
}
