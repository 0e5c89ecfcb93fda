package api

import (
	"cmp"
	"net/url"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/connection"
)

// This file builds the response to an order, with which a vendor's shop sets up a hosted customer.

// buildResponse describes the customer's pools and tokens after the order.
func (o *order) buildResponse() (resp *response, err error) {
	record := o.customerRecord()
	out := apiv1.CustomerSetup{
		Customer: o.customer,
		Name:     cmp.Or(record.GetName(), o.customer),
		State:    customerStates[cmp.Or(record.GetState(), contracts.Active)],
		Contract: o.contract.Key(),
		Repeated: o.isRepeat(),
		Pools:    []apiv1.Pool{},
	}
	if record.GetState() == contracts.Removed {
		return okResponse(out), nil
	}
	for _, p := range o.pools() {
		if !hasRight(o.call.principal, roles.MayReadPool) {
			p = withoutAccessRules(p)
		}
		out.Pools = append(out.Pools, convert.PoolStatus(p))
	}
	out.WithoutPool = o.unpooledProducts()
	out.Warnings = o.warnings()
	administrator, desktops := o.tokenCommands()
	if out.Administrator, err = o.findCreatedToken(administrator); err != nil {
		return nil, err
	}
	out.Desktops, err = o.findCreatedToken(desktops)
	if out.Desktops != nil && out.Desktops.Token != "" {
		out.ConnectionString = o.connectionFor(o.call, out.Desktops.Token).ConnectionString()
	}
	return okResponse(out), err
}

// isRepeat reports whether the order has changed nothing.
func (o *order) isRepeat() bool {
	if len(o.steps) == 0 {
		return true
	}
	// Even a repeated order has one step, which loads the contract again.
	if len(o.steps) > 1 || !o.previousRevision.HasRevision(o.contract.Doc.Revision) {
		return false
	}
	gotFirstPool := o.previousRevision.UsedByPool != o.currentRevision().UsedByPool
	return !gotFirstPool
}

// connectionFor returns the connection with which other machines reach the cluster: at its public address,
// or otherwise as the caller does.
func (s *service) connectionFor(c *call, token string) connection.File {
	ownURL := url.URL{Scheme: "http", Host: c.Host}
	if c.TLS != nil || c.Header.Get("X-Forwarded-Proto") == "https" {
		ownURL.Scheme = "https"
	}
	var ca []byte
	if s.CACertificate != nil {
		ca = s.CACertificate()
	}
	if s.PublicURL != "" {
		return connection.New([]string{s.PublicURL}, nil, ca, token)
	}
	members, _ := s.Node.Endpoints()
	return connection.New(append([]string{ownURL.String()}, members...), nil, ca, token)
}
