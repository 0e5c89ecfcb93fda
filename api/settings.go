package api

import (
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/display/noun"
)

// getSettings handles GET /v1/settings. It returns the cluster-wide settings.
func (s *service) getSettings(c *call) (*response, error) {
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	return c.responseWithETag(v.Settings().Revision(), convert.Settings(v.Settings())), nil
}

// updateSettings handles PATCH /v1/settings. It changes one or more cluster-wide settings.
func (s *service) updateSettings(c *call) (*response, error) {
	changes := new(fsmpb.Settings)
	c.form.FillMessage(noun.SettingsChangeFields, changes)
	if len(c.form.Fields) == 0 {
		c.form.Rejectf("body", "at least one setting is required")
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	command := &fsmpb.PutSettings{Settings: changes}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: command}})
	if err != nil {
		return nil, err
	}
	return okResponse(convert.Settings(base.SettingsFromProto(outcome.GetSettings()))), nil
}
