package client

import (
	"errors"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// licenseWarningLeadTimes lists how long before the license expires the user is warned. The first warning allows for a
// weekend, and the second leaves time to save. The contact address is notified much earlier.
var licenseWarningLeadTimes = []time.Duration{3 * 24 * time.Hour, finalWarningTime}

// licenseWarningState is the part of a Seat that warns of the end of its license. Only the goroutine of Seat.run
// uses it.
type licenseWarningState struct {
	// warnedExpiry is the expiry that the user was last warned of, and warningsGiven is how many of
	// licenseWarningLeadTimes were due then.
	warnedExpiry       time.Time
	warningsGiven      int
	suspensionReported bool
}

// warnOfLicenseEndIfDue tells the user when a further warning is due (rule C10).
func (s *Seat) warnOfLicenseEndIfDue(now time.Time) {
	ends := s.ContractEnds()
	left := ends.Sub(now)
	if ends.IsZero() || left <= 0 {
		return
	}
	due := 0
	for due < len(licenseWarningLeadTimes) && left <= licenseWarningLeadTimes[due] {
		due++
	}
	alreadyWarned := ends.Equal(s.license.warnedExpiry) && due <= s.license.warningsGiven
	if due == 0 || alreadyWarned {
		return
	}
	s.license.warnedExpiry = ends
	s.license.warningsGiven = due
	message := "The license for this seat expires "
	if s.Trial() {
		message = "Your trial expires "
	}
	if left > finalWarningTime {
		message += "on " + ends.Local().Format("Monday 2 January, 15:04") + ". Tell your license administrator."
	} else {
		message += "at " + timeOfDay(now, left) + ". Save your work."
	}
	// Use emit instead of announce, which would log the message if the program has not called Events yet.
	s.emit(SeatEvent{Kind: SeatLicenseEnding, Left: left, Message: message})
}

// reportSuspension tells the user when the vendor has suspended the license, and when it works again (rule M8). err is
// the result of a renewal.
func (s *Seat) reportSuspension(err error) {
	var e *Error
	switch {
	case err == nil && s.license.suspensionReported:
		s.license.suspensionReported = false
		s.emit(SeatEvent{Kind: SeatAllWell, Message: "The vendor has resumed your company's licenses."})
	case errors.As(err, &e) && e.Code == apiv1.CodeCustomerSuspended && !s.license.suspensionReported:
		s.license.suspensionReported = true
		left := s.Left()
		message := e.Detail + " Your seat ends at " + timeOfDay(time.Now(), left) + ", so save your work. " + e.Next
		s.emit(SeatEvent{Kind: SeatLicenseEnding, Left: left, Message: message})
	}
}
