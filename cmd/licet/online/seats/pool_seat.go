package seats

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

// seatGroup is `licet pool seat`. In a resource pool, each seat is one shared resource, such as a test rig (rules
// V6, V7). The API calls such a seat an OwnSeat.
func seatGroup() *cli.Command {
	valueFlag := func(usageSuffix string) cli.Flag {
		return command.RepeatedFlag("value",
			"`KEY=TEXT` that jobs get and can select by, such as address=192.0.2.5 or bus=can,wifi; "+
				"you can repeat the flag"+usageSuffix)
	}
	poolAndSeat := []string{"POOL", "SEAT"}
	return command.Group("seat", "manage the individual resources in a resource pool",
		command.Verb{
			Name:  "list",
			Usage: "list a pool's shared resources, and which job is using each",
			Empty: command.Empty{
				Items: "shared resources",
				Next:  "Add one with `licet pool seat create POOL NAME`.",
			},
			Args: []string{"POOL"},
			Flags: command.ViewFlags(command.RepeatedFlag("where",
				"only the resources that meet `CONDITION`: KEY=TEXT, KEY!=TEXT, or KEY~=A,B for one of several items; "+
					"you can repeat the flag")),
			Run: command.WithArg(poolName, listSeats),
		}.Command(),
		command.Verb{
			Name:  "create",
			Usage: "add a named resource to a pool",
			Args:  []string{"POOL", "NAME"},
			Flags: command.ReplaceFlags(valueFlag("")),
			Run:   addSeat,
			About: "The resource gets the lowest unused number, which a removed resource may have had.",
		}.Command(),
		command.Verb{
			Name:  "update",
			Usage: "rename a resource, or change the values that its jobs get",
			Args:  poolAndSeat,
			Run:   changeSeat,
			Flags: command.ReplaceFlags(
				command.StringFlag("name", "the resource's new `NAME`; an empty NAME removes the name"),
				valueFlag(". An empty TEXT removes the value")),
			About: "SEAT is the resource's name or number. A running job keeps the values that it started with.\n" +
				"A renamed resource stays out of service if it was, and keeps its planned maintenance.",
		}.Command(),
		command.Verb{
			Name:  "delete",
			Usage: "remove a resource permanently",
			Args:  poolAndSeat,
			Flags: command.ReplaceFlags(),
			Run:   removeSeat,
			About: "SEAT is the resource's name or number. The other resources keep their numbers. A named resource\n" +
				"can't be removed while a job is using it.",
		}.Command(),
		command.Verb{
			Name:  "disable",
			Usage: "take a resource out of service, or plan its maintenance",
			Args:  poolAndSeat,
			Run:   disableSeat,
			Flags: command.ReplaceFlags(append(windowFlags(),
				command.StringFlag("reason",
					"`TEXT` shown in lists and to anybody who requests the resource (required)"),
				command.BoolFlag("now", "also revoke the current lease, which stops the running job"))...),
			About: "SEAT is the resource's name or number. No job gets the resource until you run\n" +
				"`licet pool seat enable`, or with --until, until that time. Without --now, a running job is\n" +
				"allowed to finish.\n" +
				"A job can disable its own resource, if its client token was created with --reports-faults.",
		}.Command(),
		command.Verb{
			Name:  "enable",
			Usage: "put a resource back into service",
			Args:  poolAndSeat,
			Flags: command.ReplaceFlags(),
			Run:   enableSeat,
		}.Command(),
	)
}

func listSeats(s *command.Session, pool string) error {
	where, err := selection.FromFlags(s.StringSlice("where")...)
	if err != nil {
		return s.Usagef("%v", err)
	}
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[seatList], error) {
		return readSeats(s, c, pool, where, o...)
	}
	return s.QueryFunc(read).Print(func(p *command.Page, x seatList) {
		if len(x.Seats) == 0 && !p.Brief {
			s.Note("no resource matches %s; without --where, the list shows all values", where)
		}
		p.PrintList(noun.ResourceColumns, x.Seats)
	})
}

type seatList struct {
	Seats []noun.Resource `json:"seats"`
}

