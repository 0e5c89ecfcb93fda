package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// smallBounds are values for the constants of fsm that bound a count. Random histories never reach
// the real ones. TestSmallBounds in fsm checks that it crosses each of these.
var smallBounds = map[string]int{
	// Queues and pools.
	"MaxQueue": 2, "MaxPoolProducts": 3, "MaxReservations": 1, "MaxMoreContracts": 1, "MaxEntries": 2,
	"MaxSortedLeases": 1, "MaxBulk": 3,
	"MaxChoices": 2, "MaxPassing": 2, "MaxMoves": 2,
	// Work for one command.
	"ExpireLimit": 1, "sweepLimit": 1, "ForgetAtOnce": 2, "erasureBatch": 5, "PostedAtOnce": 1, "scanBatch": 2,
	"maxSubjects": 3, "tokenUsesAtOnce": 2, "maxRestorationPart": 2048,
	// Names in an answer.
	"NamedAtOnce": 1, "MaxRejected": 1,
	// Tables.
	"MaxEndings": 2, "MaxNotices": 3, "MaxBackups": 2, "maxForgotten": 2, "MaxWebhooks": 2,
	"maxShares": 2, "MaxTokens": 6, "MaxTokenPools": 2,
	"MaxOpenRequests": 2, "MaxClosedRequests": 2, "MeteredMonths": 2, "MinUsageLimit": 2, "MinRequestLimit": 2,
	"MaxKeys": 3, "MaxRetired": 2, "MaxVendorKeys": 5, "MaxVendors": 2, "MaxWaiting": 1, "MaxEndorsements": 1,
	// Groups and limits.
	"MaxGroups": 2, "MaxMembers": 3, "maxAllMembers": 4, "MaxLimits": 2,
	// Lists of accounts.
	"MaxListed": 7, "MaxInline": 5, "MaxParts": 3, "MaxStagings": 2, "MaxStagedBytes": 200,
}

// shrinkBounds gives the constants in the package at dir and in those below it their small values. It changes no
// file, but stores the edited source in texts, by path. If texts already has a version of a file, that one is edited.
func shrinkBounds(dir string, texts map[string]string) error {
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		return err
	}
	below, err := filepath.Glob(filepath.Join(dir, "*", "*.go"))
	if err != nil {
		return err
	}
	missing := maps.Clone(smallBounds)
	for _, path := range slices.Concat(paths, below) {
		// Package signed has bounds of its own, which are part of released formats.
		if strings.HasSuffix(path, "_test.go") || filepath.Base(filepath.Dir(path)) == "signed" {
			continue
		}
		text := texts[path]
		if text == "" {
			content, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			text = string(content)
		}
		small, err := shrinkFile(text, missing)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if small != text {
			texts[path] = small
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("%s has no constants %q", dir, slices.Sorted(maps.Keys(missing)))
	}
	return nil
}

// shrinkFile replaces the values of the constants that bounds names, and deletes each one that it finds from bounds.
func shrinkFile(text string, bounds map[string]int) (string, error) {
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return "", err
	}
	var small strings.Builder
	copied := 0 // the offset up to which text has been copied to small
	for node := range ast.Preorder(file) {
		spec, ok := node.(*ast.ValueSpec)
		if !ok {
			continue
		}
		for i, value := range spec.Values {
			if n, ok := bounds[spec.Names[i].Name]; ok {
				delete(bounds, spec.Names[i].Name)
				small.WriteString(text[copied:value.Pos()-file.FileStart] + strconv.Itoa(n))
				copied = int(value.End() - file.FileStart)
			}
		}
	}
	return small.String() + text[copied:], nil
}
