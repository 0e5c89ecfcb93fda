package watch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/internal/pace"
)

// Endpoints tracks the URLs at which the members serve the API. Raft's configuration doesn't have
// them, so they come from the members' replies to probes. It is safe for concurrent use.
type Endpoints struct {
	core *core.Core
	// urls maps a member's id to its URL.
	urls sync.Map
	list atomic.Pointer[endpointList]
}

type endpointList struct {
	urls   []string
	digest string
}

// NewEndpoints returns an Endpoints that knows no member yet. Watch runs it.
func NewEndpoints(core *core.Core) *Endpoints { return &Endpoints{core: core} }

// Hear records the URL in a probe reply.
func (e *Endpoints) Hear(r *clusterpb.ProbeReply) {
	own, _ := e.core.Identity.Cluster()
	if !identity.OtherCluster(own, r.Cluster) {
		e.urls.Store(r.Node, r.HttpAddress)
	}
}

// URL returns the URL of a member's API, or "" if it is not known.
func (e *Endpoints) URL(id string) string {
	if id == e.core.Options.ID {
		return e.core.Options.HTTPAdvertise
	}
	known, _ := e.urls.Load(id)
	url, _ := known.(string)
	return url
}

// List returns the members' sorted URLs, and a digest that changes with them. The list has "" if a
// member's URL is not known. It is nil while this node may have missed a change of members.
func (e *Endpoints) List() (urls []string, digest string) {
	list := e.list.Load()
	if list == nil {
		return nil, ""
	}
	return list.urls, list.digest
}

// Watch updates the list every second, until the node stops.
func (e *Endpoints) Watch() {
	for pace.Beat(e.core.Ctx, time.Second) {
		_, member := e.core.Server(e.core.Options.ID)
		if !member || e.core.Leader.ID() == "" {
			e.list.Store(nil)
			continue
		}
		e.forgetFormerMembers()
		e.askNewMembers()
		e.publish()
	}
}

func (e *Endpoints) forgetFormerMembers() {
	for key := range e.urls.Range {
		id, _ := key.(string)
		if _, member := e.core.Server(id); !member {
			e.urls.Delete(id)
		}
	}
}

// askNewMembers probes the members that have never replied. Their replies go to Hear.
func (e *Endpoints) askNewMembers() {
	var addresses []string
	for _, m := range e.core.Members() {
		_, heard := e.urls.Load(string(m.ID))
		if !heard && string(m.ID) != e.core.Options.ID {
			addresses = append(addresses, string(m.Address))
		}
	}
	if addresses == nil {
		return
	}
	ctx, cancel := context.WithTimeout(e.core.Ctx, peers.ProbeTimeout)
	defer cancel()
	e.core.Peers.Probe(ctx, addresses, e.core.ProbeRequest())
}

func (e *Endpoints) publish() {
	var urls []string
	for _, m := range e.core.Members() {
		urls = append(urls, e.URL(string(m.ID)))
	}
	slices.Sort(urls)
	urls = slices.Compact(urls)
	sum := sha256.Sum256([]byte(strings.Join(urls, " ")))
	e.list.Store(&endpointList{urls, hex.EncodeToString(sum[:8])})
}
