package cluster_test

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/transport"
)

// If a running node's certificate expires, the other nodes refuse it. Both ends log the reason.
func TestExpiredCertificateIsToldOnBothEnds(t *testing.T) {
	virtually(t, func(t *testing.T) {
		authority, err := transport.NewAuthority("test", transport.Validity{For: time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		list, dir := sites(t, 2), t.TempDir()
		if err := authority.Pair().Write(filepath.Join(dir, "ca.pem"), filepath.Join(dir, "ca-key.pem")); err != nil {
			t.Fatal(err)
		}
		validities := []transport.Validity{{For: time.Hour}, {From: time.Now().Add(-time.Hour), For: time.Hour + 3*time.Second}}
		var logs [2]lines
		for i, s := range list {
			s.files = transport.Files{
				CA: filepath.Join(dir, "ca.pem"), Certificate: filepath.Join(dir, s.options.ID+".pem"),
				Key: filepath.Join(dir, s.options.ID+"-key.pem"),
			}
			pair, err := authority.IssueNode(s.options.ID, validities[i])
			if err == nil {
				err = pair.Write(s.files.Certificate, s.files.Key)
			}
			if err != nil {
				t.Fatal(err)
			}
			s.options.Log = hclog.New(&hclog.LoggerOptions{Name: s.options.ID, Output: &logs[i], IndependentLevels: true})
		}
		valid, expired := list[0], list[1]
		certificates, err := transport.LoadCertificates(expired.files)
		if err != nil {
			t.Fatal(err)
		}
		eventually(t, "the certificate has expired", func() error {
			if left := time.Until(certificates.NotAfter()); left >= -time.Second {
				return fmt.Errorf("in %s", left)
			}
			return nil
		})
		port := openPort(t, expired.listen, transport.Options{Certificates: certificates})
		expired.options.Port, expired.options.Certificates = port, certificates
		valid.rejected = cluster.NewRefusals(valid.options.Log.Named("port")).LogIncoming
		valid.start()
		if expired.node, err = cluster.Start(expired.options); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(expired.stop)
		for i, want := range [][]string{
			{"[WARN]", "bordeaux.port: rejected an incoming connection", "certificate has expired", "licet:node:lyon"},
			{
				"[WARN]", "lyon.cluster: can't connect to node", valid.listen,
				"the other node rejected this node's certificate", "certificate has expired",
			},
		} {
			eventually(t, list[i].options.ID+" says why", func() error {
				if n := len(logs[i].with(want...)); n != 1 {
					return fmt.Errorf("%d times; it warns %q", n, logs[i].with("[WARN]"))
				}
				return nil
			})
		}
		// The node with the valid certificate also dials.
		eventually(t, "the valid node refuses the other's certificate", func() error {
			n := len(logs[0].with("[WARN]", "bordeaux.cluster: can't connect to node", expired.listen, "certificate has expired"))
			if n != 1 {
				return fmt.Errorf("%d times; it warns %q", n, logs[0].with("[WARN]"))
			}
			return nil
		})
	})
}
