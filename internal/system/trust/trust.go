// Package trust decides which CAs a TLS client trusts if the user has not restricted it to their own.
//
// On Linux, SSL_CERT_FILE and SSL_CERT_DIR say where the system's CAs are. Windows and macOS have their own stores,
// into which a company puts the CA of its firewall, so there the two variables only add CAs. Go would let them replace
// the store, and tools such as conda set them without the user's knowledge.
package trust

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"os"
	"reflect"
	"runtime"
)

// hasStore is true if the operating system verifies certificates itself. Tests change it.
var hasStore = runtime.GOOS == "windows" || runtime.GOOS == "darwin"

// Config returns the settings of a client that trusts Roots(own).
func Config(own *x509.CertPool) *tls.Config {
	return &tls.Config{RootCAs: Roots(own), MinVersion: tls.VersionTLS12}
}

// Roots returns own, or else the system's CAs. It returns nil if those are Go's default, which Go reads only when it
// needs them.
func Roots(own *x509.CertPool) *x509.CertPool {
	if own == nil && isStoreReplaced() {
		return System()
	}
	return own
}

// System returns a new pool with the system's CAs, to which the caller may add others.
func System() *x509.CertPool {
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	if isStoreReplaced() {
		addStore(pool)
	}
	return pool
}

func isStoreReplaced() bool {
	return hasStore && cmp.Or(os.Getenv("SSL_CERT_FILE"), os.Getenv("SSL_CERT_DIR")) != ""
}

// addStore makes a pool ask the operating system first, and then try its own certificates.
//
// crypto/x509 has no function for this. Its setting x509sslcertoverrideplatform, like hiding the variables, would
// change what the whole process trusts, and does nothing once the process has read its CAs. Neither suits a library.
// A test fails if a release of Go renames the field.
func addStore(pool *x509.CertPool) {
	if field := reflect.ValueOf(pool).Elem().FieldByName("systemPool"); field.Kind() == reflect.Bool {
		*(*bool)(field.Addr().UnsafePointer()) = true
	}
}
