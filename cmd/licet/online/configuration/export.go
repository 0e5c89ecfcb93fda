package configuration

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Export is `licet export`.
func Export() *cli.Command {
	return command.Verb{
		Name: "export", Usage: "write the cluster's configuration to files", Args: []string{"DIRECTORY"},
		Run: export,
		Flags: []cli.Flag{
			command.BoolFlag("replace", "overwrite the directory's configuration files, and delete the others"),
		},
		About: "Writes the pools, groups, instances, site quotas, prices, webhooks, settings and the definitions\n" +
			"of API tokens, for `licet diff` and `licet apply`. The files have no secrets.\n\n" +
			"Contracts, named users, blocks, monitored pools and hosted customers are not configuration, so\n" +
			"an export doesn't replace a backup.",
	}.Command()
}

func export(s *command.Session) error {
	dir := s.Args[0]
	if dir == "" || dir == "-" {
		return s.Usagef("DIRECTORY is missing")
	}
	answer, err := s.Query((*client.Client).Configuration).Send()
	if err != nil {
		return err
	}
	texts := filesOf(answer.Value)
	stale, err := checkExisting(s, dir, texts, isOfOneSite(&answer.Value))
	if err != nil {
		return err
	}
	if isOfOneSite(&answer.Value) {
		s.Note("the export has only the pools and instances that your role covers")
	}

	written := slices.Sorted(maps.Keys(texts))
	if err := writeFiles(s, dir, texts, stale); err != nil {
		return command.Failf(command.ExitInternal, "The export is incomplete. Run it again, with --replace.", "%v", err)
	}
	var synced []string
	for _, group := range groupsOf(&answer.Value) {
		if group.Synced {
			synced = append(synced, group.name)
		}
	}
	if synced != nil {
		s.Note("a directory sync maintains these groups, so their members are left out: %s",
			humanize.AbbreviateList(synced))
	}
	output := map[string]any{"directory": dir, "files": written, "deleted": append([]string{}, stale...)}
	return s.PrintValue(output, func(p *command.Page) {
		for _, file := range stale {
			p.SafeLine("Deleted %s.", file)
		}
		p.Confirm("export", "%s to %s", humanize.Plural(len(written), "file"), dir)
	})
}

// isOfOneSite reports whether a configuration is a site operator's part. A whole one always has settings.
func isOfOneSite(c *apiv1.Configuration) bool { return c.Settings == nil }

// filesOf returns the files of a configuration by their relative paths. Their order doesn't depend on ids, so that
// equal clusters have equal files.
func filesOf(c apiv1.Configuration) map[string][]byte {
	texts := map[string][]byte{}
	taken := map[string]bool{}
	add := func(dir, name string, text []byte) {
		path := filepath.Join(dir, name)
		for n := 2; taken[strings.ToLower(path)]; n++ { // many file systems ignore case
			path = filepath.Join(dir, fmt.Sprintf("%s+%d", name, n))
		}
		taken[strings.ToLower(path)] = true
		texts[path+".yaml"] = text
	}

	for _, pool := range c.Pools {
		add("pools", pool.Definition.Name, poolFileOf(pool))
	}
	for _, x := range groupsOf(&c) {
		one := map[string]apiv1.GroupConfiguration{x.name: x.GroupConfiguration}
		add("groups", fileNameOf(x.name), sections.Write(&apiv1.Configuration{Groups: one}))
	}
	if c.Settings != nil {
		add("", "settings", sections.Write(&apiv1.Configuration{Settings: c.Settings}, "settings"))
	}

	slices.SortFunc(c.Instances, func(a, b apiv1.InstanceConfiguration) int {
		return cmp.Or(cmp.Compare(a.Contract, b.Contract), cmp.Compare(a.Name, b.Name))
	})
	for name, part := range map[string]apiv1.Configuration{
		"prices": {Prices: c.Prices}, "quotas": {Quotas: c.Quotas}, "instances": {Instances: c.Instances},
		"tokens": {Tokens: distinctTokens(c.Tokens)}, "webhooks": {Webhooks: c.Webhooks},
		"reused-names": {ReusedNames: c.ReusedNames},
	} {
		if text := sections.Write(&part); len(bytes.TrimSpace(text)) > 0 {
			add("", name, text)
		}
	}
	return texts
}

