package api

import (
	"cmp"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// listRequests lists license requests, oldest first (rule A7).
func (s *service) listRequests(c *call) (any, error) {
	contract := c.query.Text("contract", signed.CheckContractName)
	after := c.query.AfterID()
	limit := c.query.PageSize()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	// For a caller that is limited to one instance, the contract defaults to that instance's.
	if c.principal.Scoped() {
		if instance, refusal := v.Instance(c.principal.Scope.Instance); refusal == nil {
			contract = cmp.Or(contract, instance.Contract)
		}
	}
	// A customer need not name a contract, because the list is filtered below.
	listsOwnContracts := contract == "" && c.principal.Scope.Customer != ""
	if err := c.checkMayReadRequests(v, contract); err != nil && !listsOwnContracts {
		return nil, err
	}
	fetch := func(after uint64, n int) []*accounts.LicenseRequest { return v.LicenseRequests(contract, after, n) }
	readable := func(x *accounts.LicenseRequest) bool { return c.checkMayReadRequests(v, x.Contract) == nil }
	idOf := func(x *accounts.LicenseRequest) uint64 { return x.ID }
	found := fetchMatching(c.ctx, after, limit, fetch, idOf, readable)
	cursorOf := func(x apiv1.LicenseRequest) uint64 { return x.ID }
	var page apiv1.LicenseRequestList
	page.Requests, page.Next, err = buildPage(c.ctx, found, limit, convert.LicenseRequest, cursorOf)
	return page, err
}

// checkMayReadRequests lets an instance read only the license requests of its own contract.
func (c *call) checkMayReadRequests(v *fsm.View, contract string) error {
	c.scopeTarget = &fsm.ReadTarget{Right: roles.MayReadRequests, Contract: contract}
	return c.checkScope(v)
}

func (s *service) getRequest(c *call, v *fsm.View) (any, error) {
	r, refusal := v.LicenseRequest(c.pathNumber("request"))
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	if err := c.checkMayReadRequests(v, r.Contract); err != nil {
		return nil, err
	}
	return convert.LicenseRequest(r), nil
}

func (s *service) openRequest(c *call) (any, error) {
	r, err := s.runLicenseRequestCommand(c, readNewLicenseRequest(c))
	if err != nil {
		return nil, err
	}
	c.created("/v1/requests/" + strconv.FormatUint(r.ID, 10))
	return r, nil
}

// readNewLicenseRequest reads a request for seats of a product, or for named users in an area or moved "from" another.
func readNewLicenseRequest(c *call) *fsmpb.OpenLicenseRequest {
	command := &fsmpb.OpenLicenseRequest{
		Contract: c.form.Text("contract", signed.CheckContractName),
		Note:     readNote(c.form),
		Product:  c.form.OptionalName("product"),
	}
	switch {
	case command.Product == "":
		command.Area = c.form.Name("area")
	case c.form.Has("area") || c.form.Has("from"):
		c.form.Rejectf("product", "product: name a product or an area, not both")
	}
	command.Seats = c.form.RequiredNumber("seats", signed.MaxQuantity)
	command.From = c.form.OptionalName("from")
	if command.From != "" && command.Product == "" && command.From == command.Area {
		c.form.Rejectf("from", "from: it must be a different area than the one that gets the licenses")
	}
	return command
}

// closeRequest rejects or withdraws an open license request (rule A7).
func (s *service) closeRequest(c *call) (any, error) {
	return s.runLicenseRequestCommand(c, &fsmpb.CloseLicenseRequest{
		Id:        c.pathNumber("request"),
		Withdrawn: c.form.OneOf("as", "rejected", "withdrawn") == "withdrawn",
		Note:      readNote(c.form),
	})
}

func readNote(f *request.Form) string {
	if !f.Has("note") {
		return ""
	}
	return f.Note("note", plain.CheckNote)
}

func (s *service) runLicenseRequestCommand(c *call, command proto.Message) (apiv1.LicenseRequest, error) {
	outcome, err := s.submit(c, command)
	if err != nil {
		return apiv1.LicenseRequest{}, err
	}
	return convert.LicenseRequest(accounts.LicenseRequestFromProto(outcome.GetLicenseRequest())), nil
}
