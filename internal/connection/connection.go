// Package connection reads, writes and finds connection files. Such a file has all that a desktop
// needs to reach a cluster: addresses, certificate authority and token.
//
// connection.go also has the text forms of tokens and license keys, and members.go what a client learns about the
// cluster's members.
package connection

import (
	"bytes"
	"cmp"
	"crypto/subtle"
	"crypto/x509"
	"encoding/base32"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection/proxy"
	"github.com/licet/licet/internal/input/text"
)

// File is the content of a connection file. Readers ignore fields that they don't know.
type File struct {
	Endpoints []string `json:"endpoints"`
	// CA holds the trusted CA certificates as PEM. Empty means the system's CAs.
	CA    string `json:"ca,omitempty"`
	Token string `json:"token,omitempty"`
	// Proxy is a company proxy, as in client.Options.
	Proxy string `json:"proxy,omitempty"`
	// Path is where the file was read. It is empty for a connection string.
	Path string `json:"-"`
}

// Read reads a connection file, in whichever encoding an editor has saved it. Its errors name the
// file, and never quote it. A connection string can take the place of the path, or of the file's content.
func Read(path string) (File, error) {
	if IsConnectionString(path) {
		return parseLine(path)
	}
	return readWith(path, text.ReadFile)
}

func readWith(path string, readFile func(path string) ([]byte, error)) (File, error) {
	f := File{Path: path}
	saved, err := readFile(path)
	if err != nil {
		return f, fmt.Errorf("the connection file can't be read: %w", err)
	}
	saved = text.Decode(saved)
	if err := text.Check(saved); err != nil {
		return f, fmt.Errorf("the connection file %s can't be read: %w", path, err)
	}
	if IsConnectionString(string(saved)) {
		if f, err = parseLine(string(saved)); err != nil {
			err = fmt.Errorf("%s: %w", path, err)
		}
		f.Path = path
		return f, err
	}
	err = json.Unmarshal(saved, &f)
	switch {
	case err != nil || len(f.Endpoints) == 0:
		return f, fmt.Errorf("%s is not a connection file: it must be JSON with a list of endpoints", path)
	case f.CA != "" && extractCertificates([]byte(f.CA)) == "":
		return f, fmt.Errorf("the connection file %s is damaged: its ca field contains no certificate", path)
	}
	if _, err := proxy.Parse(f.Proxy); err != nil {
		return f, fmt.Errorf("the connection file %s is invalid: %w", path, err)
	}
	return f, nil
}

// CACertificates returns CA, or nil for the system's CAs.
func (f File) CACertificates() []byte {
	if f.CA == "" {
		return nil
	}
	return []byte(f.CA)
}

// New creates a connection file for other machines. It lists known, the addresses at which the caller reaches
// the cluster (perhaps through a proxy), and then the members' own addresses. Loopback addresses are left out if
// there are others. Only the certificates in ca are copied.
func New(known []string, members []apiv1.Member, ca []byte, token string) File {
	f := File{CA: extractCertificates(ca), Token: token}
	all := slices.Clone(known)
	for _, m := range members {
		all = append(all, m.HTTP)
	}
	for _, endpoint := range all {
		if endpoint != "" && !slices.Contains(f.Endpoints, endpoint) && !isDowngrade(known, endpoint) {
			f.Endpoints = append(f.Endpoints, endpoint)
		}
	}
	if !f.IsLoopbackOnly() {
		f.Endpoints = slices.DeleteFunc(f.Endpoints, isLoopback)
	}
	return f
}

// isDowngrade reports whether an endpoint has no TLS although the caller uses it, as behind a proxy.
// The token must not go there.
func isDowngrade(known []string, endpoint string) bool {
	return len(known) > 0 && hasTLS(known[0]) && !hasTLS(endpoint)
}

// HasTLS reports whether all endpoints use TLS, as a license key requires.
func (f File) HasTLS() bool {
	return !slices.ContainsFunc(f.Endpoints, func(endpoint string) bool { return !hasTLS(endpoint) })
}

