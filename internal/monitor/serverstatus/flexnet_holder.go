package serverstatus

import (
	"strings"
)

// This file parses the line that FlexNet's lmstat prints for each holder of seats:
//
//	ann ws-1 /dev/tty (v2.0) (server/27000 101), start Mon 3/2 9:05, 2 licenses
//
// The line has the user, the machine, the display, the version, and the server with its handle for the checkout (101).

// parseFlexNetHolder reads the line of somebody who has seats, such as ann's in the example above. It returns false for
// any other line, including a queued request in the same format.
func parseFlexNetHolder(line string) (HolderLine, bool) {
	match := flexHolder().FindStringSubmatch(line)
	if match == nil {
		return HolderLine{}, false
	}
	holder := match[1]
	handle := match[2]
	start := match[3]
	rest := match[4]
	if strings.Contains(rest, "queued for") {
		return HolderLine{}, false
	}
	version := ""
	if i := strings.LastIndex(holder, " (v"); i >= 0 && strings.HasSuffix(holder, ")") {
		version = holder[i+len(" (") : len(holder)-len(")")]
		holder = holder[:i]
	}
	user, machine := userAndMachine(holder)
	seats := int64(1)
	if count := flexSeats().FindStringSubmatch(rest); count != nil {
		seats = parseSeats(count[1])
	}
	checkoutID := version + " " + handle + " " + start
	return HolderLine{User: user, Machine: machine, RawHolder: holder, CheckoutID: checkoutID, Seats: seats}, true
}

// maxNameWords is how many words a user's name can have.
const maxNameWords = 5

// userAndMachine splits the text "user machine display" of a holder's line. Each part can have spaces, so it looks for
// the display, which usually has a form such as /dev/tty or :0, or repeats the machine's name.
func userAndMachine(holder string) (user, machine string) {
	words := strings.SplitN(holder, " ", maxNameWords+3) // the name, then the machine, the display and the rest
	for i := 1; i <= maxNameWords && i+1 < len(words); i++ {
		if isMachineAndDisplay(words[i], words[i+1]) {
			return strings.Join(words[:i], " "), words[i]
		}
	}
	// No display was recognised, so assume a name of one word.
	if len(words) == 1 {
		return words[0], ""
	}
	return words[0], words[1]
}

// isMachineAndDisplay reports whether two words look like "desk /dev/tty", "desk :0", "desk desk" or "desk desk0.0".
func isMachineAndDisplay(first, second string) bool {
	machine := strings.ToLower(shortHostName(first))
	second = strings.ToLower(second)
	repeatsMachine := shortHostName(second) == machine || second == machine+"0.0"
	return repeatsMachine || displayPattern().MatchString(second)
}

func shortHostName(machine string) string {
	short, _, _ := strings.Cut(machine, ".")
	return short
}
