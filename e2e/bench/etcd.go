package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"

	"github.com/licet/licet/transport"
)

// etcd is the three-node etcd cluster with which the benchmark compares licet. Each node is a separate process, with
// etcd's default settings.
type etcd struct {
	*lines
	nodes   []*process
	clients []*clientv3.Client
	// leader and follower are client endpoints.
	leader, follower string
	endpoints        []string
	// tls is nil for plain connections.
	tls *tls.Config
}

// etcdConnections is the number of connections that callers share. With only one, the client's lock is the bottleneck.
const etcdConnections = 8

// The ports of node 0. Node n adds n to each.
const (
	etcdPort     = 23790 // for gRPC clients
	etcdPeerPort = 23800
	etcdHTTPPort = 23810
)

// etcdKinds are the kinds of load that have an equivalent in etcd.
var etcdKinds = []kind{checkout, read, staleRead, arrival, hold, handover, companyHandover}

// The files with which a node serves its clients over TLS, if they are there.
const etcdCert, etcdKey = "etcd.pem", "etcd-key.pem"

// serveEtcd runs one node. The benchmark starts a copy of itself for each.
func serveEtcd(dir string, number int, hosts []string) error {
	c := embed.NewConfig()
	c.Name = etcdNode(number)
	c.Dir = filepath.Join(dir, c.Name)
	c.LogLevel = "error"
	c.ListenClientUrls = []url.URL{etcdURL(hosts[number], etcdPort+number)}
	if _, err := os.Stat(filepath.Join(dir, etcdCert)); err == nil {
		c.ClientTLSInfo.CertFile = filepath.Join(dir, etcdCert)
		c.ClientTLSInfo.KeyFile = filepath.Join(dir, etcdKey)
		c.ListenClientUrls[0].Scheme = "https"
		// Without a port for HTTP, gRPC over TLS would go through net/http, which costs etcd more.
		c.ListenClientHttpUrls = []url.URL{etcdURL(hosts[number], etcdHTTPPort+number)}
		c.ListenClientHttpUrls[0].Scheme = "https"
	}
	c.AdvertiseClientUrls = c.ListenClientUrls
	c.ListenPeerUrls = []url.URL{etcdURL(hosts[number], etcdPeerPort+number)}
	c.AdvertisePeerUrls = c.ListenPeerUrls
	c.QuotaBackendBytes = 8 << 30
	var members []string
	for i := range nodes {
		u := etcdURL(hosts[i], etcdPeerPort+i)
		members = append(members, etcdNode(i)+"="+u.String())
	}
	c.InitialCluster = strings.Join(members, ",")
	node, err := embed.StartEtcd(c)
	if err != nil {
		return err
	}
	return <-node.Err()
}

func etcdNode(number int) string { return "etcd" + strconv.Itoa(number) }

func etcdURL(host string, port int) url.URL {
	return url.URL{Scheme: "http", Host: fmt.Sprintf("%s:%d", host, port)}
}

// certifyEtcd gives the nodes the same kind of certificate as licet's, and returns the clients' TLS configuration.
func certifyEtcd(dir string) (*tls.Config, error) {
	authority, err := transport.NewAuthority("bench", transport.Validity{For: 2 * time.Hour})
	if err != nil {
		return nil, err
	}
	pair, err := authority.IssueNode(etcdName, transport.Validity{For: time.Hour}, "127.0.0.1")
	if err != nil {
		return nil, err
	}
	trust := &tls.Config{RootCAs: x509.NewCertPool()}
	trust.RootCAs.AppendCertsFromPEM(authority.Pair().Certificate)
	return trust, errors.Join(
		os.WriteFile(filepath.Join(dir, etcdCert), pair.Certificate, 0o600),
		os.WriteFile(filepath.Join(dir, etcdKey), pair.Key, 0o600),
	)
}

func startEtcd(ctx context.Context, net *lines, dir string, overTLS bool) (system, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	e := &etcd{lines: net}
	if overTLS {
		if e.tls, err = certifyEtcd(dir); err != nil {
			return nil, err
		}
	}
	for i := range nodes {
		argv := net.at(i, self, "-serve-etcd", strconv.Itoa(i), "-dir", dir, net.host(0), net.host(1), net.host(2))
		p, err := startProcess(dir, etcdNode(i), argv...)
		if err != nil {
			e.stop()
			return nil, err
		}
		e.nodes = append(e.nodes, p)
		u := etcdURL(net.host(i), etcdPort+i)
		if overTLS {
			u.Scheme = "https"
		}
		e.endpoints = append(e.endpoints, u.String())
	}
	err = e.connect(ctx)
	if err == nil && net != nil {
		err = e.moveLeaderToFirstNode(ctx)
	}
	if err != nil {
		e.stop()
		return nil, err
	}
	return e, nil
}

