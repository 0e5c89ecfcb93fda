package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
)

// getKeys handles GET /v1/keys. It returns the public keys of the vendors and of the cluster.
func (s *service) getKeys(c *call) (*response, error) {
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	vendorKeys, err := convert.VendorKeys(v, c.principal)
	if err != nil {
		return nil, err
	}
	keys := apiv1.Keys{Cluster: v.ClusterID(), VendorKeys: []apiv1.PublicKey{}}
	for _, key := range vendorKeys {
		if key.Revoked == nil {
			keys.VendorKeys = append(keys.VendorKeys, apiv1.PublicKey{ID: key.ID, Pem: key.Pem, Vendor: key.Vendor})
		}
	}
	if keys.SigningKeys, err = convert.PublicKeys(v.SigningKeys()); err != nil {
		return nil, err
	}
	return okResponse(keys), nil
}
