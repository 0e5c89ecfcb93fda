package trail

import (
	"crypto/sha256"
	"math"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/store"
)

// Forgotten records a person whose name was erased from the audit trail. In place of the name, it holds hashes (see
// Mark), with which nodes find the name in their files. It is immutable.
type Forgotten struct {
	*fsmpb.ForgottenRecord
	store.Hashed
}

// Message implements store.Row.
func (x *Forgotten) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindForgotten, x.ForgottenRecord
}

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

// countsAgainstCustomer reports whether the erasure counts against a customer's quota. Only such a record has the time
// of its request, AskedMs.
func (x *Forgotten) countsAgainstCustomer() bool { return x.AskedMs != 0 }

// RequestedBy returns the customer against whose quota the record counts, or "".
func (x *Forgotten) RequestedBy() string {
	if !x.countsAgainstCustomer() {
		return ""
	}
	return x.Within.GetCustomer()
}

// QuotaWeight returns how many records this one counts as. Only a customer's large records count as more than one.
func (x *Forgotten) QuotaWeight() int {
	if !x.countsAgainstCustomer() {
		return 1
	}
	return 1 + x.SizeVT()/bytesPerQuotaUnit
}

// Mark identifies a name without storing it. The first byte is the name's length, for searching in
// text. The rest comes from its hash.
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

// withoutHash turns "oidc-ann-HASH" into "oidc-ann".
func withoutHash(actor string) string { return actor[:strings.LastIndexByte(actor, '-')] }
