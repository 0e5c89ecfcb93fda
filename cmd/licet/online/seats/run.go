package seats

import (
	"cmp"
	"os"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/desktop"
)

// Run is `licet run`.
func Run() *cli.Command {
	return command.Verb{
		Name: "run", Usage: "run a program with a seat", Args: []string{"[POOL]", "PRODUCT", "PROGRAM..."}, Run: runProgram,
		Flags: append(append(seatFlags(), alsoFlag(),
			&cli.StringFlag{Name: "wait", Usage: "give up after `DURATION`, such as 10m; 0 does not wait at all (default: wait as long as it takes)"}),
			jobFlags()...),
		About: "licet waits for a seat, runs the program, and renews the lease while the program runs. Use it\n" +
			"for CI jobs, and for tools that you can't modify. Without POOL, licet chooses among the pools\n" +
			"that you may use.\n\n" +
			"The seat is checked out for your login on this host, unless you pass --user or --client. In a\n" +
			"CI job, --job defaults to the job's URL or id.\n" +
			"With --also, the program starts when it has all its products. While the job waits for one, it\n" +
			"keeps the others only for a limited time, so jobs don't deadlock. --count, --seat, --project\n" +
			"and --vendor apply only to PRODUCT.\n" +
			"A job that may wait also waits for a network partition to end.\n\n" +
			"The program inherits your input, output and environment, including LICET_TOKEN. To keep the\n" +
			"token out of its environment, use LICET_TOKEN_FILE. `licet help environment` lists the\n" +
			"variables that tell the program which seats it has.\n\n" +
			aboutJob,
	}.Command()
}

// whoRuns names who has the seat where: the login on this machine, as far as that is not said.
func whoRuns(s *command.Session) error {
	if !s.IsSet("user") {
		if err := s.Set("user", desktop.Login()); err != nil {
			return err
		}
	}
	if host, err := os.Hostname(); err == nil && !s.IsSet("client") {
		return s.Set("client", host)
	}
	return nil
}

// asksOf reads which seats the job needs, and for how long it waits for them. 0 is for ever.
func asksOf(s *command.Session) (asks []apiv1.Checkout, patience time.Duration, err error) {
	if err := cmp.Or(whoRuns(s), findPoolBeforeDashes(s)); err != nil {
		return nil, 0, err
	}
	ask, err := checkoutOf(s)
	if err != nil {
		return nil, 0, err
	}
	if ask.Queue = s.String("wait") != "0"; ask.Queue && s.IsSet("wait") {
		if patience, err = patienceOf(s); err != nil {
			return nil, 0, err
		}
	}
	if ask.Job == "" {
		ask.Job = ciJob(s.Getenv)
	}
	chooseVendor(s, &ask)
	asks, err = withAlso(s, ask)
	return asks, patience, err
}

func runProgram(s *command.Session) error {
	asks, patience, err := asksOf(s)
	if err != nil {
		return err
	}
	// A slip of the fingers is told before anybody waits.
	j, err := newJob(s, s.Args[2:])
	if err != nil {
		return err
	}
	defer j.close()
	c, err := jobClient(s, asks[0])
	if err != nil {
		return err
	}
	defer c.Close()
	begun, outage := time.Now(), outageNote(s)
	kinds, err := putInOrder(client.WithOutageHandler(s.Ctx(), within(patience, outage)), s, c, asks)
	signals := j.listen()
	if err != nil {
		select {
		case signal := <-signals:
			return endedBy(signal)
		default:
			return err
		}
	}
	seats := takeSeats(s, c, kinds, outage)
	defer seats.close()
	if err := seats.await(signals, begun, patience); err != nil {
		return err
	}
	return j.run(seats)
}
