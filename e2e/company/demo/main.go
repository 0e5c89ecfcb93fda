// Command demo is `make demo`. It runs `licet dev` on a cluster with a small company and a year of
// its history. Each run begins anew, so that the history reaches up to the present. With -vendor, the cluster has a
// vendor's buyers instead.
package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/licet/licet/e2e/company"
	"github.com/licet/licet/fsm/signed"
)

// markerFile marks a directory as the demo's own. The demo deletes no directory without it.
const markerFile = "made-by-make-demo"

var (
	program = flag.String("licet", "./licet", "the `PROGRAM` that runs the nodes")
	dir     = flag.String("dir", "licet-demo", "`DIRECTORY` for the cluster's data")
	port    = flag.Int("base-port", 7001, "first `PORT`, as for licet dev")
	vendor  = flag.Bool("vendor", false, "show a vendor with buyers, instead of a company")
)

// welcome takes these arguments: 1 people, 2 pools, 3 the port, 4 the token, 5 the data directory, 6 the program.
const welcome = `
Acme has %[1]d people at three sites, %[2]d pools and a year of history. Its contracts end in 45 days.
Open the console in your browser. This link signs you in on this machine:

  http://127.0.0.1:%[3]d/sign-in?token=%[4]s

Under Products, cad needs seats moved, render needs more, and plotter is hardly used.
The products stress and flow are on a FlexNet server, which licet has monitored for five weeks.
You can also paste these commands into another terminal, in this directory:

  export LICET_TOKEN_FILE=%[5]s/token LICET_ENDPOINTS=http://127.0.0.1:%[3]d
  %[6]s status                               # is the cluster healthy?
  %[6]s report recommend                     # which seats to buy, move or give up?
  %[6]s report recommend --html renewal.html # the same as a page to print
  %[6]s report seat-hours --by group         # which department pays for what?
  %[6]s report week --product cad            # when is it busy?
  %[6]s lease list cad-lyon                  # who has the seats of a full pool?
  %[6]s report billing alpha                 # what does the vendor bill?

Ctrl-C stops the three nodes. The next demo replaces their data in %[5]s.
`

func main() {
	log.SetFlags(0)
	flag.Parse()
	if err := run(); err != nil {
		log.Fatal("demo: ", err)
	}
}

func run() error {
	if err := removeEarlierDemo(); err != nil {
		return err
	}
	fmt.Println("Creating a cluster of three nodes…")
	if err := createEmptyCluster(); err != nil {
		return err
	}
	if err := protectCluster(); err != nil {
		return err
	}
	if *vendor {
		return runVendor()
	}
	fmt.Println("Simulating a year of a company's work…")
	if err := fillCluster(); err != nil {
		return err
	}
	token, err := os.ReadFile(filepath.Join(*dir, "token"))
	if err != nil {
		return err
	}
	return runDevCluster(func() (keepRunning bool) {
		fmt.Printf(
			welcome,
			company.Small.People,
			company.Small.Pools,
			*port,
			strings.TrimSpace(string(token)),
			*dir,
			*program,
		)
		return true
	})
}

// removeEarlierDemo deletes the data directory, unless it belongs to something else or is in use.
func removeEarlierDemo() error {
	if _, err := os.Stat(*dir); err == nil {
		if _, err := os.Stat(filepath.Join(*dir, markerFile)); err != nil {
			return fmt.Errorf(
				"%s is not from an earlier demo; remove it, or choose another with DEVFLAGS='--dir DIRECTORY'",
				*dir,
			)
		}
	}
	if running, _ := filepath.Glob(filepath.Join(*dir, "*.pid")); len(running) > 0 {
		return fmt.Errorf("a demo seems to be running; stop it, or remove %s", *dir)
	}
	return os.RemoveAll(*dir)
}

// createEmptyCluster runs the cluster only until it is ready, which creates the nodes' data directories. It writes
// markerFile even after a failure, so that the next demo may delete what is left.
func createEmptyCluster() error {
	runErr := runDevCluster(func() (keepRunning bool) { return false })
	mkdirErr := os.MkdirAll(*dir, 0o700)
	markErr := os.WriteFile(filepath.Join(*dir, markerFile), nil, 0o600)
	return errors.Join(runErr, mkdirErr, markErr)
}

// protectCluster does what the manual asks of every installation: one node copies its backups, and a recovery file has
// the cluster's keys. A real installation keeps both on other machines. Nobody needs this recovery file's password.
func protectCluster() error {
	copies, err := filepath.Abs(filepath.Join(*dir, "backup-copies"))
	if err != nil {
		return err
	}
	config := filepath.Join(*dir, "bordeaux.yaml")
	text, err := os.ReadFile(config)
	if err != nil {
		return err
	}
	text = bytes.Replace(text, []byte(`copy_dir: ""`), fmt.Appendf(nil, "copy_dir: %q", copies), 1)
	if err := errors.Join(os.Mkdir(copies, 0o700), os.WriteFile(config, text, 0o600)); err != nil {
		return err
	}

	cmd := exec.CommandContext(context.Background(),
		*program, "cluster", "recovery-file", filepath.Join(*dir, "licet.recovery"), "--config", config)
	cmd.Env = append(os.Environ(), "LICET_KEY_PASSWORD="+rand.Text())
	cmd.Stderr = os.Stderr
	return cmd.Run()
}

// fillCluster writes a year of history into the data directories of the three stopped nodes.
func fillCluster() error {
	pem, err := os.ReadFile(filepath.Join(*dir, "vendor.key"))
	if err != nil {
		return err
	}
	now := time.Now()
	o := company.Options{
		Size:    company.Small,
		From:    now.AddDate(-1, 0, -1),
		Until:   now,
		Busy:    true,
		Model:   true,
		Watched: 5 * 7 * 24 * time.Hour, // for how long licet has monitored the FlexNet server
	}
	if o.Vendor, err = signed.ParsePrivateKey(pem); err != nil {
		return err
	}
	_, err = company.Fill(o, filepath.Join(*dir, "bordeaux"), filepath.Join(*dir, "lyon"), filepath.Join(*dir, "paris"))
	return err
}

// runDevCluster runs `licet dev`, and calls onReady once the cluster is ready. The cluster then either stops at once,
// or keeps running until Ctrl-C.
func runDevCluster(onReady func() (keepRunning bool)) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	cmd := exec.CommandContext(ctx, *program, "dev", "--dir", *dir, "--base-port", fmt.Sprint(*port))
	cmd.Stderr = os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	lines := bufio.NewScanner(out)
	isReady := skipIntroduction(lines)
	if isReady {
		if keepRunning := onReady(); !keepRunning {
			stop()
		}
	}
	// Pass on the remaining output, unless the cluster is already being stopped.
	rest := io.Writer(os.Stdout)
	if ctx.Err() != nil {
		rest = io.Discard
	}
	for lines.Scan() {
		fmt.Fprintln(rest, lines.Text())
	}
	// After stop or Ctrl-C, Wait returns an error even for a clean exit, so the exit status decides.
	if err := cmd.Wait(); !isReady || !cmd.ProcessState.Success() {
		return fmt.Errorf("licet dev has ended: %w", err)
	}
	return nil
}

// skipIntroduction reads past the text that `licet dev` prints once its cluster is ready, which is about another
// example than the demo's. The last line of that text mentions Ctrl-C. The result is false if the output ends first.
func skipIntroduction(lines *bufio.Scanner) (isReady bool) {
	for lines.Scan() {
		if strings.Contains(lines.Text(), "Ctrl-C") {
			return true
		}
	}
	return false
}
