package poolfile

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/display/noun"
)

// This part has what `licet pool apply` and `licet apply` share.

// List replaces directories by their files. With nested, it includes those of their subdirectories.
func List(s *command.Session, names []string, nested bool) (files []string, err error) {
	if len(names) == 0 {
		return nil, s.Usagef("-f FILE is missing")
	}
	for _, name := range names {
		if info, err := os.Stat(name); err != nil || !info.IsDir() {
			files = append(files, name)
			continue
		}
		found, err := InDirectory(name, nested)
		if err != nil {
			return nil, s.Usagef("%v", command.ShortenPathError(err))
		}
		if len(found) == 0 {
			return nil, s.Usagef("the directory %s has no .yaml, .yml or .json file", name)
		}
		files = append(files, found...)
	}
	return files, nil
}

// InDirectory returns a directory's YAML and JSON files, without the hidden ones. It follows symbolic links, because
// pruning would delete the objects of a directory that it skipped.
func InDirectory(dir string, nested bool) (files []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		info, statErr := os.Stat(path)
		switch isDir := statErr == nil && info.IsDir(); {
		case strings.HasPrefix(entry.Name(), "."):
		case isDir && nested:
			more, err := InDirectory(path, true)
			if err != nil {
				return nil, err
			}
			files = append(files, more...)
		case !isDir && HasExtension(path):
			files = append(files, path)
		}
	}
	return files, err
}

// HasExtension reports whether a file's name ends as that of a YAML or JSON file does.
func HasExtension(name string) bool {
	return slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(name)))
}

// LeaveSizeToContracts ignores a file's size if the pool follows its contracts, which means that it grows with each
// purchase. Otherwise a file that is older than the last purchase would shrink the pool again (rule P11). current is
// empty for a new pool.
func LeaveSizeToContracts(s *command.Session, file string, d *apiv1.PoolDefinition, current apiv1.PoolDefinition) {
	if !noun.FollowsContracts(*d) || d.Size == 0 {
		return
	}
	if !noun.FollowsContracts(current) || current.Size != d.Size {
		s.Note("%s: licet ignores `size: %d`, because pool %s follows its contracts. To set the size, "+
			"write `follow: false`", file, d.Size, d.Name)
	}
	d.Size = 0
}

// Shortest returns a pool without its defaults, and without what its contracts or its resources' faults determine.
func Shortest(pool apiv1.PoolConfiguration) apiv1.PoolConfiguration {
	d := &pool.Definition
	if noun.FollowsContracts(*d) {
		d.Size = 0
	}
	for _, flag := range []**bool{&d.Follow, &d.Fixed, &d.TrustCallerGroups} {
		if *flag != nil && !**flag {
			*flag = nil
		}
	}

	lowest, highest := cmp.Or(d.TTLMin, seats.DefaultTTLMin), cmp.Or(d.TTLMax, seats.DefaultTTLMax)
	for field, standard := range map[*uint32]uint32{
		&d.TTLMin: seats.DefaultTTLMin, &d.TTLMax: seats.DefaultTTLMax,
		&d.TTLDefault: min(max(seats.DefaultTTL, lowest), highest),
		&d.OfferTTL:   seats.DefaultOfferTTL, &d.TicketTTL: seats.DefaultTicketTTL,
	} {
		if *field == standard {
			*field = 0
		}
	}

	d.Seats = withoutFaults(d.Seats)
	if !slices.ContainsFunc(d.Seats, func(x apiv1.OwnSeat) bool {
		return x.Name != "" || len(x.Values) > 0 || uint64(x.Number) > d.Size
	}) {
		d.Seats = nil
	}
	if len(d.Guests) == 0 {
		d.Guests = nil
	}
	return pool
}

// PrintShortest returns the file of a pool for `licet export`.
func PrintShortest(pool apiv1.PoolConfiguration) []byte {
	pool = Shortest(pool)
	pool.Definition.TrustCallerGroups = cmp.Or(pool.Definition.TrustCallerGroups, new(false))
	text := Print(pool.Definition)
	if pool.Inactive {
		text = append(text, "inactive: true\n"...)
	}
	return text
}
