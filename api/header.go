package api

import "net/http"

// headerWriter sets the headers of a response more cheaply than http.Header.Set, which canonicalises each name and
// allocates a slice for each value. Callers must pass names in their canonical form, such as "Content-Type".
type headerWriter struct {
	all http.Header
	// values is the storage for the first headers; a response has about ten. used counts the slots that are taken.
	values [12]string
	used   int
}

// Set replaces a header.
func (h *headerWriter) Set(name, value string) {
	if h.used == len(h.values) {
		h.all[name] = []string{value}
		return
	}
	slot := h.used
	h.used++
	h.values[slot] = value
	// The slice has a capacity of 1, so that appending to it can't overwrite the next header.
	h.all[name] = h.values[slot : slot+1 : slot+1]
}

// Del removes a header.
func (h *headerWriter) Del(name string) { delete(h.all, name) }
