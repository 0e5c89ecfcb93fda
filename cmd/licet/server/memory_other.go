//go:build !linux || race

package server

func askForHugePages() {}
