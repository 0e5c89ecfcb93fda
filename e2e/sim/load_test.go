package sim

import "time"

// load is how much goes on in a run. Most is found where much goes on, and hours of little are what a cluster has most of.
type load struct {
	name string
	// span is for how long things go wrong.
	span time.Duration
	// pause is by how much longer clients wait between what they ask for, and apart by how much faults are further apart.
	pause, apart int
	// heartbeat is a node's setting of that name.
	heartbeat time.Duration
	// look is how often the witness looks at all nodes.
	look time.Duration
	// three is how many clusters of three nodes there are to one of five, which takes twice as long.
	three int
	// roundTrip is between any two sites, unless a fault changes it.
	roundTrip time.Duration
}

// loads are all that there are, by name: twenty requests a second, one a second, one in three seconds. In "far", a
// follower knows of each commit long before its leader. "cuts" and "desks" have their own clients and faults.
var loads = map[string]load{
	"busy":  {"busy", time.Minute, 1, 1, 300 * time.Millisecond, 20 * time.Millisecond, 1, 0},
	"far":   {"far", time.Minute, 1, 3, time.Second, 50 * time.Millisecond, 9, 200 * time.Millisecond},
	"day":   {"day", 4 * time.Minute, 25, 8, time.Second, 50 * time.Millisecond, 1, 0},
	"night": {"night", 450 * time.Second, 100, 20, 2 * time.Second, 250 * time.Millisecond, 5, 0},
	"cuts":  {"cuts", 50 * time.Second, 0, 0, 2 * time.Second, 100 * time.Millisecond, 19, 0},
	"desks": {"desks", 2 * time.Minute, 0, 0, time.Second, 100 * time.Millisecond, 19, 0},
}

// soaked is the load of a seed in a soak. Of twenty seeds, one is "busy", one "day", four are "cuts", two "desks", two
// "far" and ten "night".
func soaked(seed uint64) load {
	switch seed % 20 {
	case 0:
		return loads["busy"]
	case 1:
		return loads["day"]
	case 2, 3, 4, 5:
		return loads["cuts"]
	case 6, 7:
		return loads["desks"]
	case 8, 9:
		return loads["far"]
	}
	return loads["night"]
}
