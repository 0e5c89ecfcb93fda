package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/connection"
)

// vendorWelcome takes these arguments: 1 the port, 2 the token, 3 the data directory, 4 the program, 5 Bob's old key.
const vendorWelcome = `
You sell the programs cad and render, and your buyers have written to you.
Open the console in your browser. This link signs you in on this machine:

  http://127.0.0.1:%[1]d/sign-in?token=%[2]s

Paste what they have sent into the search box:

  ann@example.com   "My old laptop is broken, and cad doesn't start on the new one."
  %[5]s
                    "This key has stopped working."
  pay-1003          "I have paid, but can't move my license again."
  dee-desktop       "The program says that my license has ended."
  eve@example.com   "The program says that I am suspended."

The console shows commands for what needs your signing key. To run them, paste this into another terminal:

  cd %[3]s; alias licet=%[4]s
  export LICET_TOKEN_FILE=token LICET_ENDPOINTS=http://127.0.0.1:%[1]d
  licet customer show ann@example.com

Ctrl-C stops the three nodes. The next demo replaces their data.
`

// shop sells licenses through the command line, and plays the buyers' programs. It keeps its first error.
type shop struct {
	program, token, endpoint string
	err                      error
}

// runVendor runs a cluster with buyers, some of whom need support.
func runVendor() error {
	token, tokenErr := os.ReadFile(filepath.Join(*dir, "token"))
	path, pathErr := filepath.Abs(*program)
	if err := errors.Join(tokenErr, pathErr); err != nil {
		return err
	}

	s := &shop{program: path, token: strings.TrimSpace(string(token)), endpoint: fmt.Sprint("http://127.0.0.1:", *port)}
	err := runDevCluster(func() (keepRunning bool) {
		fmt.Println("Selling licenses…")
		s.addHappyBuyers()
		oldKey := s.addSupportCases()
		if s.err == nil {
			fmt.Printf(vendorWelcome, *port, s.token, *dir, s.program, oldKey)
		}
		return s.err == nil
	})
	return errors.Join(s.err, err)
}

func (s *shop) addHappyBuyers() {
	for i, name := range strings.Fields("fay gus hal ida jon kim lea max nia oli pia raj") {
		flags := fmt.Sprintf("--product cad --order pay-%d --add-seats %d --add-days %d", 2001+i, 1+i%3, 10+30*i)
		switch i % 6 {
		case 4:
			flags = "--product render --trial-days 14"
		case 5:
			flags = "--product render --expires never --updates-until 1y"
		}
		key := s.sell(name+"@example.com", flags)
		s.activate(key, strings.Fields(flags)[1], []string{name, "admin"}[i%2], name+"-pc", "")
	}
}

// addSupportCases returns the key that was revoked.
func (s *shop) addSupportCases() (oldKey string) {
	const year = "--product cad --add-seats 1 --add-days 365 --order "

	ann := s.sell("ann@example.com", year+"pay-1001")
	s.activate(ann, "cad", "admin", "ann-old-laptop", "")
	s.activate(ann, "cad", "ann", "ann-new-laptop", "")

	bob := s.sell("bob@example.com", year+"pay-1002")
	s.activate(bob, "cad", "admin", "bob-laptop", "")
	s.run(fmt.Sprint("token revoke ", bob.ID))
	s.activate(bob, "cad", "admin", "bob-laptop", "")

	cy := s.sell("cy@example.com", year+"pay-1003 --moves 1")
	s.activate(cy, "cad", "cy", "cy-office", "")
	s.activate(cy, "cad", "cy", "cy-home", "cy-office")
	s.activate(cy, "cad", "cy", "cy-travel", "cy-home")

	dee := s.sell("dee@example.com", year+"pay-1004")
	yesterday := time.Now().UTC().AddDate(0, 0, -1).Format(time.DateOnly)
	s.sell("dee@example.com", "--product cad --reduce --expires "+yesterday)
	s.activate(dee, "cad", "dee", "dee-desktop", "")

	eve := s.sell("eve@example.com", year+"pay-1005")
	s.run("customer suspend eve@example.com --contact billing@north.example")
	s.activate(eve, "cad", "eve", "eve-laptop", "")

	return connection.LicenseKey(bob.Token)
}

// run runs a command in the data directory, which has the vendor's key.
func (s *shop) run(line string) []byte {
	cmd := exec.CommandContext(context.Background(), s.program, strings.Fields(line)...)
	cmd.Dir = *dir
	cmd.Env = append(os.Environ(), "LICET_TOKEN_FILE=token", "LICET_ENDPOINTS="+s.endpoint)
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("licet %s: %s", line, exit.Stderr)
	}
	s.err = cmp.Or(s.err, err)
	return out
}

// sell returns a new buyer's key. Without TLS, the command writes it into a connection file.
func (s *shop) sell(buyer, flags string) apiv1.Token {
	file := buyer + ".licet"
	var sold struct{ Desktops apiv1.Token }
	err := json.Unmarshal(s.run("customer add "+buyer+" -o json --connection "+file+" "+flags), &sold)
	options, fileErr := client.FromFile(filepath.Join(*dir, file))
	s.err = cmp.Or(s.err, err, fileErr)
	sold.Desktops.Token = options.Token
	return sold.Desktops
}

// activate asks for a seat as a buyer's program does, and ignores a denial. from is the host to move it from, or "".
func (s *shop) activate(key apiv1.Token, product, user, host, from string) {
	c, err := client.New(client.Options{Endpoints: []string{s.endpoint}, Token: key.Token})
	if err != nil {
		s.err = cmp.Or(s.err, err)
		return
	}
	defer c.Close()

	_, _ = c.Checkout(context.Background(), apiv1.Checkout{
		Product: product, User: user, Client: host, Fingerprint: client.Fingerprint(host, product),
		BorrowDays: client.Longest, Move: from != "", MoveFrom: from,
	})
}
