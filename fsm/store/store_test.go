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

func (r *testRow) Message(*Encoder) (RecordKind, Message) { return 1, &fsmpb.Quantity{Name: r.name} }

func newTable() (t Table[uint64, *testRow]) {
	Rows(&t).Clear()
	return t
}

func TestChecksumDependsOnlyOnTheRows(t *testing.T) {
	var direct, indirect Checksum
	a := newTable()
	a.Set(&direct, 1, &testRow{name: "one"})
	a.Set(&direct, 2, &testRow{name: "two"})

	b := newTable()
	b.Set(&indirect, 3, &testRow{name: "three"})
	b.Set(&indirect, 2, &testRow{name: "replaced"})
	b.Set(&indirect, 2, &testRow{name: "two"})
	b.Set(&indirect, 1, &testRow{name: "one"})
	if direct.Lanes == indirect.Lanes {
		t.Error("different rows have the same checksum")
	}
	b.Delete(&indirect, 3)
	if direct.Lanes != indirect.Lanes {
		t.Error("the same rows have different checksums")
	}
}

func TestDetachedCopyDoesNotChange(t *testing.T) {
	var sum Checksum
	table := newTable()
	table.Set(&sum, 1, &testRow{name: "one"})
	view := table
	Rows(&view).Detach()

	table.Delete(&sum, 1)
	table.Set(&sum, 2, &testRow{name: "two"})
	if got := view.Rows.Keys(); !slices.Equal(got, []uint64{1}) {
		t.Errorf("the copy has the keys %v", got)
	}
}

func TestRowsOwnedReturnsOnePageInIDOrder(t *testing.T) {
	var sum Checksum
	var index Index[OwnedID]
	DerivedIndex("index", &index, OwnedID.Less).Clear()
	table := newTable()
	for id, owner := range map[uint64]string{1: "ann", 2: "cy", 3: "bob", 4: "ann", 5: "cy", 6: "ann"} {
		table.Set(&sum, id, &testRow{name: owner})
		UpdateIndex(&index, Add, OwnedID{owner, id})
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
	counts := NewOrdered[string, uint64]()
	UpdateCount(counts, Add, "cad", 3)
	if n := UpdateCount(counts, Remove, "cad", 1); n != 2 {
		t.Errorf("3 - 1 is %d", n)
	}
	UpdateCount(counts, Remove, "cad", 2)
	if counts.Len() != 0 {
		t.Errorf("%v are left", counts.Keys())
	}
}
