//go:build suites

package containers

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	. "github.com/licet/licet/e2e/harness"
)

// containers are three nodes, started as `make docker-up` starts them, beside any that run already.
type containers struct {
	t   *testing.T
	dir string
	// secrets is where make-secrets put them.
	secrets string
}

const (
	containerProject = "licet-test"
	containerPort    = 7811
)

var containerSites = []string{"bordeaux", "lyon", "paris"}

func startContainers(t *testing.T) *containers {
	t.Helper()
	dir := t.TempDir()
	c := &containers{t: t, dir: dir, secrets: filepath.Join(dir, "secrets")}
	t.Cleanup(func() {
		if t.Failed() {
			for _, site := range containerSites {
				out, _ := exec.Command("docker", "logs", "--tail", "50", containerProject+"-"+site).CombinedOutput()
				t.Logf("log of %s:\n%s", site, out)
			}
		}
		c.deploy("down")
	})
	c.deploy("up")
	return c
}

// deploy runs the script behind `make docker-up`.
func (c *containers) deploy(what string) {
	c.t.Helper()
	command := exec.Command(Source("deploy/containers"), what)
	command.Env = append(CleanEnvironment(), "LICET="+Program, "LICET_DIR="+c.dir, "LICET_PROJECT="+containerProject,
		"LICET_SUBNET=10.214.1", fmt.Sprint("LICET_PORT=", containerPort))
	if out, err := command.CombinedOutput(); err != nil {
		c.t.Errorf("deploy/containers %s: %v\n%s", what, err, out)
	}
}

