package client

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strings"
)

const unknownCAAdvice = "Set --ca, LICET_CA or Options.CA to the certificate of the CA that issued " +
	"the node's certificate. On a desktop, ask for a connection file that includes the CA."

// adviseNoQueue corrects the advice in a denied request to borrow, which can't wait in the queue.
func adviseNoQueue(err error) {
	if e, ok := errors.AsType[*Error](err); ok && strings.Contains(e.Next, "--queue") {
		e.Next = "A request to borrow can't wait in the queue. Try again when a seat is free."
		e.Raw = nil // the node's response still has the wrong advice
	}
}

// isUnknownCA reports whether a connection failed because no trusted CA issued the node's certificate.
func isUnknownCA(err error) bool {
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		return true
	}
	// macOS has no error type for an unknown CA, so accept any failed verification that has no other known reason.
	var verifyErr *tls.CertificateVerificationError
	otherReason := errors.As(err, new(x509.HostnameError)) || errors.As(err, new(x509.CertificateInvalidError))
	return errors.As(err, &verifyErr) && !otherReason
}

// connectionAdvice returns advice for a call that no node answered, based on the connection error.
func connectionAdvice(err error) string {
	var hostnameErr x509.HostnameError
	var invalid x509.CertificateInvalidError
	var notTLS tls.RecordHeaderError
	var alert *net.OpError
	switch {
	case err == nil:
	case errors.Is(err, errOtherCluster):
		return "If the cluster was rebuilt or replaced, ask your license administrator for a new connection file."
	case isUnknownCA(err):
		return unknownCAAdvice
	case errors.As(err, &hostnameErr):
		return "Use an address that is listed in the node's certificate, " +
			"or give the node a certificate for this address."
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "Check this machine's clock. If it is correct, renew the node's certificate and send the node SIGHUP."
	case errors.As(err, &invalid):
		return "Replace the node's certificate. `licet cluster tls check` shows what is wrong with it."
	case errors.As(err, &notTLS), strings.Contains(err.Error(), "server gave HTTP response to HTTPS client"):
		return "This port does not use TLS. Use http:// instead of https://, or correct the port."
	case errors.As(err, &alert) && alert.Op == "remote error": // crypto/tls reports an alert from the node this way
		return "The node requires a valid client certificate. " +
			"Set --client-cert and --client-key, or Options.Certificate and Options.Key."
	}
	return "Check that the nodes are running and that the endpoints are correct."
}
