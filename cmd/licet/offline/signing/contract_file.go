package signing

import (
	"crypto/ed25519"
	"errors"
	"fmt"

	"github.com/licet/licet/cmd/licet/yamlfile"
	"github.com/licet/licet/fsm/signed"
)

const contractFileHelp = `CONTRACT.yaml looks like this; - reads standard input:

  id: acme-2026
  revision: 1             # a higher one replaces a lower one
  customer: Acme SA
  email: licenses@acme.example
  start: 2026-01-01       # from the beginning of that day
  expiry: 2026-12-31      # through the end of that day, or never
  grace_days: 14          # everything still works for so long (default 0)
  users:                  # accounts per area
    primary: 30
  products:               # seats per product
    editor: {model: floating, quantity: 10, overdraft: 2}   # or mono, team
  extra:                  # more seats for a time
    - {product: editor, quantity: 10, start: 2026-07-01, expiry: 2026-07-14}
  updates:                # releases up to this day are covered, of products not named here all
    editor: 2026-12-31
  trial_days: 30          # a trial: it lasts for so many days once the customer has loaded it
  answers: [3, 7]         # the license requests that this revision answers
  cluster_key: MCowBQ...  # the only cluster that it is for; the customer gets the key from ` + "`licet keys`" + `

You need the fields up to expiry, and users or products. Dates are in UTC. You can also write a time: 2026-12-31T18:00:00+01:00.
Unknown or repeated fields are errors, and so are aliases. licet lists all errors with their lines.`

// contractFile is a contract as its vendor writes it.
type contractFile struct {
	signed.Contract
	// ClusterKey is that of the only cluster that it is for, as `licet keys` prints it: what PEM has between its first and last line.
	ClusterKey string `yaml:"cluster_key,omitempty"`
}

// cluster is nil if the contract is for any.
func (f *contractFile) cluster() (ed25519.PublicKey, error) {
	if f.ClusterKey == "" {
		return nil, nil
	}
	key, err := signed.ParsePublicKey([]byte("-----BEGIN PUBLIC KEY-----\n" + f.ClusterKey + "\n-----END PUBLIC KEY-----\n"))
	if err != nil {
		return nil, fmt.Errorf("cluster_key: %.80q is not a key as `licet keys` prints it", f.ClusterKey)
	}
	return key, nil
}

// parseContract reads a contract's file, and the key of the only cluster that it is for, if there is one.
func parseContract(name string, text []byte) (*signed.Contract, ed25519.PublicKey, error) {
	var cluster ed25519.PublicKey
	f, err := yamlfile.Format[contractFile]{What: "a contract", Validate: func(f *contractFile) (err error) {
		cluster, err = f.cluster()
		return errors.Join(f.Validate(), err)
	}}.Read(name, text)
	if err != nil {
		return nil, nil, err
	}
	return &f.Contract, cluster, nil
}