// shortest returns a pool without its defaults, and without what its contracts or its resources' faults determine.
func shortest(pool apiv1.PoolConfiguration) apiv1.PoolConfiguration {
	d := &pool.Definition
	if noun.FollowsContracts(*d) {
		d.Size = 0
	}
	for _, flag := range []**bool{&d.Follow, &d.Fixed, &d.TrustCallerGroups} {
		if *flag != nil && !**flag {
			*flag = nil
		}
	}

	lowest, highest := cmp.Or(d.TTLMin, pools.DefaultTTLMin), cmp.Or(d.TTLMax, pools.DefaultTTLMax)
	for field, standard := range map[*uint32]uint32{
		&d.TTLMin: pools.DefaultTTLMin, &d.TTLMax: pools.DefaultTTLMax,
		&d.TTLDefault: min(max(pools.DefaultTTL, lowest), highest),
		&d.OfferTTL:   pools.DefaultOfferTTL, &d.TicketTTL: pools.DefaultTicketTTL,
	} {
		if *field == standard {
			*field = 0
		}
	}

	d.Seats = poolfile.WithoutFaults(d.Seats)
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

// poolFileOf returns the file of a pool.
func poolFileOf(pool apiv1.PoolConfiguration) []byte {
	pool = shortest(pool)
	pool.Definition.TrustCallerGroups = cmp.Or(pool.Definition.TrustCallerGroups, new(false))
	return poolfile.PrintWithState(pool.Definition, pool.Inactive)
}

// fileNameOf replaces the characters of a group's name that some file system dislikes.
func fileNameOf(group string) string {
	isOther := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '_' }
	return cmp.Or(strings.Join(strings.FieldsFunc(group, isOther), "-"), "group")
}

func distinctTokens(tokens []apiv1.TokenConfiguration) (list []apiv1.TokenConfiguration) {
	byDefinition := map[string]apiv1.TokenConfiguration{}
	for _, token := range tokens {
		token.ID, token.Pools = 0, slices.Sorted(slices.Values(token.Pools))
		byDefinition[token.Name+" "+string(jsonOf(token))] = token
	}
	for _, key := range slices.Sorted(maps.Keys(byDefinition)) {
		list = append(list, byDefinition[key])
	}
	return list
}

// checkExisting protects the files that a directory already has, and returns those that the export lacks.
func checkExisting(
	s *command.Session, dir string, texts map[string][]byte, ofOneSite bool,
) (stale []string, err error) {
	if _, err := os.Stat(dir); os.IsNotExist(err) {
		return nil, nil
	}
	var existing poolfile.Listing
	if err := existing.AddDirectory(dir, true); err != nil {
		return nil, s.Usagef("%v", err)
	}

	for _, file := range existing.Files {
		relative, _ := filepath.Rel(dir, file) // the file is in the directory
		text, exported := texts[relative]
		old, _ := os.ReadFile(file) // a file that can't be read counts as different
		if exported && bytes.Equal(old, text) {
			continue
		}
		if !s.Bool("replace") {
			return nil, command.Usagef("`licet diff` shows the differences. To overwrite the files, add --replace.",
				"%s differs from the export, or is not part of it. Nothing was written", file)
		}
		if ofOneSite && (!exported || losesInstances(old, text)) {
			return nil, command.Usagef("Use a directory of your own, or delete the file first. Nothing was written.",
				"%s has objects that the export lacks, and they may belong to another site", file)
		}
		if exported {
			continue
		}
		if err := checkDeletable(dir, file, old); err != nil {
			return nil, command.Usagef("Move the file away, or use another directory. Nothing was written.", "%v", err)
		}
		stale = append(stale, file)
	}
	return stale, nil
}

// losesInstances reports whether a file defines an instance that its replacement lacks.
func losesInstances(old, next []byte) bool {
	instancesIn := func(text []byte) map[apiv1.ObjectName]apiv1.InstanceConfiguration {
		file, _, _ := sectionFile.ReadWithLines("", text) // a pool's file has no sections
		return byName(cmp.Or(file, new(sectionsAsRead)).Instances, instanceName)
	}
	lost := instancesIn(old)
	for name := range instancesIn(next) {
		delete(lost, name)
	}
	return len(lost) > 0
}

func checkDeletable(dir, file string, text []byte) error {
	if err := newFiles().add(file, text, apiv1.PoolDefinition{}); err != nil {
		return fmt.Errorf("a file that can't be read is not deleted: %w", err)
	}
	realDir, _ := filepath.EvalSymlinks(dir) // both have just been read
	realParent, _ := filepath.EvalSymlinks(filepath.Dir(file))
	return plain.ErrorIf(!isWithin(realParent, realDir), "%s is not deleted, because it is behind a link", file)
}

func writeFiles(s *command.Session, dir string, texts map[string][]byte, stale []string) error {
	for name, text := range texts {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o750); err != nil {
			return err
		}
		if err := s.Save(file, text, command.PublicMode); err != nil {
			return err
		}
	}
	for _, file := range stale {
		if err := os.Remove(file); err != nil {
			return err
		}
	}
	return nil
}
