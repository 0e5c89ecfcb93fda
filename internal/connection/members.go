package connection

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/input/text"
)

// The headers and values with which nodes tell clients about the cluster's members (rule E5).
const (
	// ClusterHeader has the cluster's id, a slash, and a digest of its members' addresses. A client
	// sends the value that it last received.
	ClusterHeader = "Licet-Cluster"
	// EndpointsHeader lists the members' addresses.
	EndpointsHeader = "Licet-Endpoints"
	// Unknown is a placeholder. A client sends it in ClusterHeader until it has received a value. A node lists it in
	// EndpointsHeader for the members that it has not reached.
	Unknown = "unknown"
	// OtherClusterFact is a key among the details ("facts") of an error response. A node sets it if it doesn't belong
	// to the cluster that the client has named in ClusterHeader.
	OtherClusterFact = "meant_for"
)

// Members is what a client has learned about its cluster, starting from the addresses that it was
// given. The zero value means that it has learned nothing.
type Members struct {
	// Cluster is the cluster's id.
	Cluster string `json:"cluster"`
	// Endpoints are the addresses of the current members.
	Endpoints []string `json:"endpoints"`
	// FormerEndpoints are the given addresses that once belonged to a member, and no longer do.
	FormerEndpoints []string `json:"former,omitempty"`
}

// AfterResponse returns what the client knows after a response. given are the addresses in the client's configuration,
// and responder is the address that responded. cluster is the id in ClusterHeader, and listed are the addresses in
// EndpointsHeader.
//
// If none of the given addresses has ever belonged to a member, the client may be behind a proxy. It then learns
// nothing, and keeps using only the given addresses.
func (m Members) AfterResponse(given []string, responder, cluster string, listed []string) Members {
	if cluster != m.Cluster {
		m = Members{} // forget what was learned about another cluster
	}
	if slices.Contains(listed, Unknown) {
		// The node's list is incomplete, so keep the members that are already known.
		listed = slices.Concat(listed, m.Endpoints)
	}
	next := Members{Cluster: cluster, Endpoints: usableEndpoints(given, listed)}
	givenCurrentMember := false
	for _, endpoint := range given {
		if slices.Contains(next.Endpoints, endpoint) {
			givenCurrentMember = true
			continue
		}
		wasMember := slices.Contains(m.Endpoints, endpoint) || slices.Contains(m.FormerEndpoints, endpoint)
		// An address that has just responded stays in use, even though it is no longer listed.
		if wasMember && endpoint != responder {
			next.FormerEndpoints = append(next.FormerEndpoints, endpoint)
		}
	}
	if !givenCurrentMember && len(next.FormerEndpoints) == 0 {
		return Members{} // the client may be behind a proxy
	}
	if next.Endpoints == nil {
		// None of the listed addresses is usable, so keep the known ones.
		return m
	}
	return next
}

// usableEndpoints returns the listed addresses that a client may use, sorted, and spelled as they were given.
// It leaves out those without TLS if the client uses TLS, and those that work only on a node's own machine.
func usableEndpoints(given, listed []string) []string {
	var kept []string
	for _, endpoint := range listed {
		i := slices.IndexFunc(given, func(g string) bool { return canonicalEndpoint(g) == canonicalEndpoint(endpoint) })
		if i >= 0 {
			kept = append(kept, given[i])
			continue
		}
		if !isOrigin(endpoint) || isDowngrade(given, endpoint) {
			continue // the address is malformed, or would expose the token
		}
		// A local address, such as 127.0.0.1, is only of use to a client that was given one too.
		if !isLoopback(endpoint) || slices.ContainsFunc(given, isLoopback) {
			kept = append(kept, endpoint)
		}
	}
	slices.Sort(kept)
	return slices.Compact(kept)
}

// isOrigin reports whether an endpoint consists only of an HTTP scheme, a host and an optional port.
func isOrigin(endpoint string) bool {
	u, err := url.Parse(endpoint)
	return err == nil && u.Hostname() != "" && (endpoint == "http://"+u.Host || endpoint == "https://"+u.Host)
}

// canonicalEndpoint returns an endpoint in lower case and without the default port, for comparisons.
func canonicalEndpoint(endpoint string) string {
	if hasTLS(endpoint) {
		return strings.TrimSuffix(strings.ToLower(endpoint), ":443")
	}
	return strings.TrimSuffix(strings.ToLower(endpoint), ":80")
}

// EndpointsToTry returns the addresses to try: first the given ones, except those of former members, and
// then the learned ones, which the client may not be able to reach.
func (m Members) EndpointsToTry(given []string) []string {
	var all []string
	for _, endpoint := range slices.Concat(given, m.Endpoints) {
		if !slices.Contains(m.FormerEndpoints, endpoint) && !slices.Contains(all, endpoint) {
			all = append(all, endpoint)
		}
	}
	return all
}

// Equal reports whether both have the same content.
func (m Members) Equal(other Members) bool {
	return m.Cluster == other.Cluster && slices.Equal(m.Endpoints, other.Endpoints) &&
		slices.Equal(m.FormerEndpoints, other.FormerEndpoints)
}

// MembersDirectory is where a user's programs keep Members. It is empty if the environment names no home.
func MembersDirectory(getenv func(string) string) string {
	dir := UserDirectory(getenv)
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, "members")
}

// MembersFile returns the path of the file for clients that were given these addresses and this CA.
// So a new connection file starts afresh. The path is empty if dir is.
func MembersFile(dir string, given []string, ca []byte) string {
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, Digest(given, ca, "")+".json")
}

// Digest returns a hash of a client's addresses, CA and token, which is fit for a file name.
func Digest(given []string, ca []byte, token string) string {
	addresses := strings.Join(slices.Sorted(slices.Values(given)), " ")
	sum := sha256.Sum256([]byte(addresses + "\n" + extractCertificates(ca) + token))
	return fmt.Sprintf("%x", sum[:12])
}

// ReadMembers reads what Save has written. A file that is missing or damaged counts as empty.
func ReadMembers(path string, given []string) Members {
	var m Members
	saved, err := text.ReadFile(path)
	if err != nil || json.Unmarshal(saved, &m) != nil || !isClusterID(m.Cluster) {
		return Members{}
	}
	// Treat the stored addresses as if a node had just listed them, so that they pass the same checks.
	withoutEndpoints := Members{Cluster: m.Cluster, FormerEndpoints: m.FormerEndpoints}
	next := withoutEndpoints.AfterResponse(given, "", m.Cluster, m.Endpoints)
	if next.Endpoints == nil {
		return Members{}
	}
	return next
}

// isClusterID reports whether a text can stand for a cluster in ClusterHeader: it must be printable ASCII, without
// spaces or slashes.
func isClusterID(id string) bool {
	return id != "" && !strings.ContainsFunc(id, func(r rune) bool { return r <= ' ' || r > '~' || r == '/' })
}

// Save replaces the file in one step, because several programs share it.
func (m Members) Save(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	content, _ := json.Marshal(m) // texts can always be encoded
	return atomicfile.Write(path, append(content, '\n'))
}
