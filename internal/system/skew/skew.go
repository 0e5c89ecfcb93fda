// Package skew tells a user that their computer's clock differs from the license server's.
//
// The server's time comes from a response's Date header, which nobody has signed. So it may explain a failure, but
// must never make a seat valid.
package skew

import (
	"fmt"
	"time"
)

// tolerance is the difference that counts as normal. It equals client.DefaultTolerance.
const tolerance = 5 * time.Minute

// Advice is the next step after Describe.
const Advice = "Correct this computer's date, time and time zone, and try again. " +
	"If they are correct, tell your license administrator that the license server's clock is wrong."

// Describe returns a sentence with both times, or "" if they agree or if the server's time is zero.
func Describe(server time.Time) string {
	now := time.Now()
	if server.IsZero() || now.Sub(server).Abs() <= tolerance {
		return ""
	}
	return fmt.Sprintf("The license can't be checked, because this computer's clock shows %s, "+
		"and the license server's shows %s.", Local(now), Local(server))
}

// Local formats a time as the user's own clock would show it.
func Local(t time.Time) string { return t.Local().Format("2 January 2006, 15:04") }