func hasTLS(endpoint string) bool {
	u, err := url.Parse(endpoint)
	return err == nil && u.Scheme == "https"
}

// IsLoopbackOnly reports whether all endpoints are loopback addresses, so that the file works only on the nodes'
// machine.
func (f File) IsLoopbackOnly() bool {
	return !slices.ContainsFunc(f.Endpoints, func(endpoint string) bool { return !isLoopback(endpoint) })
}

func isLoopback(endpoint string) bool {
	u, err := url.Parse(endpoint)
	return err == nil && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}

// Text returns the file as it is saved.
func (f File) Text() []byte {
	saved, _ := json.MarshalIndent(f, "", "  ") // texts can always be encoded
	return append(saved, '\n')
}

// extractCertificates returns only the certificates of a PEM text. The text may also contain a private key,
// which must not reach a desktop.
func extractCertificates(saved []byte) string {
	var kept []byte
	for block, rest := pem.Decode(text.PEM(saved)); block != nil; block, rest = pem.Decode(rest) {
		if _, err := x509.ParseCertificate(block.Bytes); err == nil {
			kept = append(kept, pem.EncodeToMemory(block)...)
		}
	}
	return string(kept)
}

// ErrNone means that none of the usual places has a connection file.
var ErrNone = errors.New("there is no connection file")

// Variable is the environment variable that names a connection file or a directory of them, or holds a
// connection string.
const Variable = "LICET_CONNECTION"

// DefaultName is the connection file that a program uses if there is no file named after its vendor.
const DefaultName = "default.licet"

// Find reads the connection file for a vendor's programs. vendor may be empty. hasEndpoints says that the caller
// already has endpoints from elsewhere. Find then skips the standard directories, because the token in a file
// there could belong to another cluster.
func Find(getenv func(string) string, vendor string, hasEndpoints bool) (File, error) {
	names := []string{DefaultName}
	if vendor != "" {
		if err := signed.CheckName("vendor", vendor); err != nil {
			return File{}, err
		}
		names = []string{vendor + ".licet", DefaultName}
	}
	location := strings.TrimSpace(getenv(Variable))
	if location != "" {
		return readFromVariable(location, names)
	}
	if hasEndpoints {
		return File{}, nil
	}
	f, tried, err := readFirst(directories(runtime.GOOS, getenv), names)
	if errors.Is(err, ErrNone) {
		return f, fmt.Errorf("%w at %s", ErrNone, strings.Join(tried, " or "))
	}
	return f, err
}

// readFromVariable reads the connection that location, the value of Variable, stands for. If location is a directory,
// it looks there for a file with one of the names.
func readFromVariable(location string, names []string) (File, error) {
	if info, err := os.Stat(location); err == nil && info.IsDir() {
		f, _, err := readFirst([]string{location}, names)
		if errors.Is(err, ErrNone) {
			return f, fmt.Errorf("%s: the directory %s has no %s", Variable, location, strings.Join(names, " and no "))
		}
		return f, err
	}
	f, err := Read(location)
	if err != nil {
		return f, fmt.Errorf("%s: %w", Variable, err)
	}
	return f, nil
}

// The indexes of the user's directory and the machine-wide one in the result of directories.
const (
	userDirIndex    = 0
	machineDirIndex = 1
)

// errUntrustedOwner comes from readShared. On Windows, any user can create a file in the machine-wide directory, so
// readShared trusts only the files of administrators.
var errUntrustedOwner = errors.New("ignored because it is not owned by an administrator")

