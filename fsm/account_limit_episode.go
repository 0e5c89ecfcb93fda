package fsm

import "github.com/licet/licet/fsm/fsmpb"

// Episode is a period in which the seat limit keeps people out of one area of an instance (rule
// A6). It begins with the first denial. It ends when a seat becomes free because an account leaves
// or the allocation grows.
type Episode struct {
	Serial  uint64
	Area    string
	SinceMs int64
	// Notice is the id of the episode's only notice.
	Notice uint64
	hashed
}

func (e *Episode) message(*encoder) (recordKind, message) {
	return 24, &fsmpb.EpisodeRecord{Serial: e.Serial, Area: e.Area, SinceMs: e.SinceMs, Notice: e.Notice}
}

// beginEpisode records that a limit stopped somebody. The first denial opens an episode and creates
// its notice. Later denials change nothing (rule A6).
func (s *State) beginEpisode(i *Instance, area string, code Code) {
	key := instanceKey(i.Serial, area)
	// Skip areas without an allocation: callers could invent any number of them.
	if _, open := s.episodes.get(key); open || !i.Allocation.has(area) {
		return
	}
	n := s.addNotice(s.areaNotice(NoticeKind(code), i, area))
	s.episodes.set(&s.digest, key, &Episode{Serial: i.Serial, Area: area, SinceMs: n.WallMs, Notice: n.ID})
}

// endEpisode ends an area's episode if a seat is free. Call it after an account has left the area
// or the allocation has grown.
func (s *State) endEpisode(i *Instance, area string) {
	if s.room(i, area) > 0 {
		s.episodes.delete(&s.digest, instanceKey(i.Serial, area))
	}
}

// freedByResize ends the episodes of the areas that grew.
func (s *State) freedByResize(i *Instance, before Quantities) {
	for _, x := range i.Allocation.above(before) {
		s.endEpisode(i, x.Name)
	}
}

// dropEpisodes ends all episodes of a removed instance.
func (s *State) dropEpisodes(i *Instance) {
	for _, x := range i.Allocation {
		s.episodes.delete(&s.digest, instanceKey(i.Serial, x.Name))
	}
}
