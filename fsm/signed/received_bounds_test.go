package signed

import (
	"strings"
	"testing"
)

// Received decodes unverified input, so it must check the length first.
func TestReceivedRefusesLongContent(t *testing.T) {
	content := encoding.EncodeToString([]byte(`{"id":"` + strings.Repeat("a", MaxLargeDocument) + `"}`))
	mail := "Here it is:\n" + strings.Join([]string{
		ContractKind, strings.Repeat("ab", keyIDBytes), content, strings.Repeat("A", encodedSignatureLen),
	}, ".")
	_, err := Received(mail, ContractKind)
	if err == nil || !strings.Contains(err.Error(), "longer than 2097152 bytes") {
		t.Errorf("got %.200v, want an error about the length", err)
	}
}
