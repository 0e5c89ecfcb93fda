package logs

import (
	"os"
	"strings"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/monitor/serverstatus"
	"github.com/licet/licet/internal/report/logreport"
)

// readOwnedSeats returns how many seats of each feature the company owns, from --status and --seats. The values of
// --seats come last, so they take precedence.
func readOwnedSeats(s *command.Session) (list []logreport.OwnedFeature, err error) {
	if s.IsSet("status") {
		if list, err = readStatusFile(s); err != nil {
			return nil, err
		}
	}
	for _, item := range command.SplitItems(s.StringSlice("seats")) {
		name, count, _ := strings.Cut(item, "=")
		seats, err := humanize.ParseUint(count, 1, signed.MaxQuantity)
		if err != nil || name == "" {
			return nil, s.Usagef("--seats: %.80q is not a feature with its number of seats, such as solver=20", item)
		}
		list = append(list, logreport.OwnedFeature{Name: name, Seats: seats})
	}
	return list, nil
}

// readStatusFile reads the seat counts from saved output of lmstat or rlmstat.
func readStatusFile(s *command.Session) (list []logreport.OwnedFeature, err error) {
	file, err := os.Open(s.String("status"))
	if err != nil {
		return nil, s.Usagef("--status: %v", command.ShortenPathError(err))
	}
	defer func() { _ = file.Close() }() // it was only read
	status, err := serverstatus.Read(file)
	if err != nil {
		return nil, command.Failf(command.ExitRefused, "", "--status: %v", err)
	}
	for _, f := range status.Features {
		list = append(list, logreport.OwnedFeature{
			Daemons: f.Daemons, Name: f.Name, Seats: uint64(max(f.Issued, 0)), Reserved: uint64(max(f.Reserved, 0)),
			InUse: f.InUse > 0, FromStatus: true,
		})
	}
	return list, nil
}
