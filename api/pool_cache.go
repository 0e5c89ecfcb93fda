package api

import (
	"reflect"
	"weak"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/roles"
)

// A node caches up to maxCachedPools responses about pools, each of up to maxCachedBytes.
const maxCachedPools, maxCachedBytes = 64, 64 << 10

// poolCache keeps the latest responses about pools until the state changes. Programs that wait for a seat poll far
// more often than the state changes, and building the response takes a fifth of the time of a read. The cache is
// safe for concurrent use.
type poolCache struct {
	entries *lru.Cache[poolCacheKey, *cachedPool]
}

type poolCacheKey struct{ pool, actor string }

// cachedPool is the response about a pool for one principal and one view.
type cachedPool struct {
	// view is a weak pointer, because an old view keeps everything alive that the state has dropped
	// since.
	view      weak.Pointer[fsm.View]
	principal roles.Principal
	etag      string
	body      encodedBody
}

func newPoolCache() poolCache {
	entries, _ := lru.New[poolCacheKey, *cachedPool](maxCachedPools) // it fails only for a size below 1
	return poolCache{entries}
}

// getOrEncode returns the response about a pool for the caller. It calls encode unless the response is cached.
func (p poolCache) getOrEncode(
	c *call, v *fsm.View, poolName string, encode func() (*cachedPool, error),
) (*cachedPool, error) {
	key := poolCacheKey{poolName, c.actor}
	fullView := v.ForCustomer("") // the view of all customers, whose address identifies this version of the state
	// The same actor can come with other rights, for example with another token of an issuer.
	cached, ok := p.entries.Get(key)
	if ok && cached.view.Value() == fullView && reflect.DeepEqual(&cached.principal, &c.principal) {
		return cached, nil
	}
	encoded, err := encode()
	if err == nil && len(encoded.body.text) <= maxCachedBytes {
		encoded.view = weak.Make(fullView)
		encoded.principal = c.principal
		p.entries.Add(key, encoded)
	}
	return encoded, err
}