// readFirst reads the first trusted file with one of the names in one of dirs. If there is none, it returns ErrNone and
// the paths that it has tried. dirs is either a single directory, or the result of directories.
func readFirst(dirs, names []string) (_ File, tried []string, _ error) {
	for _, name := range names {
		for i, dir := range dirs {
			if dir == "" {
				continue
			}
			path := filepath.Join(dir, name)
			// Any error counts as absence: on a node, /etc/licet is closed to most users.
			if _, err := os.Stat(path); err != nil {
				tried = append(tried, path)
				continue
			}
			readFile := text.ReadFile
			if i == machineDirIndex {
				readFile = readShared
			}
			f, err := readWith(path, readFile)
			if errors.Is(err, errUntrustedOwner) {
				// Skip the file instead of failing, so that one user can't lock the others out.
				tried = append(tried, path+" ("+errUntrustedOwner.Error()+")")
				continue
			}
			return f, nil, err
		}
	}
	return File{}, tried, ErrNone
}

// UserDirectory is where licet keeps a user's files. It is empty if the environment doesn't say.
func UserDirectory(getenv func(string) string) string {
	return directories(runtime.GOOS, getenv)[userDirIndex]
}

// directories returns the user's directory and the machine's.
func directories(system string, getenv func(string) string) []string {
	licetDirIn := func(variable string, path ...string) string {
		if getenv(variable) == "" {
			return ""
		}
		return filepath.Join(getenv(variable), filepath.Join(path...), "licet")
	}
	switch system {
	case "windows":
		return []string{licetDirIn("APPDATA"), cmp.Or(licetDirIn("ProgramData"), `C:\ProgramData\licet`)}
	case "darwin":
		return []string{licetDirIn("HOME", "Library", "Application Support"), "/Library/Application Support/licet"}
	}
	return []string{cmp.Or(licetDirIn("XDG_CONFIG_HOME"), licetDirIn("HOME", ".config")), "/etc/licet"}
}

// linePrefix begins a connection string: the file's JSON in base64url, a dot, and the CRC-32 of that JSON in hex.
const linePrefix = "licet-connection-v1."

var errDamagedLine = errors.New("the connection string is incomplete or damaged; copy all of it again")

// ConnectionString returns the connection as one line that people can paste.
func (f File) ConnectionString() string {
	content, _ := json.Marshal(f) // texts can always be encoded
	return linePrefix + base64.RawURLEncoding.EncodeToString(content) + "." + checksum(content)
}

func checksum(content []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(content)) }

// IsConnectionString reports whether a text is meant as a connection string, even a damaged one.
func IsConnectionString(text string) bool { return strings.HasPrefix(cleanPasted(text), linePrefix) }

// cleanPasted removes what mail programs add to a long line, and the quotes that people copy with it.
func cleanPasted(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.White_Space, unicode.Cf, unicode.Quotation_Mark) || r == '>' || r == '`' {
			return -1
		}
		return r
	}, text)
}

func parseLine(text string) (f File, err error) {
	encoded, rest, _ := strings.Cut(strings.TrimPrefix(cleanPasted(text), linePrefix), ".")
	content, err := base64.RawURLEncoding.DecodeString(encoded)
	// Allow a trailing full stop, in case the string was copied from the end of a sentence.
	if err != nil || strings.TrimSuffix(rest, ".") != checksum(content) {
		return f, errDamagedLine
	}
	if json.Unmarshal(content, &f) != nil || len(f.Endpoints) == 0 {
		return File{}, errDamagedLine
	}
	return f, nil
}

// TokenSecretBytes is the length of a token's secret. The bytes are random, so a fast hash is enough: nobody can try
// 2^256 values.
const TokenSecretBytes = 32

const tokenPrefix = "licet_"

// TokenText formats a token as licet_ID_SECRET. SECRET is the secret in hex, followed by a CRC-32
// of all the text before it. The prefix and checksum let secret scanners recognise real tokens.
func TokenText(id uint64, secret []byte) string {
	const capacity = 112 // enough for the longest token
	text := append(make([]byte, 0, capacity), tokenPrefix...)
	text = strconv.AppendUint(text, id, 10)
	text = hex.AppendEncode(append(text, '_'), secret)
	sum := binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(text))
	return string(hex.AppendEncode(text, sum))
}

