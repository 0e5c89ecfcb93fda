module github.com/licet/licet

go 1.27.0

// `make site` copies the examples there.
ignore ./site

// Each module that is required directly says why it is there, and why its version is pinned, if it is. `go mod why -m MODULE` says who needs the others.
require (
	github.com/KimMachineGun/automemlimit v1.0.2 // the memory limit of a container, under both versions of cgroups
	github.com/Shopify/toxiproxy/v2 v2.13.0 // tests: links that are slow, cut in the middle or reset
	github.com/anishathalye/porcupine v1.3.1 // tests: whether a history of calls is linearizable
	github.com/chromedp/cdproto v0.162.8 // tests: that browser in the dark, and without JavaScript
	github.com/chromedp/chromedp v0.25.0 // tests: the console in a real browser
	github.com/coreos/go-oidc/v3 v3.22.0 // OpenID Connect: discovery, issuer, audience and times of tokens
	github.com/emersion/go-sasl v0.0.0-20241020182733-b788ff22d5a6 // tests: how their mail server asks who sends
	github.com/emersion/go-smtp v0.26.1 // tests: a mail server
	github.com/getkin/kin-openapi v0.154.0 // tests: every answer of the API against api/openapi.yaml
	github.com/go-analyze/charts v0.6.4 // pictures of reports, by its chartdraw alone; gonum/plot would bring ten modules, PDF and TeX among them
	github.com/go-asn1-ber/asn1-ber v1.5.8 // tests: the messages of a mock LDAP server; go-ldap needs it anyway
	github.com/go-jose/go-jose/v4 v4.1.9 // keys and signatures of JSON Web Tokens
	github.com/go-ldap/ldap/v3 v3.4.15 // licet account sync --ldap
	github.com/goccy/go-yaml v1.19.2 // YAML files, read strictly, with line numbers in errors
	github.com/gofrs/flock v0.13.2 // the lock of a data directory
	github.com/google/go-cmp v0.7.0 // tests: differences that a reader sees
	github.com/hanwen/go-fuse/v2 v2.12.1 // tests: disks that fail on demand
	github.com/hashicorp/go-hclog v1.6.3 // logs, in the form that raft and memberlist write; pinned with raft
	github.com/hashicorp/go-metrics v0.6.1 // what raft and memberlist measure; pinned with raft
	github.com/hashicorp/golang-lru/v2 v2.0.7 // a bounded number of clients whose requests are counted
	github.com/hashicorp/memberlist v0.6.0 // gossip: how nodes find each other; pinned: v0.7.0 needs a go-metrics without a package that raft-boltdb v2.3.1 imports
	github.com/hashicorp/raft v1.7.3 // consensus: log, elections, snapshots, members; pinned: v1.8.0 needs a go-metrics without a package that raft-boltdb v2.3.1 imports
	github.com/hashicorp/raft-boltdb/v2 v2.3.1 // the log and raft's vote on disk; pinned with raft
	github.com/hdevalence/ed25519consensus v0.2.0 // checks a snapshot's signatures in batches, which the standard library can't
	github.com/klauspost/compress v1.21.1 // the audit trail: zstd for packed files, which reports read several times faster than gzip, and s2 in memory
	github.com/mattn/go-ieproxy v0.0.12 // Windows' proxy settings, which it keeps in several places
	github.com/oklog/ulid/v2 v2.1.2 // ids of requests
	github.com/planetscale/vtprotobuf v0.6.1 // protobuf without reflection, which was most of the cost of a write
	github.com/prometheus/client_golang v1.25.0 // metrics
	github.com/prometheus/client_model v0.6.3 // metrics as messages
	github.com/prometheus/common v0.75.0 // how metrics are written for a scrape
	github.com/rivo/uniseg v0.4.7 // how many columns of a terminal a text takes, also in Japanese
	github.com/rogpeppe/go-internal v1.16.0 // tests: scripts (.txtar)
	github.com/rs/zerolog v1.36.0 // tests: silences toxiproxy, which logs with it
	github.com/tidwall/btree v1.8.2 // the tables of the state: ordered, and copied at no cost until they change
	github.com/urfave/cli/v2 v2.27.7 // the command line; pinned, as licet relies on how this version behaves
	github.com/wneessen/go-mail v0.8.2 // mail: encryption, login, and how text is written
	github.com/yuin/goldmark/v2 v2.2.1 // the manual's Markdown, which the console serves
	go.etcd.io/bbolt v1.5.1 // the database file below raft-boltdb, read and checked beside raft
	go.etcd.io/gofail v0.2.0 // tests: failpoints, which are comments in every other build
	go.opentelemetry.io/otel v1.48.0 // traces: spans, and how they go from node to node
	go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp v1.48.0 // sends spans to a collector
	go.opentelemetry.io/otel/sdk v1.48.0 // traces when they are on: sampling, batches
	go.opentelemetry.io/otel/trace v1.48.0 // the interface of traces, which costs nothing while they are off
	go.opentelemetry.io/proto/otlp v1.12.0 // spans as a collector reads them
	go.uber.org/goleak v1.3.0 // tests: goroutines that are left behind
	golang.org/x/net v0.65.0 // domains with letters beyond a to z, by its idna alone
	golang.org/x/oauth2 v0.38.0 // signing in to the console: authorization code with PKCE
	golang.org/x/sync v0.25.0 // long request bodies take turns by its semaphore, replays by errgroup, and the overview's chart by singleflight
	golang.org/x/sys v0.51.0 // the clock that runs while a machine sleeps, and who is in a terminal's foreground
	golang.org/x/term v0.49.0 // whether an output is a terminal, its size, and keys as they are pressed
	golang.org/x/text v0.45.0 // encodings of files, and one form for names with accents
	golang.org/x/time v0.16.0 // budgets of requests a second
	golang.org/x/tools v0.54.0 // tests: what the state machine's source refers to
	google.golang.org/grpc v1.86.0 // calls between nodes
	google.golang.org/protobuf v1.36.12 // commands, snapshots and calls between nodes
	pgregory.net/rapid v1.3.0 // tests: random sequences of commands, shortened when one fails
)

