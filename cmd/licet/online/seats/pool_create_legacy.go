package seats

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/pooldef"
)

// usesLegacyCreate reports whether `licet pool create` was called as in earlier releases: with --name or a file.
func usesLegacyCreate(s *command.Session) bool {
	if s.IsSet("resources") {
		return false
	}
	return s.IsSet("name") || isPoolFile(s.Args[0])
}

// createInactive keeps the behaviour of earlier releases for `licet pool create` with a file or with --name. The
// pool is inactive and has no queue by default. A pool from a file has no default partition grace period either.
func createInactive(s *command.Session) (err error) {
	definition := new(apiv1.PoolDefinition)
	fromFile := len(s.Args) > 0
	if fromFile {
		if definition, err = poolfile.Read(s, s.Args[0], *definition); err != nil {
			return err
		}
	}
	if err := poolfile.FromFlags(s, definition); err != nil {
		return err
	}
	lacksSize := definition.Size == 0 && !noun.FollowsContracts(*definition)
	if definition.Name == "" || definition.Contract == "" || lacksSize || len(definition.Products) == 0 {
		return s.Usagef(
			"--name needs --contract, --size and --product; `licet pool create NAME` can look some of them up",
		)
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
		if !fromFile && !s.IsSet("ride-out") {
			defaults, err := pooldef.Defaults(s.Ctx(), c)
			if err != nil {
				return nil, err
			}
			definition.RideOut = defaults.RideOut
		}
		answer, err := c.CreatePool(ctx, *definition)
		if err == nil && fromFile {
			noteGracePeriod(s, c, definition)
		}
		return answer, err
	}
	answer, err := command.SendChange(s, send)
	return printPoolChange(s, "create", answer, err)
}

// noteGracePeriod warns if a pool has no partition grace period (RideOut), although the cluster's default has one.
func noteGracePeriod(s *command.Session, c *client.Client, d *apiv1.PoolDefinition) {
	if d.RideOut != 0 || s.IsSet("ride-out") || s.JSON() {
		return
	}
	// The pool has been created, so an error here only suppresses the note.
	if defaults, _ := pooldef.Defaults(s.Ctx(), c); defaults.RideOut != 0 {
		s.Note("during a network partition, users at an isolated site will lose their seats in this pool. " +
			"To keep them working, add `ride_out: 4h` to the file, and run `licet pool apply -f FILE`")
	}
}

// isPoolFile reports whether an argument is a file rather than a pool's name. Some commands took only a file in
// earlier releases.
func isPoolFile(word string) bool {
	if info, err := os.Stat(word); err == nil && !info.IsDir() {
		return true
	}
	return word == "-" || strings.ContainsAny(word, `/\`) || hasPoolExtension(word)
}

func hasPoolExtension(file string) bool {
	return slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(file)))
}
