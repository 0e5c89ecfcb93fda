package config

import (
	"fmt"
	"math"
	"net/netip"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// kind is the type of a key's value: it validates, stores and formats the value. The file, the environment and
// overrides all use the same syntax. A kind is bound to one field of one Config.
type kind struct {
	allowedText string // describes the valid values, for errors and the manual
	isList      bool
	maxItems    int // for a list
	fileKind    fileKind
	normalise   func(text string) (string, bool) // validates and normalises one value or list item
	setTexts    func(canonical []string)         // stores one value, or a list's items
	getTexts    func() (canonical []string)      // the inverse of setTexts
}

// fileKind says what sort of file a value names, and so how CheckFiles checks it.
type fileKind int

const (
	notAFile   fileKind = iota
	publicFile          // a file that anybody may read
	secretFile          // a file that only its owner may read
	directory           // a directory, which is created if it is missing
)

const (
	maxLabelBytes        = 63 // a node's name, or one label of a host name
	maxHostNameBytes     = 253
	maxMailAddressBytes  = 254
	maxPathValueBytes    = 4096
	maxCollectorURLBytes = 2048
	maxIssuerURLBytes    = 256
	maxShortTextBytes    = 256
)

// Sets of characters for consistsOf.
const (
	decimalDigits    = "0123456789"
	lowerCaseLetters = "abcdefghijklmnopqrstuvwxyz"
	alphanumerics    = lowerCaseLetters + "ABCDEFGHIJKLMNOPQRSTUVWXYZ" + decimalDigits
)

// consistsOf reports whether text has only characters from the set.
func consistsOf(text, set string) bool { return strings.Trim(text, set) == "" }

// scalar returns the kind of a single value of type T. parse also reports whether a text is valid. setTexts can ignore
// that, because it only gets texts that normalise has accepted.
func scalar[T any](field *T, parse func(string) (T, bool), allowed string) kind {
	return kind{
		allowedText: allowed,
		normalise:   normaliser(parse),
		setTexts:    func(texts []string) { *field, _ = parse(texts[0]) },
		getTexts:    func() []string { return []string{formatValue(*field)} },
	}
}

func listOf[T any](field *[]T, parse func(string) (T, bool), allowed string, maxItems int) kind {
	return kind{
		allowedText: fmt.Sprintf("a list of up to %d items, each %s", maxItems, allowed),
		isList:      true,
		maxItems:    maxItems,
		normalise:   normaliser(parse),
		setTexts: func(texts []string) {
			*field = nil
			for _, text := range texts {
				v, _ := parse(text)
				*field = append(*field, v)
			}
		},
		getTexts: func() (texts []string) {
			for _, v := range *field {
				texts = append(texts, formatValue(v))
			}
			return texts
		},
	}
}

// naming marks the values as names of files.
func (k kind) naming(file fileKind) kind {
	k.fileKind = file
	return k
}

func normaliser[T any](parse func(string) (T, bool)) func(string) (string, bool) {
	return func(text string) (string, bool) {
		v, ok := parse(text)
		return formatValue(v), ok
	}
}

// formatValue returns the canonical text of a value. A duration has no zeros at its end: 1m instead of 1m0s.
func formatValue(value any) string {
	switch v := value.(type) {
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case time.Duration:
		s := v.String()
		if strings.HasSuffix(s, "m0s") {
			s = strings.TrimSuffix(s, "0s")
		}
		if strings.HasSuffix(s, "h0m") {
			s = strings.TrimSuffix(s, "0m")
		}
		return s
	}
	return fmt.Sprint(value)
}

func orEmpty[T any](parse func(string) (T, bool)) func(string) (T, bool) {
	return func(text string) (none T, _ bool) {
		if text == "" {
			return none, true
		}
		return parse(text)
	}
}

func number[T int | uint64](field *T, minimum, maximum T, unit string) kind {
	parse := func(text string) (T, bool) {
		n, ok := parseDecimal(text, 31) // 31 bits fit into an int on every platform
		return T(n), ok && T(n) >= minimum && T(n) <= maximum
	}
	return scalar(field, parse, fmt.Sprintf("a whole number from %d to %d (%s)", minimum, maximum, unit))
}

// parseDecimal rejects a leading zero, which would be octal to some YAML readers.
func parseDecimal(text string, bits int) (uint64, bool) {
	n, err := strconv.ParseUint(text, 10, bits)
	return n, err == nil && (text == "0" || text[0] != '0')
}

func parseClusterSize(text string) (int, bool) {
	n, _ := strconv.Atoi(text)
	return n, slices.Contains([]string{"0", "1", "3", "5", "7", "9"}, text)
}

const durationAllowed = "a duration with a unit (ms, s, m, h), from "

func duration(field *time.Duration, minimum, maximum time.Duration) kind {
	parse := func(text string) (time.Duration, bool) {
		d, err := time.ParseDuration(text)
		return d, err == nil && d >= minimum && d <= maximum
	}
	return scalar(field, parse, durationAllowed+formatValue(minimum)+" to "+formatValue(maximum))
}

// durationOrNever accepts a minute or more, and 0s, which means never.
func durationOrNever(field *time.Duration, maximum time.Duration) kind {
	parse := func(text string) (time.Duration, bool) {
		d, err := time.ParseDuration(text)
		return d, err == nil && (d == 0 || d >= time.Minute && d <= maximum)
	}
	return scalar(field, parse, "0s, or "+durationAllowed+"1m to "+formatValue(maximum))
}

// ByteSize is a number of bytes.
type ByteSize int64

var byteUnits = []struct {
	name  string
	bytes ByteSize
}{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"B", 1}}

