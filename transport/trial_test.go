package transport

import (
	"context"
	"errors"
	"testing"
	"time"
)

func TestTrialVerifiesBothEnds(t *testing.T) {
	authority := newAuthority(t)
	past := Validity{From: time.Now().Add(-2 * time.Hour), For: time.Hour}
	valid := nodeCertificates(t, authority, "lyon")
	expired := unchecked(t, authority, custom(t, authority, past, nil, "licet:node:lyon"))
	for name, test := range map[string]struct {
		own, peer *Certificates
		want      error
	}{
		"valid":            {valid, valid, nil},
		"own has expired":  {expired, valid, ErrRefusedByPeer},
		"peer has expired": {valid, expired, ErrExpired},
	} {
		t.Run(name, func(t *testing.T) {
			port, rejections := openPort(t, test.peer, nil)
			serveRPC(t, port.RPCListener())
			for _, small := range []bool{false, true} {
				trial := Trial{Address: port.Addr().String(), Node: "lyon", Small: small}
				if err := test.own.TryConnection(t.Context(), trial); !errors.Is(err, test.want) {
					t.Errorf("%+v: got %v, want %v", trial, err, test.want)
				}
			}
			if test.want == nil && len(rejections) > 0 {
				t.Errorf("the peer would log %v", (<-rejections).err)
			}
		})
	}
}

func TestTrialEndsWithItsContext(t *testing.T) {
	certificates := nodeCertificates(t, newAuthority(t), "lyon")
	port, _ := openPort(t, certificates, nil) // no server speaks on it
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	err := certificates.TryConnection(ctx, Trial{Address: port.Addr().String()})
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want a timeout", err)
	}
}
