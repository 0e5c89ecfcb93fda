// Package catalog lists the commands of licet. It is separate from main so that tests can run a command without
// starting a process.
package catalog