// String writes the size in the largest unit that needs no fraction, such as "1 MiB".
func (b ByteSize) String() string {
	for _, u := range byteUnits {
		if b != 0 && b%u.bytes == 0 {
			return fmt.Sprintf("%d %s", b/u.bytes, u.name)
		}
	}
	return "0 B"
}

func parseSize(text string) (ByteSize, bool) {
	unit := ByteSize(1)
	for _, u := range byteUnits {
		if digits, ok := strings.CutSuffix(text, u.name); ok {
			text = strings.TrimSuffix(digits, " ")
			unit = u.bytes
			break
		}
	}
	n, ok := parseDecimal(text, 63)
	overflows := n > uint64(math.MaxInt64/unit) //nolint:gosec // G115: unit is positive
	return ByteSize(n) * unit, ok && !overflows //nolint:gosec // G115: n has 63 bits
}

func size(field *ByteSize, minimum, maximum ByteSize) kind {
	parse := func(text string) (ByteSize, bool) {
		b, ok := parseSize(text)
		return b, ok && b >= minimum && b <= maximum
	}
	units := "KiB or MiB"
	if maximum >= 1<<30 {
		units = "KiB, MiB or GiB"
	}
	return scalar(field, parse, fmt.Sprintf("bytes, or a whole number of %s, from %s to %s", units, minimum, maximum))
}

func choice(field *string, words ...string) kind {
	parse := func(text string) (string, bool) { return text, slices.Contains(words, text) }
	last := len(words) - 1
	return scalar(field, parse, strings.Join(words[:last], ", ")+" or "+words[last])
}

func boolean(field *bool) kind {
	parse := func(text string) (value, valid bool) { return text == "true", text == "true" || text == "false" }
	return scalar(field, parse, "true or false")
}

const nodeNameAllowed = "1 to 63 characters from a-z, 0-9 and -, not starting with -"

func parseNodeName(text string) (string, bool) {
	validLength := text != "" && len(text) <= maxLabelBytes
	return text, validLength && text[0] != '-' && consistsOf(text, lowerCaseLetters+decimalDigits+"-")
}

const fileAllowed = "a path of 1 to 4096 bytes, without control characters, leading or trailing spaces, or a leading ~"

func parsePath(text string) (string, bool) {
	name := filepath.Clean(text)
	// Check the cleaned name too, because cleaning can expose a trailing space: "a /" becomes "a ".
	trimmed := strings.TrimSpace(name) == name
	isPEM := strings.Contains(text, "-----BEGIN") // a key or certificate in place of its path
	return name, isOneLine(text, maxPathValueBytes) && trimmed && name[0] != '~' && !isPEM
}

// isOneLine reports whether text is 1 to maxBytes of printable text, without spaces at either end.
func isOneLine(text string, maxBytes int) bool {
	printable := utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl)
	return text != "" && len(text) <= maxBytes && printable && strings.TrimSpace(text) == text
}

