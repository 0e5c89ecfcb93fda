package plain

import (
	"strings"
	"testing"
)

// W2
func TestCheckGroup(t *testing.T) {
	for _, name := range []string{"cad", "CAD Users", "Ingénieurs", "a/b"} {
		if err := CheckGroup("group", name); err != nil {
			t.Errorf("CheckGroup(%q) = %v, want no error", name, err)
		}
	}
	for _, name := range []string{"", "a,b", "a=b", " a", "a ", "/a", "..", "a\nb", strings.Repeat("a", 65)} {
		if err := CheckGroup("group", name); err == nil || !strings.HasPrefix(err.Error(), "group: ") {
			t.Errorf("CheckGroup(%q) = %v, want an error that names the field", name, err)
		}
	}
}

func TestCheckNote(t *testing.T) {
	for note, valid := range map[string]bool{
		"":                             true,
		"Zoë's rig":                    true,
		strings.Repeat("a", MaxNote):   true,
		strings.Repeat("a", MaxNote+1): false,
		"\xff":                         false,
		"a\u00a0b":                     false,
		"a\u202eb":                     false,
		"a\ufffdb":                     false,
	} {
		if err := CheckNote("note", note); (err == nil) != valid {
			t.Errorf("CheckNote(%.20q) = %v, want valid: %t", note, err, valid)
		}
	}
}

// D1: only ASCII letters change.
func TestLower(t *testing.T) {
	if got := Lower("anna-ÄZ"); got != "anna-Äz" {
		t.Errorf("got %q", got)
	}
}
