package api

import (
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// This file translates between the names by which callers know contracts and the keys under which the state keeps them
// (rule V2). Two vendors may use the same contract id, so the contract that a caller names "c-17" may have the key
// "VENDOR:c-17". Names in a request are resolved to keys before a handler sees them, and replaceContractKeysWithNames
// turns the keys in the response back into names. A cluster without vendor records has only one vendor, and needs no
// prefixes.

// latestView returns a view of the state that is as up to date as the request demands. If that fails, it returns the
// node's local view. The handler's own read or write will then report the error.
func (s *service) latestView(c *call) *fsm.View {
	if v, _, err := s.Node.Read(c.ctx, c.consistency); err == nil {
		return v
	}
	return s.Node.View()
}

// contractKey returns the key of the contract that the caller means.
func (s *service) contractKey(c *call, name string) (string, error) {
	if signed.CheckContractName("contract", name) != nil {
		return name, nil //nolint:nilerr // the handler says what is wrong with it
	}
	v := s.Node.View()
	_, found := v.Contract(name)
	mayBeAmbiguous := v.HasVendorRecords()
	if !found || mayBeAmbiguous {
		// This node may be behind. The contract, or another vendor's with the same id, may just have been loaded.
		v = s.latestView(c)
	}
	key, refusal := v.ContractKey(c.principal, name)
	isWrite := c.requestID != "" // only writes have a request id
	hasVendorPrefix := strings.Contains(key, ":")
	switch {
	case refusal != nil:
		return "", problems.FromRefusal(refusal)
	case isWrite && hasVendorPrefix && !v.HasRule(rules.VendorsAreMany):
		// During an upgrade, older nodes would reject a write that has a vendor prefix with a different error, and
		// the nodes' states would diverge.
		return "", contractNotFound(name)
	}
	return key, nil
}

// resolveContractInURL replaces the contract's name in the path or the query with its key.
func (s *service) resolveContractInURL(c *call, rt *route) error {
	if strings.HasPrefix(rt.path, "/v1/contracts/{id}") {
		key, err := s.contractKey(c, c.PathValue("id"))
		c.SetPathValue("id", key)
		if c.scopeTarget != nil {
			c.scopeTarget.Contract = key // the caller's access will be checked against this contract
		}
		return err
	}
	if name := c.query.Values.Get("contract"); name != "" {
		key, err := s.contractKey(c, name)
		c.query.Values.Set("contract", key)
		return err
	}
	return nil
}

// resolveContractsInCommand replaces the contracts' names in a command with their keys.
func (s *service) resolveContractsInCommand(c *call, body *fsmpb.Body) (err error) {
	switch k := body.Kind.(type) {
	case *fsmpb.Body_CreateInstance:
		k.CreateInstance.Contract, err = s.contractKey(c, k.CreateInstance.Contract)
		return err
	case *fsmpb.Body_OpenLicenseRequest:
		k.OpenLicenseRequest.Contract, err = s.contractKey(c, k.OpenLicenseRequest.Contract)
		return err
	}
	for _, put := range request.PutPoolCommands(body) {
		if err := s.resolvePoolContracts(c, put); err != nil {
			return err
		}
	}
	return nil
}

// resolvePoolContracts resolves the contracts of a pool. It looks up an unqualified id among the contracts of the
// pool's vendor first, so that a pool file keeps working when another vendor uses the same id.
func (s *service) resolvePoolContracts(c *call, command *fsmpb.PutPool) (err error) {
	pool := command.Pool
	v := s.Node.View()
	if contracts.IsResourceContract(pool.Contract) {
		// The pool holds the company's own shared resources, such as phones, so there is no vendor's contract to
		// resolve. The command states that it needs the revision of the state machine's rules that allows such pools.
		command.Rules = rules.Revision4
		return nil
	}
	currentContract := ""
	if current, refusal := v.Pool(pool.Name); refusal == nil && !command.Create {
		currentContract = current.Contract
	}
	if pool.Contract, err = s.contractKeyOfSameVendor(c, currentContract, pool.Contract); err != nil {
		return err
	}
	for i, name := range pool.MoreContracts {
		if pool.MoreContracts[i], err = s.contractKeyOfSameVendor(c, pool.Contract, name); err != nil {
			return err
		}
	}
	return nil
}

// contractKeyOfSameVendor is like contractKey, but prefers the vendor of another contract, whose key is sibling. For
// example, with the sibling "V:a", the name "b" means "V:b" if that contract exists. An empty sibling prefers no
// vendor.
func (s *service) contractKeyOfSameVendor(c *call, sibling, name string) (string, error) {
	if v := s.Node.View(); sibling != "" && !strings.Contains(name, ":") {
		vendorPrefix := strings.TrimSuffix(sibling, contracts.ContractID(sibling))
		key := vendorPrefix + name
		if _, found := v.Contract(key); found {
			return key, nil
		}
	}
	return s.contractKey(c, name)
}

// replaceContractKeysWithNames replaces the keys in a response with the names by which the caller knows the
// contracts.
func (s *service) replaceContractKeysWithNames(c *call, resp *response) {
	v := s.Node.View()
	if resp == nil || !v.HasVendorRecords() {
		return
	}
	nameOf := v.ContractNames(c.principal)
	editContract := func(x *apiv1.Contract) { x.ID = nameOf(x.ID) }
	editInstance := func(x *apiv1.Instance) { x.Contract = nameOf(x.Contract) }
	editRequest := func(x *apiv1.LicenseRequest) { x.Contract = nameOf(x.Contract) }
	editPool := func(x *apiv1.Pool) {
		x.Definition.Contract = nameOf(x.Definition.Contract)
		editEach(x.Definition.MoreContracts, func(key *string) { *key = nameOf(*key) })
		if x.Supply != nil {
			editEach(x.Supply.Contracts, func(y *apiv1.PoolContract) { y.Contract = nameOf(y.Contract) })
		}
	}
	editQuota := func(x *apiv1.Share) { x.Contract = nameOf(x.Contract) }
	editCustomer := func(x *apiv1.Customer) { x.Contract = nameOf(x.Contract) }
	// Only the call that matches the body's type has an effect.
	editBody(resp, editContract)
	editBody(resp, editInstance)
	editBody(resp, editRequest)
	editBody(resp, editPool)
	editBody(resp, editQuota)
	editBody(resp, func(x *apiv1.ContractList) { editEach(x.Contracts, editContract) })
	editBody(resp, func(x *apiv1.InstanceList) { editEach(x.Instances, editInstance) })
	editBody(resp, func(x *apiv1.LicenseRequestList) { editEach(x.Requests, editRequest) })
	editBody(resp, func(x *apiv1.PoolList) { editEach(x.Pools, editPool) })
	editBody(resp, func(x *apiv1.PoolChange) { editPool(&x.Pool) })
	editBody(resp, func(x *apiv1.PoolBatchResult) {
		editEach(x.Pools, func(change *apiv1.PoolChange) { editPool(&change.Pool) })
	})
	editBody(resp, func(x *apiv1.CustomerSetup) {
		x.Contract = nameOf(x.Contract)
		editEach(x.Pools, editPool)
	})
	editBody(resp, editCustomer)
	editBody(resp, func(x *apiv1.CustomerList) { editEach(x.Customers, editCustomer) })
	editBody(resp, func(x *apiv1.ShareList) { editEach(x.Shares, editQuota) })
	editBody(resp, func(x *apiv1.ContractUsage) { x.Contract = nameOf(x.Contract) })
	editBody(resp, func(x *apiv1.Responsible) { x.Contract = nameOf(x.Contract) })
	editBody(resp, func(x *apiv1.NoticeList) {
		editEach(x.Notices, func(n *apiv1.Notice) { n.Contract = nameOf(n.Contract) })
	})
}

// editBody changes a response's body if it has the type T.
func editBody[T any](resp *response, change func(*T)) {
	if _, ok := resp.body.(T); !ok {
		return
	}
	// body escapes to the heap, so it is declared only once the type is known to match.
	body := resp.body.(T)
	change(&body)
	resp.body = body
}

func editEach[T any](list []T, change func(*T)) {
	for i := range list {
		change(&list[i])
	}
}
