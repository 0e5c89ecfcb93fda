// Package uptime reads the clock that all processes of a machine share, and that keeps running during sleep.
package uptime

// Read returns the time since the machine booted, and false if the system doesn't say. The simulator replaces it.
var Read = read
