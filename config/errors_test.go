package config

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// Texts that many problems share.
const (
	idText     = "allowed: 1 to 63 characters from a-z, 0-9 and -, not starting with -"
	fileText   = "allowed: a path of 1 to 4096 bytes, without control characters, leading or trailing spaces, or a leading ~"
	listenText = "allowed: host:port, where host is a name or an IP address (IPv6 in brackets) and port is from 1 to 65535; an empty host means all addresses"
	reachText  = "allowed: host:port, where host is a name or an IP address (IPv6 in brackets), but not 0.0.0.0 or ::, and port is from 1 to 65535"
	peersText  = "allowed: a list of up to 64 items, each host:port, where host is a name or an IP address (IPv6 in brackets), but not 0.0.0.0 or ::, and port is from 1 to 65535"
	urlText    = "allowed: an http:// or https:// URL with a host (not 0.0.0.0 or ::), an optional port and no path"
	expectText = "allowed: 0, 1, 3, 5, 7 or 9 (an even number tolerates no more failures than the odd number below it, and more than 9 nodes only slow down writes)"
	raftKeys   = "heartbeat_timeout, election_timeout, snapshot_threshold, snapshot_interval, trailing_logs"
	allNames   = "node, http, gossip, tls, cluster, autopilot, auth, oidc, raft, limits, audit, backup, mail, webhooks, log, tracing"
	hiddenText = "a hidden value (it may be a secret)"
	yamlEmpty  = `nothing (write "" for an empty value, or leave the key out)`
)

// errorTest is valid with changes, and every line of the error that it gives.
type errorTest struct {
	name      string
	replace   []string // old, new, old, new ...
	add       string   // from line 10 on
	environ   []string
	overrides []string
	want      []string
}

func runErrorTests(t *testing.T, tests []errorTest) {
	t.Helper()
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			file := strings.NewReplacer(tt.replace...).Replace(valid) + tt.add
			c, err := load("licet.yaml", []byte(file), tt.environ, tt.overrides)
			if err == nil {
				t.Fatalf("no error: %+v", c)
			}
			if want := strings.Join(tt.want, "\n"); err.Error() != want {
				t.Errorf("got:\n%s\nwant:\n%s", err, want)
			}
		})
	}
}

