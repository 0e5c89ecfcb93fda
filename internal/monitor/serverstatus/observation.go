package serverstatus

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/input/names"
)

// A server's status is sent to the cluster as an observation. A large one is split into parts, each of which is one
// API request and becomes one command of the state machine. In licet, each feature of the server becomes a product with
// its own pool. A holder is one checkout of a feature.

const (
	// maxPartBytes limits a part as protobuf. As JSON it may be twice as long, which nodes accept by default.
	maxPartBytes = fsm.MaxBody - 4096
	// A part also has a maximum number of features and of holders. Each of them counts as at least this many bytes, so
	// that a part within maxPartBytes can't exceed those numbers.
	minFeatureBytes = maxPartBytes/monitoring.MaxObservedFeatures + 1
	minHolderBytes  = maxPartBytes/monitoring.MaxObservedLines + 1
	// frameBytes is the protobuf overhead of a nested message.
	frameBytes = 4
	// maxLogBytes is how much of a part is set aside for log events.
	maxLogBytes = maxPartBytes / 4
	// maxNameBytes limits a holder's user, its host, and the text that follows them.
	maxNameBytes = 100
)

// Options say how a status is sent.
type Options struct {
	Server   string
	ValidFor uint32
	// FeaturePatterns has the patterns of the features to monitor, as for Matches.
	FeaturePatterns []string
	// Log has events from the server's log file, and is sent with the first part. LoggedDaemons lists the vendor
	// daemons whose checkouts that file records.
	Log           *apiv1.ObservedLog
	LoggedDaemons []string
}

// ObservationParts returns the requests that report a status to a cluster, and everything that they leave out. There
// is at least one request. The request for an empty status makes the server's pools stale.
func (s Status) ObservationParts(o Options) (parts []apiv1.Observation, skipped []Skipped) {
	features, skipped := s.nameFeatures(o)
	// If one of several license servers is down, the status may lack features that still exist.
	partial := s.SomeServerDown && len(features) > 0
	template := apiv1.Observation{Server: o.Server, ValidFor: o.ValidFor, Partial: partial}
	part := template
	bytesLeft := maxPartBytes
	if o.Log != nil {
		part.Log = o.Log
		bytesLeft -= maxLogBytes
	}
	for _, f := range features {
		observed, size, unlisted := f.toObserved(o)
		if unlisted > 0 {
			skipped = append(skipped, Skipped{
				Name: fmt.Sprintf("the names of %d users of %s", unlisted, f.Name),
				Why:  "there are too many to list; their seats are counted under " + seats.UnnamedUser,
			})
		}
		if size > bytesLeft {
			// Each part covers a range of feature names. End this range, and begin the next with this feature.
			part.Before = observed.Name
			parts = append(parts, part)
			part = template
			bytesLeft = maxPartBytes
			part.From = observed.Name
		}
		part.Features = append(part.Features, observed)
		bytesLeft -= size
	}
	return append(parts, part), skipped
}

// IsLogged reports whether a log that covers the given vendor daemons has all checkouts of the feature.
func (f Feature) IsLogged(daemons []string) bool {
	for _, own := range f.Daemons {
		if !slices.ContainsFunc(daemons, func(logged string) bool { return strings.EqualFold(own, logged) }) {
			return false
		}
	}
	return len(daemons) > 0
}

// expiries returns the earliest dates on which licenses expire. A license is valid until the end of its last day.
func (f Feature) expiries() (list []apiv1.Expiry) {
	for _, day := range slices.SortedFunc(maps.Keys(f.SeatsByLastDay), time.Time.Compare) {
		if !day.IsZero() && len(list) < monitoring.MaxExpiries {
			list = append(list, apiv1.Expiry{Ends: day.AddDate(0, 0, 1), Seats: quantity(f.SeatsByLastDay[day])})
		}
	}
	return list
}

// holdersWithRepeatsLast returns the feature's holder lines, with the first line of each user and machine ahead of all
// repeats. If sessions share a seat, there are more lines than seats, and the cluster assigns seats in this order (rule
// O2).
func (f Feature) holdersWithRepeatsLast() []HolderLine {
	var first, further []HolderLine
	seen := map[[2]string]bool{}
	for _, l := range f.Holders {
		if holder := [2]string{l.User, l.Machine}; seen[holder] {
			further = append(further, l)
		} else {
			first = append(first, l)
			seen[holder] = true
		}
	}
	return append(first, further...)
}

// toObserved converts a feature with as many holders as fit into one part. It also returns the encoded size, and
// the number of holders left out, whose seats still count in the total (rule O2).
func (f namedFeature) toObserved(o Options) (observed apiv1.ObservedFeature, size, unlisted int) {
	if f.ignored {
		return apiv1.ObservedFeature{Name: f.product, Issued: quantity(f.Issued), Ignored: true}, minFeatureBytes, 0
	}
	observed = apiv1.ObservedFeature{
		Name: f.product, Issued: quantity(f.Issued), InUse: quantity(f.InUse), Reserved: quantity(f.Reserved),
		Queued: quantity(f.Queued), Dated: f.SeatsByLastDay != nil, Expiries: f.expiries(),
		Logged: f.IsLogged(o.LoggedDaemons),
	}
	size = minFeatureBytes + len(observed.Expiries)*minHolderBytes // an expiry counts like the smallest holder
	for i, line := range f.holdersWithRepeatsLast() {
		h := line.toObservedHolder()
		holderSize := holderSizeInPart(h)
		if size+holderSize > maxPartBytes-maxLogBytes {
			return observed, size, len(f.Holders) - i
		}
		if h.Seats > 0 {
			observed.Holders = append(observed.Holders, h)
			size += holderSize
		}
	}
	return observed, size, 0
}

// toObservedHolder converts a line of the status. A user name with spaces makes the line ambiguous: "Ann Lee pc1" may
// be read as user Ann on host Lee. Rest therefore passes on the remaining words, here "pc1". Mark is a short hash that
// distinguishes this checkout from others.
func (l HolderLine) toObservedHolder() apiv1.ObservedHolder {
	return apiv1.ObservedHolder{
		User:   userName(l.User),
		Client: machineName(l.Machine),
		Rest:   truncateName(strings.TrimPrefix(l.RawHolder, l.User+" "+l.Machine)),
		Seats:  quantity(l.Seats),
		Mark:   strconv.FormatUint(hashOf(l.RawHolder, l.CheckoutID), 36),
	}
}

// holderSizeInPart returns how many bytes a holder counts towards maxPartBytes.
func holderSizeInPart(h apiv1.ObservedHolder) int {
	text, _ := json.Marshal(h) // texts and a number can always be encoded
	// The limit for JSON is twice that for protobuf, so the JSON counts with half its length.
	return max(holderToProto(h).SizeVT()+frameBytes, len(text)/2+1, minHolderBytes)
}

func quantity(n int64) uint64 { return uint64(max(n, 0)) }

// userName normalises a user's name. It truncates again afterwards, because normalising can change the length.
func userName(text string) string {
	return cmp.Or(truncateName(names.Person(truncateName(text))), seats.UnnamedUser)
}

func machineName(text string) string { return cmp.Or(truncateName(text), seats.UnnamedUser) }

func truncateName(text string) string {
	return strings.TrimSpace(strings.ToValidUTF8(text[:min(len(text), maxNameBytes)], ""))
}

func hashOf(texts ...string) uint64 {
	sum := sha256.Sum256([]byte(strings.Join(texts, "\n")))
	return binary.BigEndian.Uint64(sum[:])
}
