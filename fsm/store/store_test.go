package store

import (
	"slices"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
)

type testRow struct {
	name string
	Hashed
}

func (r *testRow) Message(*Encoder) Message { return &fsmpb.Quantity{Name: r.name} }

func declare(t *Table[uint64, *testRow], v Visitor) {
	v.Table[uint64, *testRow, *fsmpb.Quantity]("", 1, t, nil)
}

func newTable() (t Table[uint64, *testRow]) {
	declare(&t, Named.Clear)
	return t
}

func TestChecksumDependsOnlyOnTheRows(t *testing.T) {
	direct, indirect := NewWriter(new(Lanes)), NewWriter(new(Lanes))
	a := newTable()
	direct.SetRow(&a, 1, &testRow{name: "one"})
	direct.SetRow(&a, 2, &testRow{name: "two"})

	b := newTable()
	indirect.SetRow(&b, 3, &testRow{name: "three"})
	indirect.SetRow(&b, 2, &testRow{name: "replaced"})
	indirect.SetRow(&b, 2, &testRow{name: "two"})
	indirect.SetRow(&b, 1, &testRow{name: "one"})
	if *direct.checksum == *indirect.checksum {
		t.Error("different rows have the same checksum")
	}
	indirect.DeleteRow(&b, 3)
	if *direct.checksum != *indirect.checksum {
		t.Error("the same rows have different checksums")
	}
}

func TestDetachedCopyDoesNotChange(t *testing.T) {
	w := NewWriter(new(Lanes))
	table := newTable()
	w.SetRow(&table, 1, &testRow{name: "one"})
	view := table
	declare(&view, Named.Detach)

	w.DeleteRow(&table, 1)
	w.SetRow(&table, 2, &testRow{name: "two"})
	if got := view.Rows.Keys(); !slices.Equal(got, []uint64{1}) {
		t.Errorf("the copy has the keys %v", got)
	}
}

func TestRowsOwnedReturnsOnePageInIDOrder(t *testing.T) {
	w := NewWriter(new(Lanes))
	index := NewIndex(OwnedID.Less)
	table := newTable()
	for id, owner := range map[uint64]string{1: "ann", 2: "cy", 3: "bob", 4: "ann", 5: "cy", 6: "ann"} {
		w.SetRow(&table, id, &testRow{name: owner})
		w.UpdateIndex(&index, Add, OwnedID{owner, id})
	}
	var got []string
	for _, row := range RowsOwned(table, index, []string{"ann", "cy"}, 1, 3) {
		got = append(got, row.name)
	}
	if want := []string{"cy", "ann", "cy"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCountIsDeletedAtZero(t *testing.T) {
	var w Writer
	var counts Ordered[string, uint64] = NewMap[string, uint64]()
	w.UpdateCount(&counts, Add, "cad", 3)
	if n := w.UpdateCount(&counts, Remove, "cad", 1); n != 2 {
		t.Errorf("3 - 1 is %d", n)
	}
	w.UpdateCount(&counts, Remove, "cad", 2)
	if counts.Len() != 0 {
		t.Errorf("%v are left", counts.Keys())
	}
}
