package api

import "net/http"

// headerWriter sets the headers of a response more cheaply than http.Header.Set, which canonicalises each name and
// allocates a slice for each value. Callers must pass names in their canonical form, such as "Content-Type".
type headerWriter struct {
	headers http.Header
	// slots stores the values of the first headers. A response has about ten.
	slots     [12]string
	usedSlots int
}

// Set replaces a header.
func (h *headerWriter) Set(name, value string) {
	if h.usedSlots == len(h.slots) {
		h.headers[name] = []string{value}
		return
	}
	slot := h.usedSlots
	h.usedSlots++
	h.slots[slot] = value
	// The slice has a capacity of 1, so that appending to it can't overwrite the next header.
	h.headers[name] = h.slots[slot : slot+1 : slot+1]
}

// Del removes a header.
func (h *headerWriter) Del(name string) { delete(h.headers, name) }
