package serverstatus

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/system/lazy"
)

// A server's status is sent to the cluster as an observation. A large one is split into parts, each of which is one
// API request and becomes one command of the state machine. In licet, each feature of the server becomes a product with
// its own pool.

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
				Why:  "there are too many to list; their seats are counted under " + pools.UnnamedUser,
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
		holderSize := encodedSize(h, holderToProto(h).SizeVT(), minHolderBytes)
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

// encodedSize returns how many of a part's bytes a holder or an event uses up. A part has three limits: its size as
// protobuf, twice that size as JSON, and its number of items. An item is charged for the one of which it takes most.
func encodedSize(item any, protoSize, minSize int) int {
	text, _ := json.Marshal(item) // an event's time is in range, and the rest can always be encoded
	return max(protoSize+frameBytes, len(text)/2+1, minSize)
}

func quantity(n int64) uint64 { return uint64(max(n, 0)) }

// userName normalises a user's name. It truncates again afterwards, because normalising can change the length.
func userName(text string) string {
	return cmp.Or(truncateName(names.Person(truncateName(text))), pools.UnnamedUser)
}

func machineName(text string) string { return cmp.Or(truncateName(text), pools.UnnamedUser) }

func truncateName(text string) string {
	return strings.TrimSpace(strings.ToValidUTF8(text[:min(len(text), maxNameBytes)], ""))
}

func hashOf(texts ...string) uint64 {
	sum := sha256.Sum256([]byte(strings.Join(texts, "\n")))
	return binary.BigEndian.Uint64(sum[:])
}

// namedFeature is a feature with the name that it has in licet.
type namedFeature struct {
	Feature
	product string
	// ignored is true if Options.FeaturePatterns excludes the feature. Only its name and its total seats are sent.
	ignored bool
}

// nameFeatures returns the features that can have a pool, sorted by the names of their products.
func (s Status) nameFeatures(o Options) (list []namedFeature, skipped []Skipped) {
	nameCounts := map[string]int{} // how many features would get each product name, including the unreadable ones
	for _, f := range s.Features {
		nameCounts[productName(o.Server, f.FullName())]++
	}
	for _, unusable := range s.Skipped {
		if unusable.Unreadable {
			nameCounts[productName(o.Server, unusable.Name)]++
		}
		if Matches(o.FeaturePatterns, unusable.Name) {
			skipped = append(skipped, unusable)
		}
	}
	for _, f := range s.Features {
		candidate := namedFeature{Feature: f, product: productName(o.Server, f.FullName())}
		candidate.ignored = !Matches(o.FeaturePatterns, f.Name) && !Matches(o.FeaturePatterns, candidate.product)
		switch why := candidate.whySkipped(o.Server, nameCounts[candidate.product]); {
		case why == "":
			list = append(list, candidate)
		case !candidate.ignored:
			skipped = append(skipped, Skipped{Name: f.FullName(), Why: why})
		}
	}
	slices.SortFunc(list, func(a, b namedFeature) int { return cmp.Compare(a.product, b.product) })
	return list, skipped
}

// whySkipped says why a feature can't have a pool, or returns "". sameName counts the features with its product
// name, including itself.
func (f namedFeature) whySkipped(server string, sameName int) string {
	// If names collide, a feature whose name licet did not have to change keeps it.
	renamed := f.product != f.Name || f.NeedsDaemonPrefix
	switch {
	case len(pools.MonitoredPoolName(server, f.product)) > monitoring.MaxMonitoredName:
		return fmt.Sprintf("its pool name would be longer than %d characters; use a shorter NAME",
			monitoring.MaxMonitoredName)
	case signed.CheckName("name", f.product) != nil:
		return "its name doesn't start with a letter or a digit"
	case sameName > 1 && renamed:
		return "another feature would also be called " + f.product
	case f.Issued == 0:
		return "no seats are issued"
	}
	return ""
}

var invalidNameChars = lazy.Regexp(`[^A-Za-z0-9._-]`)

