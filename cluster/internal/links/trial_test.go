package links

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/licet/licet/transport"
)

func TestTrialsAreFew(t *testing.T) {
	for _, test := range []struct {
		withLeader bool
		err        error
		want       map[Trial]int
	}{
		{false, nil, map[Trial]int{SmallTrial: 10, FullTrial: 2}},
		{true, nil, map[Trial]int{FullTrial: 2}},
		{false, errors.New("refused"), map[Trial]int{SmallTrial: 1, FullTrial: 45}},
	} {
		now := time.Unix(1000, 0)
		a := New("a", "", "", func() time.Time { return now })
		a.RecordProbe("b", now, true)
		got := map[Trial]int{}
		for range 240 {
			now = now.Add(time.Second)
			if kind := a.DueTrial("b", test.withLeader); kind != NoTrial {
				got[kind]++
				a.RecordTrial("b", kind, test.err)
			}
		}
		if !maps.Equal(got, test.want) {
			t.Errorf("%+v: got %v in four minutes", test, got)
		}
	}
}

func TestThirdFailedTrialNamesTheCause(t *testing.T) {
	for err, want := range map[error]string{
		context.DeadlineExceeded:                                               "dial_fails",
		transport.ErrRefusedByPeer:                                             "own_certificate",
		&transport.CertificateError{Reason: transport.ErrExpired}:              "peer_certificate",
		&transport.CertificateError{Reason: transport.ErrWrongNode}:            "dial_fails",
		fmt.Errorf("%w: %w", transport.ErrHandshake, context.DeadlineExceeded): "handshake_stalls",
	} {
		a := New("a", "", "", time.Now)
		a.RecordProbe("b", time.Now(), true)
		for i, want := range []string{"", "", want} {
			a.RecordTrial("b", FullTrial, err)
			if rows := a.Rows(); rows["a"].FailedTrials["b"] != want || !rows.Reaches("a", "b") {
				t.Errorf("after %d times %v: got %v, want %q on a working link", i+1, err, rows, want)
			}
		}
	}
}
