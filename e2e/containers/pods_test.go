//go:build suites

package containers

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

var manifests = Root + "/deploy/kubernetes/"

// pods imitates Kubernetes: Docker runs the containers that its files describe, on a network of their own.
type pods struct {
	containers
	name, subnet string
}

func newPods(t *testing.T, name, subnet string) *pods {
	t.Helper()
	dir := t.TempDir()
	p := &pods{containers{t, dir, filepath.Join(dir, "secrets")}, name, subnet}
	p.remove()
	t.Cleanup(p.remove)
	p.docker("network", "create", "--label", name, "--subnet", subnet+".0/24", name)
	p.makeSecrets("")
	p.shell("install -D -m 644 '" + manifests + "licet.yaml' " + dir + "/config/licet.yaml")
	return p
}

func (p *pods) remove() {
	for _, id := range strings.Fields(p.docker("ps", "--all", "--quiet", "--filter", "label="+p.name)) {
		if p.t.Failed() {
			p.t.Log(p.docker("logs", "--tail", "25", id))
		}
		p.docker("rm", "--force", id)
	}
	for _, kind := range []string{"volume", "network"} {
		for _, id := range strings.Fields(p.docker(kind, "ls", "--quiet", "--filter", "label="+p.name)) {
			p.docker(kind, "rm", id)
		}
	}
}

func (p *pods) shell(commands string) {
	p.t.Helper()
	if out, err := exec.Command("bash", "-euc", commands).CombinedOutput(); err != nil {
		p.t.Fatalf("running %s: %v\n%s", commands, err, out)
	}
}

func (p *pods) read(file string) []byte {
	p.t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		p.t.Fatal(err)
	}
	return text
}

// makeSecrets runs the manual's command, and provides the files of kustomization.yaml as a Secret with fsGroup has them.
func (p *pods) makeSecrets(moreHosts string) {
	command, _, _ := strings.Cut(FenceWith(p.t, "docs/containers.md", "make-secrets"), "kubectl")
	local := strings.NewReplacer("./licet", Program, "deploy/kubernetes/secrets", p.secrets,
		"MORE_HOSTS=", "MORE_HOSTS="+moreHosts)
	p.shell("cd '" + Root + "'\n" + local.Replace(command))
	files := regexp.MustCompile(`secrets/\w\S+`).FindAllString(string(p.read(manifests+"kustomization.yaml")), -1)
	p.shell("cd " + p.dir + "; install -D -o 0 -g 65532 -m 440 -t mounted " + strings.Join(files, " "))
}

// container is what `docker run` needs for the container in a manifest: its flags, and its arguments.
func (p *pods) container(file, path, pod string) (flags, args []string) {
	var c struct {
		Args         []string
		Env          []struct{ Name, Value string }
		VolumeMounts []struct {
			Name string
			Path string `yaml:"mountPath"`
		} `yaml:"volumeMounts"`
	}
	query, err := yaml.PathString(path + ".template.spec.containers[0]")
	if err == nil {
		err = query.Read(bytes.NewReader(p.read(manifests+file)), &c)
	}
	if err != nil {
		p.t.Fatal(err)
	}
	flags = []string{
		"run", "--label", p.name, "--network", p.name, "--read-only", "--cap-drop", "ALL", "--no-healthcheck", "--dns",
		"127.0.0.1",
	}
	variables := strings.NewReplacer("$(POD)", pod, "$(NAMESPACE)", "default")
	for _, v := range c.Env {
		flags = append(flags, "--env", v.Name+"="+variables.Replace(v.Value))
	}
	sources := map[string]string{
		"config": "type=bind,ro,src=" + p.dir + "/config", "secrets": "type=bind,ro,src=" + p.dir + "/mounted",
		"recovery": "type=bind,ro,src=" + p.dir + "/recovery",
		"data":     "type=volume,volume-label=" + p.name + ",src=" + p.name + "-" + pod,
	}
	for _, m := range c.VolumeMounts {
		flags = append(flags, "--mount", sources[m.Name]+",dst="+m.Path)
	}
	return flags, c.Args
}

// pod names a container and its volume.
func (p *pods) pod(n int) string { return fmt.Sprint(p.name, "-licet-", n) }

