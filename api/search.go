package api

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/names"
)

// search reads the parameter search, and returns what reports whether a text has it, in any case of letters.
func (q *query) search() func(text string) bool {
	part := strings.ToLower(names.Person(q.name("search", typed(fsm.CheckLine))))
	return func(text string) bool { return part == "" || strings.Contains(strings.ToLower(text), part) }
}

// topic says what rows of the audit trail must be about; empty fields fit all.
type topic struct {
	pool, user      string
	lease           uint64
	withoutRenewals bool
}

func (t topic) fits(w *fsm.Write) bool {
	if t.withoutRenewals && (w.KindName() == "renew" || w.KindName() == "keep_ticket") {
		return false
	}
	if t.pool == "" && t.user == "" && t.lease == 0 {
		return true
	}
	list, err := mattersOf(w)
	if account := accountIn(w); account != "" {
		list = append(list, matter{user: account})
	}
	return err == nil && slices.ContainsFunc(list, t.takes)
}

func (t topic) takes(m matter) bool {
	return (t.pool == "" || m.pool == t.pool) && (t.user == "" || names.Key(m.user) == t.user) && (t.lease == 0 || m.lease == t.lease)
}

// accountIn is the name of the one account that a row changes; empty if there is none.
func accountIn(w *fsm.Write) string {
	if !strings.HasSuffix(w.KindName(), "_account") {
		return ""
	}
	body, _ := fsm.DecodeBody(w.Body()) // what can't be read names nobody
	switch k := body.GetKind().(type) {
	case *fsmpb.Body_CreateAccount:
		return k.CreateAccount.GetName()
	case *fsmpb.Body_BlockAccount:
		return k.BlockAccount.GetName()
	case *fsmpb.Body_UnblockAccount:
		return k.UnblockAccount.GetName()
	case *fsmpb.Body_MoveAccount:
		return k.MoveAccount.GetName()
	case *fsmpb.Body_RenameAccount:
		return k.RenameAccount.GetName()
	}
	return body.GetDeleteAccount().GetName()
}
