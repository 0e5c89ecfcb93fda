//go:build !windows

package proxy

import "net/url"

var systemProxy func(*url.URL) *url.URL
