package seats

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// This file validates one seat (OwnSeat) of a pool of shared resources, such as test rigs. The seat's values, such as
// the rig's address, are passed to the job that gets it.

// normaliseResource validates a seat, and sorts its values in place.
func normaliseResource(seat *fsmpb.OwnSeat) error {
	if seat.Name == "" && seat.Number == 0 {
		return errors.New("seats: each needs a name or a number")
	}
	if seat.Name != "" {
		if err := signed.CheckName("seats", seat.Name); err != nil {
			return err
		}
		onlyDigits := strings.Trim(seat.Name, "0123456789") == ""
		if onlyDigits {
			return fmt.Errorf("seats: the name %s would be mistaken for a number; add a letter", seat.Name)
		}
	}
	field := "seats." + resourceTitle(seat)
	err := cmp.Or(
		plain.CheckRange(field+".number", uint64(seat.Number), 0, MaxSharedResources),
		plain.CheckNote(field+".out_of_service", seat.GetOutOfService()),
		plain.CheckRange(field+": number of values", uint64(len(seat.Values)), 0, maxResourceValues),
	)
	if err != nil {
		return err
	}
	return normaliseResourceValues(field, seat.Values)
}

// normaliseResourceValues sorts a seat's values by name, and validates them. It ignores the case of the names, because
// they become the names of environment variables, in capitals.
func normaliseResourceValues(field string, values []*fsmpb.SeatValue) error {
	const letters, digits = "abcdefghijklmnopqrstuvwxyz", "0123456789"
	slices.SortStableFunc(values, func(a, b *fsmpb.SeatValue) int {
		return strings.Compare(plain.Lower(a.Name), plain.Lower(b.Name))
	})
	for i, v := range values {
		err := cmp.Or(signed.CheckName(field+".values", v.Name), plain.CheckNote(field+".values."+v.Name, v.Value))
		if err != nil {
			return err
		}
		name := plain.Lower(v.Name)
		hasOtherCharacters := strings.Trim(name, letters+digits+"_") != ""
		startsWithLetter := strings.Contains(letters, name[:1])
		switch {
		case hasOtherCharacters || !startsWithLetter:
			return fmt.Errorf("%s.values: %s must begin with a letter, and have only letters, digits and underscores",
				field, v.Name)
		case name == "name":
			return fmt.Errorf("%s.values: a value can't be called name, which is reserved for the seat's name", field)
		case i > 0 && name == plain.Lower(values[i-1].Name):
			return fmt.Errorf("%s.values: %s appears twice", field, name)
		case v.Value == "":
			return fmt.Errorf("%s.values.%s: it is empty", field, v.Name)
		}
	}
	return nil
}
