package client

import "time"

// licenseWarnings say how long before the end of its license the user hears of it. The first outlasts a weekend, and
// the second leaves time to save. The contact address is notified much earlier.
var licenseWarnings = []time.Duration{3 * 24 * time.Hour, warnBefore}

// licenseWatch is the part of a Seat that warns of the end of its license. Only the keep goroutine uses it.
type licenseWatch struct {
	// ends is the end that the user was last warned of, and given is how many of the warnings were due then.
	ends  time.Time
	given int
}

// warnOfLicense tells the user when a further warning is due (rule C10).
func (s *Seat) warnOfLicense(now time.Time) {
	ends := s.ContractEnds()
	left := ends.Sub(now)
	if ends.IsZero() || left <= 0 {
		return
	}
	due := 0
	for due < len(licenseWarnings) && left <= licenseWarnings[due] {
		due++
	}
	if due == 0 || ends.Equal(s.license.ends) && due <= s.license.given {
		return
	}
	s.license = licenseWatch{ends, due}
	message := "The license for this seat expires "
	if s.Trial() {
		message = "Your trial expires "
	}
	if left > warnBefore {
		message += "on " + ends.Local().Format("Monday 2 January, 15:04") + ". Tell your license administrator."
	} else {
		message += "at " + timeOfDay(now, left) + ". Save your work."
	}
	// This may come before the program has asked for the events, so it doesn't go to the log as announce would have it.
	s.tell(SeatEvent{Kind: SeatLicenseEnding, Left: left, Message: message})
}
