package server

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
)

// warnOfUnknownVendorKeys warns of each file in cluster.vendor_keys whose key the cluster doesn't know. It
// waits until the node has caught up, because a vendor may have been added while it was down.
func warnOfUnknownVendorKeys(ctx context.Context, node Node, files []string, log hclog.Logger) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for len(unknownKeyFiles(node.View(), files)) > 0 {
		// The local view may be behind, so confirm with an up-to-date read.
		v, _, err := node.Read(ctx, api.ReadConsistency{})
		if err == nil && v.ClusterID() != "" {
			for _, file := range unknownKeyFiles(v, files) {
				const next = "add a new vendor with `licet vendors add`, " +
					"or a vendor's new key with `licet vendors key apply`"
				log.Warn("the cluster doesn't know this key: "+
					"cluster.vendor_keys only applies when the cluster first starts", "file", file, "next", next)
			}
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

func unknownKeyFiles(v *fsm.View, files []string) (unknown []string) {
	for _, file := range files {
		// The node has read each file at its start.
		if key, err := readPublicKey(file); err == nil {
			if _, known := v.VendorOfKey(signed.KeyID(key)); !known {
				unknown = append(unknown, file)
			}
		}
	}
	return unknown
}
