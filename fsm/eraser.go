package fsm

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
)

// nobody stands where a name was erased.
const nobody = "forgotten"

// personal says how a field can name a person.
type personal int

const (
	// asPerson: the text is a person's name or address.
	asPerson personal = iota + 1
	// asLabel: the text may be a person's name, and has the form of names of things.
	asLabel
	asActor
	// asProse: the name may be a word of the text.
	asProse
	// asID: the text is an account's id for directories, which is made of its first name.
	asID
)

// personalFields are all fields that can name people, as FIELD or MESSAGE.FIELD. Nodes must erase alike (rule D1), so
// only a new field may get a new row.
var personalFields = map[string]personal{
	"user": asPerson, "users": asPerson, "include_emails": asPerson, "exclude_emails": asPerson, "missing": asPerson,
	"address": asPerson, "operator_address": asPerson, "new_name": asPerson, "Email.value": asPerson,
	"CreateAccount.name": asPerson, "BlockAccount.name": asPerson, "UnblockAccount.name": asPerson, "MoveAccount.name": asPerson,
	"RenameAccount.name": asPerson, "DeleteAccount.name": asPerson, "ListedAccount.name": asPerson, "AccountRecord.name": asPerson,
	"Fact.user": asPerson, "Fact.account": asPerson,
	"TokenRecord.name": asLabel, "token_name": asLabel, "Fact.name": asLabel, "external_id": asLabel,
	"actor": asActor, "maker": asActor, "added_by": asActor, "revoked_by": asActor,
	"note": asProse, "answer": asProse, "reason": asProse, "display": asProse, "display_name": asProse, "formatted_name": asProse,
	"AccountRecord.id": asID,
}

// companions identify the person whom another field of their message names.
var companions = []protoreflect.Name{"client", "external_id", "id"}

func personalOf(m protoreflect.Message, f protoreflect.FieldDescriptor) personal {
	if fact, ok := m.Interface().(*fsmpb.Fact); ok {
		if f.Name() != "text" {
			return 0
		}
		return personalFields["Fact."+fact.Name]
	}
	return cmp.Or(personalFields[string(f.Name())], personalFields[strings.TrimPrefix(string(f.FullName()), "licet.fsm.v1.")])
}

// rewrite passes each personal text of a message through change, at any depth, and reports whether one changed.
func rewrite(m protoreflect.Message, change func(personal, string) string) (changed bool) {
	named := false
	// The order of fields is not fixed, and makes no difference.
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		one := func(v protoreflect.Value, set func(protoreflect.Value)) {
			if f.Message() != nil {
				changed = rewrite(v.Message(), change) || changed
			} else if kind := personalOf(m, f); kind != 0 {
				if next := change(kind, v.String()); next != v.String() {
					set(protoreflect.ValueOfString(next))
					changed, named = true, named || kind == asPerson
				}
			}
		}
		eachText(m, f, v, one)
		return true
	})
	if named {
		eraseCompanions(m)
	}
	return changed
}

// eachText visits the values of a field that holds texts or messages.
func eachText(m protoreflect.Message, f protoreflect.FieldDescriptor, v protoreflect.Value, visit func(v protoreflect.Value, set func(protoreflect.Value))) {
	switch {
	case f.Kind() != protoreflect.StringKind && f.Kind() != protoreflect.MessageKind:
	case f.IsList():
		for i := range v.List().Len() {
			visit(v.List().Get(i), func(next protoreflect.Value) { v.List().Set(i, next) })
		}
	default:
		visit(v, func(next protoreflect.Value) { m.Set(f, next) })
	}
}

func eraseCompanions(m protoreflect.Message) {
	for _, name := range companions {
		if f := m.Descriptor().Fields().ByName(name); f != nil && f.Kind() == protoreflect.StringKind && m.Has(f) {
			m.Set(f, protoreflect.ValueOfString(nobody))
		}
	}
}

// mark stands for a name without holding it: its length, by which it is found within a text, and its hash.
type mark [16]byte

