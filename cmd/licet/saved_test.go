package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/testsupport/race"
)

// input is a flag or an argument that takes a file.
type input struct {
	// args have {} in the place of the file's name, clean is what it has.
	args, clean string
	// mailed: it may come by mail.
	mailed bool
	// made is a file that the command makes.
	made string
}

// notRead are flags and arguments that name a file that is written, or that only licet writes.
var notRead = map[string]bool{
	"checkout --env-file": true,
	"--out":               true, "--picture": true, "--mark": true, "cluster backup FILE": true,
	"cluster gossip-key create FILE": true, "cluster restore FILE": true, "cluster debug backup FILE": true,
	// These are read as others are, by the same function, and need a backup or a directory.
	"cluster restore --public-key": true, "cluster debug backup --public-key": true,
	"--ldap-ca": true, "--bind-password-file": true,
	"cluster recovery-file FILE": true, "report recommend --html": true, "--recovery-file": true,
	"token create --connection": true, "pool from-flexnet --groups": true,
	// The contract is read by the function of contract apply, and the key by that of vendor sign.
	"customer add CUSTOMER|FILE": true, "customer add --key": true, "customer add --connection": true,
	// Package connection reads it, and has tests for how it is saved.
	"login URL|FILE": true,
	// All of them have config.Load read it, as has `licet cluster config check`.
	"--config": true,
}

