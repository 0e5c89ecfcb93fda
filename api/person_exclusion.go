package api

import (
	"slices"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// keepExcluded blocks those of a person's names whose exclusion an erasure would end, because only a block outlasts it
// (rule R4). It refuses the erasure instead if that block would reach the same login at other hosted customers.
func (s *service) keepExcluded(
	c *call, v *fsm.View, spellings []string, erasure *fsmpb.ForgetPerson, out *apiv1.PersonForgotten,
) error {
	places := humanize.AbbreviateList(warnings.ExclusionsByName(v, spellings))
	excluded := slices.DeleteFunc(convert.SortedSet(convert.List(spellings, names.Key)), func(name string) bool {
		return len(warnings.ExclusionsByName(v, names.Spellings(name))) == 0
	})
	if len(excluded) == 0 {
		return nil
	}
	if c.customer == "" && slices.ContainsFunc(excluded, func(name string) bool { return !v.IsOnePerson(name) }) {
		return problems.FromRefusal(refusals.New(refusals.ErasureReadmits,
			"user", spellings[0], "places", places, "names", humanize.AbbreviateList(excluded)))
	}
	if err := s.tryErasure(c, fsm.BodyOf(erasure)); err != nil {
		return err
	}

	for _, name := range excluded {
		block := &fsmpb.BlockPerson{User: name, Users: names.Spellings(name)[1:], Customer: c.customer}
		if err := s.runPrerequisite(c, ulid.Make().String(), fsm.BodyOf(block)); err != nil {
			return err
		}
	}
	out.Warnings = append(out.Warnings, "Their exclusion from "+places+" ends with the name, so licet blocks the "+
		"person instead, and keeps a hash of the name. To let them in again, use `licet person unblock`.")
	return nil
}

// tryErasure applies an erasure to a copy of the state, so that nobody is blocked for one that fails.
func (s *service) tryErasure(c *call, body *fsmpb.Body) error {
	v, err := s.leaderView(c)
	if err != nil {
		return err
	}
	command, err := fsm.NewCommand(c.actor, ulid.Make().String(), body)
	if err != nil {
		return err
	}
	c.addSender(command)
	if refusal := v.Fork().Step(command, body).Refusal; refusal != nil {
		return problems.FromRefusal(refusal)
	}
	return nil
}