// start makes a pod at an address. Docker gives it a new host name each time.
func (p *pods) start(n, host int, more ...string) {
	pod := fmt.Sprint("licet-", n)
	flags, args := p.container("nodes.yaml", "$.spec", pod)
	p.docker(slices.Concat(flags, []string{
		"--detach", "--name", p.pod(n), "--restart", "always", "--ip", fmt.Sprint(p.subnet, ".", host),
		"--network-alias", pod + ".licet-nodes", "--network-alias", "licet", "--network-alias", pod + ".renewed.example",
		"--network-alias", "licet.default.svc", "--network-alias", "licet.default.svc.cluster.local",
	}, more, []string{"licet:dev"}, args)...)
}

func (p *pods) delete(numbers ...int) {
	for _, n := range numbers {
		p.docker("rm", "--force", p.pod(n))
	}
}

// says waits until a command in the first pod succeeds, and prints a pattern so many times.
func (p *pods) says(times int, pattern string, args ...string) {
	p.t.Helper()
	Eventually(p.t, strings.Join(args, " ")+" says "+pattern, func() error {
		out, err := exec.Command("docker", append([]string{"exec", p.pod(0), "/licet"}, args...)...).CombinedOutput()
		if err != nil || len(regexp.MustCompile(pattern).FindAll(out, -1)) != times {
			<-time.After(500 * time.Millisecond) // each question starts three processes
			return errors.Join(errors.New(string(out)), err)
		}
		return nil
	})
}

// well waits until so many pods serve and vote, at addresses of a pattern.
func (p *pods) well(pods int, address string) {
	p.t.Helper()
	var endpoints []string
	for n := range pods {
		endpoints = append(endpoints, fmt.Sprintf("https://licet-%d.licet-nodes:7001", n))
	}
	p.says(pods, "serves", "cluster", "ready", "--endpoints", strings.Join(endpoints, ","))
	p.says(pods, `"voter": ?true`, "cluster", "members", "-o", "json")
	p.says(pods, address+":7101", "cluster", "members", "-o", "json")
}

// sell loads a contract, and opens a pool.
func (p *pods) sell() {
	p.shell(fmt.Sprintf("cd %s; printf %q > acme.yaml; %s vendor sign acme.yaml --key secrets/vendor.key --out config/acme; chmod 644 config/acme",
		p.dir, ContractYAML("acme", 1, 1)+"products:\n  cad: {model: floating, quantity: 100000}\n", Program))
	for _, command := range []string{
		"contract apply /etc/licet/acme", "pool create desk --contract acme --size 100000 --product cad",
	} {
		p.docker(append([]string{"exec", p.pod(0), "/licet"}, strings.Fields(command)...)...)
	}
}

// TestDockerPods plays what happens to a StatefulSet over time.
func TestDockerPods(t *testing.T) {
	t.Parallel()
	p := newPods(t, "licet-test-pods", "10.214.2")
	t.Log("pods that advertise IP addresses are made anew, one with a new address and two with those of others")
	for round, hosts := range [][]int{{10, 11, 12}, {11, 12, 13}} {
		for n, host := range hosts {
			// As in the files of release 0.5.0, each pod is a site.
			p.start(n, host, "--env", fmt.Sprintf("LICET_NODE_ADVERTISE=%s.%d:7101", p.subnet, host),
				"--env", fmt.Sprint("LICET_NODE_SITE=licet-", n))
		}
		p.well(3, fmt.Sprintf(`\.(%d|%d|%d)`, hosts[0], hosts[1], hosts[2]))
		if round == 0 {
			p.sell()
		}
		p.delete(0, 1, 2)
	}
	t.Log("they change to names, and to one site")
	for n := range 3 {
		p.start(n, 11+n)
	}
	p.well(3, "nodes")
	p.says(3, `"site": ?"kubernetes"`, "cluster", "members", "-o", "json")

	t.Log("the service is the public address, and the certificates have its full name")
	for _, service := range []string{"licet.default.svc", "licet.default.svc.cluster.local"} {
		p.says(1, `ok +address .*https://licet.default.svc:7001`, "doctor", "--endpoints", "https://"+service+":7001")
	}

	t.Log("a volume is moved, and its pod gets another address")
	p.delete(1)
	p.shell("cd " + p.docker("volume", "inspect", "--format", "{{.Mountpoint}}", p.pod(1)) + "; mv data original; cp -a original data")
	p.start(1, 21)
	p.well(3, "nodes")

	t.Log("3, 5, 3 and 5 pods, of which one keeps its volume")
	p.start(3, 23)
	p.start(4, 24)
	p.well(5, "nodes")
	p.delete(3, 4)
	p.says(1, "desk", "pool", "list")
	p.docker("exec", p.pod(0), "/licet", "cluster", "remove", "licet-4")
	p.docker("exec", p.pod(0), "/licet", "cluster", "remove", "licet-3")
	p.well(3, "nodes")
	p.docker("volume", "rm", p.pod(4))
	p.start(3, 33)
	p.start(4, 34)
	p.well(5, "nodes")

	t.Log("a renewed certificate with a wildcard name needs no signal")
	p.shell("rm " + p.secrets + "/licet-0*")
	p.makeSecrets("*.renewed.example,")
	p.says(1, "serves", "cluster", "ready", "--endpoints", "https://licet-0.renewed.example:7001")
	p.says(1, " 0 failed", "doctor", "--config", "/etc/licet/licet.yaml")

	t.Log("the backup job runs twice, and an application gets a seat")
	flags, backup := p.container("backup.yaml", "$.spec.jobTemplate.spec", "backup")
	for _, args := range [][]string{backup, backup, strings.Fields("run desk cad --user ann -- /licet version")} {
		p.docker(slices.Concat(flags, []string{"--rm", "licet:dev"}, args)...)
	}
	p.losesAllVolumes(flags, backup)
}