func markOf(name string) mark {
	sum := sha256.Sum256([]byte("licet person\x00" + lower(name)))
	sum[0] = byte(len(name) & math.MaxUint8)
	return mark(sum[:])
}

// Marks are what ForgetPerson has in place of the spellings of a name, and of the actors that are called after them.
func Marks(spellings []string) (marks [][]byte) {
	for _, name := range spellings {
		for _, text := range []string{name, "cert-" + name, withoutHash(issuedActor("#" + name))} {
			m := markOf(text)
			marks = append(marks, m[:])
		}
	}
	return marks
}

func withoutHash(actor string) string { return actor[:strings.LastIndexByte(actor, '-')] }

// Eraser takes the names of some people out of rows and messages. Safe for concurrent use.
type Eraser struct {
	// rows are the writes that forgot each name; last is the latest of them.
	rows    map[mark]uint64
	last    uint64
	lengths [math.MaxUint8 + 1]bool
}

func newEraser(people ...*forgotten) *Eraser {
	e := &Eraser{rows: map[mark]uint64{}}
	for _, x := range people {
		for _, m := range x.Marks {
			if len(m) == len(mark{}) {
				e.rows[mark(m)], e.lengths[m[0]], e.last = x.Row, true, x.Row
			}
		}
	}
	return e
}

// EraserOf finds one person in all rows, by the spellings of the name.
func EraserOf(spellings []string) *Eraser {
	return newEraser(&forgotten{ForgottenRecord: &fsmpb.ForgottenRecord{Row: math.MaxUint64, Marks: Marks(spellings)}})
}

// Last is the latest write that forgot somebody; 0 if none did. No row from there on is changed.
func (e *Eraser) Last() uint64 { return e.last }

// forgot is the write that forgot a name; 0 if none did.
func (e *Eraser) forgot(name string) uint64 {
	if !e.lengths[len(name)&math.MaxUint8] {
		return 0
	}
	return e.rows[markOf(name)]
}

func (e *Eraser) isActor(actor string, row uint64) bool {
	return strings.HasPrefix(actor, "cert-") && e.forgot(actor) > row || strings.HasPrefix(actor, "oidc-") && e.forgot(withoutHash(actor)) > row
}

// Message erases the people who were forgotten after a row, and reports whether the message named one.
func (e *Eraser) Message(m proto.Message, row uint64) bool {
	return rewrite(m.ProtoReflect(), func(kind personal, text string) string {
		switch {
		case kind == asPerson && e.forgot(text) > row:
			// Reports still count different people, and lists of addresses still hold addresses.
			return fmt.Sprintf("%s-%d@%[1]s.invalid", nobody, e.forgot(text))
		case kind == asLabel && e.forgot(text) > row, kind == asActor && e.isActor(text, row), kind == asID && e.forgot(nameOfID(text)) > row:
			return nobody
		case kind == asProse:
			return e.prose(text, row)
		}
		return text
	})
}

// HideOthers takes the names of everybody else out of a message that is handed to the person.
func (e *Eraser) HideOthers(m proto.Message) {
	rewrite(m.ProtoReflect(), func(kind personal, text string) string {
		if kind == asPerson && e.forgot(text) == 0 {
			return "somebody else"
		}
		return text
	})
}

// prose puts an asterisk in place of each name, so that no text grows beyond its bound.
func (e *Eraser) prose(text string, row uint64) string {
	const apart = " ,;:!?()<>[]{}\"'`/=*#|&«»“”„‘’\u00a0\u202f"
	for from := 0; from < len(text); from++ {
		if before, _ := utf8.DecodeLastRuneInString(text[:from]); from > 0 && before != '@' && !strings.ContainsRune(apart, before) {
			continue
		}
		for to := min(len(text), from+MaxLine); to > from; to-- {
			after, size := utf8.DecodeRuneInString(strings.TrimLeft(text[to:], "."))
			if (size == 0 || strings.ContainsRune(apart, after)) && e.forgot(text[from:to]) > row {
				text = text[:from] + "*" + text[to:]
				break
			}
		}
	}
	return text
}
