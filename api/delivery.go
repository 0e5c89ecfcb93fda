package api

import (
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/notify"
)

// deliveryStates maps the values of the "state" parameter to delivery states.
var deliveryStates = map[string]fsmpb.DeliveryState{
	"waiting":   notices.DeliveryWaiting,
	"delivered": notices.DeliveryDelivered,
	"dead":      notices.DeliveryDead,
}

func checkDeliveryState(field, text string) error {
	if _, ok := deliveryStates[text]; !ok {
		return fmt.Errorf("%s: %.40q is not one of waiting, delivered, dead", field, text)
	}
	return nil
}

func (s *service) listDeliveries(c *call) (*answer, error) {
	page := notices.DeliveryPage{
		After: c.query.number("after", 0, maxSerial, 0), Notice: c.query.number("notice", 1, maxSerial, 0),
		State: deliveryStates[c.query.name("state", checkDeliveryState)],
	}
	limit := c.query.limit()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	var list apiv1.DeliveryList
	found := v.Deliveries(page, limit+1)
	show := func(x *notices.Delivery) apiv1.Delivery { return deliveryOf(x, v) }
	list.Deliveries, list.Next = pageOf(found, limit, show, func(x apiv1.Delivery) uint64 { return x.ID })
	return ok(list), nil
}

func deliveryOf(x *notices.Delivery, v *fsm.View) apiv1.Delivery {
	out := apiv1.Delivery{
		ID: x.ID, Notice: x.Notice, Address: x.Address, Webhook: x.Webhook, State: x.StateName(), Attempts: x.Attempts,
		Since: time.UnixMilli(x.SinceMs).UTC(), Done: momentOf(x.DoneMs), Reason: notices.HostsOnly(x.Reason),
	}
	if n := v.Notices(x.Notice-1, 1); len(n) == 1 {
		out.Kind = string(n[0].Kind)
		out.Subject = notify.Compose(n[0]).Subject
	}
	if x.State == notices.DeliveryWaiting {
		out.Next = momentOf(x.NextMs)
	}
	return out
}

func (s *service) resendDelivery(c *call) (*answer, error) {
	command := &fsmpb.ResendDelivery{Delivery: c.pathNumber("delivery")}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_ResendDelivery{ResendDelivery: command}})
	if err != nil {
		return nil, err
	}
	return ok(deliveryOf(notices.DeliveryFromProto(o.GetDelivery()), s.Node.View())), nil
}
