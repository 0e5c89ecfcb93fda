package dial

import (
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

func (d *Dialer) file(host string) string {
	return filepath.Join(d.Dir, "host-"+url.QueryEscape(host)+".txt")
}

// recall returns the addresses that a host had last.
func (d *Dialer) recall(host string) []string {
	if addresses, ok := d.known.Load(host); ok {
		return addresses.([]string)
	}
	if d.Dir == "" {
		return nil
	}
	saved, _ := os.ReadFile(d.file(host)) // a file that is missing or damaged counts as empty
	return slices.DeleteFunc(strings.Fields(string(saved)), func(a string) bool { return net.ParseIP(a) == nil })
}

// remember records a host's addresses. If the file can't be written, only this process knows them.
func (d *Dialer) remember(host string, addresses []string) {
	addresses = slices.Sorted(slices.Values(addresses))
	if d.Dir != "" && !slices.Equal(addresses, d.recall(host)) {
		_ = os.MkdirAll(d.Dir, 0o700)
		_ = os.WriteFile(d.file(host), []byte(strings.Join(addresses, "\n")+"\n"), 0o600)
	}
	d.known.Store(host, addresses)
}