require (
	filippo.io/edwards25519 v1.2.0 // indirect
	github.com/Azure/go-ntlmssp v0.1.1 // indirect
	github.com/armon/go-metrics v0.4.1 // indirect
	github.com/beorn7/perks v1.0.1 // indirect
	github.com/boltdb/bolt v1.3.1 // indirect
	github.com/cenkalti/backoff/v7 v7.0.3 // indirect
	github.com/cespare/xxhash/v2 v2.3.0 // indirect
	github.com/cpuguy83/go-md2man/v2 v2.0.7 // indirect
	github.com/fatih/color v1.19.0 // indirect
	github.com/go-json-experiment/json v1.27.2 // indirect
	github.com/go-logr/logr v1.4.4 // indirect
	github.com/go-logr/stdr v1.2.2 // indirect
	github.com/go-openapi/jsonpointer v1.0.6 // indirect
	github.com/golang/freetype v0.0.0-20170609003504-e2365dfdc4a0 // indirect
	github.com/google/btree v1.1.3 // indirect
	github.com/google/uuid v1.6.0 // indirect
	github.com/gorilla/mux v1.8.1 // indirect
	github.com/grpc-ecosystem/grpc-gateway/v2 v2.35.0 // indirect
	github.com/hashicorp/errwrap v1.1.0 // indirect
	github.com/hashicorp/go-immutable-radix v1.3.1 // indirect
	github.com/hashicorp/go-msgpack/v2 v2.1.5 // indirect
	github.com/hashicorp/go-multierror v1.1.1 // indirect
	github.com/hashicorp/go-sockaddr v1.0.7 // indirect
	github.com/hashicorp/golang-lru v1.0.2 // indirect
	github.com/mattn/go-colorable v0.1.17 // indirect
	github.com/mattn/go-isatty v0.0.24 // indirect
	github.com/miekg/dns v1.1.76 // indirect
	github.com/munnerz/goautoneg v0.0.0-20191010083416-a7dc8b61c822 // indirect
	github.com/pandatix/go-abnf v0.5.5 // indirect
	github.com/pbnjay/memory v0.0.0-20210728143218-7b4eea64cf58 // indirect
	github.com/prometheus/procfs v0.23.0 // indirect
	github.com/rs/xid v1.6.0 // indirect
	github.com/russross/blackfriday/v2 v2.1.0 // indirect
	github.com/santhosh-tekuri/jsonschema/v6 v6.0.3 // indirect
	github.com/sean-/seed v0.0.0-20170313163322-e2103e2c3529 // indirect
	github.com/xrash/smetrics v0.0.0-20261013231157-39c47d93efba // indirect
	go.opentelemetry.io/auto/sdk v1.2.2 // indirect
	go.opentelemetry.io/otel/exporters/otlp/otlptrace v1.48.0 // indirect
	go.opentelemetry.io/otel/log v1.48.0 // indirect
	go.opentelemetry.io/otel/metric v1.48.0 // indirect
	go.yaml.in/yaml/v4 v4.0.0 // indirect
	golang.org/x/crypto v0.62.0 // indirect
	golang.org/x/image v0.49.0 // indirect
	golang.org/x/mod v0.44.0 // indirect
	google.golang.org/genproto/googleapis/api v0.0.0-20261221170044-6871568f69e5 // indirect
	google.golang.org/genproto/googleapis/rpc v0.0.0-20261221170044-6871568f69e5 // indirect
	gopkg.in/tomb.v1 v1.0.0-20141024135613-dd632973f1e7 // indirect
)
