// Package steps counts the work of a program that was built with the overlay from the directory below. A step is one
// round of a loop, one call of a function literal, or one element of a list that a library walks or copies.
// It is not a stable API.
//
// All functions except Register are safe for concurrent use.
package steps

import (
	"fmt"
	"reflect"
	"sync/atomic"
)

// Counter has the steps of one line of code.
type Counter = atomic.Int64

var files = map[string][]Counter{}

// Register adds a file's counters, by line. Only init functions may call it.
func Register(path string, lines []Counter) { files[path] = lines }

// Walk counts the elements of a slice or a map, and returns it. Bytes and other values count nothing.
func Walk[T any](c *Counter, list T) T {
	v := reflect.ValueOf(list)
	if v.Kind() == reflect.Map || v.Kind() == reflect.Slice && v.Type().Elem().Kind() != reflect.Uint8 {
		c.Add(int64(v.Len()))
	}
	return list
}

// Take returns the steps of all goroutines since its last call, by FILE:LINE.
func Take() map[string]int64 {
	counts := map[string]int64{}
	for path, lines := range files {
		for line := range lines {
			if lines[line].Load() != 0 {
				counts[fmt.Sprint(path, ":", line)] = lines[line].Swap(0)
			}
		}
	}
	return counts
}