// losesAllVolumes: the hourly job of an empty cluster keeps the old backups, and the manual's two
// ways restore them.
func (p *pods) losesAllVolumes(jobFlags, backup []string) {
	p.shell(fmt.Sprintf("cd %s; echo secret | docker exec -i %s /licet cluster recovery-file - > file; "+
		"install -D -g 65532 -m 440 file recovery/file",
		p.dir, p.pod(0)))
	key := p.docker("exec", p.pod(0), "/licet", "cluster", "keys", "--out", "-")
	for n := range 5 {
		p.delete(n)
		p.docker("volume", "rm", p.pod(n))
	}
	for n := range 3 {
		p.start(n, 41+n)
	}
	p.well(3, "nodes")
	p.docker(slices.Concat(jobFlags, []string{"--rm", "licet:dev"}, backup)...)
	id := regexp.MustCompile(`"cluster":"(\w+)"`).FindStringSubmatch(p.docker("exec", p.pod(0), "/licet", "cluster",
		"keys", "-o", "json"))[1]
	flags, args := p.container("restore.yaml", "$.spec", "backup")
	args[slices.Index(args, "$(INTO)")] = id
	p.docker(slices.Concat(flags, []string{"--env", "LICET_KEY_PASSWORD=secret", "--rm", "licet:dev"}, args)...)
	p.says(1, "desk", "pool", "list")
	if now := p.docker("exec", p.pod(0), "/licet", "cluster", "keys", "--out", "-"); !strings.HasPrefix(now, key) {
		p.t.Errorf("the cluster signed with\n%s\nand has now\n%s", key, now)
	}
	p.shell(fmt.Sprintf("cd %s; docker exec %[2]s /licet cluster backup - > own; "+
		"docker exec -i %[2]s /licet cluster restore - --into %[3]s < own",
		p.dir, p.pod(1), id))
}

// TestDockerMemoryLimit: 80,000 leases fit into 192 MiB, if garbage is collected in time.
func TestDockerMemoryLimit(t *testing.T) {
	t.Parallel()
	p := newPods(t, "licet-test-memory", "10.214.3")
	p.start(0, 10, "--memory", "192m", "--memory-swap", "192m", "--publish", "127.0.0.1::7001", "--env",
		"LICET_CLUSTER_EXPECT=1", "--env", "LICET_CLUSTER_PEERS=licet-0.licet-nodes:7101")
	p.well(1, "nodes")
	p.sell()
	c, err := client.New(client.Options{
		Endpoints: []string{"https://" + p.docker("port", p.pod(0), "7001")}, CA: p.read(p.secrets + "/ca.pem"),
		Token: string(p.read(p.secrets + "/token")),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for round := range 80 {
		items := make([]apiv1.BulkItem, 1000)
		for i := range items {
			items[i].Checkout = &apiv1.Checkout{Pool: "desk", Product: "cad", User: fmt.Sprint("user-", round, "-", i), Client: "desk"}
		}
		if a, err := c.Bulk(t.Context(), items); err != nil || a.Value.Results[999].Lease == nil {
			t.Fatalf("after %d,000 leases: %v", round, err)
		}
	}
	restarts := p.docker("inspect", "--format", "{{.RestartCount}}", p.pod(0))
	if restarts != "0" || !strings.Contains(p.docker("logs", p.pod(0)), `"heap_mib":153`) {
		t.Errorf("the node was restarted %s times, or did not find its limit", restarts)
	}
}
