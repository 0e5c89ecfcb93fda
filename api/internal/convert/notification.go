package convert

import (
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/notify"
)

// Notification converts a notification, and adds the text that its recipients get.
func Notification(notice *notices.Notice) apiv1.Notice {
	text := notify.Compose(notice)
	return apiv1.Notice{
		ID:         notice.ID,
		Time:       time.UnixMilli(notice.WallMs).UTC(),
		Kind:       string(notice.Kind),
		Subject:    text.Subject,
		Detail:     text.Detail,
		Next:       text.Next,
		Contract:   notice.Contract,
		Address:    notice.Address,
		Webhook:    notice.Webhook,
		Serial:     notice.Serial,
		Instance:   notice.Instance,
		Area:       notice.Area,
		Allocation: notice.Allocation,
		Active:     notice.Active,
		Blocked:    notice.Blocked,
		Pool:       notice.Pool,
		Product:    notice.Product,
		Used:       notice.Used,
		Size:       notice.Size,
		Percent:    notice.Percent,
		Ends:       OptionalTime(notice.EndMs),
		Days:       notice.Days,
		Request:    notice.Request,
		State:      notice.StateName(),
		Answer:     notice.Answer,
		Node:       notice.Node,
		Since:      OptionalTime(notice.SinceMs),
		Ticket:     notice.Ticket,
		Token:      notice.Token,
		Server:     notice.Server,
		Customer:   notice.Customer,
		People:     notice.People,
		Reason:     notice.Code,
	}
}

// Delivery converts the state of sending one notification to one recipient.
func Delivery(delivery *notices.Delivery, v *fsm.View) apiv1.Delivery {
	out := apiv1.Delivery{
		ID:       delivery.ID,
		Notice:   delivery.Notice,
		Address:  delivery.Address,
		Webhook:  delivery.Webhook,
		State:    delivery.StateName(),
		Attempts: delivery.Attempts,
		Since:    time.UnixMilli(delivery.SinceMs).UTC(),
		Done:     OptionalTime(delivery.DoneMs),
		Reason:   notices.StripURLPaths(delivery.Reason),
	}
	// Look up the notification: it is the first one after the preceding id.
	if found := v.Notices(delivery.Notice-1, 1); len(found) == 1 {
		out.Kind = string(found[0].Kind)
		out.Subject = notify.Compose(found[0]).Subject
	}
	if delivery.State == notices.DeliveryWaiting {
		out.Next = OptionalTime(delivery.NextAttemptMs)
	}
	return out
}

// Webhook converts a webhook. It shortens the URL to its host, because the path may be a secret.
func Webhook(w *notices.Webhook) apiv1.Webhook {
	out := apiv1.Webhook{
		Name:     w.Name,
		URL:      notices.StripURLPaths(w.URL),
		Changed:  time.UnixMilli(w.ChangedMs).UTC(),
		Revision: w.Revision(),
		Ended:    OptionalTime(w.DisabledMs),
	}
	for _, kind := range w.Kinds {
		out.Kinds = append(out.Kinds, string(kind))
	}
	return out
}
