package desktop

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/input/text"
)

// Cluster is the cluster that a client connects to. It decides which stored seats are that cluster's: those with its
// id, and the borrows that its keys have signed. It is safe for concurrent use.
//
// A seat that was stored under one of the client's addresses needs no network. For any other, Cluster asks once who is
// at these addresses, and keeps the response in the store.
type Cluster struct {
	client *client.Client
	store  Store

	mu        sync.Mutex
	keys      *apiv1.Keys
	lastAsked time.Time
}

// Cluster returns the cluster of c. It contacts no node.
func (s Store) Cluster(c *client.Client) *Cluster { return &Cluster{client: c, store: s} }

// Granted reports whether a seat is known to come from the cluster.
func (k *Cluster) Granted(e Entry) bool {
	granted, _ := k.recognise(e)
	return granted
}

// mayHaveGranted is like Granted, but gives a borrow the benefit of the doubt, because its user may have left the
// network just after getting a new connection file. A nil Cluster stands for any cluster.
func (k *Cluster) mayHaveGranted(e Entry) bool {
	if k == nil {
		return true
	}
	granted, certain := k.recognise(e)
	return granted || !certain && e.Lease.Borrow
}

func (k *Cluster) recognise(e Entry) (granted, certain bool) {
	isStored := func(endpoint string) bool { return slices.Contains(e.Endpoints, endpoint) }
	if slices.ContainsFunc(k.client.Endpoints(), isStored) {
		return true, true
	}
	if e.ClusterID == "" && e.ClusterKeysPEM == "" {
		return false, false // earlier releases stored only the addresses with an ordinary lease
	}
	keys := k.identify()
	if keys == nil {
		return false, false
	}
	// A cluster that was rebuilt from a backup has a new id, but the same keys.
	return e.ClusterID == keys.Cluster || e.isSignedBy(joinPEM(keys.SigningKeys)), true
}

// identify returns the cluster's id and keys, or nil if it has never responded at these addresses.
func (k *Cluster) identify() *apiv1.Keys {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.keys != nil || time.Since(k.lastAsked) < checkoutRetryInterval {
		return k.keys
	}
	sum := sha256.Sum256([]byte(strings.Join(slices.Sorted(slices.Values(k.client.Endpoints())), " ")))
	path := filepath.Join(k.store.dir, fmt.Sprintf("%x.cluster", sum[:6]))
	var keys apiv1.Keys
	if saved, err := text.ReadFile(path); err == nil && json.Unmarshal(saved, &keys) == nil && keys.Cluster != "" {
		k.keys = &keys
		return k.keys
	}
	ctx, cancel := context.WithTimeout(context.Background(), optionalQueryTimeout)
	defer cancel()
	response, err := k.client.Keys(ctx, client.Stale())
	k.lastAsked = time.Now()
	if err != nil || response.Value.Cluster == "" {
		return nil
	}
	k.keys = &response.Value
	if content, err := json.Marshal(k.keys); err == nil {
		_ = atomicfile.Write(path, content) // otherwise the next program asks again
	}
	return k.keys
}

// hasSameClusterAs reports whether two borrows come from the same cluster.
func (e Entry) hasSameClusterAs(other Entry) bool { return other.isSignedBy(e.ClusterKeysPEM) }

func (e Entry) isSignedBy(keysPEM string) bool {
	keys, _ := client.ParsePublicKeys([]byte(keysPEM)) // without keys, nothing verifies
	_, err := signed.VerifyBorrow(e.Lease.Token, keys)
	return err == nil
}

func joinPEM(keys []apiv1.PublicKey) (pem string) {
	for _, key := range keys {
		pem += key.Pem
	}
	return pem
}