func (c *containers) docker(args ...string) string {
	c.t.Helper()
	out, err := exec.Command("docker", args...).CombinedOutput()
	if err != nil {
		c.t.Fatalf("docker %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

func endpointOf(site string) string {
	for i, s := range containerSites {
		if s == site {
			return fmt.Sprint("https://127.0.0.1:", containerPort+i)
		}
	}
	return ""
}

// through runs licet against one site's node.
func (c *containers) through(site string, args ...string) (int, string) {
	c.t.Helper()
	code, out, errs := RunLicet(c.t, []string{
		"LICET_ENDPOINTS=" + endpointOf(site), "LICET_CA=" + filepath.Join(c.secrets, "ca.pem"),
		"LICET_TOKEN_FILE=" + filepath.Join(c.secrets, "token"),
	}, args...)
	return code, out + errs
}

func (c *containers) must(site string, args ...string) string {
	c.t.Helper()
	code, out := c.through(site, args...)
	if code != 0 {
		c.t.Fatalf("licet %s through %s: exit code %d\n%s", strings.Join(args, " "), site, code, out)
	}
	return out
}

// instances are how many instances a node says there are.
func (c *containers) instances(site string) int {
	c.t.Helper()
	var list struct{ Instances []json.RawMessage }
	if err := json.Unmarshal([]byte(c.must(site, "instance", "list", "--contract", "acme", "-o", "json")), &list); err != nil {
		c.t.Fatal(err)
	}
	return len(list.Instances)
}

// leader is the site whose node leads, asked of another one.
func (c *containers) leader(asked string) string {
	c.t.Helper()
	leader := ""
	Eventually(c.t, "a leader", func() error {
		code, out := c.through(asked, "cluster", "members", "-o", "json")
		var list struct{ Leader string }
		if code != 0 {
			return errors.New(out)
		}
		err := json.Unmarshal([]byte(out), &list)
		leader = list.Leader
		if err == nil && leader == "" {
			err = errors.New("nobody leads")
		}
		return err
	})
	return leader
}

// TestDocker: three containers on networks of their own; a write through one is read through the others, one is killed, and
// the rest goes on.
func TestDocker(t *testing.T) {
	t.Parallel()
	c := startContainers(t)
	contract := filepath.Join(c.dir, "acme.yaml")
	if err := os.WriteFile(contract, []byte(ContractYAML("acme", 1, 30)), 0o600); err != nil {
		t.Fatal(err)
	}
	signed := filepath.Join(c.dir, "acme.contract")
	MustRun(t, "vendor", "sign", contract, "--key", filepath.Join(c.secrets, "vendor.key"), "--out", signed)
	c.must("bordeaux", "contract", "apply", signed)
	for i, site := range containerSites {
		c.must(site, "instance", "create", "acme", "of-"+site, "--allocate", "primary=5")
		if n := c.instances(containerSites[(i+1)%3]); n != i+1 {
			t.Fatalf("after %d writes another site reads %d instances", i+1, n)
		}
	}
	t.Run("health", c.health)
	t.Run("hardened", c.hardened)
	t.Run("networks", c.networks)
	t.Run("inside", c.inside)

	killed := c.leader("lyon")
	c.docker("kill", containerProject+"-"+killed)
	var left []string
	for _, site := range containerSites {
		if site != killed {
			left = append(left, site)
		}
	}
	for i, site := range left {
		c.must(site, "instance", "create", "acme", "after-"+site, "--allocate", "primary=5")
		if n := c.instances(left[(i+1)%2]); n != 4+i {
			t.Errorf("without %s, %d instances are read instead of %d", killed, n, 4+i)
		}
	}
	c.docker("start", containerProject+"-"+killed)
	Eventually(t, killed+" serves again", func() error {
		code, out := c.through(killed, "cluster", "ready")
		if code != 0 {
			return errors.New(out)
		}
		return nil
	})
	if n := c.instances(killed); n != 5 {
		t.Errorf("%s reads %d instances instead of 5 after its return", killed, n)
	}

	// A stop as Docker does it: SIGTERM, and the node ends well before it would be killed.
	c.docker("stop", "--time", "20", containerProject+"-paris")
	if code := c.docker("inspect", "--format", "{{.State.ExitCode}}", containerProject+"-paris"); code != "0" {
		t.Errorf("paris ended with exit code %s after docker stop", code)
	}
	t.Run("stays down", c.staysDown)
}

// inside: doctor works in a node's container, and an application in its own reaches all nodes by name.
func (c *containers) inside(*testing.T) {
	c.docker("exec", containerProject+"-lyon", "/licet", "doctor", "--config", "/etc/licet/licet.yaml")
	c.docker("run", "--rm", "--network", containerProject+"_applications", "--volume",
		filepath.Join(c.dir, "lyon/etc/ca.pem")+":/ca.pem:ro", "licet:dev",
		"cluster", "ready", "--ca", "/ca.pem", "--endpoints",
		"https://bordeaux:7001,https://lyon:7001,https://paris:7001")
}

// staysDown: Docker restarts neither a removed node nor one with a wrong configuration, and the last node is alive without them.
func (c *containers) staysDown(t *testing.T) {
	restart := func(site string, code int) {
		name := containerProject + "-" + site
		c.docker("restart", name)
		Eventually(t, site+" stays down", func() error {
			if log := c.docker("logs", name); !strings.Contains(log, fmt.Sprintf("stays down (exit code %d)", code)) {
				return errors.New(log)
			}
			return nil
		})
	}
	c.must("bordeaux", "instance", "list")
	c.must("bordeaux", "cluster", "remove", "paris")
	restart("paris", 8)
	if err := os.WriteFile(filepath.Join(c.dir, "lyon/etc/licet.yaml"), []byte("wrong: true\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	restart("lyon", 2)
	Eventually(t, "bordeaux is not ready", func() error {
		if code, out := c.through("bordeaux", "cluster", "ready"); code != 6 {
			return errors.New(out)
		}
		return nil
	})
	check := strings.Fields(c.docker("inspect", "--format", `{{join .Config.Healthcheck.Test " "}}`, "licet:dev"))
	c.docker(append([]string{"exec", containerProject + "-bordeaux"}, check[1:]...)...)
	got := c.docker("inspect", "--format", "{{.State.Status}} {{.RestartCount}}", containerProject+"-lyon", containerProject+"-paris")
	if got != "running 0\nrunning 0" {
		t.Errorf("states and restarts:\n%s", got)
	}
}

// health: Docker's own health check, which the binary in the image does.
func (c *containers) health(t *testing.T) {
	for _, site := range containerSites {
		Eventually(t, site+" is healthy", func() error {
			if health := c.docker("inspect", "--format", "{{.State.Health.Status}}", containerProject+"-"+site); health != "healthy" {
				return errors.New(health)
			}
			return nil
		})
	}
}

// hardened: no root, no capabilities, nothing in the image but the program, the authorities and two empty directories.
func (c *containers) hardened(t *testing.T) {
	about := c.docker("inspect", "--format",
		"{{.Config.User}} {{.HostConfig.CapDrop}} {{.HostConfig.ReadonlyRootfs}} {{.HostConfig.SecurityOpt}}", containerProject+"-lyon")
	if strings.HasPrefix(about, "0:") || !strings.HasSuffix(about, "[ALL] true [no-new-privileges:true]") {
		t.Errorf("the container runs as %s", about)
	}
	if layers := c.docker("inspect", "--format", "{{len .RootFS.Layers}}", "licet:dev"); layers != "4" {
		t.Errorf("the image has %s layers", layers)
	}
}

// TestDockerShortWay follows the manual: three containers by init and join, and the last one recovered.
func TestDockerShortWay(t *testing.T) {
	t.Parallel()
	p := newPods(t, "licet-test-short", "10.214.4")
	follow := func(site, part, setUp string) string {
		name := p.name + "-" + site
		commands := strings.NewReplacer(
			"-v licet-etc:", "--mount volume-label="+p.name+",src="+name+"-etc,dst=", "-v licet-data:",
			"--mount volume-label="+p.name+",src="+name+"-data,dst=",
			"docker run ", "docker run --label "+p.name+" --network "+p.name+" ", "-p 7001:7001 -p 7101:7101",
			"--network-alias "+site+".example",
			" -p 7201:7201 -p 7201:7201/udp", "",
			"--name licet ", "--name "+name+" ", "docker exec licet /licet status --all", "", " licet\n", " "+name+"\n",
			"-from licet ", "-from "+name+" ",
			" init ", " "+setUp+" ", "bordeaux", site,
		).Replace(FenceWith(t, "docs/containers.md", part))
		out, err := exec.Command("bash", "-euc", commands).CombinedOutput()
		if err != nil {
			t.Fatalf("running %s: %v\n%s", commands, err, out)
		}
		return string(out)
	}
	voters := func(n int) {
		Eventually(t, fmt.Sprint(n, " voters"), func() error {
			out, err := exec.Command("docker", "exec", p.name+"-bordeaux", "/licet", "status", "--all").CombinedOutput()
			if err != nil || len(regexp.MustCompile(` (leader|follower) .* yes\n`).FindAll(out, -1)) != n {
				<-time.After(500 * time.Millisecond) // each question starts three processes
				return errors.Join(errors.New(string(out)), err)
			}
			return nil
		})
	}
	join := JoinLine.FindStringSubmatch(follow("bordeaux", " init ", "init"))
	voters(1)
	follow("lyon", " init ", "join "+join[1])
	follow("paris", " init ", "join "+join[1])
	voters(3)
	if roots := p.docker("cp", p.name+"-lyon:/etc/ssl/certs/ca-certificates.crt", "-"); strings.Count(roots, "BEGIN CERTIFICATE") < 10 {
		t.Error("the image lacks the public authorities")
	}
	p.docker("rm", "--force", p.name+"-lyon", p.name+"-paris")
	follow("bordeaux", "cluster recover", "")
	voters(1)
}

// networks: the API is published on this machine alone, the node port nowhere.
func (c *containers) networks(t *testing.T) {
	ports := c.docker("port", containerProject+"-lyon")
	if lines := strings.Split(ports, "\n"); len(lines) != 1 || !strings.HasPrefix(lines[0], "7001/tcp -> 127.0.0.1:") {
		t.Errorf("published are:\n%s", ports)
	}
	if internal := c.docker("network", "inspect", "--format", "{{.Internal}}", containerProject+"_sites"); internal != "true" {
		t.Errorf("the network between the sites leads elsewhere: %s", internal)
	}
}
