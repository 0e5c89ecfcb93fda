package cluster

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/licet/licet/e2e/harness"
)

const configuredPools = 40

// writeGeneration writes files in which every object says which generation it belongs to.
func writeGeneration(c *Cluster, generation int) {
	for i := range configuredPools {
		c.Write(fmt.Sprintf("config/p%d.yaml", i),
			fmt.Sprintf("{name: p%[1]d, contract: 'own:p%[1]d', size: %[2]d, products: {p%[1]d: {}}}", i, generation))
	}
	c.Write("config/rest.yaml", fmt.Sprintf("groups: {team: {users: [u%[1]d]}}\nsettings: {offline_hours: %[1]d}\n"+
		"tokens: [{name: t%[1]d, role: auditor}]\n", generation))
}

// generationsOf returns the generations of the cluster's objects, each once.
func generationsOf(c *Cluster) []string {
	c.T.Helper()
	answer, err := c.Client.Configuration(c.T.Context())
	if err != nil {
		c.T.Fatal(err)
	}
	x := answer.Value
	if len(x.Pools) != configuredPools {
		c.T.Fatalf("the cluster has %d pools", len(x.Pools))
	}

	found := map[string]bool{fmt.Sprint(*x.Settings.OfflineHours): true}
	for _, pool := range x.Pools {
		found[fmt.Sprint(pool.Definition.Size)] = true
	}
	found[strings.TrimPrefix(strings.Join(x.Groups["team"].Users, "+"), "u")] = true
	var tokens []string
	for _, token := range x.Tokens {
		tokens = append(tokens, strings.TrimPrefix(token.Name, "t"))
	}
	found[tokens[len(tokens)-1]] = true
	if len(slices.Compact(slices.Clone(tokens))) != len(tokens) {
		c.T.Fatalf("a token was created twice: %v", tokens)
	}
	return slices.Sorted(maps.Keys(found))
}

// TestApplyKilled (G1): the command, the leader or both die around the moment of the write. The cluster has the old
// configuration or the new one, and running the command again gives the new one with its secret.
func TestApplyKilled(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	if err := os.Mkdir(c.Path("config"), 0o700); err != nil {
		t.Fatal(err)
	}
	endpoints := "LICET_ENDPOINTS=" + strings.Join(c.Endpoints(), ",")
	args := []string{"apply", "-f", c.Path("config"), "--secrets", c.Path("secrets")}
	writeGeneration(c, 1)
	c.On(c.Leader(), args...)

	for generation := 2; generation < 11; generation++ {
		writeGeneration(c, generation)
		leader := c.Leader()
		apply, err := StartProcess("licet apply", exec.Command(Program, args...), endpoints,
			"LICET_TOKEN_FILE="+c.Path("token"))
		if err != nil {
			t.Fatal(err)
		}
		// The command saves its request just before it sends it.
		_ = PollEach(100*time.Microsecond, Patience, func() error {
			if _, err := os.Stat(c.Path("secrets/.pending")); apply.Alive() {
				return err
			}
			return nil
		})
		delay := []time.Duration{0, 5 * time.Millisecond, 25 * time.Millisecond}[(generation-2)/3]
		time.Sleep(delay) //nolint:forbidigo // it varies the moment of the fault, and nothing is waited for
		if generation%3 != 0 {
			apply.KillAndWait()
		}
		if generation%3 != 1 {
			leader.Kill()
			leader.Start()
		}
		apply.ExitCode()
		c.WaitReady()
		c.Settled()

		old, next := []string{fmt.Sprint(generation - 1)}, []string{fmt.Sprint(generation)}
		got := generationsOf(c)
		t.Logf("an interrupted change to generation %d has left %v", generation, got)
		if !slices.Equal(got, old) && !slices.Equal(got, next) {
			t.Fatalf("the cluster has objects of the generations %v", got)
		}
		c.On(c.Leader(), args...)
		if got := generationsOf(c); !slices.Equal(got, next) {
			t.Fatalf("after the second run, the cluster has the generations %v, want %v", got, next)
		}
		secret := filepath.Join(c.Path("secrets"), fmt.Sprintf("t%d.token", generation))
		if code, _, errs := RunHere([]string{endpoints, "LICET_TOKEN_FILE=" + secret}, "pool", "list"); code != 0 {
			t.Fatalf("the saved token of generation %d doesn't work: %s", generation, errs)
		}
	}
}
