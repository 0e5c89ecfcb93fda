package api

import (
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/display/noun"
)

func (s *service) getSettings(c *call) (*answer, error) {
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	return c.tagged(v.Settings().Revision(), convert.Settings(v.Settings())), nil
}

func (s *service) updateSettings(c *call) (*answer, error) {
	changes := new(fsmpb.Settings)
	c.form.Fill(noun.SettingsChangeFields, changes)
	if len(c.form.Fields) == 0 {
		c.form.Rejectf("body", "at least one setting is required")
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	command := &fsmpb.PutSettings{Settings: changes}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: command}})
	if err != nil {
		return nil, err
	}
	return ok(convert.Settings(base.SettingsFromProto(o.GetSettings()))), nil
}
