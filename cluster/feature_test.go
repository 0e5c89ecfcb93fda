package cluster

import (
	"maps"
	"slices"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// TestOwnFeatures: a build lacks none of its own features, no two features share a hash, and a build
// that announces only its kinds is judged by them.
func TestOwnFeatures(t *testing.T) {
	v, err := openMemberFeatures(t.TempDir(), "lyon", "1.0.0")
	if err != nil {
		t.Fatal(err)
	}
	if own := v.of("lyon"); len(own.lacks) != 0 || own.Snapshot != fsm.SnapshotVersion {
		t.Errorf("this build lacks %v of its own features and reads snapshots up to %d", own.lacks, own.Snapshot)
	}
	hashes := map[uint32]string{}
	for _, f := range ownFeatures {
		if other, twice := hashes[f.hash]; twice {
			t.Errorf("%s and %s have the same hash", f.name, other)
		}
		hashes[f.hash] = f.name
	}
	for _, name := range []string{"licet.fsm.v1.Body.checkout", "licet.fsm.v1.Settings.usage_limit", "licet.fsm.v1.Pool.name", "licet.fsm.v1.ListedAccount.name"} {
		if !slices.Contains(slices.Collect(maps.Values(hashes)), name) {
			t.Errorf("%s is no feature of commands", name)
		}
	}
	mute := announcement{Kinds: []int32{2, 3, 4}}.compared()
	if !mute.lacks["licet.fsm.v1.Body.initialise"] || mute.lacks["licet.fsm.v1.Body.expire"] || mute.lacks["licet.fsm.v1.Settings.usage_limit"] {
		t.Errorf("of a build that knows kinds 2 to 4, and tells no fields: %v", mute.lacks)
	}
}

// TestFoundingKinds: what a silent voter is believed to know, this build knows too.
func TestFoundingKinds(t *testing.T) {
	for _, kind := range foundingKinds {
		if !slices.Contains(fsm.Known(), kind) {
			t.Errorf("this build does not know kind %d", kind)
		}
	}
}

// TestFeaturesAreFields: values of enumerations and maps would have to be announced, too.
func TestFeaturesAreFields(t *testing.T) {
	seen := map[protoreflect.FullName]bool{}
	var visit func(protoreflect.MessageDescriptor)
	visit = func(m protoreflect.MessageDescriptor) {
		if seen[m.FullName()] {
			return
		}
		seen[m.FullName()] = true
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			if f.Enum() != nil || f.IsMap() {
				t.Errorf("%s is an enumeration or a map: have unknownField and fieldFeatures look into it", f.FullName())
			}
			if f.Message() != nil {
				visit(f.Message())
			}
		}
	}
	visit((&fsmpb.Body{}).ProtoReflect().Descriptor())
}

// TestContractsAreLoadedDuringUpgrades: a command does without what only some voters know, if it can.
func TestContractsAreLoadedDuringUpgrades(t *testing.T) {
	old := unheard
	old.lacks = map[string]bool{"licet.fsm.v1.PutContract.waits": true, "licet.fsm.v1.PutContract.replaces_revoked": true, "licet.fsm.v1.PutContract.binding": true}
	g := gate{"lyon": old}
	command := func(put *fsmpb.PutContract) *fsmpb.Command {
		c, err := fsm.NewCommand("operator", "r", &fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: put}})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	c := command(&fsmpb.PutContract{Document: "doc", Waits: true, ReplacesRevoked: true})
	if err := g.refuseEncoded(c); err != nil || !slices.Equal(c.Body, command(&fsmpb.PutContract{Document: "doc"}).Body) {
		t.Errorf("%v, %x", err, c.Body)
	}
	if err := g.refuseEncoded(command(&fsmpb.PutContract{Document: "doc", Binding: "b", Waits: true})); err == nil {
		t.Error("a binding is left out, or sent to a voter that can't read it")
	}
}
