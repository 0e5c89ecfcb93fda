package proxy

import (
	"cmp"
	"net/url"
	"sync"

	"github.com/mattn/go-ieproxy"
)

// settingsMu guards the variable in which ieproxy keeps the settings.
var settingsMu sync.Mutex

// systemProxy reads the settings anew each time, because a VPN may change them. ieproxy.GetProxyFunc reads them once,
// and doesn't understand Windows' wildcards.
func systemProxy(target *url.URL) *url.URL {
	settingsMu.Lock()
	settings := ieproxy.ReloadConf()
	settingsMu.Unlock()
	address := settings.Automatic.FindProxyForURL("https://" + target.Host + "/")
	if manual := settings.Static; address == "" && manual.Active && !bypasses(manual.NoProxy, target.Hostname()) {
		address = cmp.Or(manual.Protocols["https"], manual.Protocols[""])
	}
	proxy, _ := Parse(address) // a malformed address counts as none
	return proxy
}
