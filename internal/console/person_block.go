package console

import (
	"context"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
)

// blockPerson blocks somebody who leaves (rule R7).
func blockPerson(v *visit) (*form, error) {
	name := v.r.PathValue("name")
	f := &form{Title: "Block " + name + "?", Verb: "Block this person", Back: personPath(name), atOnce: true}
	f.Lead = "Do this when somebody leaves. Only an administrator can lift the block, and a directory sync can't."
	f.try = func(dry context.Context) (words []string, err error) {
		a, err := v.api.BlockPerson(dry, name)
		if err != nil {
			return nil, err
		}
		noun.BlockEffects(a.Value, func(verb, what string) { words = append(words, "licet will "+verb+" "+what+".") })
		return append(words, withoutCommands(a.Value.Warnings)...), nil
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.BlockPerson(ctx, name)
		return "Blocked " + name + ".", err
	}
	return f, nil
}

func unblockPerson(v *visit) (*form, error) {
	name := v.r.PathValue("name")
	f := &form{Title: "Unblock " + name + "?", Verb: "Unblock this person", Back: personPath(name), atOnce: true}
	f.try = func(dry context.Context) ([]string, error) {
		a, err := v.api.UnblockPerson(dry, name)
		if err != nil {
			return nil, err
		}
		return withoutCommands(a.Value.Warnings), nil
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.UnblockPerson(ctx, name)
		return "Lifted the block of " + name + ".", err
	}
	return f, nil
}

// blockButton offers to block or unblock the person. A block may be under their login or their address.
func (x *portrait) blockButton() []link {
	button := link{Text: "Block this person", To: personPath(x.Name) + "/block"}
	if x.BlockedAs != "" {
		button = link{Text: "Unblock this person", To: personPath(x.BlockedAs) + "/unblock"}
	}
	if x.own {
		return nil
	}
	return x.offer(roles.MayBlockPeople, button)
}

// addBlocked lists the people whom an administrator has blocked.
func (v *visit) addBlocked(p *page) {
	if !v.may(roles.MayBlockPeople) {
		return
	}
	s := p.table("Blocked people", "Nobody has been blocked. To block somebody who leaves, open their page.",
		noun.BlockColumns.Titles()...)
	list(v, s, "blocked", pageRows, func(after string, _ int) (string, error) {
		a, err := v.api.Blocks(v.ctx, after, local)
		if err != nil {
			return "", err
		}
		for _, x := range a.Value.Blocks {
			row := noun.BlockColumns.Values(x)
			row[0] = v.person(x.Name)
			v.add(s, row)
		}
		return a.Value.Next, nil
	})
}
