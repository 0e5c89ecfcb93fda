package proxy

import (
	"cmp"
	"net/url"
	"sync"
	"unsafe"

	"github.com/mattn/go-ieproxy"
	"golang.org/x/sys/windows"
)

// settingsMu guards the variable in which ieproxy keeps the settings.
var settingsMu sync.Mutex

// systemProxies reads the settings anew each time, because a VPN may change them. ieproxy.GetProxyFunc reads them once,
// and doesn't understand Windows' wildcards.
func systemProxies(target *url.URL) []*url.URL {
	settingsMu.Lock()
	settings := ieproxy.ReloadConf()
	settingsMu.Unlock()
	var list string
	if settings.Automatic.Active {
		list = runSetupScript(settings.Automatic.PreConfiguredURL, "https://"+target.Host+"/")
	}
	if manual := settings.Static; list == "" && manual.Active && !bypasses(manual.NoProxy, target.Hostname()) {
		list = cmp.Or(manual.Protocols["https"], manual.Protocols[""])
	}
	return parseList(list)
}

var (
	winHTTP    = windows.NewLazySystemDLL("winhttp.dll")
	globalFree = windows.NewLazySystemDLL("kernel32.dll").NewProc("GlobalFree")
)

// runSetupScript returns all proxies that a PAC script lists for a target, or "" after an error. ieproxy would return
// only the first. If script is empty, Windows detects its address.
//
//nolint:gosec // G103: Windows reads and fills these structures
func runSetupScript(script, target string) string {
	const detect, fromURL, byDHCPAndDNS = 1, 2, 3
	options := struct { // WINHTTP_AUTOPROXY_OPTIONS
		flags, detection uint32
		script           *uint16
		_                uintptr
		_, signIn        uint32
	}{flags: detect, detection: byDHCPAndDNS, signIn: 1}
	if script != "" {
		options.flags, options.detection = fromURL, 0
		options.script, _ = windows.UTF16PtrFromString(script) // Windows rejects nil, here and below
	}
	address, _ := windows.UTF16PtrFromString(target)
	var result struct { // WINHTTP_PROXY_INFO
		_                uint32
		list, exceptions *uint16
	}

	session, _, _ := winHTTP.NewProc("WinHttpOpen").Call(0, 0, 0, 0, 0)
	_, _, _ = winHTTP.NewProc("WinHttpGetProxyForUrl").Call(session, uintptr(unsafe.Pointer(address)),
		uintptr(unsafe.Pointer(&options)), uintptr(unsafe.Pointer(&result)))
	list := windows.UTF16PtrToString(result.list)
	_, _, _ = globalFree.Call(uintptr(unsafe.Pointer(result.list)))
	_, _, _ = globalFree.Call(uintptr(unsafe.Pointer(result.exceptions)))
	_, _, _ = winHTTP.NewProc("WinHttpCloseHandle").Call(session)
	return list
}
