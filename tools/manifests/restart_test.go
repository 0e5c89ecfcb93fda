package manifests

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/template"

	"k8s.io/apimachinery/pkg/labels"
)

type object = map[string]any

// TestMain also lets the script run this program as kubectl, which passes its arguments to a test's cluster.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) != "kubectl" {
		os.Exit(m.Run())
	}
	args, _ := json.Marshal(os.Args[1:]) // strings can be encoded
	response, err := http.Post(os.Getenv("CLUSTER"), "", strings.NewReader(string(args)))
	if err != nil || response.StatusCode != http.StatusOK {
		os.Exit(1)
	}
	_, _ = io.Copy(os.Stdout, response.Body) // the test notices missing output
}

// cluster answers the kubectl commands of the script restart. A worker's zone is the first letter of its name.
type cluster struct {
	// workers has each worker's taint, if any, and places has the worker of each pod.
	workers map[string]string
	places  []string
	// zonal ties the volumes to the zones of their pods.
	zonal                 bool
	noAffinity, forbidden bool
	tolerated             string
	nodeSelector          object

	evicted []string
}

func (c *cluster) kubectl(args []string) (string, error) {
	switch args[0] {
	case "auth":
		if c.forbidden {
			return "", os.ErrPermission
		}
	case "create":
		c.evict(filepath.Base(filepath.Dir(args[2])))
	case "get":
		format, query, _ := strings.Cut(args[len(args)-1], "=")
		if format == "jsonpath" {
			return c.field(args[1], query), nil
		}
		var out strings.Builder
		err := template.Must(template.New("").Parse(query)).Execute(&out, c.object(args))
		return out.String(), err
	}
	return "", nil
}

func ordinal(name string) int { return int(name[len(name)-1] - '0') }

// evict moves a pod that shares its worker to a free one.
func (c *cluster) evict(pod string) {
	c.evicted = append(c.evicted, pod)
	n := ordinal(pod)
	own := c.places[n]
	c.places[n] = ""
	for worker, taint := range c.workers {
		if slices.Contains(c.places, own) && !slices.Contains(c.places, worker) && taint == c.tolerated {
			own = worker
		}
	}
	c.places[n] = own
}

func (c *cluster) field(name, path string) string {
	has := func(part string) bool { return strings.Contains(path, part) }
	switch {
	case has("replicas"):
		return fmt.Sprint(len(c.places))
	case has("updateRevision"), has("revision-hash") && slices.Contains(c.evicted, filepath.Base(name)):
		return "new"
	case has("nodeName"):
		return c.places[ordinal(name)]
	case has("volumeName"):
		return filepath.Base(name)
	case has("tolerations"):
		return c.tolerated
	case has("podAntiAffinity") && c.noAffinity:
		return ""
	}
	return "True"
}

func (c *cluster) object(args []string) object {
	switch {
	case args[1] == "nodes":
		selector, err := labels.Parse(args[3])
		var items []object
		for name, taint := range c.workers {
			node := object{"metadata": object{"name": name}, "spec": object{}}
			if taint != "" {
				node["spec"] = object{"taints": []object{{"key": taint, "effect": "NoSchedule"}}}
			}
			if err == nil && selector.Matches(labels.Set{"kubernetes.io/hostname": name, "zone": name[:1]}) {
				items = append(items, node)
			}
		}
		return object{"items": items}
	case strings.HasPrefix(args[1], "pv/") && c.zonal:
		zone := object{"key": "zone", "operator": "In", "values": []string{c.places[ordinal(args[1])][:1], "z"}}
		required := object{"nodeSelectorTerms": []object{{"matchExpressions": []object{zone}}}}
		return object{"spec": object{"nodeAffinity": object{"required": required}}}
	case c.nodeSelector != nil:
		return object{"spec": object{"template": object{"spec": object{"nodeSelector": c.nodeSelector}}}}
	}
	return object{"spec": object{}}
}

// restart runs the script against the cluster.
func (c *cluster) restart(t *testing.T, flags ...string) (string, error) {
	t.Helper()
	var mu sync.Mutex
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		var args []string
		_ = json.NewDecoder(r.Body).Decode(&args) // TestMain has encoded them
		out, err := c.kubectl(args)
		if err != nil {
			w.WriteHeader(http.StatusForbidden)
		}
		_, _ = io.WriteString(w, out) // the test notices missing output
	}))
	defer server.Close()

	dir := t.TempDir()
	self, err := os.Executable()
	check(t, err)
	check(t, os.Symlink(self, filepath.Join(dir, "kubectl")))
	script := exec.CommandContext(t.Context(), "../../deploy/kubernetes/restart", flags...)
	script.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "CLUSTER=" + server.URL}
	out, err := script.CombinedOutput()
	return string(out), err
}

func TestRestartLeavesNoPodPending(t *testing.T) {
	const cordon = "node.kubernetes.io/unschedulable"
	for name, test := range map[string]struct {
		cluster
		// workers are NAME or NAME=TAINT. pending is the pod at which the script must stop.
		workers, places, flag, pending string
	}{
		"apart":                {workers: "a b c", places: "a b c", cluster: cluster{zonal: true}},
		"a free worker":        {workers: "a b c", places: "a a b"},
		"a pending pod":        {workers: "a b c", places: "a b "},
		"too few workers":      {workers: "a b", places: "a a b", pending: "licet-1"},
		"one free for two":     {workers: "a b", places: "a a a", pending: "licet-1"},
		"five on four":         {workers: "a b c d", places: "a b c a b", pending: "licet-3"},
		"own worker cordoned":  {workers: "a=" + cordon + " b c", places: "a b c", pending: "licet-0"},
		"free worker tainted":  {workers: "a b c=gpu", places: "a a b", pending: "licet-1"},
		"taints tolerated":     {workers: "a=db b=db c=db", places: "a a b", cluster: cluster{tolerated: "db"}},
		"free in the zone":     {workers: "a a2 b", places: "a a b", cluster: cluster{zonal: true}},
		"free in another zone": {workers: "a b c", places: "a a b", cluster: cluster{zonal: true}, pending: "licet-1"},
		"single machine":       {workers: "a", places: "a a a", cluster: cluster{noAffinity: true}},
		"no rights, apart":     {workers: "a b c", places: "a b c", cluster: cluster{forbidden: true}},
		"no rights, forced":    {workers: "a b c", places: "a a b", cluster: cluster{forbidden: true}, flag: "--force"},
		"no rights, sharing": {
			workers: "a b c", places: "a a b", cluster: cluster{forbidden: true}, pending: "licet-1",
		},
		"free but not selected": {
			workers: "a a2 b", places: "a a a2", pending: "licet-1",
			cluster: cluster{nodeSelector: object{"zone": "a"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := test.cluster
			c.workers, c.places = map[string]string{}, strings.Split(test.places, " ")
			for worker := range strings.FieldsSeq(test.workers) {
				name, taint, _ := strings.Cut(worker, "=")
				c.workers[name] = taint
			}

			out, err := c.restart(t, strings.Fields(test.flag)...)

			finished := err == nil && len(c.evicted) == len(c.places)
			stopped := err != nil && len(c.evicted) == 0 && strings.HasPrefix(out, "restart: "+test.pending+",")
			if test.pending == "" && !finished || test.pending != "" && !stopped {
				t.Errorf("want a stop at %s, got %v after evicting %v:\n%s",
					cmp.Or(test.pending, "no pod"), err, c.evicted, out)
			}
		})
	}
}
