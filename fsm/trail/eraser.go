package trail

import (
	"math"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// The command ForgetPerson "forgets" a person, for the whole cluster or for one customer. If that command is row 500 of
// the audit trail, then "row 500 forgot" the person: their name is erased from rows 1 to 499, and later rows stay as
// they are. The same goes for the person's "words", which are the names of their hosts, tokens and sign-ins.
//
// The state must not keep the forgotten texts, so it keeps a hash of each, called a Mark. A Location says in which
// audit row a text occurs, and to which customer it belongs. An actor is the sender of a command.

// Eraser removes the names of some people from audit rows and messages. It is safe for concurrent use.
type Eraser struct {
	// names holds the marks of people's names, and words those of their hosts, tokens and actors.
	names, words markSet
	// LastForgettingRow is the latest audit row that forgot somebody, or 0.
	LastForgettingRow uint64
	// markedLengths says which lengths the marked texts have, modulo 256. Texts of other lengths needn't be hashed.
	markedLengths [math.MaxUint8 + 1]bool
	// poolTransfers holds, by pool, the last row in which one of the people's customers gained or lost the pool.
	poolTransfers map[string]uint64
	// OnMatch, if set, is called with each location at which the Eraser finds somebody who was forgotten for the
	// whole cluster.
	OnMatch func(*Location)
}

// markSet holds the marks of names, or of words.
type markSet struct {
	// everywhere maps each mark to the latest audit row that forgot it for the whole cluster.
	everywhere map[Mark]uint64
	// byCustomer maps each mark to the records that forgot it for one customer, oldest first.
	byCustomer map[Mark][]*Forgotten
}

func newMarkSet() markSet {
	return markSet{everywhere: map[Mark]uint64{}, byCustomer: map[Mark][]*Forgotten{}}
}

// NewEraser returns an Eraser for the given people, who must be in the order of their audit rows.
func NewEraser(people ...*Forgotten) *Eraser {
	e := &Eraser{names: newMarkSet(), words: newMarkSet(), poolTransfers: map[string]uint64{}}
	for _, person := range people {
		e.add(e.names, person, person.Marks)
		e.add(e.words, person, person.Words)
		for _, tenure := range person.Within.GetPools() {
			e.poolTransfers[tenure.Pool] = max(e.poolTransfers[tenure.Pool], tenure.From, tenure.Before)
		}
	}
	return e
}

// add puts a person's marks into a set, and skips malformed ones.
func (e *Eraser) add(set markSet, person *Forgotten, marks [][]byte) {
	for _, raw := range marks {
		if len(raw) != len(Mark{}) {
			continue
		}
		m := Mark(raw)
		e.markedLengths[m[0]] = true // a mark begins with the length of its text
		e.LastForgettingRow = person.Row
		if person.Within == nil {
			set.everywhere[m] = person.Row
		} else {
			set.byCustomer[m] = append(set.byCustomer[m], person)
		}
	}
}

// Eraser returns an Eraser for the people who were forgotten after the given audit row.
func (t *Tables) Eraser(after uint64) *Eraser {
	return NewEraser(store.RowsAfter(t.ForgottenTable, after, t.ForgottenTable.Len())...)
}

// EraserOf returns an Eraser that matches one person's spellings in all rows.
func EraserOf(spellings, words []string) *Eraser { return EraserWithin(nil, spellings, words) }

// EraserWithin is like EraserOf, but matches only in what belongs to one customer. If b is nil, it matches everywhere.
func EraserWithin(b *fsmpb.Belongings, spellings, words []string) *Eraser {
	record := &fsmpb.ForgottenRecord{
		Row:    math.MaxUint64, // as if the person were forgotten after all rows
		Marks:  NameMarks(spellings),
		Words:  WordMarks(words),
		Within: b,
	}
	return NewEraser(&Forgotten{ForgottenRecord: record})
}

// Last returns the latest audit row that forgot somebody, or 0. The Eraser changes only earlier rows.
func (e *Eraser) Last() uint64 { return e.LastForgettingRow }

// findForgettingRow returns the audit row that forgot a mark at a location, or 0. Only rows after the location's own
// row count. If both a customer and the whole cluster have forgotten the mark, it returns the earlier row, so that the
// result is the same as on a node that erased after each request. It calls OnMatch for a cluster-wide match.
func (e *Eraser) findForgettingRow(set markSet, m Mark, at *Location) uint64 {
	var clusterRow uint64
	if set.everywhere[m] > at.Row {
		clusterRow = set.everywhere[m]
		if e.OnMatch != nil {
			e.OnMatch(at)
		}
	}
	for _, person := range set.byCustomer[m] {
		beforeClusterRow := clusterRow == 0 || person.Row < clusterRow
		if person.Row > at.Row && beforeClusterRow && at.belongsTo(person.Within) {
			return person.Row
		}
	}
	return clusterRow
}

// hasMarkedLength reports whether any mark is for a text of this length. It is much cheaper than hashing the text.
func (e *Eraser) hasMarkedLength(text string) bool {
	return e.markedLengths[len(text)%len(e.markedLengths)]
}

// RowThatForgot returns the audit row that forgot a name at a location, or 0.
func (e *Eraser) RowThatForgot(name string, at *Location) uint64 {
	if !e.hasMarkedLength(name) {
		return 0
	}
	return e.findForgettingRow(e.names, markOf(name), at)
}

// IsForgottenWord reports whether a text is a host, token or actor of somebody who was forgotten.
func (e *Eraser) IsForgottenWord(text string, at *Location) bool {
	return e.hasMarkedLength(text) && e.findForgettingRow(e.words, markOf(text), at) != 0
}

// isForgottenText reports whether a text is the name, or one of the words, of somebody who was forgotten.
func (e *Eraser) isForgottenText(text string, at *Location) bool {
	if !e.hasMarkedLength(text) {
		return false
	}
	m := markOf(text)
	return e.findForgettingRow(e.names, m, at) != 0 || e.findForgettingRow(e.words, m, at) != 0
}

// isForgottenActor reports whether an actor is the sign-in or certificate of somebody who was forgotten.
func (e *Eraser) isForgottenActor(actor string, at *Location) bool {
	if strings.HasPrefix(actor, "oidc-") {
		// A sign-in's actor ends with a hash. It is marked either whole, as a word, or without the hash, as a name.
		return e.IsForgottenWord(actor, at) || e.RowThatForgot(withoutHash(actor), at) != 0
	}
	return strings.HasPrefix(actor, "cert-") && e.RowThatForgot(actor, at) != 0
}