func parseAbsolutePath(text string) (string, bool) {
	name, ok := parsePath(text)
	return name, ok && filepath.IsAbs(name)
}

// fileName accepts a path, or an empty value.
func fileName(field *string, file fileKind) kind {
	return scalar(field, orEmpty(parsePath), fileAllowed).naming(file)
}

func parseRatio(text string) (float64, bool) {
	const maxLength = 12
	isPlainDecimal := text != "" && text[0] != '.' && consistsOf(text, decimalDigits+".")
	value, err := strconv.ParseFloat(text, 64)
	return value, err == nil && isPlainDecimal && len(text) <= maxLength && value <= 1
}

// shortText accepts one line of text, such as the name of a claim or of a user, or an empty value.
func shortText(field *string) kind {
	return scalar(field, orEmpty(parseShortText), shortTextAllowed)
}

const shortTextAllowed = "1 to 256 bytes of text, without control characters or leading or trailing spaces"

func parseShortText(text string) (string, bool) { return text, isOneLine(text, maxShortTextBytes) }

const roleMappingAllowed = "a role, a space and a group (" + shortTextAllowed + "), such as `operator licet-admins`"

func parseRoleMapping(text string) (string, bool) {
	role, group, _ := strings.Cut(text, " ")
	// A role may be followed by a scope in the form of a URL query.
	const maxRoleBytes = 4096
	validRole := role != "" && len(role) <= maxRoleBytes && consistsOf(role, alphanumerics+"-?=&_.+%~")
	return text, validRole && isOneLine(group, maxShortTextBytes)
}

func baseURL(field *string) kind {
	parse := func(text string) (string, bool) {
		u, ok := parseWebURL(text)
		if !ok || strings.TrimSuffix(u.Path, "/") != "" {
			return "", false
		}
		return u.Scheme + "://" + u.Host, true
	}
	return scalar(field, orEmpty(parse),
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

// parseCollectorURL gives a URL without a path OTLP's default path.
func parseCollectorURL(text string) (string, bool) {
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

func parseSyslogURL(text string) (string, bool) {
	if path, local := strings.CutPrefix(text, "unix://"); local {
		path, ok := parsePath(path)
		return "unix://" + path, ok && path[0] == '/' && !strings.ContainsAny(path, "?#%")
	}
	scheme, host, found := strings.Cut(text, "://")
	h, ok := parseReachable(host)
	return scheme + "://" + h.String(), found && ok && slices.Contains([]string{"tls", "tcp", "udp"}, scheme)
}

// httpsURL accepts an https URL and doesn't normalise it, because issuers are compared byte by byte (OpenID
// Connect Discovery 1.0, section 4.3).
func httpsURL(field *string) kind {
	parse := func(text string) (string, bool) {
		_, ok := parseWebURL(text)
		return text, ok && strings.HasPrefix(text, "https://") && len(text) <= maxIssuerURLBytes
	}
	return scalar(field, orEmpty(parse),
		"an https:// URL of up to 256 bytes with a host, and an optional port and path")
}

func parseMailAddress(text string) (string, bool) {
	local, domain, _ := strings.Cut(text, "@")
	isForbidden := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`@",;:<>()[]\`, r) }
	hasBothParts := local != "" && domain != ""
	validChars := !strings.ContainsFunc(local+domain, isForbidden)
	return text, hasBothParts && validChars && len(text) <= maxMailAddressBytes
}

// parseMailHello accepts a name for SMTP's EHLO command (RFC 5321, 4.1.1.1).
func parseMailHello(text string) (string, bool) {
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

// parseCertificateHost accepts a host for a certificate: an IP address, or a name that may begin with a wildcard.
func parseCertificateHost(text string) (string, bool) {
	if ip, err := netip.ParseAddr(text); err == nil {
		return ip.String(), ip.Zone() == ""
	}
	labels := strings.Split(strings.TrimPrefix(text, "*."), ".")
	return text, len(text) <= maxHostNameBytes && !slices.ContainsFunc(labels, isInvalidLabel)
}

func isInvalidLabel(text string) bool {
	return text == "" || len(text) > maxLabelBytes || !consistsOf(text, alphanumerics+"-") ||
		strings.Trim(text, "-") != text
}
