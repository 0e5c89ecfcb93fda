package main

import (
	"encoding/base64"
	"os"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func TestGossipKeyMake(t *testing.T) {
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "secrets/gossip.key", "cluster", "gossip-key", "create", "secrets/gossip.key")
	run.Want(t, command.ExitUsage, "already exists", "cluster", "gossip-key", "create", "secrets/gossip.key")
	run.Want(t, command.ExitOK, "", "cluster", "tls", "init", "--nodes", "a", "--dir", "tls")
	var keys []string
	for _, file := range []string{"secrets/gossip.key", "tls/gossip.key"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(string(text)))
		if err != nil || len(key) != 32 || commandtest.FileMode(t, file) != 0o600 {
			t.Errorf("%s: %d bytes, mode %o, %v", file, len(key), commandtest.FileMode(t, file), err)
		}
		keys = append(keys, string(key))
	}
	if keys[0] == keys[1] {
		t.Error("the same key twice")
	}
	// What is there already is kept.
	if err := os.Mkdir("own", 0o700); err != nil {
		t.Fatal(err)
	}
	commandtest.WriteFile(t, "own/gossip.key", keys[0])
	got := run.Want(t, command.ExitOK, "", "cluster", "tls", "init", "--nodes", "a", "--dir", "own")
	if strings.Contains(got.Out, "gossip") {
		t.Errorf("cluster tls init with an existing gossip key: got %+v, want no new gossip key", got)
	}
	if text, _ := os.ReadFile("own/gossip.key"); string(text) != keys[0] {
		t.Error("the key was overwritten")
	}
}

func TestConfig(t *testing.T) {
	t.Chdir(t.TempDir())
	example := run.Want(t, command.ExitOK, "vendor_keys", "cluster", "config", "example")
	commandtest.WriteFile(t, "licet.yaml", example.Out)
	run.Want(t, command.ExitUsage, "tls.ca", "cluster", "config", "check", "licet.yaml")
	// A list's commas are the configuration's, not the flag's.
	if got := run.Want(t, command.ExitUsage, "tls.ca", "cluster", "config", "check", "licet.yaml", "--set",
		"cluster.peers=127.0.0.1:1,127.0.0.1:2"); strings.Contains(got.Err, "--set") {
		t.Errorf("cluster config check with a list in --set: got %+v, want no error about --set", got)
	}
	commandtest.WriteFile(t, "bad.yaml", "node: {id: A_B, sight: x}\n")
	got := run.Want(t, command.ExitUsage, "bad.yaml:1: node.id", "cluster", "config", "check", "bad.yaml")
	if !strings.Contains(got.Err, "\n       ") || !strings.Contains(got.Err, "next: ") {
		t.Errorf("cluster config check with two mistakes: got %+v, want an indented second line and a next step", got)
	}
}

func TestKeysAreSaved(t *testing.T) {
	t.Chdir(t.TempDir())
	f := commandtest.NewFake(t, 200, commandtest.KeysAnswer)
	if got := run(t, commandtest.EnvironFor(f.Server), "cluster", "keys", "--out",
		"cluster.pub"); got.Code != command.ExitOK ||
		!strings.Contains(got.Out, "in cluster.pub.") {
		t.Errorf("keys --out: got %+v, want success and the file's name", got)
	}
	const pemText = "-----BEGIN PUBLIC KEY-----\nSSSS\n-----END PUBLIC KEY-----\n"
	if text, err := os.ReadFile("cluster.pub"); string(text) != pemText {
		t.Errorf("cluster.pub contains %q (%v), want %q", text, err, pemText)
	}
	if got := run(t, commandtest.EnvironFor(f.Server), "cluster", "keys", "--out=-"); got.Out != pemText {
		t.Errorf("keys --out=-: got %+v, want the output %q", got, pemText)
	}
	i := commandtest.NewFake(t, 201, commandtest.InstanceAnswer)
	for _, args := range []string{
		"instance create themis b --allocate primary=1 --out l.key",
		"instance update 1 --allocate primary=1 --out l.key",
	} {
		got := run(t, commandtest.EnvironFor(i.Server), strings.Fields(args)...)
		if got.Code != command.ExitOK || strings.Contains(got.Out, "licet-key-v1") {
			t.Errorf("saving a license key: got %+v, want success without the key in the output", got)
		}
		if text, err := os.ReadFile(
			"l.key",
		); string(text) != "licet-key-v1.a.b.c\n" ||
			commandtest.FileMode(t, "l.key") != 0o600 {
			t.Errorf("l.key contains %q (%v), want the license key, with mode 0600", text, err)
		}
	}
	got := run(
		t,
		commandtest.EnvironFor(i.Server),
		"instance",
		"create",
		"themis",
		"b",
		"--allocate",
		"primary=1",
		"--out",
		"no/l.key",
	)
	if got.Code != command.ExitInternal ||
		!strings.Contains(got.Err, "The change itself succeeded. Get the key with `licet instance key 1`") {
		t.Errorf("--out in a missing directory: got %+v, want exit 1 and advice on getting the key", got)
	}
}

func TestToken(t *testing.T) {
	t.Chdir(t.TempDir())
	commandtest.WriteFile(t, "one", " first-token \n")
	commandtest.WriteFile(t, "two", "second-token")
	commandtest.WriteFile(t, "none", "\n")
	f := commandtest.NewFake(t, 200, `{"request_ttl_seconds":1,"request_limit":2}`)
	for _, tt := range []struct{ environ, flag, want string }{
		{"", "", ""},
		{"LICET_TOKEN=env", "", "Bearer env"},
		{"LICET_TOKEN_FILE=one", "", "Bearer first-token"},
		{"LICET_TOKEN_FILE=one", "two", "Bearer second-token"},
		{"LICET_TOKEN=env", "two", "Bearer second-token"},
	} {
		args := []string{"settings", "show"}
		if tt.flag != "" {
			args = append(args, "--token-file", tt.flag)
		}
		got := run(t, []string{"LICET_ENDPOINTS=" + f.URL, tt.environ}, args...)
		if got.Code != command.ExitOK || f.Token != tt.want {
			t.Errorf("%+v: %+v, sent %q", tt, got, f.Token)
		}
	}
	got := run(t, []string{"LICET_TOKEN_FILE=none"}, "settings", "show")
	if got.Code != command.ExitUsage || !strings.Contains(got.Err, "the file none is empty") {
		t.Errorf("empty token file: got %+v, want a usage error that says so", got)
	}
}

// A vendor's file that was sent without its signature.
func TestUnsignedContractIsNotApplied(t *testing.T) {
	t.Chdir(t.TempDir())
	commandtest.WriteFile(t, "c.yaml", commandtest.ContractYAML)
	run.Want(t, command.ExitUsage, "contains no signed contract", "contract", "apply", "c.yaml")
}
