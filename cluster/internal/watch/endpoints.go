package watch

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/internal/system/pace"
)

// Endpoints tracks the URLs at which the members serve the API. Raft's configuration doesn't have
// them, so they come from the members' probe replies, which core.Links stores. It is safe for concurrent use.
type Endpoints struct {
	core *core.Core
	list atomic.Pointer[endpointList]
}

type endpointList struct {
	urls   []string
	digest string
}

// NewEndpoints returns an Endpoints that knows no member yet. Watch runs it.
func NewEndpoints(core *core.Core) *Endpoints { return &Endpoints{core: core} }

// URL returns the URL of a member's API, or "" if it is not known.
func (e *Endpoints) URL(id string) string { return e.core.Links.Rows()[id].GetHttpAddress() }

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
	for pace.SleepUntilBeat(e.core.Ctx, time.Second) {
		_, member := e.core.FindMember(e.core.Options.ID)
		if !member || e.core.Leader.ID() == "" {
			e.list.Store(nil)
			continue
		}
		e.publish()
	}
}

func (e *Endpoints) publish() {
	var urls []string
	for _, m := range e.core.Members() {
		urls = append(urls, e.URL(string(m.ID)))
	}
	slices.Sort(urls)
	urls = slices.Compact(urls)
	const digestBytes = 8
	sum := sha256.Sum256([]byte(strings.Join(urls, " ")))
	e.list.Store(&endpointList{urls, hex.EncodeToString(sum[:digestBytes])})
}