// inputs has all others. Where a flag is the same for several commands, one stands for all.
func inputs(t *testing.T) map[string]input {
	t.Helper()
	key, public := run.KeyPair(t)
	signing := func(d interface{ Validate() error }, document string, err error) string {
		t.Helper()
		if err != nil {
			t.Fatalf("preparing the document: validation error %v, error %v", d.Validate(), err)
		}
		return document + "\n"
	}
	now := time.Now().UTC().Truncate(time.Second)
	license := &signed.LicenseKey{
		Cluster: "c1", Serial: 7, Contract: "themis", Revision: 2, Expiry: now.AddDate(1, 0, 0),
		Allocation: map[string]uint64{"primary": 15},
	}
	licenseText, err := license.Sign(key)
	licenseText = signing(license, licenseText, err)
	borrow := &signed.Borrow{
		Cluster: "c1", Lease: 12, Pool: "desk", Product: "cad", User: "ann", Client: "laptop", Count: 1, Issued: now,
		Expiry: now.AddDate(0, 0, 2),
	}
	borrowText, err := borrow.Sign(key)
	borrowText = signing(borrow, borrowText, err)
	statement := &signed.Statement{Revokes: "34750f98bd59fcfc", Issued: now, Expiry: now.AddDate(0, 0, 30)}
	statementText, err := statement.Sign(key)
	statementText = signing(statement, statementText, err)
	checkpoint := &signed.Checkpoint{
		Cluster: "c1",
		Node:    "paris",
		Issued:  now,
		Index:   6,
		Row:     6,
		Chain:   strings.Repeat("00", 32),
	}
	checkpointText, err := checkpoint.Sign(key)
	checkpointText = signing(checkpoint, checkpointText, err)

	private, err := signed.EncodePrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	commandtest.WriteFile(t, "vendor.key", string(private))
	commandtest.WriteFile(t, "vendor.pub", public)
	commandtest.WriteFile(t, "contract.yaml", commandtest.ContractYAML)
	commandtest.WriteFile(t, "license", licenseText)
	commandtest.WriteFile(t, "renewals", "themis,2026-06-30\n") // so that it is refused, and renews nothing
	run.Want(t, command.ExitOK, "", "vendor", "sign", "contract.yaml", "--key", "vendor.key", "--out", "contract")
	run.Want(t, command.ExitOK, "", "cluster", "tls", "init", "--nodes", "paris", "--clients", "app", "--hosts",
		"localhost")
	run.Want(t, command.ExitOK, "", "cluster", "tls", "request", "lyon")
	got := run(
		t,
		commandtest.EnvironFor(exportFake(t, true).Server),
		"audit",
		"export",
		"--after",
		"4",
		"--out",
		"trail",
	)
	if got.Code != command.ExitOK {
		t.Fatalf("audit export: got %+v, want success", got)
	}
	const serverStatus = "Users of fem:  (Total of 4 licenses issued;  Total of 1 license in use)\n\n" +
		"    chloé ws (v1) (flex/27000 1), start Mon 3/2 9:05\n"
	const serverLog = "9:00:00 (lmgrd) TIMESTAMP 3/2/2026\n9:05:00 (acmelm) OUT: \"fem\" chloé@ws\n" +
		"9:35:00 (acmelm) IN: \"fem\" chloé@ws\n"
	commandtest.WriteFile(t, "lmgrd.log", serverLog)
	has := func(name string) string {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	return map[string]input{
		"--token-file": {args: "contract list --token-file {}", clean: "made-up-token\n"},
		"--ca":         {args: "contract list --ca {}", clean: has("ca.pem"), mailed: true},
		"--client-cert": {
			args: "contract list --client-cert {} --client-key client-app-key.pem", clean: has("client-app.pem"),
			mailed: true,
		},
		"--client-key": {
			args: "contract list --client-cert client-app.pem --client-key {}", clean: has("client-app-key.pem"),
			mailed: true,
		},
		"--handle-file":       {args: "checkin 7 --handle-file {}", clean: "made-up-handle\n"},
		"contract apply FILE": {args: "contract apply {}", clean: has("contract"), mailed: true},
		"vendor verify FILE": {
			args:   "vendor verify {} --public-key vendor.pub",
			clean:  has("contract"),
			mailed: true,
		},
		"vendor verify --public-key": {args: "vendor verify contract --public-key {}", clean: public, mailed: true},
		"vendor sign CONTRACT.yaml":  {args: "vendor sign {} --key vendor.key", clean: commandtest.ContractYAML},
		"vendor sign --key": {
			args:   "vendor sign contract.yaml --key {}",
			clean:  string(private),
			mailed: true,
		},
		"vendor renew LIST": {
			args:  "vendor renew {} --key vendor.key",
			clean: "id,expiry\nthemis,2026-06-30\n",
		},
		"vendor renew --key": {args: "vendor renew renewals --key {}", clean: string(private), mailed: true},
		"vendor endorse --key": {
			args: "vendor endorse --key {} --revokes 34750f98bd59fcfc --out endorsed", clean: string(private),
			mailed: true,
		},
		"vendor endorse --adds": {
			args: "vendor endorse --key vendor.key --adds {} --name next --out endorsed", clean: public, mailed: true,
		},
		"vendor endorse --limits": {
			args:  "vendor endorse --key vendor.key --adds vendor.pub --name shop --limits {} --out endorsed",
			clean: "customers: [Café SA]\nusers: {primary: 5}\nuntil: 2027-12-31\n",
		},
		"contract vendor key apply FILE": {args: "contract vendor key apply {}", clean: statementText, mailed: true},
		"instance activate --key": {
			args:   "instance activate --key {} --active primary=1",
			clean:  licenseText,
			mailed: true,
		},
		"checkin LEASE|FILE": {args: "checkin {}", clean: borrowText, mailed: true},
		"verify KEY": {
			args:   "verify {} --public-key vendor.pub --at 2026-01-01",
			clean:  licenseText,
			mailed: true,
		},
		"verify --public-key": {
			args:   "verify license --public-key {} --at 2026-01-01",
			clean:  public + public,
			mailed: true,
		},
		"audit verify --file":       {args: "audit verify --file {}", clean: has("trail")},
		"audit verify --public-key": {args: "audit verify --file trail --public-key {}", clean: public, mailed: true},
		"audit verify --checkpoints": {
			args: "audit verify --file trail --public-key vendor.pub --checkpoints {}", clean: checkpointText,
		},
		"report --file":         {args: "report usage --file {} --by day", clean: has("trail")},
		"account import FILE":   {args: "account import 1 {}", clean: "name,area\nchloé,primary\n"},
		"account sync FILE":     {args: "account sync 1 {}", clean: "name,area\nchloé,primary\n"},
		"pool apply --filename": {args: "pool apply -f {}", clean: run(t, nil, "pool", "example").Out},
		"pool apply FILE...":    {args: "pool apply {}", clean: run(t, nil, "pool", "example").Out},
		"pool from-flexnet FILE": {
			args:  "pool from-flexnet {} --name desk --contract themis --size 5",
			clean: "INCLUDE cad USER ann\nMAX 3 cad USER bob\n",
		},
		"observe FILE":                {args: "observe cae {}", clean: serverStatus},
		"denials --file":              {args: "denials --file {}", clean: has("trail")},
		"report logs FILE...":         {args: "report logs {}", clean: serverLog},
		"report logs --status":        {args: "report logs lmgrd.log --status {}", clean: serverStatus},
		"group --users-from":          {args: "group create --replace staff --users-from {}", clean: "ann\nchloé\n"},
		"group import FILE":           {args: "group import {}", clean: "groups:\n  staff: {users: [chloé]}\n"},
		"contract vendor add FILE...": {args: "contract vendor add north {}", clean: public, mailed: true},
		"cluster tls sign FILE": {
			args:   "cluster tls sign lyon {}",
			clean:  has("lyon.csr"),
			mailed: true,
			made:   "lyon.pem",
		},
		"cluster tls check FILE": {args: "cluster tls check {}", clean: has("paris.pem"), mailed: true},
		"cluster tls check --authority": {
			args:   "cluster tls check paris.pem --authority {}",
			clean:  has("ca.pem"),
			mailed: true,
		},
		"cluster tls check --key": {
			args:   "cluster tls check paris.pem --key {}",
			clean:  has("paris-key.pem"),
			mailed: true,
		},
		"cluster config check FILE": {
			args:  "cluster config check {}",
			clean: "node: {id: paris, data_dir: data, listen: \"127.0.0.1:1\"}\n# é\nnothing: here\n",
		},
	}
}

// takers are the flags and arguments of all commands that name a file.
func takers(t *testing.T) (names []string) {
	t.Helper()
	app := program().App(command.Streams{})
	add := func(verb string, flags []cli.Flag) {
		for _, f := range flags {
			if d, ok := f.(cli.DocGenerationFlag); ok && strings.Contains(d.GetUsage(), "`FILE`") {
				names = append(names, strings.TrimSpace(verb+" --"+f.Names()[0]))
			}
		}
	}
	add("", app.Flags)
	for _, words := range verbs(app.Commands) {
		c, verb := find(t, words), strings.Join(words, " ")
		add(verb, c.Flags)
		for _, arg := range strings.Fields(c.ArgsUsage) {
			if strings.Contains(arg, "FILE") || strings.Contains(arg, ".yaml") {
				names = append(names, verb+" "+strings.Trim(arg, "[]"))
			}
		}
	}
	return names
}

// Whatever takes a file takes it however it was saved, and keys and documents also as mail has them.
func TestFilesAreReadHoweverTheyAreSaved(t *testing.T) {
	race.SkipSequential(t)
	t.Chdir(t.TempDir())
	all := inputs(t)
	known := func(name string) bool {
		words := strings.Fields(name)
		last, group := words[len(words)-1], words[0]+" "+words[len(words)-1]
		_, own := all[name]
		_, common := all[last]
		_, grouped := all[group]
		return own || common || grouped || notRead[name] || notRead[last]
	}
	for _, name := range takers(t) {
		if !known(name) {
			t.Errorf("%s takes a file: have it tried here", name)
		}
	}
	for name, in := range all {
		t.Run(name, func(t *testing.T) {
			clean := in.try(t, in.clean)
			if garbage := in.try(t, "garbage\x01"); garbage == clean {
				t.Fatalf("whatever the file has, it comes to the same: %s", clean)
			}
			ways := []map[string]func(string) string{commandtest.FileEncodings}
			if in.mailed {
				ways = append(ways, commandtest.MailFormats)
			}
			for _, way := range ways {
				for how, save := range way {
					if got := in.try(t, save(in.clean)); got != clean {
						t.Errorf("%s: %s\ninstead of %s", how, got, clean)
					}
				}
			}
		})
	}
}

// What can't be read says what happened to it, and which of two is meant is not guessed.
func TestMailsThatCantBeRead(t *testing.T) {
	t.Chdir(t.TempDir())
	all := inputs(t)
	older := all["contract apply FILE"].clean
	commandtest.WriteFile(
		t,
		"contract.yaml",
		strings.Replace(commandtest.ContractYAML, "revision: 2", "revision: 3", 1),
	)
	newer := run.Want(t, command.ExitOK, "", "vendor", "sign", "contract.yaml", "--key", "vendor.key").Out
	commandtest.WriteFile(
		t,
		"mail",
		commandtest.WrapLines(newer)+"\nAnn wrote:\n"+commandtest.PrefixLines(commandtest.WrapLines(older), "> "),
	)
	run.Want(t, command.ExitRefused, "revision 3 of contract themis and revision 2 of contract themis", "vendor",
		"verify", "mail", "--public-key", "vendor.pub")
	commandtest.WriteFile(t, "mail", "\r\n")
	run.Want(t, command.ExitRefused, "mail is empty", "vendor", "verify", "mail", "--public-key", "vendor.pub")
	commandtest.WriteFile(t, "mail", newer[:200])
	run.Want(t, command.ExitRefused, "its end is missing", "vendor", "verify", "mail", "--public-key", "vendor.pub")
	commandtest.WriteFile(t, "mail", "Dear Ann,\n"+commandtest.WrapLines(newer[:200]))
	run.Want(t, command.ExitRefused, "its end is missing", "vendor", "verify", "mail", "--public-key", "vendor.pub")
}

// try runs the command on a file with this text, and returns all that came of it.
func (in input) try(t *testing.T, text string) string {
	t.Helper()
	commandtest.WriteFile(t, "input", text)
	if in.made != "" {
		_ = os.Remove(in.made)
	}
	f := commandtest.NewFake(t, 200, "{}")
	got := run(t, commandtest.EnvironFor(f.Server), strings.Fields(strings.ReplaceAll(in.args, "{}", "input"))...)
	files, err := filepath.Glob("*")
	if err != nil {
		t.Fatal(err)
	}
	bodies := strings.TrimRight(strings.Join(f.Bodies, ""), "\n")
	return fmt.Sprintf(
		"exit %d, %s%s, asked for %v %s with %s; files: %v",
		got.Code,
		got.Out,
		got.Err,
		f.Requests,
		bodies,
		f.Token,
		files,
	)
}
