package client

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/text"
)

// FromEnvironment builds Options as the command line does: from the environment and the connection
// file. Add any other options, such as VendorKeys, and then call New.
//
// LICET_CONNECTION names the connection file or its directory, or has a connection string. If
// neither it nor LICET_ENDPOINTS is set, the file is default.licet in one of the standard locations
// (docs/desktops.md). The other variables override the file. The token comes from LICET_TOKEN, or
// from the file named by LICET_TOKEN_FILE, which the client reads again before each request.
// LICET_CA, LICET_CLIENT_CERT and LICET_CLIENT_KEY name PEM files, and LICET_TIMEOUT is a duration.
func FromEnvironment() (Options, error) { return ForVendor("") }

// ForVendor is like FromEnvironment, but prefers the connection file NAME.licet to default.licet.
// This lets the programs of two vendors use different clusters on the same desktop.
func ForVendor(name string) (Options, error) {
	var env environment
	options := Options{Endpoints: endpointsFromEnv()}
	hasEndpoints := options.Endpoints != nil
	file, err := connection.Find(os.Getenv, name, hasEndpoints)
	if errors.Is(err, connection.ErrNone) {
		err = fmt.Errorf("%w, and LICET_ENDPOINTS is not set", err)
	}
	env.errs = append(env.errs, err)
	if !hasEndpoints {
		options.Endpoints = file.Endpoints
		options.Discover = true
	}
	// text.Word trims white space and invisible characters.
	options.Token = text.Word([]byte(trimmedEnv("LICET_TOKEN")))
	if options.Token == "" {
		options.Token = text.Word(env.readFile("LICET_TOKEN_FILE"))
		options.FollowTokenFile(trimmedEnv("LICET_TOKEN_FILE"))
	}
	options.Token = cmp.Or(options.Token, file.Token)
	options.CA = env.readFile("LICET_CA")
	if options.CA == nil {
		options.CA = file.CACertificates()
	}
	return env.completeOptions(options)
}

// FromFile builds Options from a connection file. It reads only the client certificate and the
// timeout from the environment, because a connection file can't contain them. path can also be a
// connection string that a user has pasted.
func FromFile(path string) (Options, error) {
	file, err := connection.Read(path)
	e := environment{errs: []error{err}}
	o := Options{Endpoints: file.Endpoints, Discover: true, Token: file.Token, CA: file.CACertificates()}
	return e.completeOptions(o)
}

// environment reads environment variables, and collects the errors.
type environment struct{ errs []error }

func trimmedEnv(name string) string { return strings.TrimSpace(os.Getenv(name)) }

// endpointsFromEnv splits LICET_ENDPOINTS at its commas. It returns nil if the variable has no endpoints.
func endpointsFromEnv() (endpoints []string) {
	for endpoint := range strings.SplitSeq(trimmedEnv("LICET_ENDPOINTS"), ",") {
		endpoint = strings.TrimSpace(endpoint)
		if endpoint != "" {
			endpoints = append(endpoints, endpoint)
		}
	}
	return endpoints
}

// readFile reads the file that a variable names. It returns nil if the variable is not set.
func (e *environment) readFile(name string) []byte {
	path := trimmedEnv(name)
	if path == "" {
		return nil
	}
	saved, err := os.ReadFile(path) //nolint:gosec // G304: whoever starts the program names the file.
	if err != nil {
		e.errs = append(e.errs, fmt.Errorf("%s: %w", name, err))
	}
	return saved
}

// completeOptions adds the options that a connection file can't contain, and returns all collected errors.
func (e *environment) completeOptions(options Options) (Options, error) {
	options.MembersDir = connection.MembersDirectory(os.Getenv)
	options.Certificate = e.readFile("LICET_CLIENT_CERT")
	options.Key = e.readFile("LICET_CLIENT_KEY")
	if given := trimmedEnv("LICET_TIMEOUT"); given != "" {
		var err error
		if options.Timeout, err = time.ParseDuration(given); err != nil || options.Timeout <= 0 {
			e.errs = append(e.errs, fmt.Errorf("LICET_TIMEOUT: %q is not a duration such as 15s", given))
		}
	}
	return options, errors.Join(e.errs...)
}