// connect waits until all nodes serve, and finds out who leads.
func (e *etcd) connect(ctx context.Context) error {
	c, err := e.client(e.endpoints...)
	if err != nil {
		return err
	}
	e.clients = append(e.clients, c)
	for i, endpoint := range e.endpoints {
		err := e.nodes[i].await(ctx, "etcd's start", func() error {
			s, err := c.Status(ctx, endpoint)
			switch {
			case err != nil:
				return err
			case s.Leader == 0:
				return errors.New("there is no leader")
			case s.Leader == s.Header.MemberId:
				e.leader = endpoint
			default:
				e.follower = endpoint
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (e *etcd) moveLeaderToFirstNode(ctx context.Context) error {
	c, err := e.client(e.leader)
	if err != nil {
		return err
	}
	e.clients = append(e.clients, c)
	first, err := c.Status(ctx, e.endpoints[0])
	if err == nil {
		_, err = c.MoveLeader(ctx, first.Header.MemberId)
	}
	return err
}

func (e *etcd) client(endpoints ...string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: e.tls, Logger: zap.NewNop()})
}

func (e *etcd) pids() []int { return pidsOf(e.nodes) }

func (e *etcd) stop() {
	for _, c := range e.clients {
		_ = c.Close() // nothing is under way
	}
	killAll(e.nodes)
}

// sharedClients opens the connections that a load's callers share.
func (e *etcd) sharedClients(endpoint string) ([]*clientv3.Client, error) {
	clients := make([]*clientv3.Client, etcdConnections)
	for i := range clients {
		c, err := e.client(endpoint)
		if err != nil {
			return nil, err
		}
		clients[i] = c
		e.clients = append(e.clients, c)
	}
	return clients, nil
}

// operation returns etcd's equivalent of a load's operation: a checkout creates a key, and a read gets one.
func (e *etcd) operation(spec loadSpec) (operation, error) {
	clients, err := e.sharedClients(spec.target.choose(e.endpoints, e.leader, e.follower))
	if err != nil {
		return nil, err
	}
	prefix := spec.String() + "/"
	switch spec.kind {
	case checkout:
		return func(ctx context.Context, caller, n int) error {
			return createKey(ctx, clients[caller%len(clients)], prefix+strconv.Itoa(n))
		}, nil
	case read, staleRead:
		if err := createKey(context.Background(), clients[0], etcdReadKey); err != nil {
			return nil, err
		}
		var options []clientv3.OpOption
		if spec.kind == staleRead {
			options = append(options, clientv3.WithSerializable())
		}
		return func(ctx context.Context, caller, _ int) error {
			r, err := clients[caller%len(clients)].Get(ctx, etcdReadKey, options...)
			if err == nil && len(r.Kvs) != 1 {
				err = fmt.Errorf("%d keys instead of one", len(r.Kvs))
			}
			return err
		}, nil
	}
	return nil, errNotComparable
}

// etcdReadKey is the key that all read loads get.
const etcdReadKey = "read"

// createKey creates a key, and fails if it exists. Only etcdReadKey may exist already, from an earlier read load.
func createKey(ctx context.Context, c *clientv3.Client, key string) error {
	isNew := clientv3.Compare(clientv3.CreateRevision(key), "=", 0)
	r, err := c.Txn(ctx).If(isNew).Then(clientv3.OpPut(key, leaseSizedValue)).Commit()
	if err == nil && !r.Succeeded && key != etcdReadKey {
		err = fmt.Errorf("key %s is there already", key)
	}
	return err
}

// leaseSizedValue is as long as the body of a checkout request to licet.
const leaseSizedValue = `{"pool":"bench","product":"cad","user":"user-000000","client":"workstation-17"}`

// count returns the number of keys that a load has created.
func (e *etcd) count(ctx context.Context, spec loadSpec) (int, error) {
	r, err := e.clients[0].Get(ctx, spec.String()+"/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return 0, err
	}
	return int(r.Count), nil
}
