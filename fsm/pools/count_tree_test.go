package pools

import (
	"maps"
	"testing"

	"pgregory.net/rapid"
)

func TestUseTreeIsAnImmutableMap(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		names := rapid.StringMatching("[ab]{1,5}")
		trees, wanted := []useTree{{}}, []map[string]*ProductUse{{}}
		for i, name := range rapid.SliceOfN(names, 50, 200).Draw(t, "names") {
			want := maps.Clone(wanted[i])
			delete(want, name)
			if rapid.Bool().Draw(t, "stores") {
				want[name] = &ProductUse{Product: name}
			}
			trees, wanted = append(trees, trees[i].with(name, want[name], 0)), append(wanted, want)
		}

		for i, tree := range trees {
			got := map[string]*ProductUse{}
			for _, counts := range tree.appendTo(nil) {
				got[counts.Product] = tree.get(counts.Product)
			}
			if !maps.Equal(got, wanted[i]) || tree.get("c") != noUse {
				t.Fatalf("after %d changes, the tree has %v instead of %v", i, got, wanted[i])
			}
		}
	})
}

func TestUseTreePartsNamesWithTheSameHash(t *testing.T) {
	t.Parallel()
	const belowAllHashBits = 64 / branchBits
	var tree useTree
	for _, name := range []string{"cad", "cam", "ca", "cad2", "cad"} {
		tree = tree.with(name, &ProductUse{Product: name}, belowAllHashBits)
	}
	if got := tree.appendTo(nil); len(got) != 4 {
		t.Errorf("the tree has %d names instead of 4", len(got))
	}
}
