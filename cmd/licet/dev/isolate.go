package dev

import (
	"context"
	"slices"
	"strings"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/dev/line"
)

// setLinkState isolates or reconnects a site, by writing the control file that its node watches.
func (d *localCluster) setLinkState(ctx context.Context, site, state string) error {
	return command.Save(ctx, line.File(d.path(site)), []byte(state+"\n"), command.PublicMode)
}

// runIsolateOrHeal is `licet dev` with --isolate or --heal.
func runIsolateOrHeal(s *command.Session) error {
	flag := "heal"
	state := line.Up
	message := "Site SITE is connected to the other sites."
	if s.IsSet("isolate") {
		flag = "isolate"
		state = line.Cut
		message = "Site SITE is isolated. Run `licet dev --heal SITE` to reconnect it."
	}
	d := &localCluster{dir: s.String("dir")}
	site := strings.ToLower(s.String(flag))
	switch {
	case s.IsSet("isolate") && s.IsSet("heal"):
		return s.Usagef("--isolate and --heal can't be combined")
	case !slices.Contains(devSites, site):
		return s.Usagef("--%s: %.40q is not one of %s", flag, s.String(flag), strings.Join(devSites, ", "))
	case !exists(line.File(d.path(site))):
		return command.Usagef("Start `licet dev` first, or specify its directory with --dir.",
			"dev: there is no cluster in %s", d.dir)
	}
	if err := d.setLinkState(s.Ctx(), site, state); err != nil {
		return err
	}
	return s.PrintValue(map[string]string{"site": site, "line": state}, func(p *command.Page) {
		p.Line("%s", strings.ReplaceAll(message, "SITE", site))
	})
}
