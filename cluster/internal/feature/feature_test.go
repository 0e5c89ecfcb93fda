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

// A build has all of its own features, and no two features share a hash. A version that announces
// only command kinds is judged by those.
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
	mute := Announcement{CommandKinds: []int32{2, 3, 4}}.withDerivedFields()
	if !mute.missingFeatures["licet.fsm.v1.Body.initialise"] || mute.missingFeatures["licet.fsm.v1.Body.expire"] ||
		mute.missingFeatures["licet.fsm.v1.Settings.usage_limit"] {
		t.Errorf("of a build that knows kinds 2 to 4, and tells no fields: %v", mute.missingFeatures)
	}
}

// This build knows every command kind that a silent voter is assumed to know.
func TestFoundingKinds(t *testing.T) {
	for _, kind := range baselineKinds {
		if !slices.Contains(fsm.KnownCommandKinds(), kind) {
			t.Errorf("this build does not know kind %d", kind)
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

// During an upgrade, the gate drops optional fields that some voter doesn't know, and lets the
// command through.
func TestContractsAreLoadedDuringUpgrades(t *testing.T) {
	old := baselineAnnouncement()
	old.missingFeatures = map[string]bool{
		"licet.fsm.v1.PutContract.waits": true, "licet.fsm.v1.PutContract.replaces_revoked": true,
		"licet.fsm.v1.PutContract.binding": true,
	}
	g := Gate{"lyon": old}
	command := func(put *fsmpb.PutContract) *fsmpb.Command {
		c, err := fsm.NewCommand("operator", "r", &fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: put}})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	c := command(&fsmpb.PutContract{Document: "doc", Waits: true, ReplacesRevoked: true})
	if err := g.AdaptOrReject(
		c,
	); err != nil ||
		!slices.Equal(c.Body, command(&fsmpb.PutContract{Document: "doc"}).Body) {
		t.Errorf("CheckEncoded returned %v and body %x, want the command without its optional fields", err, c.Body)
	}
	if err := g.AdaptOrReject(command(&fsmpb.PutContract{Document: "doc", Binding: "b", Waits: true})); err == nil {
		t.Error("a binding is left out, or sent to a voter that can't read it")
	}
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