func TestFileErrors(t *testing.T) {
	runErrorTests(t, []errorTest{
		{name: "not YAML", add: "raft: [\n", want: []string{"licet.yaml:10: invalid YAML: sequence end token ']' not found"}},
		{
			name: "not YAML, the file's text cut from the library's message", add: "raft: |s3cret\n",
			want: []string{"licet.yaml:10: invalid YAML: invalid header option:"},
		},
		{
			name: "reserved character", add: "raft: @s3cret\n",
			want: []string{"licet.yaml:10: invalid YAML: '@' is a reserved character"},
		},
		{
			name: "tab", add: "raft:\n\ttrailing_logs: 1\n",
			want: []string{"licet.yaml:11: invalid YAML: the line is indented with a tab; use spaces"},
		},
		{name: "not UTF-8", add: "raft: \xff\n", want: []string{"licet.yaml:10: the file is not UTF-8 text; save it as UTF-8"}},
		{name: "NUL", add: "\n\x00", want: []string{"licet.yaml:11: the input contains NUL bytes, so it is binary data, UTF-32, or UTF-16 without a byte-order mark; save it as UTF-8 text"}},
		{
			name: "brackets", add: strings.Repeat("[", 257), want: []string{
				"licet.yaml:10: lists and mappings are nested more than 32 deep; check for an unclosed bracket",
			},
		},
		{
			name: "second document", add: "---\nraft: {}\n", want: []string{
				"licet.yaml:11: a second YAML document begins here, but the file may have only one",
			},
		},
		{
			name: "list at the top", replace: []string{valid, "- a\n"},
			want: []string{"licet.yaml:1: found a list; allowed: sections (" + allNames + ")"},
		},
		{
			name: "unknown section", add: "raf:\n  trailing_logs: 1\n",
			want: []string{"licet.yaml:10: raf: unknown section; allowed: " + allNames},
		},
		{
			name: "key without section", add: "raft.trailing_logs: 1\n",
			want: []string{"licet.yaml:10: raft.trailing_logs: unknown section; allowed: " + allNames},
		},
		{
			name: "unknown key, its value not shown", add: "raft:\n  password: s3cret\n",
			want: []string{"licet.yaml:11: raft.password: unknown key; allowed in raft: " + raftKeys},
		},
		{
			name: "odd key", add: "raft:\n  \"a\\nb\": 1\n",
			want: []string{`licet.yaml:11: "raft.a\nb": unknown key; allowed in raft: ` + raftKeys},
		},
		{
			name: "number as key", add: "raft:\n  1: 1\n",
			want: []string{"licet.yaml:11: found a number as a key; allowed: a plain word"},
		},
		{
			name: "merge key", add: "raft:\n  <<: {}\n",
			want: []string{"licet.yaml:11: found a merge key (<<) as a key; allowed: a plain word"},
		},
		{
			name: "section that is no mapping", add: "log: info\n",
			want: []string{"licet.yaml:10: log: found text; allowed: the keys level, format"},
		},
		{
			name: "key twice", add: "log:\n  level: info\n  level: warn\n",
			want: []string{"licet.yaml:12: log.level: duplicate key, first set on line 11"},
		},
		{
			name: "section twice, its keys not missing", add: "node: {}\n", replace: []string{"  data_dir: data\n", ""},
			want: []string{
				"licet.yaml:9: node: duplicate key, first set on line 1",
				"licet.yaml: node.data_dir: missing; set it in the file, as LICET_NODE_DATA_DIR or with --set node.data_dir=...; " + fileText,
			},
		},
		{
			name: "section twice, each with a half", add: "node: {data_dir: d}\n", replace: []string{"  data_dir: data\n", ""},
			want: []string{"licet.yaml:9: node: duplicate key, first set on line 1"},
		},
		{
			name: "nothing", add: "log:\n  level:\n",
			want: []string{"licet.yaml:11: log.level: found " + yamlEmpty + "; allowed: trace, debug, info, warn or error"},
		},
		{
			name: "list for a value", add: "log:\n  level: [info]\n",
			want: []string{"licet.yaml:11: log.level: found a list; allowed: trace, debug, info, warn or error"},
		},
		{
			name: "mapping for a value", add: "log:\n  level: {a: b}\n",
			want: []string{"licet.yaml:11: log.level: found a mapping (in a list inside { }, put quotes around values that contain a colon); allowed: trace, debug, info, warn or error"},
		},
		{
			name: "address in a list inside braces", replace: []string{
				"cluster:\n  expect: 1\n  vendor_keys: [vendor.pub]\n",
				"cluster: {expect: 1, vendor_keys: [v], peers: [a:1]}\n",
			},
			want: []string{"licet.yaml:5: cluster.peers: found a mapping (in a list inside { }, put quotes around values that contain a colon); " + peersText},
		},
		{
			name: "anchor", add: "log:\n  level: &x info\n",
			want: []string{"licet.yaml:11: log.level: found an anchor, alias or tag; allowed: trace, debug, info, warn or error"},
		},
		{
			name: "tag", add: "log:\n  level: !!str info\n",
			want: []string{"licet.yaml:11: log.level: found an anchor, alias or tag; allowed: trace, debug, info, warn or error"},
		},
		{
			name: "value for a list", replace: []string{"  expect: 1\n", "  expect: 1\n  peers: 'a:1'\n"},
			want: []string{"licet.yaml:7: cluster.peers: found text; " + peersText},
		},
		{
			name: "items have their own lines", replace: []string{
				"  expect: 1\n", "  expect: 3\n  peers:\n    - lyon:7101\n    - lyon\n    - LYON:7101\n    - [a]\n",
			},
			want: []string{
				"licet.yaml:11: cluster.peers: found a list; " + peersText,
				`licet.yaml:9: cluster.peers: found "lyon"; ` + peersText,
				`licet.yaml:10: cluster.peers: found "LYON:7101" twice`,
			},
		},
		{
			name: "CRLF counts lines right", replace: []string{"\n", "\r\n"}, add: "log:\r\n  level: loud\r\n",
			want: []string{`licet.yaml:11: log.level: found "loud"; allowed: trace, debug, info, warn or error`},
		},
		{
			name: "after a multi-line text", add: "log:\n  format: |\n    a\n    b\n  level: loud\n",
			want: []string{
				`licet.yaml:11: log.format: found "a\nb\n"; allowed: text or json`,
				`licet.yaml:14: log.level: found "loud"; allowed: trace, debug, info, warn or error`,
			},
		},
		{name: "all missing", replace: []string{valid, ""}, want: []string{
			"licet.yaml: node.id: missing; set it in the file, as LICET_NODE_ID or with --set node.id=...; " + idText,
			"licet.yaml: node.data_dir: missing; set it in the file, as LICET_NODE_DATA_DIR or with --set node.data_dir=...; " + fileText,
			"licet.yaml: tls.ca: missing; set it in the file, as LICET_TLS_CA or with --set tls.ca=...; " + fileText,
			"licet.yaml: tls.cert: missing; set it in the file, as LICET_TLS_CERT or with --set tls.cert=...; " + fileText,
			"licet.yaml: tls.key: missing; set it in the file, as LICET_TLS_KEY or with --set tls.key=...; " + fileText,
			"licet.yaml: cluster.expect: missing; set it in the file, as LICET_CLUSTER_EXPECT or with --set cluster.expect=...; " + expectText,
			"licet.yaml: auth.operator_token_file: missing; set it in the file, as LICET_AUTH_OPERATOR_TOKEN_FILE or with --set auth.operator_token_file=...; " + fileText,
		}},
		{
			name: "empty mandatory value", replace: []string{"  id: bordeaux", `  id: ""`},
			want: []string{`licet.yaml:2: node.id: found ""; ` + idText},
		},
		{
			name: "long value", add: "log:\n  level: x" + strings.Repeat("é", 40) + "\n",
			want: []string{
				`licet.yaml:11: log.level: found "x` + strings.Repeat("é", 31) +
					`" and 18 more bytes; allowed: trace, debug, info, warn or error`,
			},
		},
	})
}

