package serverstatus

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/lazy"
	"github.com/licet/licet/internal/names"
)

const (
	// partBytes is the room in one command. As JSON, a part may be twice as long, which a node takes by default.
	partBytes = fsm.MaxBody - 4096
	// featureBytes and holderBytes are the least room that one counts for. They keep a part within the other limits.
	featureBytes = partBytes/fsm.MaxObservedFeatures + 1
	holderBytes  = partBytes/fsm.MaxObservedLines + 1
	// maxWords is how many bytes are kept of a line's user, of its machine, and of what follows them.
	maxWords = 100
)

var notOfAName = lazy.Regexp(`[^A-Za-z0-9._-]`)

// Parts returns the requests that tell a cluster of a status, and all that they leave out. There is at least one
// request. That of an empty status makes the server's pools stale.
func (s Status) Parts(server string, validFor uint32) (parts []apiv1.Observation, skipped []Skipped) {
	features, skipped := s.named(server)
	part, room := apiv1.Observation{Server: server, ValidFor: validFor}, partBytes
	for _, f := range features {
		x, size, unlisted := f.observed()
		if unlisted > 0 {
			skipped = append(skipped, Skipped{
				Name: fmt.Sprintf("the names of %d users of %s", unlisted, f.Name),
				Why:  "there are too many to list; their seats are counted under " + fsm.Unnamed,
			})
		}
		if size > room {
			part.Before = x.Name
			parts = append(parts, part)
			part, room = apiv1.Observation{Server: server, ValidFor: validFor, From: x.Name}, partBytes
		}
		part.Features, room = append(part.Features, x), room-size
	}
	return append(parts, part), skipped
}

// named returns the features that can have a pool, under the names of their products and sorted by those.
func (s Status) named(server string) (list []Feature, skipped []Skipped) {
	product := func(name string) string { return notOfAName().ReplaceAllString(name, "_") }
	times := map[string]int{}
	for _, f := range s.Features {
		times[product(f.Name)]++
	}
	for _, x := range s.Skipped {
		if skipped = append(skipped, x); x.Unreadable {
			times[product(x.Name)]++
		}
	}
	for _, f := range s.Features {
		x := Skipped{Name: f.Name}
		switch f.Name = product(f.Name); {
		case len(fsm.WatchedPool(server, f.Name)) > fsm.MaxWatchedName:
			x.Why = fmt.Sprintf("its pool name would be longer than %d characters", fsm.MaxWatchedName)
		case signed.CheckName("name", f.Name) != nil:
			x.Why = "its name doesn't start with a letter or a digit"
		case times[f.Name] > 1 && f.Name != x.Name:
			x.Why = "another feature would also be called " + f.Name
		case f.Issued == 0:
			x.Why = "no seats are issued"
		default:
			list = append(list, f)
			continue
		}
		skipped = append(skipped, x)
	}
	slices.SortFunc(list, func(a, b Feature) int { return cmp.Compare(a.Name, b.Name) })
	return list, skipped
}

// observed converts a feature with as many holders as fit into one part. The total counts the others (rule O2).
func (f Feature) observed() (x apiv1.ObservedFeature, size, unlisted int) {
	x = apiv1.ObservedFeature{Name: f.Name, Issued: quantity(f.Issued), InUse: quantity(f.InUse), Reserved: quantity(f.Reserved)}
	size = featureBytes
	for i, l := range f.Lines {
		h := apiv1.ObservedHolder{
			User: cmp.Or(short(names.Person(short(l.User))), fsm.Unnamed), Client: cmp.Or(short(l.Machine), fsm.Unnamed),
			Rest: short(strings.TrimPrefix(l.Who, l.User+" "+l.Machine)), Seats: quantity(l.Seats),
			Mark: strconv.FormatUint(keyOf(l.Who, l.Mark), 36),
		}
		text, _ := json.Marshal(h) // texts and a number can always be encoded
		const frame = 4
		more := max(lineOf(h).SizeVT()+frame, len(text)/2+1, holderBytes)
		if size+more > partBytes {
			return x, size, len(f.Lines) - i
		}
		if h.Seats > 0 {
			x.Holders, size = append(x.Holders, h), size+more
		}
	}
	return x, size, 0
}

func quantity(n int64) uint64 { return uint64(max(n, 0)) }

func short(text string) string {
	return strings.TrimSpace(strings.ToValidUTF8(text[:min(len(text), maxWords)], ""))
}

func keyOf(texts ...string) uint64 {
	sum := sha256.Sum256([]byte(strings.Join(texts, "\n")))
	return binary.BigEndian.Uint64(sum[:])
}

// Command returns the command for a request whose features are sorted.
func Command(x apiv1.Observation) *fsmpb.Body {
	cmd := &fsmpb.Observe{Server: x.Server, ValidFor: cmp.Or(x.ValidFor, fsm.DefaultValidFor), From: x.From, Before: x.Before}
	for _, f := range x.Features {
		feature := &fsmpb.ObservedFeature{Name: f.Name, Issued: f.Issued, InUse: f.InUse, Reserved: f.Reserved}
		for _, h := range f.Holders {
			feature.Lines = append(feature.Lines, lineOf(h))
		}
		cmd.Features = append(cmd.Features, feature)
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_Observe{Observe: cmd}}
}

// lineOf spells a holder's names as those of a checkout, so that the state machine can compare them (rule N1).
func lineOf(h apiv1.ObservedHolder) *fsmpb.ObservedLine {
	x := &fsmpb.ObservedLine{Key: keyOf(h.User, h.Client, h.Rest, h.Mark), Seats: h.Seats, User: names.Person(h.User), Client: h.Client}
	// No name or machine has a slash, and most displays do.
	rest, _, _ := strings.Cut(h.Rest, "/")
	if words := short(names.Person(h.Client + " " + rest)); words != h.Client {
		x.Words = words
	}
	return x
}
