// Package serverlog reads the files of FlexNet and RLM license servers. Read takes whole debug logs, RLM report logs
// and license files, for a report on the past. Follow takes the lines that a live debug log has gained.
//
// Debug logs weren't made for this. FlexNet's lines have no date and RLM's have no year, so the package works the
// dates out (clock.go). Rotated files can come in any order and can overlap, so it merges them by time (merge.go).
package serverlog

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/licet/licet/fsm/monitoring"
)

// Kind says what a line of a log reports.
type Kind uint8

// The kinds of entries.
const (
	// otherLine is a line without an event. It only shows that the server was running.
	otherLine Kind = iota
	// DaemonStarted means that a vendor daemon has started, and so has no seats checked out.
	DaemonStarted
	// Reserved is a reservation that a daemon lists when it reads its options. The holder says whom it is for.
	Reserved
	// Checkout and all later kinds are about a user's request.
	Checkout
	CheckIn
	// SeatsAdded means that a checkout has grown by some seats, or continues from the previous report log.
	SeatsAdded
	Queued
	Dequeued
	// DeniedNoSeat is a denial for lack of seats, and Denied one for any other reason. Substituted is a denial after
	// which the program got another feature instead.
	DeniedNoSeat
	Denied
	Substituted
)

// Name returns the name under which the kind is reported to the cluster, or "" if it isn't reported.
func (k Kind) Name() string {
	return [...]string{
		Checkout: monitoring.LogOut, CheckIn: monitoring.LogIn,
		Queued: monitoring.LogQueued, Dequeued: monitoring.LogDequeued,
		DeniedNoSeat: monitoring.LogNoSeat, Denied: monitoring.LogDenied, Substituted: monitoring.LogSubstituted,
	}[k]
}

func (k Kind) isRequest() bool { return k >= Checkout }

// IsDenial reports whether the line was a DENIED line.
func (k Kind) IsDenial() bool { return k >= DeniedNoSeat }

// Entry is one line of a log. It has no pointers, because there can be millions.
type Entry struct {
	// At is in seconds since 1970.
	At int64
	// The indexes refer to Names. For DaemonStarted, only the feature's daemon is set.
	FeatureIndex, HolderIndex uint32
	// Seats is 0 for a denial whose line doesn't say how many seats it was for.
	Seats uint32
	Kind  Kind
	// source tells the entries of overlapping files apart while they are merged.
	source uint16
}

// Feature is a feature of FlexNet or a product of RLM.
type Feature struct{ Daemon, Name string }

// Holder is a user on a host.
type Holder struct{ User, Host string }

// Names has the names that entries refer to. They are valid UTF-8 without control characters.
type Names struct {
	Features []Feature
	Holders  []Holder

	indexByFeature map[Feature]uint32
	indexByHolder  map[Holder]uint32
}

// featureIndex returns the index of a feature in n.Features, and adds the feature if it is new.
func (n *Names) featureIndex(daemon, name string) uint32 {
	i, known := n.indexByFeature[Feature{daemon, name}]
	if !known {
		if n.indexByFeature == nil {
			n.indexByFeature = map[Feature]uint32{}
		}
		i = uint32(len(n.Features)) //nolint:gosec // G115: memory runs out first
		n.indexByFeature[Feature{strings.Clone(daemon), strings.Clone(name)}] = i
		n.Features = append(n.Features, Feature{toPrintable(daemon), toPrintable(name)})
	}
	return i
}

// holderIndex returns the index of a holder in n.Holders, and adds the holder if it is new.
func (n *Names) holderIndex(user, host string) uint32 {
	i, known := n.indexByHolder[Holder{user, host}]
	if !known {
		if n.indexByHolder == nil {
			n.indexByHolder = map[Holder]uint32{}
		}
		i = uint32(len(n.Holders)) //nolint:gosec // G115: memory runs out first
		n.indexByHolder[Holder{strings.Clone(user), strings.Clone(host)}] = i
		n.Holders = append(n.Holders, Holder{toPrintable(user), toPrintable(host)})
	}
	return i
}

// toPrintable converts a name to UTF-8 without control characters. Each name is decoded separately, because clients
// send names in their own encodings.
func toPrintable(text string) string {
	if !utf8.ValidString(text) {
		text, _ = charmap.Windows1252.NewDecoder().String(text) // every byte has a character
	}
	return strings.Clone(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text))
}
