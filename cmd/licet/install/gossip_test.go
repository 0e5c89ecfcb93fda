package install

import (
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
)

func TestChooseGossip(t *testing.T) {
	for name, c := range map[string]struct {
		set               []string
		noKey             bool
		listen, advertise string
	}{
		"the usual case": {listen: "0.0.0.0:7201", advertise: "192.0.2.1:7201"},
		"IPv6": {
			set: []string{"node.advertise=[2001:db8::1]:7101"}, listen: "0.0.0.0:7201", advertise: "[2001:db8::1]:7201",
		},
		"one interface": {
			set: []string{"node.listen=192.0.2.1:7101"}, listen: "192.0.2.1:7201", advertise: "192.0.2.1:7201",
		},
		"another port": {
			set: []string{"gossip.listen=0.0.0.0:7300"}, listen: "0.0.0.0:7300", advertise: "192.0.2.1:7300",
		},
		"behind NAT": {
			set: []string{"gossip.advertise=192.0.2.9:1"}, listen: "0.0.0.0:7201", advertise: "192.0.2.9:1",
		},
		"an earlier default": {
			set: []string{"gossip.advertise=127.0.0.1:7201"}, listen: "0.0.0.0:7201", advertise: "192.0.2.1:7201",
		},
		"turned off":    {set: []string{"gossip.listen=127.0.0.1:7201"}, listen: "127.0.0.1:7201"},
		"one machine":   {set: []string{"node.advertise=localhost:7101"}},
		"not encrypted": {noKey: true},
	} {
		m := &installer{
			Session:  &command.Session{Context: &cli.Context{Context: t.Context()}},
			settings: config.Settings{"node.listen": {"0.0.0.0:7101"}, "node.advertise": {"192.0.2.1:7101"}},
		}
		for _, override := range c.set {
			if err := m.settings.Set(override); err != nil {
				t.Fatal(err)
			}
		}
		shared := config.Shared{Files: map[string][]byte{"gossip.key_file": []byte("key")}}
		if c.noKey {
			clear(shared.Files)
		}
		m.chooseGossipAddresses(shared)
		listen, advertise := m.settings.Get("gossip.listen"), m.settings.Get("gossip.advertise")
		if listen != c.listen || advertise != c.advertise {
			t.Errorf("%s: gossip listens on %q, and advertises %q", name, listen, advertise)
		}
	}
}
