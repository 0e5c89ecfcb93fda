package desktop

import (
	"context"
	"encoding/json"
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
	"github.com/licet/licet/internal/system/roundtrip"
)

// Cluster is the cluster that a client connects to. It decides which stored seats are that cluster's: those with its
// id, and the borrows that its keys have signed. It is safe for concurrent use.
//
// A seat that was stored with the client's own connection needs no network. After a new connection file, Cluster asks
// once who is at its addresses, and keeps the response in the store. Until it knows, equal addresses decide.
type Cluster struct {
	client *client.Client
	store  Store
	// isCurrent makes it ask the cluster in any case, instead of relying on the store.
	isCurrent bool

	mu        sync.Mutex
	keys      *apiv1.Keys
	lastAsked time.Time
}

// Cluster returns the cluster of c. It contacts no node.
func (s Store) Cluster(c *client.Client) *Cluster { return &Cluster{client: c, store: s} }

// Current returns the cluster for an operation that goes online anyway. It also notices that another cluster has taken
// over an unchanged connection.
func (k *Cluster) Current() *Cluster {
	if k == nil || k.isCurrent {
		return k
	}
	return &Cluster{client: k.client, store: k.store, isCurrent: true}
}

// Granted reports whether a seat is known to come from the cluster.
func (k *Cluster) Granted(e Entry) bool {
	granted, _ := k.recognise(e)
	return granted
}

// IsOtherThan reports whether a seat is known to come from another cluster. A nil Cluster stands for any cluster.
func (k *Cluster) IsOtherThan(e Entry) bool {
	if k == nil {
		return false
	}
	granted, certain := k.recognise(e)
	return certain && !granted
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
	sameAddress := slices.ContainsFunc(k.client.Endpoints(), isStored)
	sameConnection := e.Connection == k.client.ConnectionDigest()
	var keys *apiv1.Keys
	switch {
	case sameConnection && (!k.isCurrent || !e.Lease.Borrow):
		// An ordinary lease has no signature, so a current id would make a rebuilt cluster look like another.
		return true, true
	case e.ClusterID == "" && e.ClusterKeysPEM == "":
		// Earlier releases stored only the addresses with an ordinary lease.
	case sameAddress && e.Connection == "" && !k.isCurrent:
		// Nothing suggests a change, and the computer may never have a network.
		keys = k.savedKeys()
	default:
		keys = k.identify()
	}
	if keys == nil {
		return sameAddress, sameAddress
	}
	// A cluster that was rebuilt from a backup has a new id, but the same keys.
	return e.clusterID() == keys.Cluster || e.isSignedBy(joinPEM(keys.SigningKeys)), true
}

// identify returns the cluster's id and keys, or nil if it has never responded to this connection.
func (k *Cluster) identify() *apiv1.Keys {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.keys == nil && !k.isCurrent {
		k.keys = k.savedKeys()
	}
	if k.keys != nil || time.Since(k.lastAsked) < checkoutRetryInterval {
		return k.keys
	}
	ctx, cancel := roundtrip.WithBriefTimeout(context.Background(), optionalQueryTimeout)
	defer cancel()
	response, err := k.client.Identify(ctx)
	k.lastAsked = time.Now()
	if err != nil || response.Value.Cluster == "" {
		k.keys = k.savedKeys()
		return k.keys
	}
	k.keys = &response.Value
	if content, err := json.Marshal(k.keys); err == nil {
		_ = atomicfile.Write(k.keysPath(), content) // otherwise the next program asks again
	}
	return k.keys
}

func (k *Cluster) keysPath() string {
	return filepath.Join(k.store.dir, k.client.ConnectionDigest()+".cluster")
}

func (k *Cluster) savedKeys() *apiv1.Keys {
	var keys apiv1.Keys
	saved, err := text.ReadFile(k.keysPath())
	if err != nil || json.Unmarshal(saved, &keys) != nil || keys.Cluster == "" {
		return nil
	}
	return &keys
}

// clusterID returns the id of the cluster that granted a seat. Earlier releases have it only in a borrow's token.
func (e Entry) clusterID() string {
	if e.ClusterID == "" {
		if borrow, err := e.tokenSignedBy(e.ClusterKeysPEM); err == nil {
			id, _, _ := strings.Cut(borrow.Cluster, ".") // a suffix names the documents that the token needs
			return id
		}
	}
	return e.ClusterID
}

func (e Entry) hasSameClusterAs(other Entry) bool { return other.isSignedBy(e.ClusterKeysPEM) }

func (e Entry) isSignedBy(keysPEM string) bool {
	_, err := e.tokenSignedBy(keysPEM)
	return err == nil
}

func (e Entry) tokenSignedBy(keysPEM string) (*signed.Borrow, error) {
	keys, _ := client.ParsePublicKeys([]byte(keysPEM)) // without keys, nothing verifies
	return signed.VerifyBorrow(e.Lease.Token, keys)
}

func joinPEM(keys []apiv1.PublicKey) (pem string) {
	for _, key := range keys {
		pem += key.Pem
	}
	return pem
}
