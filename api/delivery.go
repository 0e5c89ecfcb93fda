package api

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
)

// This file serves deliveries. A delivery tracks the sending of one notification to one e-mail address or webhook.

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

// listDeliveries handles GET /v1/deliveries. It lists the deliveries of notifications to their recipients, oldest
// first.
func (s *service) listDeliveries(c *call) (*response, error) {
	page := notices.DeliveryPage{
		After:  c.query.Number("after", 0, request.MaxID, 0),
		Notice: c.query.Number("notice", 1, request.MaxID, 0),
		State:  deliveryStates[c.query.Text("state", checkDeliveryState)],
	}
	limit := c.query.PageSize()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	var list apiv1.DeliveryList
	found := v.Deliveries(page, limit+1)
	toAPI := func(x *notices.Delivery) apiv1.Delivery { return convert.Delivery(x, v) }
	list.Deliveries, list.Next = buildPage(found, limit, toAPI, func(x apiv1.Delivery) uint64 { return x.ID })
	return okResponse(list), nil
}

// resendDelivery handles POST /v1/deliveries/{delivery}/resend. It retries a delivery now, even if licet had
// stopped retrying it.
func (s *service) resendDelivery(c *call) (*response, error) {
	command := &fsmpb.ResendDelivery{Delivery: c.pathNumber("delivery")}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_ResendDelivery{ResendDelivery: command}})
	if err != nil {
		return nil, err
	}
	return okResponse(convert.Delivery(notices.DeliveryFromProto(outcome.GetDelivery()), s.Node.View())), nil
}
