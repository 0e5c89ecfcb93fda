package serverlog

import (
	"strings"
)

// This file reads who asked for how many seats of which feature, from a line in the debug log of a FlexNet or RLM
// license server. After a keyword such as "OUT:" or "DENIED:", the text looks like this:
//
//	"solver" ann@ws-1  (4 licenses)        FlexNet
//	solver v2.0 by ann@ws-1 (4 licenses)   RLM
//	(1) solver v2.0 to bob@ws-2            RLM, for a denial

// request has the details of a checkout, a check-in, a denial or a queued request.
type request struct {
	feature, user, host string
	// seats is 0 if the line has no count.
	seats int
}

// readRequest reads the text after a line's keyword, such as `"solver" ann@ws-1  (4 licenses)`.
func (l *line) readRequest(text string) (r request, ok bool) {
	r.seats, text = l.cutLeadingCount(strings.TrimSpace(text))
	r.feature, text = l.cutFeature(text)
	if strings.Contains(r.feature, "@") {
		return r, false // the line has no feature before its user@host
	}
	user, host, tail, found := cutUserAtHost(text)
	if !found {
		return r, false
	}
	r.user = user
	r.host = host
	if seats := seatsIn(tail); seats > 0 {
		r.seats = seats
	}
	return r, r.feature != "" && max(len(r.feature), len(r.user), len(r.host)) <= maxNameBytes
}

// cutUserAtHost splits a text of the form "USER@HOST TAIL". A user name can contain spaces and an @, as in
// "Ann Adler@ws-1" and "ann@acme.example@ws-1", but a host name can't.
func cutUserAtHost(text string) (user, host, tail string, found bool) {
	firstAtSign := strings.IndexByte(text, '@')
	if firstAtSign < 0 {
		return "", "", "", false
	}
	restOfWord, tail, _ := strings.Cut(text[firstAtSign:], " ")
	userAtHost := text[:firstAtSign+len(restOfWord)]
	lastAtSign := strings.LastIndexByte(userAtHost, '@')
	return strings.TrimSpace(userAtHost[:lastAtSign]), userAtHost[lastAtSign+1:], tail, true
}

// cutLeadingCount removes what may precede the feature: a denial's count, as in "(1) solver" or FlexNet's "1 solver",
// or the reason for an RLM check-in, in brackets. seats is 0 if there is no count.
func (l *line) cutLeadingCount(text string) (seats int, rest string) {
	if afterBracket, found := strings.CutPrefix(text, "("); found {
		inBrackets, rest, _ := strings.Cut(afterBracket, ") ")
		return parseCount(inBrackets), rest
	}
	if firstWord, rest, _ := strings.Cut(text, " "); !l.isRLM && parseCount(firstWord) > 0 {
		return parseCount(firstWord), rest
	}
	return 0, text
}

// cutFeature returns the feature at the start of a text, and what follows from the user on.
func (l *line) cutFeature(text string) (feature, rest string) {
	feature, rest, _ = strings.Cut(text, " ")
	if l.isRLM {
		_, rest, _ = strings.Cut(rest, " ") // the version
	}
	if strings.HasPrefix(rest, "to ") || strings.HasPrefix(rest, "by ") {
		rest = rest[len("to "):]
	}
	return strings.Trim(feature, `"`), rest
}

// seatsIn finds "(4 licenses)" in a text. For "(4->6 licenses)" it returns the difference. It returns 0 if there is
// none.
func seatsIn(text string) int {
	for {
		before, after, found := strings.Cut(text, " license")
		if !found {
			return 0
		}
		openingBracket := strings.LastIndexByte(before, '(')
		count, newCount, grew := strings.Cut(before[openingBracket+1:], "->")
		closesBracket := strings.HasPrefix(after, ")") || strings.HasPrefix(after, "s)")
		switch {
		case !closesBracket || parseCount(count) == 0:
			text = after // this "license" belongs to some other remark, so look further
		case grew:
			return max(parseCount(newCount)-parseCount(count), 0)
		default:
			return parseCount(count)
		}
	}
}
