// Code generated from api/spec by `make generate`. DO NOT EDIT.

package noun

// settingLines are the lines of `licet pool show` for plain settings.
var settingLines = []settingLine{
	{field: "shared", name: "shared", plain: "", text: "yes", always: false},
	{field: "queue_limit_each", name: "queue limit", plain: "waiting each", text: "at most %d requests per user", always: false},
	{field: "pass_for", name: "queue overtaking", plain: "passing", text: "smaller requests may overtake a waiting request for %d s", always: false},
	{field: "max_head_start", name: "priority", plain: "", text: "any user may ask for up to %d s", always: false},
	{field: "linger", name: "linger", plain: "", text: "%d s", always: true},
	{field: "ride_out", name: "partition grace period", plain: "ride out", text: "%d s", always: false},
}