// ParseToken parses a token's text, and returns false if it is malformed. It accepts only the exact
// form that TokenText returns.
func ParseToken(text string) (id uint64, secret []byte, ok bool) {
	number, secretHex, _ := strings.Cut(strings.TrimPrefix(text, tokenPrefix), "_")
	// Parse errors can be ignored, because a malformed token fails the comparison with TokenText below.
	id, _ = strconv.ParseUint(number, 10, 64)
	secret, _ = hex.DecodeString(secretHex)
	if id == 0 || len(secret) != TokenSecretBytes+crc32.Size || TokenText(id, secret[:TokenSecretBytes]) != text {
		return 0, nil, false
	}
	return id, secret[:TokenSecretBytes], true
}

// A license key is a token that a buyer can type. It has the secret, the token's id, and a CRC-32 of both.
const (
	keySecretBytes = 18
	keyBodyBytes   = keySecretBytes + 8
	keyLength      = 48
	keyGroup       = 6
)

// keyEncoding is Crockford's base32, which has no letters that look like digits.
var keyEncoding = base32.NewEncoding("0123456789ABCDEFGHJKMNPQRSTVWXYZ").WithPadding(base32.NoPadding)

// KeySecret keeps the 144 bits of a token's secret that fit into a license key, and fills the rest with zeros. Nodes
// of every release can therefore check the token.
func KeySecret(secret []byte) []byte {
	return slices.Concat(secret[:keySecretBytes], make([]byte, TokenSecretBytes-keySecretBytes))
}

// LicenseKey returns a token's text as a license key, or "" if its secret is not from KeySecret.
func LicenseKey(token string) string {
	id, secret, ok := ParseToken(token)
	if !ok || !slices.Equal(secret, KeySecret(secret)) {
		return ""
	}
	body := binary.BigEndian.AppendUint64(secret[:keySecretBytes], id)
	maskKeyID(body)
	key := keyEncoding.AppendEncode(nil, binary.BigEndian.AppendUint32(body, crc32.ChecksumIEEE(body)))
	return string(bytes.Join(slices.Collect(slices.Chunk(key, keyGroup)), []byte("-")))
}

// ParseCredential is ParseToken for a token or a license key that somebody has pasted.
func ParseCredential(text string) (id uint64, secret []byte, ok bool) {
	if token, err := ParseLicenseKey(text); err == nil {
		text = token
	}
	return ParseToken(cleanPasted(text))
}

// MayBeSecret reports whether a text has enough letters and digits for a license key or a token, even a damaged one.
// Such a text must not get into a URL.
func MayBeSecret(text string) bool {
	const half = keyLength / 2
	if !strings.Contains(text, " ") && strings.Count(text, "@") == 1 {
		return FindKey(text) != "" // an e-mail address, unless a key clings to it
	}
	words := strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return len(strings.Join(words, "")) >= half
}

// maskKeyID masks or unmasks the id, because people would miscount its leading zeros.
func maskKeyID(body []byte) { subtle.XORBytes(body[keySecretBytes:], body[keySecretBytes:], body) }

// ParseLicenseKey returns the text of the token that a license key stands for. Case, spaces and hyphens don't matter.
// The error describes the typing error, and never quotes the key.
func ParseLicenseKey(typed string) (token string, err error) {
	key := strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Dash, r), r == '.':
			return -1
		case r == 'O':
			return '0'
		case r == 'I', r == 'L':
			return '1'
		}
		return r
	}, strings.ToUpper(cleanPasted(typed)))
	if n := len([]rune(key)); n != keyLength {
		return "", fmt.Errorf("it needs %d letters and digits, but has %d", keyLength, n)
	}
	raw, err := keyEncoding.DecodeString(key)
	if err != nil || binary.BigEndian.Uint32(raw[keyBodyBytes:]) != crc32.ChecksumIEEE(raw[:keyBodyBytes]) {
		return "", errors.New("at least one character is wrong")
	}
	maskKeyID(raw[:keyBodyBytes])
	return TokenText(binary.BigEndian.Uint64(raw[keySecretBytes:]), KeySecret(raw)), nil
}
