package web

import (
	"context"
	"net/http"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/humanize"
)

const (
	// zoneCookie holds the user's time zone. console.js sets it, unless the user has chosen one.
	zoneCookie = "licet-zone"
	// Day is 24 hours.
	Day = 24 * time.Hour
)

func readTimeZone(r *http.Request) *time.Location {
	if cookie, err := r.Cookie(zoneCookie); err == nil {
		if zone, err := time.LoadLocation(cookie.Value); err == nil {
			return zone
		}
	}
	return time.UTC
}

// TimeZoneForm lets the user choose the time zone of all pages.
func TimeZoneForm(req *Request) (*ui.Form, error) {
	name := req.Zone.String()
	form := &ui.Form{Title: "Choose your time zone", Button: "Use this time zone", Back: "/"}
	form.AddText("zone", "Time zone", &name).Require().SetHint("For example Europe/Paris, America/New_York or UTC.")
	form.Apply = func(context.Context) (string, error) {
		if _, err := time.LoadLocation(name); err != nil {
			return "", ui.FieldError("zone", "There is no such time zone. "+
				"Enter a continent and a major city, such as Europe/Paris.")
		}
		//nolint:gosec // G124: it is no secret, and the script reads it
		http.SetCookie(req.Writer, &http.Cookie{
			Name:     zoneCookie,
			Value:    name,
			Path:     "/",
			Expires:  req.Now.AddDate(1, 0, 0),
			Secure:   req.usesTLS(),
			SameSite: http.SameSiteLaxMode,
		})
		return "Times are now shown in " + name + ".", nil
	}
	return form, nil
}

// FormatTime formats a time in the user's time zone.
func (req *Request) FormatTime(t time.Time) string {
	if !t.Before(signed.Never) {
		return "further notice"
	}
	return t.In(req.Zone).Format("2 Jan 2006, 15:04")
}

// FormatTimeOr is FormatTime with a fallback for nil.
func (req *Request) FormatTimeOr(t *time.Time, fallback string) string {
	if t == nil {
		return fallback
	}
	return req.FormatTime(*t)
}

func (req *Request) formatSince(t time.Time) string {
	return req.FormatTime(t) + " (" + humanize.FormatElapsed(req.Now.Sub(t)) + ")"
}

const (
	// ExpiryWarningPeriod is how long before its expiry a contract needs attention.
	ExpiryWarningPeriod = 90 * Day
	// RecentExpiryPeriod is how long an expired contract or pool is still reported.
	RecentExpiryPeriod = 30 * Day
)

// ReportTimeout limits how long one report may take.
const ReportTimeout = 2 * time.Minute
