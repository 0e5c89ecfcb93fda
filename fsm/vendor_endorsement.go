package fsm

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/signed"
)

// maxEndorsements is the most statements that are kept for one vendor key.
const maxEndorsements = 4

// endorse keeps the statement in which another key adds k, so that programs with that key accept k
// (rule C9). It keeps each signer's latest statement. k must not be stored yet.
func (k *VendorKey) endorse(document string, statement *signed.Statement, signer string) {
	if k.limited != nil || statement.Limits != nil || signer == k.ID() {
		return
	}
	list := slices.Clone(k.Endorsements)
	if i := slices.IndexFunc(list, func(d string) bool { return signed.SignerOf(d) == signer }); i >= 0 {
		// Of two statements of one second, the one that older programs follow counts as later.
		had, err := signed.ReadStatement(list[i])
		upgrades := signed.Kind(document) == signed.LimitedKind && signed.Kind(list[i]) != signed.LimitedKind
		if err == nil && (statement.Issued.Before(had.Issued) || statement.Issued.Equal(had.Issued) && !upgrades) {
			return
		}
		list = slices.Delete(list, i, i+1)
	}
	list = append(list, strings.TrimSpace(document))
	k.Endorsements = list[max(len(list)-maxEndorsements, 0):]
}

// onlyEndorses reports whether a statement does nothing but add an unlimited key that is in force.
// A revoked key may still sign that: it gains nothing by it, and programs that have no other key
// need it.
func (l vendorKeys) onlyEndorses(statement *signed.Statement) bool {
	if statement.Revokes != "" || statement.Limits != nil {
		return false
	}
	i := l.place(signed.KeyID(statement.AddedKey()))
	return i >= 0 && l[i].governs()
}

// statementsFor returns the statements that lead a program from its key to the key with the given
// id, in the order of a proof. Older programs follow only one statement, which must have limits.
func (l vendorKeys) statementsFor(id string, older bool) (list []string) {
	seen := []string{id}
	for n := 0; n < len(seen); n++ {
		i := l.place(seen[n])
		if i < 0 || n > 0 && l[i].limited != nil {
			continue
		}
		statements := l[i].Endorsements
		if l[i].Limits != "" {
			statements = []string{l[i].Limits}
		}
		for _, document := range slices.Backward(statements) {
			signer := signed.SignerOf(document)
			switch {
			case older && signed.Kind(document) == signed.LimitedKind:
				return []string{document}
			case !older && len(list) < signed.MaxStatements && !slices.Contains(seen, signer):
				list, seen = append(list, document), append(seen, signer)
			}
		}
	}
	slices.Reverse(list)
	return list
}

// OriginUntil is like Origin, for a proof that must last. A binding ends with its revision, so that can take
// one that still waits. If endorsed, it begins with all statements that lead to the signer (rule C9). Programs built
// with the client of b008f8e can't read these.
func (v *View) OriginUntil(contract string, untilMs int64, endorsed bool) (binding string, documents []string) {
	c, ok := v.HeldContract(contract)
	if !ok {
		return "", nil
	}
	for c.Binding != "" && c.Doc.Ends().UnixMilli() < untilMs && c.continues(c.Doc.Ends()) && v.origin(c.Next) != nil {
		c = c.Next
	}
	if documents = v.origin(c); documents != nil && endorsed {
		documents = append(v.keysOf(c.Vendor).statementsFor(c.Signer, false), documents[slices.Index(documents, c.Binding):]...)
	}
	return c.Binding, documents
}
