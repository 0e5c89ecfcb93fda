package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A company is a hosted customer, or else the cluster's owner, whose customer id is "". Each can have a login domain
// (rule W1). Its pools count seats by that domain, so they keep a copy, which changes together with their counts.

// maxFormerDomains is how many earlier login domains a block remembers.
const maxFormerDomains = 8

func (s *State) putSettings(cmd *fsmpb.PutSettings) (fsmpb.Result, *fsmpb.Refusal) {
	if err := pools.CheckLoginDomain("login_domain", cmd.GetSettings().GetLoginDomain()); err != nil {
		return nil, refusals.BadInput(err)
	}

	before := s.View()
	result, refusal := s.base().PutSettings(cmd)
	s.leaveLoginDomain("", before)
	return result, refusal
}

// leaveLoginDomain follows a command that may have replaced a company's former login domain. The company's blocks keep
// reaching the people whom they reached before (rule R7).
func (s *State) leaveLoginDomain(company string, before *View) {
	former := before.LoginDomainOf(company)
	if s.LoginDomainOf(company) == former {
		return
	}

	for _, b := range s.BlockTable.Values() {
		if s.CompanyOf(b.Customer) == company && !slices.Contains(b.FormerDomains, string(former)) {
			s.addFormerDomain(b, former)
		}
	}
	for _, p := range s.CustomerPools(company) { // the cluster's blocks apply in a hosted customer's pools too
		s.accounts().KeepLoginsBlocked(before.AccountTables(), p.Pool, p.Pool)
	}
	s.applyLoginDomain(company)
	if s.BlockTable.Len() > 0 {
		pass := &blockPass{State: s, customer: company, result: new(fsmpb.BlockChanged)}
		pass.enforce()
	}
}

func (s *State) addFormerDomain(b *accounts.Block, former person.Domain) {
	next := store.Clone(b.BlockRecord)
	// The first entries stay, because they say whom the administrator meant.
	next.FormerDomains = next.FormerDomains[:min(len(next.FormerDomains), maxFormerDomains-1)]
	next.FormerDomains = append(next.FormerDomains, string(former))
	s.accounts().SetBlock(next)
}

// applyLoginDomain gives a customer's pools, or all pools, the login domains of their companies.
func (s *State) applyLoginDomain(customer string) {
	list := s.CustomerPools(customer)
	if customer == "" {
		list = s.PoolTable().Values()
	}

	var changed []*pools.Pool
	for _, p := range list {
		if p.CompanyDomain != s.LoginDomainOf(s.CustomerOf(p.Contract)) {
			changed = append(changed, store.Edit(p))
		}
	}
	s.replaceAccessRules(changed...)
}

// replaceAccessRules stores edited pools in which the state machine has changed whom the rules mean. It returns the
// number of tickets that these pools can no longer serve.
func (s *State) replaceAccessRules(list ...*pools.Pool) uint64 {
	for _, next := range list {
		s.seats().ReplacePool(s.PoolByID(next.ID), next)
	}
	dropped := new(fsmpb.PoolChanged)
	s.seats().RematchGroups(list, dropped)

	// Usage reports need each definition that a pool has had. The audit entry's list of resized pools carries these,
	// although their sizes are unchanged.
	for _, next := range list {
		record := next.Proto()
		record.FormerSize = next.Size
		s.seats().Recorder.AddResizedPool(record)
	}
	return dropped.TicketsTotal
}
