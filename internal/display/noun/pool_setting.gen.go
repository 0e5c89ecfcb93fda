// Code generated from api/spec by `make generate`. DO NOT EDIT.

package noun

// settingLines are the lines of `licet pool show` for plain settings.
var settingLines = []settingLine{
	{field: "shared", name: "shared", text: "yes", always: false},
	{field: "queue_limit_each", name: "waiting each|queue limit", text: "at most %d requests per user", always: false},
	{field: "pass_for", name: "passing|queue overtaking", text: "smaller requests may overtake a waiting request for %d s", always: false},
	{field: "max_head_start", name: "priority", text: "any user may ask for up to %d s", always: false},
	{field: "linger", name: "linger", text: "%d s", always: true},
	{field: "ride_out", name: "ride out|partition grace period", text: "%d s", always: false},
}
