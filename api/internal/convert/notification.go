package convert

import (
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/notify"
)

func Notification(x *notices.Notice) apiv1.Notice {
	text := notify.Compose(x)
	return apiv1.Notice{
		ID:         x.ID,
		Time:       time.UnixMilli(x.WallMs).UTC(),
		Kind:       string(x.Kind),
		Subject:    text.Subject,
		Detail:     text.Detail,
		Next:       text.Next,
		Contract:   x.Contract,
		Address:    x.Address,
		Webhook:    x.Webhook,
		Serial:     x.Serial,
		Instance:   x.Instance,
		Area:       x.Area,
		Allocation: x.Allocation,
		Active:     x.Active,
		Blocked:    x.Blocked,
		Pool:       x.Pool,
		Product:    x.Product,
		Used:       x.Used,
		Size:       x.Size,
		Percent:    x.Percent,
		Ends:       OptionalTime(x.EndMs),
		Days:       x.Days,
		Request:    x.Request,
		State:      x.StateName(),
		Answer:     x.Answer,
		Node:       x.Node,
		Since:      OptionalTime(x.SinceMs),
		Ticket:     x.Ticket,
		Token:      x.Token,
		Server:     x.Server,
		Customer:   x.Customer,
		People:     x.People,
		Reason:     x.Code,
	}
}

func Delivery(x *notices.Delivery, v *fsm.View) apiv1.Delivery {
	out := apiv1.Delivery{
		ID: x.ID, Notice: x.Notice, Address: x.Address, Webhook: x.Webhook, State: x.StateName(), Attempts: x.Attempts,
		Since: time.UnixMilli(x.SinceMs).UTC(), Done: OptionalTime(x.DoneMs), Reason: notices.HostsOnly(x.Reason),
	}
	if n := v.Notices(x.Notice-1, 1); len(n) == 1 {
		out.Kind = string(n[0].Kind)
		out.Subject = notify.Compose(n[0]).Subject
	}
	if x.State == notices.DeliveryWaiting {
		out.Next = OptionalTime(x.NextMs)
	}
	return out
}

func Webhook(w *notices.Webhook) apiv1.Webhook {
	out := apiv1.Webhook{
		Name:     w.Name,
		URL:      notices.HostsOnly(w.URL),
		Changed:  time.UnixMilli(w.ChangedMs).UTC(),
		Revision: w.Revision(),
		Ended:    OptionalTime(w.EndedMs),
	}
	for _, kind := range w.Kinds {
		out.Kinds = append(out.Kinds, string(kind))
	}
	return out
}
