package client

import (
	"context"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// InstancePage selects one page of instances, in serial number order.
type InstancePage struct {
	// Contract limits the list to one contract. Empty means all contracts.
	Contract string
	// After is the serial number after which the page starts. Use 0 for the first page.
	After uint64
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}

// CreateInstance creates an instance (rules I1, I4). The response has the serial number and the
// license key.
func (c *Client) CreateInstance(
	ctx context.Context, contract, name string, allocation apiv1.Quantities,
) (*Answer[apiv1.Instance], error) {
	return c.CreateInstanceFor(ctx, apiv1.InstanceCreation{Contract: contract, Name: name, Allocation: allocation})
}

// ResizeInstance changes the allocation of the listed areas (rules I1, I2). The response has the
// new license key, which supersedes the old one.
func (c *Client) ResizeInstance(
	ctx context.Context, serial uint64, allocation apiv1.Quantities,
) (*Answer[apiv1.Instance], error) {
	return c.ChangeInstance(ctx, serial, apiv1.InstanceChange{Allocation: allocation})
}

// Activate activates an instance with its license key (rules I4, I5, I6). active reports the number
// of active users by area, and areas that it omits keep their last reported count. If active is
// nil, no counts are reported. The response says how many users must be blocked in each area.
func (c *Client) Activate(ctx context.Context, key string, active apiv1.Quantities) (*Answer[apiv1.Instance], error) {
	return c.activate(ctx, key, active, "")
}

func (c *Client) activate(
	ctx context.Context, key string, active apiv1.Quantities, sender string,
) (*Answer[apiv1.Instance], error) {
	body := apiv1.Activation{Key: key}
	if active != nil {
		body.Active = &active
	}
	r := routeActivate.write(ctx).with(body)
	r.sender = sender
	return call[apiv1.Instance](ctx, c, r)
}

// InstanceKey returns an instance's current license key (rule I4).
func (c *Client) InstanceKey(
	ctx context.Context, serial uint64, options ...ReadOption,
) (*Answer[apiv1.LicenseKey], error) {
	answer, err := call[apiv1.LicenseKey](ctx, c, routeGetInstanceKey.read(options, serial))
	if err != nil || len(c.vendorKeys) == 0 {
		return answer, err
	}
	err = verifyVendorProof(c.vendorKeys, answer.Value.Proof, "", []byte(answer.Value.Key), time.Now())
	if err != nil {
		return nil, unprovenError("", answer.Meta, nil, err)
	}
	return answer, nil
}

// Instances lists one page of instances, without their keys.
func (c *Client) Instances(
	ctx context.Context, page InstancePage, options ...ReadOption,
) (*Answer[apiv1.InstanceList], error) {
	r := routeListInstances.list(page.Limit, options).ofContract(page.Contract)
	r.setNumber("after", page.After)
	return call[apiv1.InstanceList](ctx, c, r)
}