func TestEnvironmentAndOverrideErrors(t *testing.T) {
	link := " (Kubernetes sets such variables for a Service; turn that off with enableServiceLinks: false in the pod spec)"
	runErrorTests(t, []errorTest{
		{
			name: "bad value", environ: []string{"LICET_RAFT_TRAILING_LOGS=many"},
			want: []string{`environment LICET_RAFT_TRAILING_LOGS: found "many"; allowed: a whole number from 1 to 10000000 (entries)`},
		},
		{
			name: "empty value", environ: []string{"LICET_RAFT_TRAILING_LOGS="},
			want: []string{`environment LICET_RAFT_TRAILING_LOGS: found ""; allowed: a whole number from 1 to 10000000 (entries)`},
		},
		{
			name: "bad item", environ: []string{"LICET_CLUSTER_PEERS=a:1,,b:0"},
			want: []string{
				`environment LICET_CLUSTER_PEERS: found ""; ` + peersText,
				`environment LICET_CLUSTER_PEERS: found "b:0"; ` + peersText,
			},
		},
		{
			name: "unknown key, its value not shown", environ: []string{"LICET_AUTH_TOKEN=s3cret"},
			want: []string{"environment LICET_AUTH_TOKEN: unknown variable; variables are named LICET_<SECTION>_<KEY>: unknown key; allowed in auth: operator_token_file, metrics_token_file"},
		},
		{
			name: "unknown section", environ: []string{"LICET_HTPP_LISTEN=:1"},
			want: []string{"environment LICET_HTPP_LISTEN: unknown variable; variables are named LICET_<SECTION>_<KEY>: unknown section; allowed: " + allNames},
		},
		{
			name: "lower case", environ: []string{"LICET_node_id=lyon"},
			want: []string{"environment LICET_node_id: unknown variable; variables are named LICET_<SECTION>_<KEY>, in upper case"},
		},
		{
			name: "no section", environ: []string{"LICET_DATA_DIR=data"},
			want: []string{"environment LICET_DATA_DIR: unknown variable; variables are named LICET_<SECTION>_<KEY>: unknown section; allowed: " + allNames},
		},
		{
			name: "Kubernetes service links, by name", environ: []string{
				"LICET_SERVICE_HOST=10.0.0.1", "LICET_HTTP_PORT=tcp://10.0.0.1:80",
			},
			want: []string{
				"environment LICET_HTTP_PORT: unknown variable; variables are named LICET_<SECTION>_<KEY>: unknown key; allowed in http: listen, advertise, public_url, cert, key, console_cert, console_key, client_ca, insecure, console, profiling, trusted_proxies" + link,
			},
		},
		{
			name: "variable twice", environ: []string{"LICET_LOG_LEVEL=info", "LICET_LOG_LEVEL=warn"},
			want: []string{"environment LICET_LOG_LEVEL: set twice"},
		},
		{
			name: "override: bad value", overrides: []string{"raft.trailing_logs=0"},
			want: []string{`--set raft.trailing_logs: found "0"; allowed: a whole number from 1 to 10000000 (entries)`},
		},
		{
			name: "override: value with =", overrides: []string{"log.level=a=b"},
			want: []string{`--set log.level: found "a=b"; allowed: trace, debug, info, warn or error`},
		},
		{
			name: "override: no value", overrides: []string{"raft.trailing_logs"},
			want: []string{"--set raft.trailing_logs: found no value; allowed: raft.trailing_logs=value"},
		},
		{
			name: "override: no = at all, not shown", overrides: []string{"s3cret"},
			want: []string{"--set: found an override without =; allowed: section.key=value"},
		},
		{
			name: "override: unknown", overrides: []string{"raft.foo=1", "foo=1", "=", "a b.c=1"},
			want: []string{
				"--set raft.foo: unknown key; allowed in raft: " + raftKeys,
				"--set foo: unknown section; allowed: " + allNames,
				`--set "": unknown section; allowed: ` + allNames,
				`--set "a b.c": unknown section; allowed: ` + allNames,
			},
		},
		{
			name: "override twice", overrides: []string{"log.level=info", "log.level=warn"},
			want: []string{"--set log.level: set twice"},
		},
		{
			name: "an overridden mistake stays one", add: "log:\n  level: loud\n", overrides: []string{"log.level=info"},
			want: []string{`licet.yaml:11: log.level: found "loud"; allowed: trace, debug, info, warn or error`},
		},
		{
			name: "all sources at once", add: "log:\n  level: loud\n", environ: []string{"LICET_NODE_ID=A"},
			overrides: []string{"log.format=xml"},
			want: []string{
				`licet.yaml:11: log.level: found "loud"; allowed: trace, debug, info, warn or error`,
				`environment LICET_NODE_ID: found "A"; ` + idText,
				`--set log.format: found "xml"; allowed: text or json`,
			},
		},
		{
			name: "with a file that is not YAML nothing is called missing", replace: []string{valid, "{"},
			overrides: []string{"log.format=xml"},
			want: []string{
				"licet.yaml:1: invalid YAML: could not find flow mapping end token '}'",
				`--set log.format: found "xml"; allowed: text or json`,
			},
		},
	})
}