// readSeats returns a pool's matching resources, each with the lease that is using it.
func readSeats(
	s *command.Session, c *client.Client, pool string, where selection.Selection, o ...client.ReadOption,
) (*client.Answer[seatList], error) {
	poolAnswer, err := c.Pool(s.Ctx(), pool, o...)
	if err != nil {
		return nil, err
	}
	if err := checkResourcePool(s, poolAnswer.Value); err != nil {
		return nil, err
	}
	leases, err := command.FetchAllPages(func(after uint64) (*client.Answer[apiv1.LeaseList], error) {
		return c.Leases(s.Ctx(), client.LeasePage{Pool: pool, After: after}, o...)
	}, func(l *apiv1.LeaseList) uint64 { return l.Next })
	if err != nil {
		return nil, err
	}
	list := seatList{noun.ResourcesOf(poolAnswer.Value, leases.Value.Leases)}
	list.Seats = slices.DeleteFunc(list.Seats, func(x noun.Resource) bool { return !where.Accepts(x.Name, x.Values) })
	raw, err := json.Marshal(list)
	return &client.Answer[seatList]{Meta: leases.Meta, Value: list, Raw: raw}, err
}

func checkResourcePool(s *command.Session, pool apiv1.Pool) error {
	if !noun.HasResources(pool) {
		return s.Usagef("POOL: %s has a vendor's seats, which have no names or numbers; to create a resource pool, "+
			"use `licet pool create NAME --resources LIST`", pool.Definition.Name)
	}
	return nil
}

// editSeats updates a pool with the list of seats that edit returns, and prints the pool's resources.
func editSeats(s *command.Session, edit func([]apiv1.OwnSeat) ([]apiv1.OwnSeat, error)) error {
	if err := s.CheckArgs(signed.CheckName("POOL", s.Args[0]), signed.CheckName("SEAT", s.Args[1])); err != nil {
		return err
	}
	change := func(_ *client.Client, current apiv1.Pool) (d apiv1.PoolDefinition, err error) {
		d = current.Definition
		if err := checkResourcePool(s, apiv1.Pool{Definition: d}); err != nil {
			return d, err
		}
		d.Seats, err = edit(noun.DefinedResources(d))
		d.Size = uint64(len(d.Seats))
		return d, err
	}
	return updatePool(s, s.Args[0], change, func(p *command.Page, change apiv1.PoolChange) {
		p.PrintList(noun.ResourceDefinitionColumns, noun.ResourcesOf(change.Pool, nil))
		showDroppedTickets(p, change)
	})
}

// findSeat returns the index of the seat that the argument SEAT names.
func findSeat(s *command.Session, list []apiv1.OwnSeat) (int, error) {
	i := noun.FindResource(list, s.Args[1])
	if i < 0 {
		return 0, &client.Error{
			Code: apiv1.CodeSeatNotFound, Status: http.StatusNotFound,
			Detail: "Pool " + s.Args[0] + " has no resource " + s.Args[1] + ".",
			Next:   "`licet pool seat list " + s.Args[0] + "` shows its resources.",
		}
	}
	return i, nil
}

// editSeat is editSeats for the seat that the arguments name.
func editSeat(s *command.Session, edit func(*apiv1.OwnSeat) error) error {
	return editSeats(s, func(list []apiv1.OwnSeat) ([]apiv1.OwnSeat, error) {
		i, err := findSeat(s, list)
		if err != nil {
			return nil, err
		}
		return list, edit(&list[i])
	})
}

// setValues applies the flags --value KEY=TEXT to a resource. An empty TEXT removes the key.
func setValues(s *command.Session, seat *apiv1.OwnSeat) error {
	values := map[string]string{}
	maps.Copy(values, seat.Values)
	given := map[string]string{}
	for _, pair := range selection.Pairs(s.StringSlice("value")...) {
		key, text, found := strings.Cut(pair, "=")
		if !found {
			return s.Usagef("--value: %.80q is not KEY=TEXT", pair)
		}
		if earlier := given[strings.ToUpper(key)]; earlier != "" && text != "" && earlier != text {
			s.Note("--value %s replaces %s. To keep both, write --value %s=%s,%s", pair, earlier, key, earlier, text)
		}
		given[strings.ToUpper(key)] = text
		// A job sees the keys in capitals, so keys that differ only in case are the same key.
		maps.DeleteFunc(values, func(old, _ string) bool { return strings.EqualFold(old, key) })
		if text != "" {
			values[key] = text
		}
	}
	seat.Values = values
	return nil
}

func addSeat(s *command.Session) error {
	return editSeats(s, func(list []apiv1.OwnSeat) ([]apiv1.OwnSeat, error) {
		seat := apiv1.OwnSeat{Name: s.Args[1]}
		err := setValues(s, &seat)
		return append(list, seat), err
	})
}

