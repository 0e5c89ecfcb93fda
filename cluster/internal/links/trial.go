package links

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/licet/licet/transport"
)

// A trial is a new connection, which an election would need. Probes can't show that it would work, because their
// connection outlives a new firewall rule or an expired certificate. The intervals keep an idle cluster of three
// below 80 kbit/s.
const (
	// fullTrialInterval is the time between the full trials of a link that works.
	fullTrialInterval = 2 * time.Minute
	// smallTrialInterval is the time between the trials of a link that the next election would need.
	smallTrialInterval = 20 * time.Second
	// failedTrialInterval is the time between the trials of a link whose failure is reported.
	failedTrialInterval = 5 * time.Second
	// trialsToFail is how many trials must fail in a row. They follow each other at once.
	trialsToFail = 3
)

// Trial is a kind of trial. Each verifies the certificates of both ends.
type Trial int

// The kinds of trial. A small one has half the bytes of a full one, and so passes a link that drops large packets.
const (
	NoTrial Trial = iota
	SmallTrial
	FullTrial
)

// trials is what the new connections to one member have shown.
type trials struct {
	lastAt, lastFullAt time.Time
	failures           int
	cause              string
}

// DueTrial returns the trial that a link needs now. withLeader says that one of its ends leads. Such a link needs no
// small trials: while the leader lives, its old connections are enough.
func (t *Table) DueTrial(id string, withLeader bool) Trial {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.links[id]
	age := func(at time.Time) time.Duration { return t.steady().Sub(cmp.Or(at, l.connectedAt)) }

	switch {
	case l.connectedAt.IsZero(), !l.firstFailure.IsZero(): // the probes report this link
	case l.trials.failures >= trialsToFail && age(l.trials.lastAt) < failedTrialInterval:
	case l.trials.failures > 0, age(l.trials.lastFullAt) >= fullTrialInterval:
		return FullTrial
	case !withLeader && age(l.trials.lastAt) >= smallTrialInterval:
		return SmallTrial
	}
	return NoTrial
}

// RecordTrial notes the result of a trial. A nil error withdraws all earlier failures.
func (t *Table) RecordTrial(id string, kind Trial, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l, isKnown := t.links[id]
	if !isKnown {
		return
	}

	l.trials.lastAt = t.steady()
	if kind == FullTrial {
		l.trials.lastFullAt = l.trials.lastAt
	}
	if err == nil {
		l.trials.failures = 0
	} else {
		l.trials.failures++
		l.trials.cause = causeOf(err)
	}
	t.links[id] = l
}

// causeOf returns the value for LinkRow.FailedTrials.
func causeOf(err error) string {
	_, isCertificate := errors.AsType[*transport.CertificateError](err)
	switch {
	case errors.Is(err, transport.ErrRefusedByPeer):
		return "own_certificate"
	case isCertificate && !errors.Is(err, transport.ErrWrongNode): // the address of another node is a matter of DNS
		return "peer_certificate"
	case isStalledHandshake(err):
		return "handshake_stalls"
	}
	return "dial_fails"
}

func isStalledHandshake(err error) bool {
	return errors.Is(err, transport.ErrHandshake) && errors.Is(err, context.DeadlineExceeded)
}

// failedTrials returns nil if no link fails its trials. The caller holds t.mu.
func (t *Table) failedTrials() (causes map[string]string) {
	for id, l := range t.links {
		if l.trials.failures >= trialsToFail && l.failingFor() < BrokenAfter {
			if causes == nil {
				causes = map[string]string{}
			}
			causes[id] = l.trials.cause
		}
	}
	return causes
}