func TestErrorsAreBounded(t *testing.T) {
	var file strings.Builder
	for i := range 25 {
		fmt.Fprintf(&file, "x%d: 1\n", i)
	}
	_, err := load("licet.yaml", []byte(valid+file.String()), nil, nil)
	var all *Error
	if !errors.As(err, &all) {
		t.Fatalf("got %v", err)
	}
	if len(all.Problems) != 20 || all.Omitted != 5 {
		t.Errorf("got %d problems and %d omitted", len(all.Problems), all.Omitted)
	}
	if lines := strings.Split(err.Error(), "\n"); len(lines) != 21 || lines[20] != "and 5 more" {
		t.Errorf("got %d lines, last %q", len(lines), lines[len(lines)-1])
	}
}

func TestProblemFields(t *testing.T) {
	_, err := load("licet.yaml", []byte(valid+"log:\n  level: loud\n"), nil, nil)
	var all *Error
	if !errors.As(err, &all) {
		t.Fatalf("got %v", err)
	}
	want := `licet.yaml:11: log.level: found "loud"; allowed: trace, debug, info, warn or error`
	if all.Problems[0] != want {
		t.Errorf("got %+v", all.Problems[0])
	}
}

// What is put where a secret's file name belongs, or looks like a secret anywhere, is in no error.
func TestNoSecretInErrors(t *testing.T) {
	const secret = "s3cret"
	pem := "-----BEGIN PRIVATE KEY-----\n" + secret + "\n-----END PRIVATE KEY-----\n"
	values := []string{pem, " " + secret, secret + "\x01", "~" + secret, "http://admin:" + secret + "@lyon:7001", secret + "@lyon:7101"}
	for _, k := range allKeys {
		for _, value := range values {
			if k.fileKind != secretFile && !strings.Contains(value, "@") && value != pem {
				continue
			}
			text := k.formatYAML([]string{value})
			if k.isList {
				text = k.formatYAML([]string{value, value})
			}
			doc := k.section() + ":\n  " + k.shortName() + ": " + text + "\n"
			for source, err := range map[string]error{
				"file":        loadError([]byte(doc), nil, nil),
				"environment": loadError(nil, []string{k.envName() + "=" + value}, nil),
				"override":    loadError(nil, nil, []string{k.name + "=" + value}),
			} {
				if err == nil || strings.Contains(err.Error(), secret) {
					t.Errorf("%s, %s, %q: got %v", k.name, source, value, err)
				}
			}
		}
	}
}

func loadError(data []byte, environ, overrides []string) error {
	_, err := load("licet.yaml", data, environ, overrides)
	return err
}