func changeSeat(s *command.Session) error {
	if !s.IsSet("name") && !s.IsSet("value") {
		return s.Usagef("--name or --value is missing")
	}
	return editSeat(s, func(seat *apiv1.OwnSeat) error {
		if s.IsSet("name") {
			seat.Name = s.String("name")
		}
		return setValues(s, seat)
	})
}

func removeSeat(s *command.Session) error {
	return editSeats(s, func(list []apiv1.OwnSeat) ([]apiv1.OwnSeat, error) {
		i, err := findSeat(s, list)
		switch {
		case err != nil:
			return nil, err
		case len(list) == 1:
			return nil, s.Usagef("SEAT: this is the pool's only resource; to remove the pool, "+
				"use `licet pool delete %s`", s.Args[0])
		}
		return slices.Delete(list, i, i+1), nil
	})
}

func enableSeat(s *command.Session) error {
	err := editSeat(s, func(seat *apiv1.OwnSeat) error {
		seat.OutOfService = new("") // an empty reason enables the resource, while nil would leave it as it is
		return nil
	})
	if err != nil {
		return err
	}
	if pool, err := s.Query1((*client.Client).Pool, s.Args[0]).Send(); err == nil { // it is only for a note
		noteMaintenance(s, pool.Value, s.Args[1])
	}
	return nil
}

func disableSeat(s *command.Session) error {
	reason, err := readReason(s)
	if err := cmp.Or(err, checkDisableFlags(s)); err != nil {
		return err
	}

	switch {
	case s.IsSet("until"):
		err = planMaintenance(s, s.Args[0], s.Args[1])
	case !s.Bool("now") && hasClientToken(s):
		return reportFault(s, reason)
	default:
		err = editSeat(s, func(seat *apiv1.OwnSeat) error {
			seat.OutOfService = &reason
			return nil
		})
	}
	if err != nil || s.IsSet("from") {
		return err
	}
	return noteOrRevokeLease(s, reason)
}

func checkDisableFlags(s *command.Session) error {
	return s.CheckArgs(signed.CheckName("POOL", s.Args[0]), signed.CheckName("SEAT", s.Args[1]),
		plain.ErrorIf(s.IsSet("from") && !s.IsSet("until"), "--from is for planned maintenance, which needs --until"),
		plain.ErrorIf(s.IsSet("from") && s.Bool("now"), "--now can't be combined with --from"),
		plain.ErrorIf(s.IsSet("until") && s.IsSet("if-revision"), "--if-revision can't be combined with --until"))
}

func hasClientToken(s *command.Session) bool {
	caller, err := s.Query((*client.Client).Principal).Send()
	return err == nil && caller.Value.Role == "client" // after an error, the change itself reports it
}

// reportFault disables a resource for the job that is using it (rule V15).
func reportFault(s *command.Session, reason string) error {
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.FaultReport], error) {
		return c.ReportFault(ctx, s.Args[0], s.Args[1], reason)
	}
	return s.ChangeFunc(send).Print(func(p *command.Page, report apiv1.FaultReport) {
		p.Confirm("report", "seat %s of pool %s as broken. No further job gets it", report.Seat, s.Args[0])
	})
}

// noteOrRevokeLease reports the lease that is still using a disabled resource, or revokes the lease with --now. The
// resource is already out of service, so no new lease can follow.
func noteOrRevokeLease(s *command.Session, reason string) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	all, err := readSeats(s, c, s.Args[0], "")
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all.Value.Seats, func(resource noun.Resource) bool {
		return resource.HasNameOrNumber(s.Args[1]) && resource.Lease.ID != 0
	})
	if i < 0 {
		return nil
	}
	lease := all.Value.Seats[i].Lease
	if !s.Bool("now") {
		if !lease.Lingering {
			s.Note("lease %d of %s is still using the resource; its job is allowed to finish", lease.ID, lease.User)
		}
		return nil
	}
	ctx, _ := s.WriteContext() // the pool's update has checked the flags
	// --request-id and --if-revision were meant for that update.
	ended, err := c.Revoke(client.WithRevision(client.WithRequestID(ctx, rand.Text()), 0), lease.ID, reason)
	if err == nil {
		s.Note("%s", describeLeaseEnd(ended.Value, ended.DryRun))
		s.NoteRisks(ended.Value.AtRisk)
	} else if client.CodeOf(err) != apiv1.CodeLeaseEnded { // it may have ended in the meantime
		return err
	}
	return nil
}
