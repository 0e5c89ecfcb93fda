package report

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/report/events"
)

// A renamed person has one history, under their latest name (rule R9). Audit entries and day records keep the names of
// their time, so the time says who is meant: before Ann's rename, "ann" is Ann, and after it, a newcomer.

const (
	// renameKind is the name of the audit entries that rename a person.
	renameKind = "rename_person"
	// anySeq is higher than the number of any audit entry.
	anySeq = math.MaxInt64
)

// renameLog has the renames of the audit trail up to the entry searchedSeq. It is immutable.
type renameLog struct {
	// byLogin has the renames in their order, by the login of the old name.
	byLogin     map[string][]rename
	searchedSeq uint64
}

type rename struct {
	*fsmpb.PersonRenamed
	seq    uint64
	wallMs int64
}

// loadRenames brings the source's renames up to date. A node searches only the entries since its last search.
func (r *reportRun) loadRenames() error {
	source := &r.source
	known := cmp.Or(source.renames, new(renameLog))
	if source.Stats != nil {
		known = source.Stats.renames.Load()
	}
	source.renames = known
	last := cmp.Or(source.LastSeq, anySeq)
	if known.searchedSeq >= last {
		return nil
	}

	found, err := r.findRenames(known.searchedSeq, last)
	if err != nil {
		return err
	}
	source.renames = &renameLog{known.byLogin, last}
	if len(found) > 0 {
		source.renames.byLogin = map[string][]rename{}
		maps.Copy(source.renames.byLogin, known.byLogin)
	}
	for _, x := range found {
		login := person.Login(x.User)
		source.renames.byLogin[login] = append(slices.Clip(source.renames.byLogin[login]), x)
	}

	if source.Stats != nil {
		source.Stats.renames.CompareAndSwap(known, source.renames) // fails after an erasure, whose names must stay gone
	}
	return nil
}

// findRenames reads the renames between two audit entries. It skips the blocks that the search index rules out.
func (r *reportRun) findRenames(after, last uint64) (found []rename, err error) {
	partOf := func(uint64) auditindex.Part { return auditindex.Part{To: last} }
	if stats := r.source.Stats; stats != nil && stats.Index != nil {
		search := stats.Index.Search(renameKind)
		defer search.Close()
		partOf = search.Part
	}

	for after < last && err == nil {
		part := partOf(after + 1)
		end := min(part.To, last)
		if !part.CanSkip {
			err = auditdir.Walk(r.source.Path, after, func(entry *trail.Write, _ *auditfile.Hash) bool {
				outcome := new(fsmpb.Outcome)
				isRename := entry.KindName() == renameKind && outcome.UnmarshalVT(entry.Outcome()) == nil
				if isRename && outcome.GetRenamed() != nil && entry.Seq <= last {
					found = append(found, rename{outcome.GetRenamed(), entry.Seq, entry.WallMs})
				}
				end = max(end, entry.Seq) // jumps over deleted entries
				return entry.Seq < end && r.reportProgress() == nil
			})
		}
		after = end
		err = cmp.Or(err, r.reportProgress())
	}
	return found, err
}

// renamed returns the name of a pool's user of some time, after the renames up to the audit entry lastSeq.
func (s Source) renamed(pool *fsmpb.PoolRecord, user string, since time.Time, lastSeq uint64) string {
	var previous rename
	applies := func(x rename) bool {
		isLater := x.seq > previous.seq && s.ClockSetbacks.CorrectedMs(x.seq, x.wallMs) > since.UnixMilli()
		domain := s.domainOf(pool)
		isSame := domain.Key(x.User) == domain.Key(user) && s.ownerOf(pool) == s.companyOf(x.Customer)
		return isSame && isLater && x.seq <= lastSeq
	}
	for {
		list := s.renames.byLogin[person.Login(user)]
		i := slices.IndexFunc(list, applies)
		if i < 0 {
			return user
		}

		previous = list[i]
		if person.IsAddress(user) {
			user = s.domainOf(pool).Address(previous.NewName)
		} else {
			user = s.domainOf(pool).Key(previous.NewName)
		}
	}
}

// withLatestNames returns an event of a pool with the names that its people have today. It doesn't change event.
func (s Source) withLatestNames(pool *fsmpb.PoolRecord, event *events.Event) *events.Event {
	latest := func(user string) string { return s.renamed(pool, user, event.At, anySeq) }
	switch {
	case len(s.renames.byLogin) == 0:
	case event.Kind == events.PoolDefined:
		next := *event
		next.Definition = events.WithUsers(event.Definition, latest)
		return &next
	case latest(event.User) != event.User:
		next := *event
		next.User = latest(event.User)
		next.Checkout = proto.CloneOf(event.Checkout)
		next.Checkout.User = next.User
		return &next
	}
	return event
}

// ownerOf returns the hosted customer whose people use a pool, or "" for the cluster's own. Only a node knows.
func (s Source) ownerOf(pool *fsmpb.PoolRecord) string {
	if s.State == nil {
		return ""
	}
	return s.companyOf(customerOf(s.State, pool.Pool.Contract))
}

func (s Source) companyOf(customer string) string {
	if s.State == nil {
		return customer
	}
	return s.State.CompanyOf(customer)
}
