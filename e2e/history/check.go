package history

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// ErrUndecided means that the check timed out before it found an order or ruled one out.
var ErrUndecided = errors.New("it was not found out in time whether the history is linearizable")

// Limits of a check.
type Limits struct {
	// Timeout bounds the search in each part.
	Timeout time.Duration
	// Pictures is the directory that a picture is written into of a part that is not linearizable; empty: none is.
	Pictures string
}

// Check looks for an order of each part of the history in which every answer is right. Its error says where there is none, or wraps
// ErrUndecided. It starts goroutines that end before it returns; the recorder must not be used meanwhile.
func (r *Recorder) Check(limits Limits) error {
	first, err := firstState(&r.setup)
	if err != nil {
		return err
	}
	return errors.Join(
		checkPart(first, r.operations(false), "pool "+r.setup.Pool, limits),
		checkPart(first, r.operations(true), "instances of "+r.setup.Contract, limits),
	)
}

// checkPart checks one part.
func checkPart(first *state, list []porcupine.Operation, partName string, limits Limits) error {
	m := newModel(first)
	result := porcupine.CheckOperationsTimeout(m, list, limits.Timeout)
	switch result {
	case porcupine.Ok:
		return nil
	case porcupine.Unknown:
		return fmt.Errorf("%s: %w, which was %s for %d operations", partName, ErrUndecided, limits.Timeout, len(list))
	}
	// How far it came is asked for when it is wanted alone, as that takes longer.
	_, info := porcupine.CheckOperationsVerbose(m, list, limits.Timeout)
	text := describeFailure(first, list, longestOrder(info))
	if limits.Pictures != "" {
		path := filepath.Join(limits.Pictures, "licet-"+strings.ReplaceAll(partName, " ", "-")+".html")
		text += fmt.Sprintf("\n%s has a picture (%v)", path, porcupine.VisualizePath(m, info, path))
	}
	return fmt.Errorf("%s: the history of %d operations is not linearizable\n%s", partName, len(list), text)
}

// longestOrder is the longest order of some operations that was found.
func longestOrder(info porcupine.LinearizationInfo) (list []porcupine.Operation) {
	for _, part := range info.PartialLinearizationsOperations() {
		for _, x := range part {
			if len(x) > len(list) {
				list = x
			}
		}
	}
	return list
}

// excerptLength is how many operations before the one that fits nowhere are shown.
const excerptLength = 12

// describeFailure shows the end of an order that can't go on, and what would have to come next.
func describeFailure(first *state, list, order []porcupine.Operation) string {
	var text strings.Builder
	writeOperation := func(x porcupine.Operation) {
		fmt.Fprintf(&text, "  client %d, %s: %s: %s", x.ClientId, x.Metadata, x.Input.(Input), x.Output.(Output))
	}
	s := first
	placed := map[int64]bool{}
	fmt.Fprintf(&text, "%d operations have an order, which ends with\n", len(order))
	for i, x := range order {
		placed[x.Call] = true
		if next, fits := s.step(x.Input.(Input), x.Output.(Output)); fits {
			s = next
		}
		if i >= len(order)-excerptLength {
			writeOperation(x)
			text.WriteString("\n")
		}
	}
	fmt.Fprintf(&text, "then is\n  %s\nand none of these fits, of which one must be next:\n", s.key)
	rest := slices.DeleteFunc(slices.Clone(list), func(x porcupine.Operation) bool { return placed[x.Call] })
	if len(rest) == 0 {
		return text.String()
	}
	byReturn := func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) }
	until := slices.MinFunc(rest, byReturn).Return
	for _, x := range rest {
		if x.Call > until {
			continue
		}
		writeOperation(x)
		if modelInput, known := s.translate(x.Input.(Input)); known {
			_, want := s.machine.step(modelInput)
			fmt.Fprintf(&text, ", where the model says, by ids of its own: %s\n", want)
		} else {
			text.WriteString(", of what was not given out yet\n")
		}
	}
	return text.String()
}
