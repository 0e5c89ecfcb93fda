package api

import "net/http"

// headerWriter writes the headers of a response. A response has about ten, and http.Header would check the
// spelling of each name and allocate for each value. So names must be in their canonical form.
type headerWriter struct {
	all    http.Header
	values [12]string
	used   int
}

// Set replaces a header.
func (h *headerWriter) Set(name, value string) {
	if h.used == len(h.values) {
		h.all[name] = []string{value}
		return
	}
	h.values[h.used] = value
	h.used++
	h.all[name] = h.values[h.used-1 : h.used : h.used]
}

// Del removes a header.
func (h *headerWriter) Del(name string) { delete(h.all, name) }
