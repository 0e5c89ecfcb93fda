package client

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strings"
)

const adviceOnAuthority = "Give the certificate of the authority that issued the node's: --ca, LICET_CA, or Options.CA. " +
	"On a desktop, ask for a connection file that has the authority."

// adviseNoQueue corrects the advice in the refusal of a borrow, which can't wait in the queue.
func adviseNoQueue(err error) {
	if e := (*Error)(nil); errors.As(err, &e) && strings.Contains(e.Next, "--queue") {
		e.Next, e.Raw = "A borrow can't wait for a seat. Try again later, when one is free.", nil
	}
}

// unknownAuthority reports whether a connection failed because no trusted authority issued the
// node's certificate. macOS has no type for that error, so this rules out the other reasons.
func unknownAuthority(err error) bool {
	var refused *tls.CertificateVerificationError
	return errors.As(err, new(x509.UnknownAuthorityError)) ||
		errors.As(err, &refused) && !errors.As(err, new(x509.HostnameError)) && !errors.As(err, new(x509.CertificateInvalidError))
}

// adviceOn returns advice for a call that no node answered, based on the connection error.
func adviceOn(err error) string {
	var name x509.HostnameError
	var invalid x509.CertificateInvalidError
	var plain tls.RecordHeaderError
	var alert *net.OpError
	switch {
	case err == nil:
	case unknownAuthority(err):
		return adviceOnAuthority
	case errors.As(err, &name):
		return "Use an address that the node's certificate names, or give the node a certificate that names this one."
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "Look at this machine's clock; if it is right, give the node a new certificate and send it SIGHUP."
	case errors.As(err, &invalid):
		return "Give the node another certificate: `licet cluster tls check` says what is wrong with one."
	case errors.As(err, &plain), strings.Contains(err.Error(), "server gave HTTP response to HTTPS client"):
		return "This port does not use TLS; write http:// instead of https://, or correct the port."
	case errors.As(err, &alert) && alert.Op == "remote error":
		return "The node refuses this client's certificate, or the lack of one: --client-cert and --client-key, or Options.Certificate and Options.Key."
	}
	return "Check that the nodes run, and that the endpoints are right."
}