// productName turns a feature's name into one that a product can have. If that is too long for the pool's name, a
// hash replaces its end.
func productName(server, feature string) string {
	const hashLength = 6
	name := invalidNameChars().ReplaceAllString(feature, "_")
	bytesLeft := monitoring.MaxMonitoredName - len(pools.MonitoredPoolName(server, ""))
	if len(name) > bytesLeft && bytesLeft > 2*hashLength { // with less room, too little of the name would remain
		const hashBits, bitsPerHexDigit = 64, 4
		shortHash := hashOf(feature) >> (hashBits - bitsPerHexDigit*hashLength)
		prefix := name[:bytesLeft-len("-")-hashLength]
		return fmt.Sprintf("%s-%0*x", prefix, hashLength, shortHash)
	}
	return name
}

// Matches reports whether a feature's name matches one of some patterns, such as "ansys*". Case doesn't matter, and an
// empty list of patterns matches every name.
func Matches(patterns []string, name string) bool {
	return len(patterns) == 0 || slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(strings.ToLower(pattern), strings.ToLower(name)) // a bad pattern matches nothing
		return matches
	})
}

// LogBatches converts the new entries of a server's debug log to batches of events, each of which fits into one request
// to the cluster. There is always at least one batch, and they must be sent in order.
func (s Status) LogBatches(server string, update *serverlog.Update) []*apiv1.ObservedLog {
	// maxLogBytes is the room in a request. A batch needs some of it for From and To, its two positions in the log.
	const bytesPerBatch = maxLogBytes - 2*monitoring.MaxLogCursor
	const minEventBytes = maxLogBytes/monitoring.MaxLogEvents + 1 // keeps a batch within MaxLogEvents
	products := s.productsOf(server, update.Features)
	batch := &apiv1.ObservedLog{From: update.StartCursor}
	bytesLeft := bytesPerBatch
	batches := []*apiv1.ObservedLog{batch}
	for i, logEntry := range update.Entries {
		kind := logEntry.Kind.Name()
		if kind == "" || products[logEntry.FeatureIndex] == "" {
			continue
		}
		holder := update.Holders[logEntry.HolderIndex]
		event := apiv1.LogEvent{
			Feature: products[logEntry.FeatureIndex],
			Kind:    kind,
			At:      time.Unix(max(logEntry.At, 1), 0).UTC(),
			Seats:   uint64(logEntry.Seats),
			User:    userName(holder.User),
			Client:  machineName(holder.Host),
		}
		size := encodedSize(event, eventToProto(event).SizeVT(), minEventBytes)
		if size > bytesLeft {
			batch.To = update.CursorBefore(i)
			batch = &apiv1.ObservedLog{From: batch.To}
			bytesLeft = bytesPerBatch
			batches = append(batches, batch)
		}
		batch.Events = append(batch.Events, event)
		bytesLeft -= size
	}
	batch.To = update.CursorBefore(len(update.Entries))
	return batches
}

// Find returns the feature that a log's lines are about, or nil. FlexNet ignores the case of a feature's name.
func (s Status) Find(daemon, name string) *Feature {
	for i, f := range s.Features {
		if strings.EqualFold(f.Name, name) && (len(f.Daemons) != 1 || strings.EqualFold(f.Daemons[0], daemon)) {
			return &s.Features[i]
		}
	}
	return nil
}

// productsOf returns licet's product name for each feature of a log, or "" if that name would be invalid. Features that
// this status doesn't list get a name too, because the cluster may already have a pool for them.
func (s Status) productsOf(server string, features []serverlog.Feature) []string {
	products := make([]string, len(features))
	for i, logged := range features {
		name := logged.Name
		if f := s.Find(logged.Daemon, logged.Name); f != nil {
			name = f.FullName()
		}
		name = productName(server, name)
		if signed.CheckName("name", name) == nil {
			products[i] = name
		}
	}
	return products
}

// One status can cover several license servers, and each can run several vendor daemons. If the same daemon has a
// feature on several servers, the seats are added up. Features of the same name from different daemons are different
// products.

var (
	daemonsHeading = lazy.Regexp(`^Vendor daemon status \(on (\S+)\)`)
	daemonState    = lazy.Regexp(`^(\S+): (UP\b|The desired vendor)`)
)

// status merges the parsed entries, and divides them into usable and skipped features.
func (p *parser) status() Status {
	status := Status{SomeServerDown: p.earlierServerDown || p.isDown()}
	for _, e := range p.mergeFeatures() {
		if e.skipReason != "" {
			status.Skipped = append(status.Skipped, Skipped{e.FullName(), e.skipReason, e.unreadable()})
			continue
		}
		e.Issued = min(e.Issued, maxSeats)
		e.InUse = min(e.InUse, maxSeats)
		e.Reserved = min(e.Reserved, maxSeats)
		p.applyExpiries(e)
		status.Features = append(status.Features, e.Feature)
	}
	return status
}

