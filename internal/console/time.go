package console

import (
	"context"
	"net/http"
	"time"
	_ "time/tzdata" // a container has no time zones of its own

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

const (
	// zoneCookie names the reader's time zone. The script sets it, or the reader.
	zoneCookie = "licet-zone"
	day        = 24 * time.Hour
)

func zoneOf(r *http.Request) *time.Location {
	if c, err := r.Cookie(zoneCookie); err == nil {
		if zone, err := time.LoadLocation(c.Value); err == nil {
			return zone
		}
	}
	return time.UTC
}

func chooseZone(v *visit) (*form, error) {
	name := v.zone.String()
	f := &form{Title: "Choose your time zone", Verb: "Use this time zone", Back: "/"}
	f.line("zone", "Time zone", &name).required().hint("For example Europe/Paris, America/New_York or UTC.")
	f.do = func(context.Context) (string, error) {
		if _, err := time.LoadLocation(name); err != nil {
			return "", wrong("zone", "There is no such time zone. "+
				"Enter a continent and a major city, such as Europe/Paris.")
		}
		//nolint:gosec // G124: it is no secret, and the script reads it
		http.SetCookie(v.w, &http.Cookie{
			Name:     zoneCookie,
			Value:    name,
			Path:     "/",
			Expires:  v.now.AddDate(1, 0, 0),
			Secure:   v.secure(),
			SameSite: http.SameSiteLaxMode,
		})
		return "Times are now shown in " + name + ".", nil
	}
	return f, nil
}

func (v *visit) moment(t time.Time) string {
	if !t.Before(signed.Never) {
		return "further notice"
	}
	return t.In(v.zone).Format("2 Jan 2006, 15:04")
}

// momentOr has other words for a time that is not there.
func (v *visit) momentOr(t *time.Time, never string) string {
	if t == nil {
		return never
	}
	return v.moment(*t)
}

func (v *visit) since(t time.Time) string {
	return v.moment(t) + " (" + humanize.FormatElapsed(v.now.Sub(t)) + ")"
}

// withContractDays writes the start or the end in a refusal as the day that the contract names.
func withContractDays(code apiv1.Code, detail string) string {
	if code != apiv1.CodeContractEnded && code != apiv1.CodeContractNotStarted {
		return detail
	}
	return stampPattern().ReplaceAllStringFunc(detail, func(stamp string) string {
		t, err := time.Parse(time.RFC3339, stamp)
		if err != nil {
			return stamp
		}
		if code == apiv1.CodeContractEnded {
			return humanize.LastDay(t)
		}
		return humanize.FirstDay(t)
	})
}
