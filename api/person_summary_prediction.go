package api

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// This file tells a help desk whether a person would get a seat now. It runs the checks of a checkout on the person's
// recent requests. The API calls each prediction a "chance".

// maxPredictions is the number of recently used products for which a summary predicts a checkout.
const maxPredictions = 5

// pastCheckout is an earlier request of the person, which a prediction tries again without granting a seat.
type pastCheckout struct {
	*fsmpb.Checkout
	// poolChoice has the criteria by which the cluster chooses a pool. It is set only if the request named no pool.
	poolChoice *fsmpb.Choice
	// actor identifies the credentials that sent the request, if they are known.
	actor string
}

// addPredictions adds whether the person would get a seat of the given product, and of those that they used
// recently.
func (s *summary) addPredictions(product string) {
	s.Chances = []apiv1.PersonChance{}
	if product != "" {
		checkout := pastCheckout{Checkout: &fsmpb.Checkout{Product: product}, poolChoice: new(fsmpb.Choice)}
		if i := slices.IndexFunc(s.recentCheckouts, func(a pastCheckout) bool { return a.Product == product }); i >= 0 {
			checkout = s.recentCheckouts[i]
		}
		s.Chances = append(s.Chances, s.predictCheckout(checkout))
	}
	for _, checkout := range s.recentCheckouts[:min(len(s.recentCheckouts), maxPredictions)] {
		if checkout.Product != product {
			s.Chances = append(s.Chances, s.predictCheckout(checkout))
		}
	}
}

// predictCheckout finds out whether a past checkout would succeed now. If no pool would grant it, the result has the
// reason of the first pool. If the request leaves the pool open, the reason comes from the first pool that doesn't
// exclude the user, because "the pool is full" is more useful to know.
func (s *summary) predictCheckout(past pastCheckout) apiv1.PersonChance {
	out := apiv1.PersonChance{
		Product:    past.Product,
		Client:     past.Client,
		Project:    past.Project,
		Count:      past.Count,
		BorrowDays: past.BorrowDays,
	}
	namesPool := past.poolChoice == nil && past.Pool != ""
	for _, pool := range s.poolsToTry(past) {
		failure := s.explainInPool(pool, past)
		granted := failure.Code == ""
		isFirstPool := out.Pool == ""
		onlyExcludedSoFar := !namesPool && out.Code == apiv1.CodeUserBarred
		switch {
		case granted && namesPool && pool != past.Pool:
			// The request insists on its own pool, so the denial stands. Suggest this pool instead.
			out.OtherPool = pool
			return out
		case granted:
			out.Pool = pool
			out.Granted = true
			// Clear the denial of an earlier pool.
			out.Code = ""
			out.Detail = ""
			out.Facts = nil
			return out
		case isFirstPool || onlyExcludedSoFar:
			out.Pool = pool
			out.Code = failure.Code
			out.Detail = failure.Detail
			out.Facts = failure.Facts
		}
	}
	return out
}

// poolsToTry returns the pools that the caller sees and that could serve a past checkout, its original pool first.
func (s *summary) poolsToTry(past pastCheckout) []string {
	choice := proto.CloneOf(cmp.Or(past.poolChoice, new(fsmpb.Choice)))
	choice.Customer = cmp.Or(s.call.customer, choice.Customer)
	pools := s.view.CandidatePoolNames(&fsmpb.Checkout{Product: past.Product, Choice: choice})
	if past.Pool != "" {
		others := slices.DeleteFunc(pools, func(name string) bool { return name == past.Pool })
		pools = slices.Insert(others, 0, past.Pool)
	}
	return slices.DeleteFunc(pools, func(name string) bool { return !s.seesPool(name) })
}

// explainInPool returns the first condition that a request fails in a pool. Its Code is empty if none fails.
func (s *summary) explainInPool(pool string, past pastCheckout) apiv1.Condition {
	checkout := proto.CloneOf(past.Checkout)
	checkout.Pool = pool
	checkout.Choice = nil
	checkout.Queue = false
	checkout.Holder = make([]byte, seats.HandleHashSize) // a placeholder for the handle's hash
	checkout.User = s.Name
	checkout.Client = cmp.Or(checkout.Client, "any")
	spelling.NormaliseCheckout(s.view, checkout)
	s.setPredictedOrigin(checkout, pool, past)
	// For a product that the person has never requested, addPredictions makes up a request without a host. That request
	// may use any project, whereas a real one keeps its own.
	anyProject := past.Client == ""
	return s.firstFailedCondition(s.view, checkout, cmp.Or(past.actor, s.call.actor), anyProject)
}

// setPredictedOrigin fills in what a node normally learns from the sender of a checkout: the IP address, and the groups
// that the sender's credentials vouch for. It takes them from the past request, and also from the current call if the
// person is the caller.
func (s *summary) setPredictedOrigin(checkout *fsmpb.Checkout, pool string, past pastCheckout) {
	if s.isCaller {
		s.addSimulatedOrigin(s.call, s.view, checkout)
	} else {
		checkout.VouchedGroups = nil
	}
	checkout.Ip = cmp.Or(past.Ip, checkout.Ip)
	for _, group := range past.VouchedGroups {
		// Skip the groups that the cluster itself manages, because their members may have changed since.
		definition := s.view.PoolDefinition(pool)
		managedByCluster := definition != nil && s.view.GroupIn(definition, group) != nil
		if !managedByCluster {
			checkout.VouchedGroups = append(slices.Clip(checkout.VouchedGroups), group)
		}
	}
}
