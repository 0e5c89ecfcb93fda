//go:build !windows

package proxy

import "net/url"

var systemProxies func(*url.URL) []*url.URL
