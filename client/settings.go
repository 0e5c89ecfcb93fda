package client

import (
	"context"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// UpdateSettingsFrom changes the currency or the departments from a time on, which may be in the past.
func (c *Client) UpdateSettingsFrom(
	ctx context.Context, change apiv1.SettingsChange, from time.Time,
) (*Answer[apiv1.Settings], error) {
	r := routeUpdateSettings.write(ctx).with(change)
	r.setTime("from", from)
	return call[apiv1.Settings](ctx, c, r)
}
