//go:build suites && linux

package faults

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/Shopify/toxiproxy/v2"
	"github.com/rs/zerolog"

	. "github.com/licet/licet/e2e/harness"
)

// On each host that has a proxy before its node: where others reach the node, and where the proxy takes orders.
const proxyPort, proxyOrders = 17100, 17101

// proxyOf names, in the environment, the address of the host for which this program is to be a proxy, and the node's port there.
const proxyOf = "E2E_PROXY_OF"

// A proxy has to run on its node's host, and so in a process of its own: this very program.
func init() {
	of := os.Getenv(proxyOf)
	if of == "" {
		return
	}
	host, port, _ := strings.Cut(of, " ")
	server := toxiproxy.NewServer(toxiproxy.NewMetricsContainer(nil), zerolog.New(io.Discard))
	proxy := toxiproxy.NewProxy(server, "node", fmt.Sprintf("%s:%d", host, proxyPort), host+":"+port)
	err := server.Collection.Add(proxy, true)
	if err == nil {
		err = server.Listen(fmt.Sprintf("%s:%d", host, proxyOrders))
	}
	fmt.Fprintln(os.Stderr, "the proxy has ended:", err)
	os.Exit(1)
}

// behindProxy puts a proxy between a node and those who connect to it.
func behindProxy(n *Node) {
	t := n.Cluster.T
	t.Helper()
	args := append(slices.Clone(n.Host.Enter), os.Args[0])
	cmd := exec.Command(args[0], args[1:]...)
	p, err := StartProcess("proxy of "+n.ID, cmd, fmt.Sprintf("%s=%s %d", proxyOf, n.Host.Address, n.Port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.KillAndWait)
	n.Reached = proxyPort
	Eventually(t, "the proxy of "+n.ID+" takes orders",
		func() error { return proxyOrder(n, "GET", "/proxies/node", nil) })
}

// proxyOrder sends an order to the proxy of a node.
func proxyOrder(n *Node, method, path string, body any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	r, err := Ask(method, fmt.Sprintf("http://%s:%d%s", n.Host.Address, proxyOrders, path),
		string(text), "User-Agent: licet")
	if err == nil && r.Status >= http.StatusBadRequest {
		err = refusedOrder{r.Status, r.String()}
	}
	return err
}

// refusedOrder is what a proxy answers instead of a success.
type refusedOrder struct {
	status int
	text   string
}

func (r refusedOrder) Error() string { return r.text }

// toxic is something that a proxy does to the bytes that go through it.
type toxic struct {
	Type       string           `json:"type"`
	Attributes map[string]int64 `json:"attributes"`
}

// poison has a toxic work on all connections to a node, in both directions.
func poison(n *Node, x toxic) error {
	var errs []error
	for _, stream := range []string{"upstream", "downstream"} {
		errs = append(errs, proxyOrder(n, "POST", "/proxies/node/toxics", map[string]any{
			"type": x.Type, "attributes": x.Attributes, "stream": stream, "name": x.Type + "-" + stream,
		}))
	}
	return errors.Join(errs...)
}

// cleanse takes a toxic away.
func cleanse(n *Node, x toxic) error {
	var errs []error
	for _, stream := range []string{"upstream", "downstream"} {
		path := "/proxies/node/toxics/" + x.Type + "-" + stream
		err := proxyOrder(n, "DELETE", path, nil)
		if answered(err, http.StatusServiceUnavailable) {
			// What is on its way through the toxic comes first. The proxy answers after 25 s whatever is left, and goes on.
			err = Poll(Patience, func() error {
				err := proxyOrder(n, "GET", path, nil)
				if answered(err, http.StatusNotFound) {
					return nil
				}
				return errors.Join(err, fmt.Errorf("%s is still there", path))
			})
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func answered(err error, status int) bool {
	var r refusedOrder
	return errors.As(err, &r) && r.status == status
}
