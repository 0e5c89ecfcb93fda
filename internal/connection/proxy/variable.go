package proxy

import (
	"cmp"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
)

func variableFor(target *url.URL) string { return strings.ToUpper(target.Scheme) + "_PROXY" }

func getenv(name string) string { return cmp.Or(os.Getenv(name), os.Getenv(strings.ToLower(name))) }

// malformedVariable returns the name of the variable that applies to a target, if it is no proxy's address. Package
// http would ignore it, or take a part of it, such as the user name, for the proxy's host.
func (t *Transport) malformedVariable(target *url.URL) string {
	name := variableFor(target)
	setting := getenv(name)
	if t.fixed != nil || strings.TrimSpace(setting) == "" {
		return ""
	}
	// Unlike Parse, this accepts a path, because releases up to 0.6.0 did.
	u, err := parseURL(setting)
	wellFormed := err == nil && u.Hostname() != "" && !strings.Contains(u.Path+u.RawQuery+u.Fragment, "@")
	if wellFormed || isExempt(target) {
		return ""
	}
	return name
}

// isExempt reports whether a target is a loopback address or is in NO_PROXY. Package http doesn't tell for a proxy that
// it can't parse.
func isExempt(target *url.URL) bool {
	ip := net.ParseIP(target.Hostname())
	if ip.IsLoopback() || target.Hostname() == "localhost" {
		return true
	}
	return slices.ContainsFunc(strings.Split(strings.ToLower(getenv("NO_PROXY")), ","), func(entry string) bool {
		entry = strings.TrimSpace(entry)
		if _, network, err := net.ParseCIDR(entry); err == nil {
			return network.Contains(ip)
		}
		domain := "." + strings.TrimLeft(entry, "*.")
		isIn := func(host string) bool { return strings.HasSuffix("."+strings.ToLower(host), domain) }
		return entry == "*" || domain != "." && (isIn(target.Hostname()) || isIn(target.Host))
	})
}