// mergeFeatures adds up the entries that several servers have for one feature. The first entry of a name is kept
// even if it is unreadable, because another server's counts alone would be wrong.
func (p *parser) mergeFeatures() (list []*parsedFeature) {
	// maxDaemons bounds the work for a text that repeats one name.
	const maxDaemons = 16
	// source identifies one server's contribution to a merged entry.
	type source struct {
		merged *parsedFeature
		host   string
	}
	byName := map[string][]*parsedFeature{}
	counted := map[source]bool{}
	for _, e := range p.parsedFeatures {
		if e.skipReason == reasonUncounted {
			list = append(list, e) // it has no seats to add up
			continue
		}
		// sameName has one entry for each daemon. target is the one that e belongs to, if any.
		sameName := byName[e.Name]
		var target *parsedFeature
		if i := slices.IndexFunc(sameName, func(first *parsedFeature) bool { return !e.ofOtherDaemon(first) }); i >= 0 {
			target = sameName[i]
		}
		isFromFurtherServer := target != nil && e.host != "" && target.host != "" && !counted[source{target, e.host}]
		switch {
		case isFromFurtherServer:
			counted[source{target, e.host}] = true
			target.add(e)
		case target == nil && len(sameName) < maxDaemons: // the first entry of this daemon
			byName[e.Name] = append(sameName, e)
			counted[source{e, e.host}] = true
			if len(sameName) > 0 {
				// Several daemons have this name, so FullName must tell them apart.
				e.NeedsDaemonPrefix = true
				sameName[0].NeedsDaemonPrefix = true
			}
			list = append(list, e)
		default:
			// There are too many daemons, or a server is unnamed or already counted. Never count seats twice.
			e.skipReason = reasonRepeated
			list = append(list, e)
		}
	}
	return list
}

// daemonList is the host and the vendor daemons under which FlexNet lists the next features.
type daemonList struct {
	host    string
	daemons []string
	// followedByFeature is true once a feature has followed the list, so that the next daemon starts a new list.
	followedByFeature bool
}

// parseDaemonLine updates the list if a line is a heading or gives the state of a daemon. It ignores other lines.
func (d *daemonList) parseDaemonLine(line string) {
	if m := daemonsHeading().FindStringSubmatch(line); m != nil {
		*d = daemonList{host: strings.ToLower(m[1])}
	} else if strings.HasPrefix(line, "License server status") {
		*d = daemonList{}
	} else if m := daemonState().FindStringSubmatch(line); m != nil {
		if d.followedByFeature {
			*d = daemonList{host: d.host}
		}
		if m[2] == "UP" {
			d.daemons = append(d.daemons, m[1])
		}
	}
}

// unreadable reports whether the entry is skipped because its counts are unknown. Uncounted features and repeated
// entries are skipped too, but no seats are missed without them.
func (e *parsedFeature) unreadable() bool {
	return e.skipReason != "" && e.skipReason != reasonUncounted && e.skipReason != reasonRepeated
}

// ofOtherDaemon reports whether two entries are known to come from different vendor daemons.
func (e *parsedFeature) ofOtherDaemon(other *parsedFeature) bool {
	return len(e.Daemons) == 1 && len(other.Daemons) == 1 && e.Daemons[0] != other.Daemons[0]
}

// add adds another server's seats of the same feature. If that server's entry is unreadable, the sum is skipped too.
func (e *parsedFeature) add(other *parsedFeature) {
	if other.unreadable() {
		e.skipReason = other.skipReason
	}
	e.Issued += other.Issued
	e.InUse += other.InUse
	e.Reserved += other.Reserved
	e.Queued += other.Queued
	e.Holders = append(e.Holders, other.Holders...)
	for day, seats := range other.SeatsByLastDay {
		e.addExpiry(day, seats)
	}
}

// FullName returns the feature's name, or "daemon.name" if another daemon has a feature of the same name.
func (f Feature) FullName() string {
	if f.NeedsDaemonPrefix {
		return f.Daemons[0] + "." + f.Name
	}
	return f.Name
}
