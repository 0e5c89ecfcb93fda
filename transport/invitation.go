package transport

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base32"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"
)

// ProtocolInvited is the ALPN name for a machine that has an invitation and no certificate yet.
const ProtocolInvited = "licet-invited/1"

// Errors about invitations. The texts of ErrInvitationForged and ErrInvitationExpired must begin with "the token",
// because `licet join` recognises them by these words.
var (
	ErrNoAuthorityKey      = errors.New("the node does not have the CA's private key")
	ErrInvitationMalformed = errors.New(
		"it is incomplete, or is not a token from `licet init` or `licet cluster invite`")
	ErrInvitationForged  = errors.New("the token was not issued by this node, or has been revoked")
	ErrInvitationExpired = errors.New("the token has expired")
)

// An invitation's secret has three parts: the start of the CA certificate's hash (the pin), the expiry in Unix
// seconds, and 128 random bits. The pin lets the joining machine recognise the cluster. The node recognises the
// invitation by looking up its ID in a list.
const (
	pinBytes     = 16
	expiryBytes  = 8
	randomBytes  = 16
	randomOffset = pinBytes + expiryBytes
	secretBytes  = randomOffset + randomBytes
	// Size limits for the request, which comes from an unauthenticated machine, and for the response.
	maxJoinRequestBytes  = 1 << 10
	maxJoinResponseBytes = 16 << 20
)

var invitationEncoding = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// Invitation is the token of a join command. It lets a machine without a certificate send one request to a
// node's port, and verify that the node belongs to the inviting cluster.
type Invitation struct {
	// Address is the node's port, host:port.
	Address string
	secret  [secretBytes]byte
}

// Invite creates an invitation that is valid until the given time. The caller must store its ID, so that the
// node's Welcome function recognises it.
func (c *Certificates) Invite(address string, until time.Time) (Invitation, error) {
	authority := c.current.Load().issuingCA
	if authority == nil {
		return Invitation{}, ErrNoAuthorityKey
	}
	i := Invitation{Address: address}
	copy(i.secret[:], pinOf(authority.certificate))
	binary.BigEndian.PutUint64(i.secret[pinBytes:], uint64(max(0, until.Unix())))
	_, err := rand.Read(i.secret[randomOffset:])
	return i, err
}

// ID names an invitation without giving its secret away.
func (i Invitation) ID() string { return fmt.Sprintf("%x", sha256.Sum256(i.secret[:])) }

func pinOf(authority *x509.Certificate) []byte {
	sum := sha256.Sum256(authority.Raw)
	return sum[:pinBytes]
}

// Token is the invitation as one word: SECRET@HOST:PORT.
func (i Invitation) Token() string {
	return invitationEncoding.EncodeToString(i.secret[:]) + "@" + i.Address
}

// ParseInvitation reads what Token wrote. Its error never quotes the text.
func ParseInvitation(token string) (Invitation, error) {
	text, address, _ := strings.Cut(strings.TrimSpace(token), "@")
	secret, err := invitationEncoding.DecodeString(text)
	_, port, addressErr := net.SplitHostPort(address)
	if err != nil || addressErr != nil || port == "" || len(secret) != secretBytes {
		return Invitation{}, ErrInvitationMalformed
	}
	return Invitation{address, [secretBytes]byte(secret)}, nil
}

// Welcome handles the request of an invited machine that wants to join under name. It must check that invitation
// is a known ID. An error is shown on the joining machine.
type Welcome func(ctx context.Context, invitation, name string) (json.RawMessage, error)

// Declined is the error with which a node has rejected an invited machine.
type Declined string

func (d Declined) Error() string { return string(d) }

type joinRequest struct {
	Secret []byte `json:"secret"`
	Name   string `json:"name"`
}

type joinResponse struct {
	Declined Declined        `json:"declined,omitempty"`
	Answer   json.RawMessage `json:"answer,omitempty"`
}

