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

// Limits are the options of a check.
type Limits struct {
	// Timeout limits the search, separately for the pool and for the instances.
	Timeout time.Duration
	// HTMLDir, if set, is the directory for an HTML visualisation of a history that is not linearizable.
	HTMLDir string
}

// Check verifies that the history is linearizable: its operations have an order in which every response is correct. The
// pool and the instances are checked separately. The error shows where no order exists, or wraps ErrUndecided. The
// recorder must not be used during the check, whose goroutines end before it returns.
func (r *Recorder) Check(limits Limits) error {
	first, err := firstState(&r.setup)
	if err != nil {
		return err
	}
	const onPool, onInstances = false, true
	return errors.Join(
		checkPart(first, r.operations(onPool), "pool "+r.setup.Pool, limits),
		checkPart(first, r.operations(onInstances), "instances of "+r.setup.Contract, limits),
	)
}

// checkPart checks the operations on the pool, or those on the instances.
func checkPart(first *state, operations []porcupine.Operation, partName string, limits Limits) error {
	m := newModel(first)
	result := porcupine.CheckOperationsTimeout(m, operations, limits.Timeout)
	switch result {
	case porcupine.Ok:
		return nil
	case porcupine.Unknown:
		return fmt.Errorf(
			"%s: %w, which was %s for %d operations",
			partName,
			ErrUndecided,
			limits.Timeout,
			len(operations),
		)
	}
	// The verbose check is slower, so it runs only after a failure.
	_, info := porcupine.CheckOperationsVerbose(m, operations, limits.Timeout)
	text := describeFailure(first, operations, longestOrder(info))
	if limits.HTMLDir != "" {
		path := filepath.Join(limits.HTMLDir, "licet-"+strings.ReplaceAll(partName, " ", "-")+".html")
		text += fmt.Sprintf("\n%s has a picture (%v)", path, porcupine.VisualizePath(m, info, path))
	}
	return fmt.Errorf("%s: the history of %d operations is not linearizable\n%s", partName, len(operations), text)
}

// longestOrder returns the longest valid sequence of operations that porcupine has found.
func longestOrder(info porcupine.LinearizationInfo) (operations []porcupine.Operation) {
	for _, part := range info.PartialLinearizationsOperations() {
		for _, order := range part {
			if len(order) > len(operations) {
				operations = order
			}
		}
	}
	return operations
}

// excerptLength is the number of operations that are shown before the point of failure.
const excerptLength = 12

// describeFailure shows the end of the longest valid order, and why none of the remaining operations can follow.
func describeFailure(first *state, operations, order []porcupine.Operation) string {
	var text strings.Builder
	writeOperation := func(op porcupine.Operation) {
		fmt.Fprintf(&text, "  client %d, %s: %s: %s", op.ClientId, op.Metadata, op.Input.(Input), op.Output.(Output))
	}
	current := first
	// placed has the operations of the order, by their Call, which is a unique sequence number.
	placed := map[int64]bool{}
	fmt.Fprintf(&text, "%d operations have an order, which ends with\n", len(order))
	for i, op := range order {
		placed[op.Call] = true
		if next, fits := current.step(op.Input.(Input), op.Output.(Output)); fits {
			current = next
		}
		if i >= len(order)-excerptLength {
			writeOperation(op)
			text.WriteString("\n")
		}
	}
	fmt.Fprintf(&text, "then is\n  %s\nand none of these fits, of which one must be next:\n", current.key)
	rest := slices.DeleteFunc(slices.Clone(operations), func(op porcupine.Operation) bool { return placed[op.Call] })
	if len(rest) == 0 {
		return text.String()
	}
	// An operation can be next only if it was called before any of the remaining ones returned.
	byReturn := func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) }
	firstReturn := slices.MinFunc(rest, byReturn).Return
	for _, op := range rest {
		if op.Call > firstReturn {
			continue
		}
		writeOperation(op)
		// The model numbers its objects itself. translate fails for an id that the order has not granted yet.
		if modelInput, known := current.translate(op.Input.(Input)); known {
			_, want := current.machine.step(modelInput)
			fmt.Fprintf(&text, ", where the model says, by ids of its own: %s\n", want)
		} else {
			text.WriteString(", of what was not given out yet\n")
		}
	}
	return text.String()
}
