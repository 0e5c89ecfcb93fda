// Package dayrecord stores the events of one day in a file, so that a report needn't read that day's audit entries. A
// Record has separate pages for each pool, and a report decompresses only the pages that it needs.
//
// A file consists of the length and the CRC-32 of an index, the index, and the pages, each compressed with zstd.
// Numbers are varints, and strings are prefixed with their length. The index groups its entries by a hash of the
// pool's name. Each group is one string, so that a hosted customer's report can skip most of the other customers'
// pools.
package dayrecord