// Accept asks the inviting node to add this machine under a name, and returns the response. It sends the secret
// only after verifying that the node's certificate comes from the pinned CA. The error is Declined if the node
// rejects the request, and a *CertificateError if the verification fails.
func (i Invitation) Accept(ctx context.Context, name string) (json.RawMessage, error) {
	dialer := tls.Dialer{Config: &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{ProtocolInvited},
		InsecureSkipVerify: true, //nolint:gosec // G402: VerifyConnection checks the pinned authority instead
		VerifyConnection:   i.verifyInvitingNode,
	}}
	conn, err := dialer.DialContext(ctx, "tcp", i.Address)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // the answer is complete, or there is an error already
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	//nolint:gosec // G117: the node has proved who it is
	if err := json.NewEncoder(conn).Encode(joinRequest{i.secret[:], name}); err != nil {
		return nil, err
	}
	var response joinResponse
	if err := json.NewDecoder(io.LimitReader(conn, maxJoinResponseBytes)).Decode(&response); err != nil {
		return nil, fmt.Errorf("read the node's response: %w", err)
	}
	if response.Declined != "" {
		return nil, response.Declined
	}
	return response.Answer, nil
}

// verifyInvitingNode finds the pinned CA among the certificates that the node has sent, and checks that this CA has
// issued the node's certificate.
func (i Invitation) verifyInvitingNode(state tls.ConnectionState) error {
	pinned := &certState{roots: x509.NewCertPool()}
	for _, certificate := range state.PeerCertificates {
		if bytes.Equal(pinOf(certificate), i.secret[:pinBytes]) {
			pinned.trustedCAs = append(pinned.trustedCAs, certificate)
			pinned.roots.AddCert(certificate)
		}
	}
	// If no certificate matches the pin, nothing is trusted, and the verification fails.
	_, err := pinned.verifyNode(state.PeerCertificates, x509.ExtKeyUsageServerAuth, "")
	return err
}

// invitedConfig returns the TLS configuration for a machine that offers ProtocolInvited, and nil for
// all others. It offers no other protocol, so a caller without a certificate reaches neither Raft
// nor the RPC.
func (s *certState) invitedConfig(hello *tls.ClientHelloInfo) *tls.Config {
	if s.issuingCA == nil || !slices.Contains(hello.SupportedProtos, ProtocolInvited) {
		return nil
	}
	// Send the CA's certificate too, because the invited machine has only its pin.
	own := s.nodeCert
	own.Certificate = append(slices.Clone(own.Certificate), s.issuingCA.certificate.Raw)
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		NextProtos:             []string{ProtocolInvited},
		Certificates:           []tls.Certificate{own},
		SessionTicketsDisabled: true,
	}
}

// answerInvited reads a join request, checks its invitation, and responds. If it declines the request, it
// returns the reason.
func (s *certState) answerInvited(ctx context.Context, conn net.Conn, welcome Welcome) error {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	var request joinRequest
	if err := json.NewDecoder(io.LimitReader(conn, maxJoinRequestBytes)).Decode(&request); err != nil {
		return fmt.Errorf("read an invitation: %w", err)
	}
	var response joinResponse
	id, err := s.checkInvitation(request.Secret)
	if err == nil {
		response.Answer, err = welcome(ctx, id, request.Name)
	}
	if err != nil {
		response = joinResponse{Declined: Declined(err.Error())}
	}
	return errors.Join(err, json.NewEncoder(conn).Encode(response))
}

// checkInvitation checks a secret's pin and expiry, and returns the ID to pass to Welcome.
func (s *certState) checkInvitation(secret []byte) (id string, _ error) {
	if len(secret) != secretBytes || !bytes.Equal(secret[:pinBytes], pinOf(s.issuingCA.certificate)) {
		return "", ErrInvitationForged
	}
	expiry := binary.BigEndian.Uint64(secret[pinBytes:])
	until := time.Unix(int64(expiry), 0) //nolint:gosec // G115: Invite wrote it from an int64
	if !s.now().Before(until) {
		return "", fmt.Errorf("%w: it was valid until %s", ErrInvitationExpired, until.UTC().Format(time.RFC3339))
	}
	// The secret may still be forged. Welcome finds that out when it looks up the ID.
	return Invitation{secret: [secretBytes]byte(secret)}.ID(), nil
}
