package feature

import (
	"maps"
	"slices"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// A build has all of its own features, and no two features share a hash.
func TestOwnFeatures(t *testing.T) {
	v, err := Open(t.TempDir(), "lyon", "1.0.0")
	if err != nil {
		t.Fatal(err)
	}
	if own := v.Announcement("lyon"); len(own.missingFeatures) != 0 || own.MaxSnapshotVersion != fsm.SnapshotVersion {
		t.Errorf("this build lacks %v of its own features and reads snapshots up to %d",
			own.missingFeatures, own.MaxSnapshotVersion)
	}
	hashes := map[uint32]string{}
	for _, f := range ownFeatures() {
		if other, twice := hashes[f.hash]; twice {
			t.Errorf("%s and %s have the same hash", f.name, other)
		}
		hashes[f.hash] = f.name
	}
	for _, name := range []string{
		"licet.fsm.v1.Body.checkout", "licet.fsm.v1.Settings.usage_limit", "licet.fsm.v1.Pool.name",
		"licet.fsm.v1.ListedAccount.name",
	} {
		if !slices.Contains(slices.Collect(maps.Values(hashes)), name) {
			t.Errorf("%s is no feature of commands", name)
		}
	}
}

// Commands contain no enums or maps, because the feature gate only covers fields.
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
				t.Errorf("%s is an enumeration or a map: have unknownField and fieldFeatures look into it",
					f.FullName())
			}
			if f.Message() != nil {
				visit(f.Message())
			}
		}
	}
	visit((&fsmpb.Body{}).ProtoReflect().Descriptor())
}

// A voter that knows the field `rules` still stops at a revision that it lacks.
func TestGateChecksTheRevision(t *testing.T) {
	older := Announcement{Version: "1.0.0", CommandKinds: fsm.KnownCommandKinds()}
	for _, f := range ownFeatures() {
		if f.name != rulesFeatureName(rules.Newest) {
			older.FeatureHashes = append(older.FeatureHashes, f.hash)
		}
	}
	g := Gate{"lyon": older.withDerivedFields()}
	for rules, refused := range map[uint32]bool{0: false, rules.Newest - 1: false, rules.Newest: true} {
		for _, body := range []*fsmpb.Body{
			{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Rules: rules}}},
			{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Rules: rules}}},
			{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules}}},
		} {
			if fault := g.Check(body); (fault != nil) != refused {
				t.Errorf("%v: the gate says %v", body, fault)
			}
		}
	}
}

// A member that is unknown, or too old for the rules in force, holds back only newer rules.
func TestGateAssumesTheRulesInForce(t *testing.T) {
	m, err := Open(t.TempDir(), "bordeaux", "new")
	if err != nil {
		t.Fatal(err)
	}
	ancient := Announcement{Version: "0.1.0", CommandKinds: []int32{2, 3, 4}}
	if err := m.Record("lyon", ancient, func(string) bool { return true }); err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{"lyon", "unknown"} {
		g := m.Gate([]string{"bordeaux", id}, rules.OldestServed)
		if fault := g.Check(fsm.BodyOf(&fsmpb.Checkout{User: "ann"})); fault != nil {
			t.Errorf("%s holds back a checkout: %v", id, fault)
		}
		if g.Check(fsm.BodyOf(&fsmpb.AdoptRules{Rules: rules.Newest})) == nil {
			t.Errorf("%s doesn't hold back newer rules", id)
		}
		if g := m.Gate([]string{"bordeaux", id}, rules.Newest); g != nil {
			t.Errorf("under the newest rules, %s holds back %v", id, g)
		}
	}
}
