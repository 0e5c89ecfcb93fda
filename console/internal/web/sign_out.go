package web

import (
	"context"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/licet/licet/fsm/tokens"
)

// A sign-out deletes the browser's cookie, and all nodes reject any copy of it. Until the cluster has stored the
// sign-out, as during a network partition, this node remembers it and keeps trying.

// SignOutStore is the cluster's list of sign-outs. The keys come from tokens.SignOutKey.
type SignOutStore interface {
	Add(ctx context.Context, key string) error
	Contains(key string) bool
}

// signOutTimeout is how long one attempt to store a sign-out may take, and the pause before the next.
const signOutTimeout = 3 * time.Second

func (s *Server) isSignedOut(sess session) bool {
	key := tokens.SignOutKey(sess.Customer, sess.ID)
	return s.pendingSignOutsOf(sess.Customer).Contains(key) || s.SignOuts != nil && s.SignOuts.Contains(key)
}

// pendingSignOutsOf returns a customer's sign-outs that the cluster may lack. Each customer has a separate cache, so
// that they can't evict, and thereby revive, somebody else's session (rule M6).
func (s *Server) pendingSignOutsOf(customer string) *lru.Cache[string, struct{}] {
	if customer == "" {
		return s.signOuts
	}
	created, _ := lru.New[string, struct{}](tokens.MaxCustomerSignOuts) // it fails only for sizes below one
	return peekOrAdd(s.customerSignOuts, customer, created)
}

// signOut ends a session at this node at once, and at all others as soon as it can.
func (s *Server) signOut(ctx context.Context, sess session) {
	key, pending := tokens.SignOutKey(sess.Customer, sess.ID), s.pendingSignOutsOf(sess.Customer)
	pending.Add(key, struct{}{})
	if s.SignOuts == nil {
		return
	}
	if s.storeSignOut(ctx, pending, key) != nil {
		s.startSignOutRetries.Do(func() { go s.retrySignOuts(context.WithoutCancel(ctx)) })
	}
}

// storeSignOut sends a pending sign-out to the cluster. It stays pending until this node's state has it too.
func (s *Server) storeSignOut(ctx context.Context, pending *lru.Cache[string, struct{}], key string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), signOutTimeout)
	defer cancel()

	var err error
	if !s.SignOuts.Contains(key) {
		err = s.SignOuts.Add(ctx, key)
	}
	if s.SignOuts.Contains(key) {
		pending.Remove(key)
	}
	return err
}

// retrySignOuts sends the pending sign-outs again, until the node stops.
func (s *Server) retrySignOuts(ctx context.Context) {
	for {
		select {
		case <-s.Stopping:
			return
		case <-time.After(signOutTimeout):
			s.storePendingSignOuts(ctx)
		}
	}
}

func (s *Server) storePendingSignOuts(ctx context.Context) {
	for _, pending := range append(s.customerSignOuts.Values(), s.signOuts) {
		for _, key := range pending.Keys() {
			if s.storeSignOut(ctx, pending, key) != nil {
				return
			}
		}
	}
}
