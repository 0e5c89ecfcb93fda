package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/config"
)

// licet is three nodes of the built program with its default configuration, as `licet dev` starts them: mutual TLS between
// nodes, and the audit trail on every node.
type licet struct {
	dev    *process
	nodes  []int
	client *client.Client
	// dir has the cluster's files, and reach is how clients reach it.
	dir   string
	reach client.Options
	// leader and follower are URLs.
	leader, follower string
	pools            map[loadName]string
	// last is the caller of the load before.
	last *caller
	// instance is the one whose accounts follow a directory, 0 if there is none yet.
	instance uint64
}

const licetPort = 27001

// programOf returns the file of a program. what names a file, or a commit to build, or nothing for the module around
// this one. What is built goes into the given file.
func programOf(ctx context.Context, what, file string) (_ string, err error) {
	if info, err := os.Stat(what); err == nil && !info.IsDir() {
		return filepath.Abs(what)
	}
	if file, err = filepath.Abs(file); err != nil {
		return "", err
	}
	out, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/licet/licet").Output()
	if err != nil {
		return "", fmt.Errorf("go list: %w", err)
	}
	tree := strings.TrimSpace(string(out))
	var steps [][]string
	if what != "" {
		source := file + ".source"
		steps = [][]string{{"git", "-C", tree, "archive", "-o", source + ".tar", what}, {"mkdir", source}, {"tar", "-xf", source + ".tar", "-C", source}}
		tree = source
		defer func() { err = errors.Join(err, os.RemoveAll(source), os.RemoveAll(source+".tar")) }()
	}
	for _, argv := range append(steps, []string{"go", "build", "-C", tree, "-trimpath", "-buildvcs=false", "-tags=hashicorpmetrics", "-o", file, "./cmd/licet"}) {
		c := exec.CommandContext(ctx, argv[0], argv[1:]...)
		c.Env = append(os.Environ(), "CGO_ENABLED=0")
		if out, err := c.CombinedOutput(); err != nil {
			return "", fmt.Errorf("%s: %w\n%s", strings.Join(argv, " "), err, out)
		}
	}
	return file, nil
}

func startLicet(ctx context.Context, program, dir string, overTLS bool) (system, error) {
	l := &licet{dir: filepath.Join(dir, "licet"), pools: map[loadName]string{}}
	if err := l.start(ctx, program, "http"); err != nil {
		return nil, err
	}
	if overTLS {
		// `licet dev` keeps what was changed in the configurations that it wrote.
		if err := errors.Join(l.stop(), l.configureTLS()); err != nil {
			return nil, err
		}
		if err := l.start(ctx, program, "https"); err != nil {
			return nil, err
		}
	}
	if err := l.putContract(ctx, program); err != nil {
		return nil, errors.Join(err, l.stop())
	}
	return l, nil
}

// configureTLS has each node serve clients with its own certificate.
func (l *licet) configureTLS() (err error) {
	for _, site := range []string{"bordeaux", "lyon", "paris"} {
		file := filepath.Join(l.dir, site+".yaml")
		c, err := config.Load(file, nil, nil)
		if err != nil {
			return err
		}
		c.HTTP.Cert, c.HTTP.Key, c.HTTP.Advertise = c.TLS.Cert, c.TLS.Key, "https://"+c.HTTP.Listen.String()
		// Here all desktops have the same address.
		c.Limits.ConnectionsEach = c.Limits.Connections
		if err := os.WriteFile(file, []byte(c.YAML()), 0o600); err != nil {
			return err
		}
	}
	l.reach.CA, err = os.ReadFile(filepath.Join(l.dir, "ca.pem"))
	return err
}

func (l *licet) start(ctx context.Context, program, scheme string) (err error) {
	l.reach.Endpoints = nil
	for i := range nodes {
		l.reach.Endpoints = append(l.reach.Endpoints, fmt.Sprintf("%s://127.0.0.1:%d", scheme, licetPort+i))
	}
	if l.dev, err = startProcess(filepath.Dir(l.dir), "licet", program, "dev", "--dir", "licet", "--base-port", strconv.Itoa(licetPort)); err != nil {
		return err
	}
	if err := l.await(ctx); err != nil {
		return errors.Join(err, l.stop())
	}
	return nil
}

