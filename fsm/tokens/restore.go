package tokens

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A restore keeps the cluster's tokens, and adds those of the backup that the cluster has never known (rule B4). In a
// rebuilt cluster, the operator's new token and the backup's first one both have the id 1. The backup's then gets a new
// id. Its text still says 1, so PresentedToken finds it by its hash.

// issue identifies a token in all clusters.
type issue struct {
	cluster string
	id      uint64
}

func (t *Tables) issueOf(x *Token) issue {
	return issue{cmp.Or(x.issuedBy, t.ClusterID()), cmp.Or(x.issuedAs, x.ID)}
}

func (t *Token) isRenumbered() bool { return t.issuedAs != 0 && t.issuedAs != t.ID && t.Person == "" }

// allTokens returns the valid and the revoked tokens in id order, in which a token comes after its maker.
func (t *Tables) allTokens() []*Token {
	list := slices.Concat(t.TokenTable.Values(), t.RevokedTokenTable.Values())
	slices.SortFunc(list, func(a, b *Token) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// CopyTokensOf replaces the tokens of a restored backup with the present ones, so that revoked tokens stay revoked.
func (s *State) CopyTokensOf(present *Tables) {
	for _, token := range s.TokenTable.Values() {
		s.removeToken(token.ID)
	}
	for _, token := range present.TokenTable.Values() {
		s.SetToken(store.Edit(token))
	}
	for _, token := range s.RevokedTokenTable.Values() {
		s.ForgetRevokedToken(token.ID)
	}
	for _, token := range present.RevokedTokenTable.Values() {
		s.SetRevokedToken(store.Edit(token))
	}
}

// MergeTokens gives a restored backup the tokens of both states, without any that either state has revoked. backup is
// as it was written. It returns the new ids of the backup's tokens whose ids have changed.
func (s *State) MergeTokens(present, backup *Tables) (newIDs map[uint64]uint64) {
	s.CopyTokensOf(present)
	s.Counters.LastToken = max(s.Counters.LastToken, present.Counters.LastToken)
	s.repeatRevocations(present, backup)

	kept := map[issue]*Token{}
	for _, x := range present.allTokens() {
		kept[present.issueOf(x)] = x
	}
	newIDs = map[uint64]uint64{}
	for _, x := range backup.allTokens() {
		issued := backup.issueOf(x)
		same := cmp.Or(kept[issued], present.counterpartOf(x))
		if same == nil && !present.HasKnownToken(issued.cluster, issued.id) {
			next := store.Edit(x)
			next.issuedBy, next.issuedAs = issued.cluster, issued.id
			same = s.addRestoredToken(next, backup.TokenOfActor(x.CreatedBy), newIDs)
		}
		if same != nil && same.ID != x.ID {
			newIDs[x.ID] = same.ID
		}
	}
	return newIDs
}

// counterpartOf returns the token that stands for a backup's, although it doesn't say so: a buyer's key that was sold
// again, a person's new role, or a token that an earlier release has restored. It returns nil if there is none.
func (t *Tables) counterpartOf(x *Token) *Token {
	same := t.TokenEvenIfRevoked(x.ID)
	if same != nil && same.CreatedMs == x.CreatedMs && (same.Hash == x.Hash || same.RevokedMs+x.RevokedMs != 0) {
		return same // a revoked token may have no hash
	}
	if x.Person != "" {
		return t.TokenOfPerson(x.Person)
	}
	if x.Hash == [sha256.Size]byte{} {
		return nil
	}
	return t.KeyEvenIfRevoked(KeyID, x.Hash)
}

// repeatRevocations revokes the present tokens whose revocation only the backup has seen.
func (s *State) repeatRevocations(present, backup *Tables) {
	valid := map[issue]bool{}
	for _, x := range backup.TokenTable.Scan {
		valid[backup.issueOf(x)] = true
	}

	for _, x := range present.TokenTable.Scan {
		issued := present.issueOf(x)
		isRevoked := backup.HasKnownToken(issued.cluster, issued.id) && !valid[issued]
		if same := backup.counterpartOf(x); same != nil {
			isRevoked = same.RevokedMs != 0
		}
		if isRevoked { // the backup's record of the customer has counted this revocation
			s.removeToken(x.ID)
			s.rememberRevoked(x)
		}
	}
}

// addRestoredToken stores and returns a copy of a backup's token. maker is the backup's token that created it, or nil.
func (s *State) addRestoredToken(x, maker *Token, newIDs map[uint64]uint64) *Token {
	var makerID uint64
	if maker != nil {
		makerID = cmp.Or(newIDs[maker.ID], maker.ID)
		x.CreatedBy = (&Token{ID: makerID}).Principal().Actor()
	}
	// The order of ids has a meaning: a token follows its maker, and a customer's first token shows their shop.
	hasLater := func(index store.Index[store.OwnedID]) bool {
		later, ok := store.FirstFrom(index, store.OwnedID{Owner: x.Scope.Customer, ID: x.ID})
		return ok && later.Owner == x.Scope.Customer
	}
	if s.TokenEvenIfRevoked(x.ID) != nil || makerID > x.ID || hasLater(s.tokensOf) || hasLater(s.revokedOf) {
		s.Counters.LastToken++
		x.ID = s.Counters.LastToken
	}

	if x.RevokedMs == 0 {
		s.SetToken(x)
	} else if s.RevokedTokenTable.Len() < MaxTokens {
		s.SetRevokedToken(x)
	}
	return x
}

// EarlierKeepsTokens reports whether a restore before rules.WithdrawalsOutlastRestores keeps the running cluster's
// tokens, and none of the backup's. Otherwise it does the opposite, because the cluster was set up for the restore.
func (t *Tables) EarlierKeepsTokens(backup *Tables, otherCluster bool) bool {
	continuesHistory := !otherCluster && t.HasRule(rules.RestoresKeepTokens) &&
		t.Counters.LastToken >= backup.Counters.LastToken
	return t.PermanentOperatorTokenCount() > 0 || continuesHistory
}
