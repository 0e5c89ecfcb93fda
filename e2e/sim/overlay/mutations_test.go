package main

import (
	"os"
	"strings"
	"testing"
)

// The variants take half an hour, so nobody would notice soon that the code has moved away from one.
func TestMutationsFitTheCode(t *testing.T) {
	for _, m := range mutations {
		for _, e := range m.edits {
			if strings.HasPrefix(e.file, inRaft) {
				continue
			}
			text, err := os.ReadFile("../../../" + e.file)
			if n := strings.Count(string(text), e.old); err != nil || n != 1 {
				t.Errorf("%s: %s has %q %d times: %v", m.name, e.file, e.old, n, err)
			}
		}
	}
}

func TestSmallBoundsFitTheCode(t *testing.T) {
	texts := map[string]string{}
	if err := shrinkBounds("../../../fsm", texts); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(texts["../../../fsm/base/clock.go"], "ExpireLimit = 1\n") {
		t.Error("ExpireLimit is not small")
	}
}