// await waits until the nodes serve.
func (l *licet) await(ctx context.Context) error {
	err := l.dev.await(ctx, "licet's start", func() error {
		token, err := os.ReadFile(filepath.Join(l.dir, "token"))
		if err != nil {
			return err
		}
		l.reach.Token = strings.TrimSpace(string(token))
		l.client, err = client.New(l.reach)
		if err != nil {
			return err
		}
		return l.roles(ctx)
	})
	if err != nil {
		return err
	}
	if l.nodes, err = childrenOf(l.dev.pid()); err != nil {
		return err
	}
	if len(l.nodes) != nodes {
		return fmt.Errorf("licet runs %d nodes instead of %d", len(l.nodes), nodes)
	}
	return nil
}

// roles finds out which node leads.
func (l *licet) roles(ctx context.Context) error {
	for _, endpoint := range l.reach.Endpoints {
		at, err := l.client.At(endpoint)
		if err != nil {
			return err
		}
		s, err := at.Status(ctx)
		switch {
		case err != nil:
			return err
		case !s.Value.Ready:
			return errors.New(s.Value.NotReady)
		case s.Value.Role == apiv1.RoleLeader:
			l.leader = endpoint
		default:
			l.follower = endpoint
		}
	}
	if l.leader == "" {
		return errors.New("there is no leader")
	}
	return nil
}

const benchContract = `id: bench
revision: 1
customer: ACME SARL
email: licenses@acme.example
start: 2026-01-01
expiry: 2099-12-31
grace_days: 14
users:
  everybody: 1000000000
products:
  cad: {model: floating, quantity: 1000000000}
`

// putContract puts a contract that never runs out.
func (l *licet) putContract(ctx context.Context, program string) error {
	file := filepath.Join(l.dir, "bench.yaml")
	keys, err := l.client.Keys(ctx)
	if err != nil {
		return err
	}
	// As `licet keys` prints it.
	key := strings.Join(strings.Split(strings.TrimSpace(keys.Value.SigningKeys[0].Pem), "\n")[1:2], "")
	if err := os.WriteFile(file, []byte(benchContract+"cluster_key: "+key+"\n"), 0o600); err != nil {
		return err
	}
	document, err := exec.CommandContext(ctx, program, "vendor", "sign", file, "--key", filepath.Join(l.dir, "vendor.key")).Output()
	if err != nil {
		return fmt.Errorf("licet vendor sign: %w", err)
	}
	_, err = l.client.PutContract(ctx, string(document))
	return err
}

func (l *licet) pids() []int { return l.nodes }

func (l *licet) stop() error { return l.dev.stop() }

// operation is what licet does for a load. Each load that takes seats has a pool of its own.
func (l *licet) operation(of loadName) (operation, error) {
	at := l.leader
	if of.at == follower {
		at = l.follower
	}
	if l.last != nil {
		// A node bounds the connections of one address.
		l.last.http.CloseIdleConnections()
	}
	c, err := newCaller(at, l.reach.Token, of.callers)
	if err != nil {
		return nil, err
	}
	l.last = c
	if of.what == listed {
		return l.sync(at)
	}
	pool := fmt.Sprintf("pool-%d", len(l.pools)+1)
	l.pools[of] = pool
	d := apiv1.PoolDefinition{Name: pool, Size: 10_000_000, TTLDefault: 3600}
	if of.what == turn {
		d.Size, d.QueueLimit = queueSeats, uint32(of.callers)
	}
	if err := l.servePool(d); err != nil {
		return nil, err
	}
	return c.operation(of, pool)
}

// servePool creates a pool and activates it.
func (l *licet) servePool(d apiv1.PoolDefinition) error {
	ctx := context.Background()
	d.Contract, d.Products = "bench", map[string]apiv1.PoolProduct{"cad": {}}
	_, err := l.client.CreatePool(ctx, d)
	if err == nil {
		_, err = l.client.ActivatePool(ctx, d.Name)
	}
	return err
}

// count is how many seats a load has out, or accounts there are.
func (l *licet) count(ctx context.Context, of loadName) (int, error) {
	if of.what == listed {
		a, err := l.client.InstanceTotals(ctx, l.instance)
		if err != nil {
			return 0, err
		}
		return int(a.Value.Areas[area].Active), nil
	}
	a, err := l.client.Pool(ctx, l.pools[of])
	if err != nil {
		return 0, err
	}
	return int(a.Value.Use.Used), nil
}
