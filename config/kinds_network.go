package config

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// This file has the kinds of setting whose values are URLs, e-mail addresses and host names. Each constructor takes a
// function that returns the setting's field in a Config. Each parse function returns the normalised value, and whether
// the text is valid.

func baseURL(field func(*Config) *string) kind {
	parse := func(text string) (string, bool) {
		u, ok := parseWebURL(text)
		if !ok || strings.TrimSuffix(u.Path, "/") != "" {
			return "", false
		}
		return u.Scheme + "://" + u.Host, true
	}
	return scalar(field, orEmpty(parse), formatString,
		"an http:// or https:// URL with a host (not 0.0.0.0 or ::), an optional port and no path")
}

// parseWebURL parses an http or https URL that a client can reach, and normalises its host like a [HostPort].
func parseWebURL(text string) (*url.URL, bool) {
	u, err := url.Parse(text)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.User != nil || strings.ContainsAny(text, "?#") {
		return nil, false
	}
	addedPort := ""
	if u.Port() == "" {
		addedPort = ":443" // parseReachable needs a port, so add one for the call
	}
	hostPort, ok := parseReachable(u.Host + addedPort)
	u.Host = strings.TrimSuffix(string(hostPort), addedPort)
	return u, ok
}

// collectorURL parses the URL of a trace collector. A URL without a path gets OTLP's default path.
func collectorURL(field func(*Config) *string) kind {
	parse := func(text string) (string, bool) {
		u, ok := parseWebURL(text)
		if !ok || len(text) > maxCollectorURLBytes {
			return "", false
		}
		path := u.EscapedPath()
		if strings.Trim(path, "/") == "" {
			path = "/v1/traces"
		}
		return u.Scheme + "://" + u.Host + path, true
	}
	return scalar(field, orEmpty(parse), formatString,
		"an http:// or https:// URL with a host (not 0.0.0.0 or ::), and an optional port and path")
}

// syslogURL accepts the address of a syslog server.
func syslogURL(field func(*Config) *string) kind {
	parse := func(text string) (string, bool) {
		if path, local := strings.CutPrefix(text, "unix://"); local {
			path, ok := parsePath(path)
			return "unix://" + path, ok && path[0] == '/' && !strings.ContainsAny(path, "?#%")
		}
		scheme, host, found := strings.Cut(text, "://")
		h, ok := parseReachable(host)
		return scheme + "://" + h.String(), found && ok && slices.Contains([]string{"tls", "tcp", "udp"}, scheme)
	}
	return scalar(field, orEmpty(parse), formatString,
		"tls://host:port, tcp://host:port, udp://host:port or unix:///path/of/socket")
}

// httpsURL accepts an https URL and doesn't normalise it, because issuers are compared byte by byte (OpenID
// Connect Discovery 1.0, section 4.3).
func httpsURL(field func(*Config) *string) kind {
	parse := func(text string) (string, bool) {
		_, ok := parseWebURL(text)
		return text, ok && strings.HasPrefix(text, "https://") && len(text) <= maxIssuerURLBytes
	}
	return scalar(field, orEmpty(parse), formatString,
		"an https:// URL of up to 256 bytes with a host, and an optional port and path")
}

// mailAddress accepts an e-mail address without a display name, or an empty value.
func mailAddress(field func(*Config) *string) kind {
	parse := func(text string) (string, bool) {
		local, domain, _ := strings.Cut(text, "@")
		isForbidden := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`@",;:<>()[]\`, r) }
		hasBothParts := local != "" && domain != ""
		validChars := !strings.ContainsFunc(local+domain, isForbidden)
		return text, hasBothParts && validChars && len(text) <= maxMailAddressBytes
	}
	return scalar(field, orEmpty(parse), formatString,
		"an e-mail address without a display name, such as licet@example.com")
}

// mailHello accepts a name for SMTP's EHLO command (RFC 5321, 4.1.1.1), or an empty value.
func mailHello(field func(*Config) *string) kind {
	parse := func(text string) (string, bool) {
		if literal, ok := strings.CutPrefix(text, "["); ok {
			// An address has the form [192.0.2.1] or [IPv6:2001:db8::1].
			literal, closed := strings.CutSuffix(literal, "]")
			literal, hasIPv6Tag := strings.CutPrefix(literal, "IPv6:")
			ip, err := netip.ParseAddr(literal)
			return text, closed && err == nil && ip.Is6() == hasIPv6Tag && ip.Zone() == ""
		}
		labels := strings.Split(text, ".")
		return text, len(labels) > 1 && len(text) <= maxHostNameBytes && !slices.ContainsFunc(labels, isInvalidLabel)
	}
	return scalar(field, orEmpty(parse), formatString,
		"a fully qualified domain name, such as node1.example.com, or an address in brackets, such as [192.0.2.1]")
}

// parseCertificateHost accepts a host for a certificate: an IP address, or a name that may begin with a wildcard.
func parseCertificateHost(text string) (string, bool) {
	if ip, err := netip.ParseAddr(text); err == nil {
		return ip.String(), ip.Zone() == ""
	}
	labels := strings.Split(strings.TrimPrefix(text, "*."), ".")
	return text, len(text) <= maxHostNameBytes && !slices.ContainsFunc(labels, isInvalidLabel)
}

// isInvalidLabel reports whether text is not a valid label of a domain name.
func isInvalidLabel(text string) bool {
	hasOuterHyphen := strings.Trim(text, "-") != text
	return text == "" || len(text) > maxLabelBytes || !consistsOf(text, alphanumerics+"-") || hasOuterHyphen
}
