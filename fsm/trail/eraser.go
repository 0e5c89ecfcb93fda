package trail

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/store"
)

// The command ForgetPerson "forgets" a person, for the whole cluster or for one customer. If that command is row 500 of
// the audit trail, then "row 500 forgot" the person: their name is erased from rows 1 to 499, and later rows stay as
// they are. The same goes for the person's "words", which are the names of their hosts, tokens and sign-ins.
//
// The state must not keep the forgotten texts, so it keeps a hash of each, called a Mark.

// Eraser removes the names of some people from audit rows and messages. It is safe for concurrent use.
type Eraser struct {
	// names holds the marks of people's names, and words those of their hosts, tokens and actors.
	names, words markSet
	// ruleNames holds the marks of reservations and limits, and ruleMarksByRow has them in each command's order.
	ruleNames      markSet
	ruleMarksByRow map[uint64][][]byte
	// logins holds the ForgottenRecord.Logins, and hostSalts the HostSalt of each row.
	logins    map[rowMark]uint32
	hostSalts map[uint64][]byte
	// buyers holds the records that erased a whole customer, oldest first. customers maps the placeholder of each of
	// their names to the latest such row.
	buyers    []*Forgotten
	customers map[string]uint64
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

type rowMark struct {
	row  uint64
	mark Mark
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
	e := &Eraser{
		names: newMarkSet(), words: newMarkSet(), ruleNames: newMarkSet(),
		ruleMarksByRow: map[uint64][][]byte{}, poolTransfers: map[string]uint64{}, logins: map[rowMark]uint32{},
		customers: map[string]uint64{}, hostSalts: map[uint64][]byte{},
	}
	for _, person := range people {
		e.add(e.names, person, person.Marks)
		e.add(e.words, person, person.Words)
		e.add(e.ruleNames, person, person.RuleNames)
		e.ruleMarksByRow[person.Row] = person.RuleNames
		for i, mark := range person.Marks[:min(len(person.Marks), len(person.Logins))] {
			if len(mark) == len(Mark{}) {
				e.logins[rowMark{person.Row, Mark(mark)}] = person.Logins[i]
			}
		}
		e.hostSalts[person.Row] = person.HostSalt
		if person.Buyer != nil {
			e.buyers = append(e.buyers, person)
		}
		for _, placeholder := range person.Buyer.GetPlaceholders() {
			e.customers[placeholder] = person.Row
		}
		for _, tenure := range slices.Concat(person.Within.GetPools(), person.Buyer.GetPools()) {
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
	return e.RowThatForgotWord(text, at) != 0
}

// RowThatForgotWord is RowThatForgot for a host, token or actor.
func (e *Eraser) RowThatForgotWord(text string, at *Location) uint64 {
	if !e.hasMarkedLength(text) {
		return 0
	}
	return e.findForgettingRow(e.words, markOf(text), at)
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

// EraseMessage erases from m the people who were forgotten at a location. It reports whether m changed.
func (e *Eraser) EraseMessage(m proto.Message, at *Location) bool {
	return rewriteFields(m.ProtoReflect(), at, e.eraseText)
}

// eraseText returns the value that a personal field has after the erasure.
func (e *Eraser) eraseText(kind personalKind, text string, at *Location) string {
	if kind == actorField {
		// Ann may be forgotten for one customer only, while another Ann, of the vendor's staff, has sent commands for
		// that customer. With requiredActor set, such an erasure matches only the customer's own actors. Edit makes a
		// copy, so that the other fields are not affected.
		at = store.Edit(at)
		at.requiredActor = text
	}
	switch {
	case kind == personField:
		return e.erasePerson(text, at)
	case kind == hostField:
		return e.eraseHost(text, at)
	case kind == customerField:
		return e.eraseCustomer(text, at)
	case kind == groupNameField && e.IsForgottenWord(text, at),
		kind == labelField && e.isForgottenText(text, at),
		kind == actorField && e.isForgottenActor(text, at),
		kind == directoryIDField && e.RowThatForgot(base.NameInDirectoryID(text), at) != 0:
		return base.ErasedName
	case kind == proseField:
		return e.EraseProse(text, at)
	case kind == ruleNameField, kind == labelField: // a denial names its limit in a label
		return e.eraseRuleName(text, at)
	}
	return text
}

// erasePerson replaces a forgotten name. In the rows of an erased customer, all names are forgotten: a buyer's logins
// and hosts identify them as well as their address does.
func (e *Eraser) erasePerson(name string, at *Location) string {
	if row := e.RowThatForgot(name, at); row != 0 {
		return e.Placeholder(name, row)
	}
	for _, x := range e.buyers {
		if x.Row > at.Row && name != "" && !base.IsErased(name) && at.belongsTo(x.Buyer) {
			return e.Placeholder(name, x.Row)
		}
	}
	return name
}

// eraseHost returns the placeholder for an erased person's host, which is the same for all of its spellings. Without
// the salt, nobody can test a guess of the host.
func (e *Eraser) eraseHost(host string, at *Location) string {
	digits := strings.TrimPrefix(at.erasedUser, base.ErasedName+"-")
	row, _ := strconv.ParseUint(digits[:max(strings.IndexAny(digits, ".@"), 0)], 10, 64) // no record has row 0
	salt := e.hostSalts[row]
	if len(salt) == 0 || isErasedHost(host) {
		return host
	}
	hash := store.Hash64(string(salt) + plain.ShortHostName(plain.Lower(host)))
	return fmt.Sprintf("%s-%08x%s", base.ErasedName, hash>>32, erasedHostSuffix)
}

const erasedHostSuffix = ".invalid"

func isErasedHost(host string) bool {
	return strings.HasPrefix(host, base.ErasedName+"-") && strings.HasSuffix(host, erasedHostSuffix)
}

// eraseCustomer replaces the id or name of an erased customer.
func (e *Eraser) eraseCustomer(name string, at *Location) string {
	if len(e.customers) == 0 || e.customers[CustomerPlaceholder(name)] <= at.Row {
		return name
	}
	return CustomerPlaceholder(name)
}

// CustomerPlaceholder returns what an erasure makes of a customer's id or name (rule M17). It is a hash, so that licet
// recognises the id if the buyer returns.
func CustomerPlaceholder(name string) string {
	return fmt.Sprintf("%s-%.10x", base.ErasedName, sha256.Sum256([]byte("licet customer\x00"+name)))
}

// dependsOnCustomer reports whether somebody was forgotten for one customer only.
func (e *Eraser) dependsOnCustomer() bool { return len(e.names.byCustomer)+len(e.buyers) > 0 }

// Placeholder returns what an audit row's erasure makes of a name. It is a distinct address for each person and login,
// so that reports still tell people apart, and address lists stay valid.
func (e *Eraser) Placeholder(name string, row uint64) string {
	suffix := ""
	if login := e.logins[rowMark{row, markOf(name)}]; login != 0 {
		suffix = fmt.Sprint(".", login)
	}
	return fmt.Sprintf("%s-%d%s@%[1]s.invalid", base.ErasedName, row, suffix)
}

// eraseRuleName replaces a forgotten name of a reservation or a limit. Different names stay different.
func (e *Eraser) eraseRuleName(name string, at *Location) string {
	mark := RuleMark(name)
	row := e.findForgettingRow(e.ruleNames, Mark(mark), at)
	if row == 0 {
		return name
	}
	i := slices.IndexFunc(e.ruleMarksByRow[row], func(x []byte) bool { return slices.Equal(x, mark) })
	return fmt.Sprintf("%s-%d-%d", base.ErasedName, row, i+1)
}

// EraseOutcome erases from o the people who were forgotten after the given row. It reports whether o changed.
func (e *Eraser) EraseOutcome(o *fsmpb.Outcome, row uint64) bool {
	return e.EraseMessage(o, e.locationOf(row, nil, o))
}

// locationOf returns the Location of an audit row. The row's number is normally enough. The plain function of the same
// name also finds the row's owner, which matters only if somebody was forgotten for one customer, or if the callback
// OnMatch is to be told where each name was found.
func (e *Eraser) locationOf(row uint64, body *fsmpb.Body, o *fsmpb.Outcome) *Location {
	if !e.dependsOnCustomer() && e.OnMatch == nil {
		return &Location{Row: row}
	}
	return new(locationOf(row, body, o))
}

// ForPool returns a function that erases names from a summary of a pool's audit rows after the given row. A summary
// doesn't say from which row a name came, so only the pool's owner shows to which customer the name belongs.
//
// exact is false if the pool has changed owners since that row, or if pool is "" although somebody was forgotten for
// one customer only. The function then erases the forgotten people of every customer. That may be too many, so if it
// changes a summary, the caller must rebuild that summary from the audit rows.
func (e *Eraser) ForPool(pool string, after uint64) (erase func(proto.Message) bool, exact bool) {
	ownerUnknown := e.poolTransfers[pool] > after || pool == "" && e.dependsOnCustomer()
	at := &Location{Row: after, Pools: []string{pool}, matchesAnyCustomer: ownerUnknown}
	return func(m proto.Message) bool { return e.EraseMessage(m, at) }, !ownerUnknown
}

// HideOthers prepares a message for the export of one person's data. It uses the Eraser the other way round: the names
// that the Eraser matches are that person's and stay, and all other people's names are replaced.
func (e *Eraser) HideOthers(m proto.Message) {
	anywhere := &Location{matchesAnyCustomer: true}
	rewriteFields(m.ProtoReflect(), anywhere, func(kind personalKind, text string, _ *Location) string {
		if kind == personField && e.RowThatForgot(text, anywhere) == 0 {
			return "somebody else"
		}
		return text
	})
}

// EraseProse replaces each forgotten name in free text with an asterisk, where the name is a whole word. A longer
// placeholder could push the text over its length limit. Having only hashes, it looks up every run of words.
func (e *Eraser) EraseProse(text string, at *Location) string {
	for from := 0; from < len(text); from++ {
		if !wordStartsAt(text, from) {
			continue
		}
		// Try the longest candidate first, because a name can have several words.
		for to := min(len(text), from+plain.MaxLine); to > from; to-- {
			if wordEndsAt(text, to) && e.isForgottenText(text[from:to], at) {
				text = text[:from] + "*" + text[to:]
				break
			}
		}
	}
	return text
}

// wordSeparators are the characters that can stand on either side of a name in free text.
const wordSeparators = " ,;:!?()<>[]{}\"'`/=*#|&«»“”„‘’\u00a0\u202f"

// wordStartsAt reports whether a name can start at byte i. That includes a mention such as @ann.
func wordStartsAt(text string, i int) bool {
	before, _ := utf8.DecodeLastRuneInString(text[:i])
	return i == 0 || before == '@' || strings.ContainsRune(wordSeparators, before)
}

// wordEndsAt reports whether a name can end before byte i. A full stop ends a name in "ask ann.", but not in "ann.lee".
func wordEndsAt(text string, i int) bool {
	after, size := utf8.DecodeRuneInString(strings.TrimLeft(text[i:], "."))
	return size == 0 || strings.ContainsRune(wordSeparators, after)
}

// erasedRow holds the extra fields of a row from which names were erased. A changed row would break the hash chain, so
// an erased row keeps its original hash, and the cluster signs the new content.
type erasedRow struct {
	// originalHash is the row's hash before the erasure.
	originalHash []byte
	// seal is the cluster's signature of the row after the erasure.
	seal []byte
}

// Erased reports whether names were erased from the row. The chain then proves only the row's
// position; its seal proves the content.
func (w *Write) Erased() bool { return w.erased != nil }

// sealText returns the bytes that the seal signs.
func (w *Write) sealText() []byte {
	p := w.Proto()
	p.Seal = nil
	return store.AppendSized([]byte("licet-erased-row-v1\n"), p, p.SizeVT())
}

// Sealed returns a copy of an erased row, signed with key. It returns w itself if the row is not
// erased or already sealed, or if key is nil.
func (w *Write) Sealed(key ed25519.PrivateKey) *Write {
	if w.erased == nil || len(w.erased.seal) > 0 || key == nil {
		return w
	}
	next := store.Edit(w)
	next.erased = &erasedRow{w.erased.originalHash, ed25519.Sign(key, w.sealText())}
	return next
}

// SealedBy reports whether the row is erased and one of the keys signed it.
func (w *Write) SealedBy(keys []ed25519.PublicKey) bool {
	return w.erased != nil && slices.ContainsFunc(keys, func(key ed25519.PublicKey) bool {
		return ed25519.Verify(key, w.sealText(), w.erased.seal)
	})
}

// EraseRow returns a copy of w without the names of people who were forgotten after w was written. It returns w
// itself if there is nothing to erase.
func (e *Eraser) EraseRow(w *Write) *Write {
	if w.Seq >= e.LastForgettingRow {
		return w // nobody was forgotten after this row
	}
	record := w.Proto()
	if !e.eraseRowRecord(w, record) {
		return w
	}
	original := w.originalHash(new(store.Encoder))
	record.Original = original[:]
	record.Seal = nil                 // the seal of an earlier erasure no longer matches
	next, _ := WriteFromProto(record) // cannot fail: the hashes have the right lengths
	return next
}

// eraseRowRecord erases the forgotten names in record, a copy of w, and reports whether there were any. Names occur in
// the command (the body), in its outcome, and as the actor. A part that can't be decoded stays as it is.
func (e *Eraser) eraseRowRecord(w *Write, record *fsmpb.WriteRecord) bool {
	body := new(fsmpb.Body)
	outcome := new(fsmpb.Outcome)
	bodyReadable := body.UnmarshalVT(record.Body) == nil
	outcomeReadable := outcome.UnmarshalVT(record.Outcome) == nil
	location := e.locationOf(w.Seq, body, outcome)
	// The actor, who sent the request, may belong elsewhere: the vendor's staff also change a customer's pools.
	actorLocation := location.actorLocation(w, outcome)

	bodyChanged := bodyReadable && e.EraseMessage(body, location)
	if bodyChanged {
		record.Body = store.AppendSized(nil, body, body.SizeVT())
	}

	// The outcome names the actor too. That name is erased separately, because its location is different.
	actorName := outcome.ActorName
	actorNameForgotten := actorName != "" && e.RowThatForgot(actorName, actorLocation) != 0
	if actorNameForgotten {
		actorName = e.eraseText(personField, actorName, actorLocation)
	}
	outcome.ActorName = ""
	outcomeChanged := outcomeReadable && (e.EraseMessage(outcome, location) || actorNameForgotten)
	outcome.ActorName = actorName
	if outcomeChanged {
		record.Outcome = store.AppendSized(nil, outcome, outcome.SizeVT())
	}

	actorChanged := actorNameForgotten || e.isForgottenActor(record.Actor, actorLocation)
	if actorChanged {
		record.Actor = base.ErasedName
		// A retried request finds its row by the actor, who is now gone. Stray marks a row that answers no retries.
		record.Stray = true
	}
	return bodyChanged || outcomeChanged || actorChanged
}

// Forgotten records a person whose name was erased from the audit trail. In place of the name, it holds hashes (see
// Mark), with which nodes find the name in their files. It is immutable.
type Forgotten struct {
	*fsmpb.ForgottenRecord
	store.Hashed
}

// Message implements store.Row.
func (x *Forgotten) Message(*store.Encoder) store.Message { return x.ForgottenRecord }

// Each forgotten name makes all nodes search their history, and its marks take up space. So the requests of a
// customer's own administrators have a quota (rules M6, R4).
const (
	// MaxCustomerErasures is how many names a customer can have erased within ErasureWindowMs.
	MaxCustomerErasures = 100
	// ErasureWindowMs is five weeks, which is how long scheduled backups last.
	ErasureWindowMs = 35 * base.DayMs
	// MaxCustomerRecords is how many of a customer's records the state keeps, in addition to fsm.MaxForgotten.
	MaxCustomerRecords = 1000
	// bytesPerQuotaUnit makes large records count more: each full multiple of this size counts as a further record. A
	// record can be large, because it lists every pool that the customer has had.
	bytesPerQuotaUnit = 16 << 10
)

// RequestedBy returns the customer against whose quota the record counts, or "". Only such a record has AskedMs.
func (x *Forgotten) RequestedBy() string {
	if x.AskedMs == 0 {
		return ""
	}
	return x.Within.GetCustomer()
}

// QuotaWeight returns how many records this one counts as. Only a customer's large records count as more than one.
func (x *Forgotten) QuotaWeight() int {
	if x.AskedMs == 0 {
		return 1
	}
	return 1 + x.SizeVT()/bytesPerQuotaUnit
}

// Mark identifies a name without storing it: one byte for its length, for searching in text, and then part of its hash.
type Mark [16]byte

// markOf returns the mark of a name, ignoring case.
func markOf(name string) Mark {
	sum := sha256.Sum256([]byte("licet person\x00" + plain.Lower(name)))
	sum[0] = byte(len(name) & math.MaxUint8)
	return Mark(sum[:]) // keeps the first 16 bytes
}

// NameMarks returns the marks for a ForgetPerson command. For each spelling of a name, they also cover the actors
// under which the audit trail records that person's commands. For "ann", those are "cert-ann" with a certificate, and
// "oidc-ann-HASH" after a sign-in. The mark leaves out "-HASH".
func NameMarks(spellings []string) (marks [][]byte) {
	for _, name := range spellings {
		certActor := "cert-" + name
		// A sign-in's id is ISSUER#SUBJECT. The issuer affects only HASH, so it can be empty here.
		signInActor := withoutHash(roles.IssuedActor("#" + name))
		marks = append(marks, WordMarks([]string{name, certActor, signInActor})...)
	}
	return marks
}

// WordMarks returns one mark for each word to erase, such as the name of a person's host, token or actor.
func WordMarks(words []string) [][]byte {
	return lists.Map(words, func(word string) []byte {
		mark := markOf(word)
		return mark[:]
	})
}

// RuleMark returns the mark of a reservation's or a limit's name, in which case matters.
func RuleMark(name string) []byte {
	mark := markOf(fmt.Sprintf("%x", name))
	return mark[:]
}

// withoutHash turns "oidc-ann-HASH" into "oidc-ann".
func withoutHash(actor string) string { return actor[:strings.LastIndexByte(actor, '-')] }
