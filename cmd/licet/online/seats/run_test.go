package seats

import (
	"bytes"
	"errors"
	"flag"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
)

func TestEachPlaceInTheQueueIsSaidOnce(t *testing.T) {
	var said bytes.Buffer
	p := &program{s: &command.Session{Context: cli.NewContext(cli.NewApp(), flag.NewFlagSet("run", flag.ContinueOnError), nil), Streams: command.Streams{Err: &said}}}
	for _, position := range []uint64{2, 2, 1, 1} {
		p.sayTicket(apiv1.Ticket{State: apiv1.TicketStateWaiting, Position: position})
	}
	if n := strings.Count(said.String(), "\n"); n != 2 {
		t.Errorf("two places were said in %d lines:\n%s", n, said.String())
	}
}

func TestRunNamesNoCommands(t *testing.T) {
	err := forPeople(&client.Error{Detail: "There is no pool desk.", Next: "`licet pool list` shows the pools."})
	var e *client.Error
	if !errors.As(err, &e) || e.Next != "Tell whoever looks after the licenses." {
		t.Errorf("%+v", e)
	}
}
