# `make help` lists the targets. To run, build and test you need Go and make;
# for race also a C compiler.

# Raft and memberlist send their metrics to github.com/hashicorp/go-metrics only with the first tag. The second keeps
# a Markdown renderer out of urfave/cli, which would slow down every start.
TAGS := hashicorpmetrics,urfave_cli_no_docs
# With the same flags everywhere, tests, tools and the program share what is compiled. Nothing here reads what they leave
# out, which is for debuggers; and `lint` vets.
export GOFLAGS := $(strip $(GOFLAGS) -tags=$(TAGS) -trimpath -gcflags=all=-dwarf=false -ldflags=-w -vet=off)
export CGO_ENABLED ?= 0
# What runs for a moment is compiled without inlining, which is faster.
BRIEF := -gcflags='all=-dwarf=false -l' -gcflags=std=-dwarf=false
# The compiler is faster if it collects its garbage less often. Tests must not see this.
ROOMY := GOGC=400 GOMEMLIMIT=2GiB
# The linter's cache holds paths, which would be wrong in another clone.
export GOLANGCI_LINT_CACHE := $(CURDIR)/.bin/lint-cache

VERSION ?= $(shell deploy/version)
BUILDFLAGS = -trimpath -buildvcs=$(if $(VERSION),false,auto) -ldflags '-s -w $(if $(VERSION),-X main.release=$(VERSION))'

# All random choices of tests follow from this number. `.ci/run all` draws a fresh one.
export TEST_SEED ?= 1
export RAPID_SEED := $(TEST_SEED)

TESTFLAGS ?=
# Not ?=, because a variable of this name in the environment must not thin out the gate.
ONLY      :=
RUNS      ?= 200
# Long enough for slow machines; a test that hangs is stopped then.
TIMEOUT   ?= 20m
# How many tests of a package run at a time. Those of clusters wait more than they compute.
PARALLEL  ?= 6
FUZZTIME  ?= 5s
BENCHTIME ?= 3s
BENCH     ?= .
DEATHS    ?= 20
SIMFLAGS  ?=
HOURS     ?= 1
LEASES    ?= 1000000
BENCHFLAGS ?=
DEVFLAGS  ?=
SIZEFLAGS ?=
SUBJECT   ?= ...

PACKAGES = $(or $(shell go list ./...),$(error go list found no package))
# These packages take longest, so they begin first.
LONG     = $(addprefix github.com/licet/licet/,cmd/licet/install fsm/seats fsm api e2e/rules e2e/sim)
# The subjects of `e2e`, and their harness.
PROCESSES = $(addprefix github.com/licet/licet/e2e/,harness program/%)
UNIT     = $(filter-out $(PROCESSES) %/e2e/rules %/e2e/sim,$(PACKAGES))
TEST     = go test -parallel $(PARALLEL) -timeout $(TIMEOUT)

BIN := $(CURDIR)/.bin

# A suite is a directory of e2e whose tests need more than Go, or much time. The build tag "suites" keeps it out of ./...
# A target names suite/DIR as its first prerequisite, which builds the tests of e2e/DIR. SUITE runs them against ./licet.
SUITE = '$(BIN)/$<.test' -program '$(CURDIR)/licet' -test.v -test.parallel $(PARALLEL) -test.timeout $(TIMEOUT)

.DEFAULT_GOAL := build
.PHONY: help run demo build test e2e faults faults-all sim sim-soak bounds differential sim-mutations mutations race lint lint-languages fmt generate fuzz fuzz-long bench bench-quick microbench instructions growth hostile million size cover vuln formats promises manual site runbook stripe openssl prometheus ldap oidc slurm haproxy squid browser languages years console-picture upgrade \
         image docker-up docker-down docker-test manifests generated-client dist dist-test release package package-test reproducible vagrant-up ci ahead-test suites clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z0-9_-]+:.*## / { printf "  %-12s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

run: build ## build licet and start three nodes on this machine; Ctrl-C stops them
	@./licet dev $(DEVFLAGS)

demo: build ## start three nodes with a company of 150 people and a year of its history, or with DEVFLAGS=--vendor a vendor with buyers; Ctrl-C stops them
	@go build -o $(BIN)/demo ./e2e/company/demo && $(BIN)/demo $(DEVFLAGS)

build: ## build ./licet, one static file
	@CGO_ENABLED=0 $(ROOMY) go build $(BUILDFLAGS) -o licet ./cmd/licet

# Some packages mostly wait, so one more runs at a time than there are processors.
test: $(if $(ONLY),,ahead-test) ## test all packages, with whole clusters in one process; ONLY=./fsm/seats chooses
	@$(TEST) -p $$(($$(getconf _NPROCESSORS_ONLN) + 1)) $(TESTFLAGS) $(or $(ONLY),$(LONG) $(filter-out $(PROCESSES) $(LONG),$(PACKAGES)))

# Two subjects run at a time, and share PARALLEL.
e2e: build ## test the built program in real processes, with signals, kills and terminals; SUBJECT=cli chooses one of e2e/program; on Linux it needs perl and ps
	go test -p 2 -parallel $$((($(PARALLEL) + 1) / 2)) -timeout $(TIMEOUT) ./e2e/program/$(SUBJECT) -program '$(CURDIR)/licet' $(TESTFLAGS)

faults: suite/faults ## test nodes with hosts, links and disks of their own, and some random runs; needs Linux, root, iproute2, nftables, e2fsprogs, strace, util-linux and /dev/fuse
	cd e2e/faults && unshare --net --mount $(SUITE) $(TESTFLAGS)

faults-all: suite/faults ## random runs of real faults, RUNS of them (200): an hour; SEED=n RUNS=1 repeats one
	cd e2e/faults && unshare --net --mount $(SUITE) -test.run '^TestFaultRuns$$' -test.timeout 0 -runs $(RUNS) -run-seed $(or $(SEED),$$(date +%s)) $(TESTFLAGS)

# The fault tests build a variant of the program where there is no network, so its modules must be there.
suite/%: build
	@go mod download
	@$(ROOMY) go test -c -tags $(TAGS),suites -o '$(BIN)/$@.test' ./e2e/$*

suites: ## compile the tests of all suites in e2e, and run none
	@$(ROOMY) go list -export -test -tags $(TAGS),suites ./e2e/... >/dev/null

sim: ## simulate clusters under faults with 20 seeds under all loads, and with those that once found a bug; SEED=n runs one until it fails, 20 times at most
	go test -run '^TestSim$$' -count=1 -v -timeout 1h ./e2e/sim $(if $(SEED),-retry $(SEED),-failed -soak -seeds 20) $(SIMFLAGS)

sim-soak: ## simulate with fresh seeds for HOURS, or SEEDS of them, on all processors
	go test -run '^TestSim$$' -count=1 -v -timeout 0 ./e2e/sim -soak -from 0 $(if $(SEEDS),-seeds $(SEEDS),-for $(HOURS)h) $(SIMFLAGS)

bounds: ## run the model, and SEEDS simulations (10), on a build whose state machine has small bounds
	go run ./e2e/sim/overlay -small $(BIN)/small
	go test -overlay $(BIN)/small/overlay.json -tags $(TAGS),smallbounds -run '^TestSmallBounds$$' -count=1 -v -timeout 1h ./fsm
	go test -overlay $(BIN)/small/overlay.json -run '^TestSim$$' -count=1 -v -timeout 0 ./e2e/sim -soak -load busy -seeds $(or $(SEEDS),10)

differential: ## give the same random histories to this state machine and the latest release's, HISTORIES (300) at each revision of the rules
	copy=$$(mktemp -d) && trap 'rm -rf "$$copy"' EXIT && \
		git archive "$$(RELEASES=latest .ci/releases)" go.mod go.sum fsm | tar -x -C "$$copy" && \
		cp -r fsm/testdata/replay "$$copy" && go -C "$$copy" build -o '$(BIN)/replay' ./replay
	go test -tags $(TAGS),differential -run '^TestSameAsLatestRelease' -count=1 -v -timeout 1h ./fsm/seats \
		-replay '$(BIN)/replay' -rapid.checks $(or $(HISTORIES),300) $(TESTFLAGS)

sim-mutations: ## break licet and Raft in one way after the other, and fail unless simulations notice; prints a table
	go test -run '^TestMutations$$' -count=1 -v -timeout 0 ./e2e/sim -mutations 100 $(SIMFLAGS)

mutations: ## make small mistakes in the licensing rules, drawn by SEED (1), and list those that no test notices; TESTFLAGS=-help lists flags
	go run ./e2e/mutation -dir '$(BIN)/mutation' -seed $(or $(SEED),1) $(TESTFLAGS)

# Nothing in these packages or their tests runs side by side.
SERIAL := github.com/licet/licet $(addprefix github.com/licet/licet/,api/apiv1 api/scim api/spec cmd/licet/offline/% config e2e/cost e2e/history e2e/rules e2e/sim/overlay \
          $(addprefix internal/,backup display/% humanize input/% report report/%))
# Without GORACE, every process that ends well waits for a second.
RACE = CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 go test -race -parallel $(PARALLEL) -timeout $(TIMEOUT)
# The state machine has no goroutines, so only its tests that read a view meanwhile can race.
race: ## test with the race detector; needs a C compiler
	$(RACE) $(TESTFLAGS) $(filter-out %/fsm github.com/licet/licet/fsm/% $(SERIAL),$(UNIT))
	$(RACE) -run '^TestView' $(TESTFLAGS) ./fsm
	$(RACE) $(TESTFLAGS) ./e2e/program/concurrent
	$(RACE) $(TESTFLAGS) ./e2e/sim

lint: $(BIN)/lint.stamp $(BIN)/tools.stamp ## check the code against .golangci.yml and .ci/new-code.yml, and messages against buf.yaml
	$(BIN)/buf lint
	$(BIN)/golangci-lint run --allow-serial-runners ./...
	$(BIN)/golangci-lint run --allow-serial-runners --config .ci/new-code.yml \
		--new-from-rev "$$(git log -1 --format=%H -- .ci/new-code.yml)" ./...
	cd examples/stripe && $(BIN)/golangci-lint run --allow-serial-runners
	cd examples/stripe && $(BIN)/golangci-lint run --allow-serial-runners --config ../../.ci/new-code.yml

lint-languages: $(BIN)/workflows.stamp ## check C, C++, Python, Java, C#, JavaScript, PHP, shell scripts and the workflow; .ci/install brings the linters
	PATH="$(BIN):$$PATH" .ci/lint-languages

fmt: $(BIN)/lint.stamp ## format the code as lint wants it
	$(BIN)/golangci-lint fmt ./...

generate: $(BIN)/tools.stamp ## write generated code anew: protobuf, gRPC, api/openapi.yaml, API types
	PATH="$(BIN):$$PATH" $(BIN)/buf generate
	PATH="$(BIN):$$PATH" $(BIN)/buf generate --template fsm/fsmpb/buf.gen.yaml --path fsm
	go run ./api/spec
	$(BIN)/oapi-codegen -config api/apiv1/oapi-codegen.yaml api/openapi.yaml

fuzz: ## run every fuzz target for FUZZTIME (5s)
	.ci/fuzz $(FUZZTIME)

fuzz-long: ## run every fuzz target for ten minutes
	.ci/fuzz 10m

bench: ## compare licet with etcd for nine minutes, on a machine that does nothing else; BENCHFLAGS='-beside COMMIT' adds an earlier release, -far has long lines, -help lists flags
	cd e2e/bench && go run . $(BENCHFLAGS)

bench-quick: ## run the loads of bench for a moment each, and check that every acknowledged checkout is there; ignore its rates
	cd e2e/bench && go vet ./... && go test ./... && go run . -quick && go run . -quick -far

microbench: build ## measure parts: the state machine, snapshots, failover; BENCH='Snapshot|Restore' UNIT=./fsm chooses
	go test -run '^$$' -bench '$(BENCH)' -benchtime $(BENCHTIME) -timeout 60m $(UNIT)
	go test -run '^$$' -bench '$(BENCH)' -benchtime $(DEATHS)x -timeout 60m ./e2e/program/... -program '$(CURDIR)/licet'

# Callgrind needs the symbols that `go test` would strip.
instructions: ## count what frequent requests cost a node, and compare that with e2e/cost/testdata/costs.txt; TESTFLAGS=-update records it; needs valgrind
	go test -ldflags='-w -s=false' -count 1 -timeout $(TIMEOUT) -run TestCosts -v ./e2e/cost -instructions $(TESTFLAGS)

# Optimising would take longer than the test, and doesn't change the steps.
growth: ## count the steps of requests in a company at two sizes, and compare their growth with e2e/cost/testdata/growth.txt
	go run ./e2e/cost/steps/overlay '$(BIN)/steps'
	go test -overlay '$(BIN)/steps/overlay.json' -gcflags='github.com/licet/licet/...=-dwarf=false -N -l' \
		-count 1 -timeout $(TIMEOUT) -run '^TestGrowth$$' -v ./e2e/cost -growth $(TESTFLAGS)

hostile: ## measure a well-behaved client beside hostile ones; for a machine that does nothing else
	go test -run '^TestHostileClients$$' -count=1 -v ./e2e/program/concurrent -timed

million: ## measure three nodes with a million live leases: minutes, and about 8 GB of memory
	go test -run '^(TestManyLeases|TestConsoleSize)$$' -count=1 -v -timeout 60m ./e2e/program/concurrent -leases $(LEASES) -quiet 60s

size: suite/size ## measure a week and thirteen months of a company's history, and a company ten times as big; PART=Week, Year, Tenfold, Console or Hosted chooses
	cd e2e/size && $(SUITE) -test.run '^TestSize$(PART)' -test.timeout 60m $(SIZEFLAGS)

cover: ## test with coverage, across packages, into cover.out
	go test -timeout $(TIMEOUT) -coverpkg=./... -coverprofile=cover.out $(UNIT)
	go tool cover -func=cover.out | tail -1

vuln: $(BIN)/vuln.stamp ## look dependencies up in the Go vulnerability database; VULNDB=file:///… is a copy
	$(BIN)/govulncheck $(if $(VULNDB),-db $(VULNDB)) ./...

formats: $(BIN)/tools.stamp ## check that no stored or spoken format of the past was changed
	BUF=$(BIN)/buf .ci/formats

promises: $(BIN)/promises.stamp ## check that programs written for a release still work with the Go packages and the HTTP interface; needs the git history
	PATH="$(BIN):$$PATH" .ci/promises

generated-client: build $(BIN)/tools.stamp ## generate a client from api/openapi.yaml as other people do, and take a seat with it
	$(BIN)/oapi-codegen -generate types,client -package generated -o tools/generated/client.gen.go api/openapi.yaml
	cd tools/generated && go test -count=1 .

MANUAL := api api/spec config internal/metrics $(addprefix cmd/licet/,. command offline/flexnet offline/signing online/history)
manual: ## regenerate the parts of the manual that come from the code
	UPDATE_MANUAL=1 go test -count=1 -run '^TestManual' $(addprefix ./,$(MANUAL))

# The site has the layout of the repository, so that the same links work in both. MkDocs doesn't check links to headings.
site: ## build the manual as a website in site/; needs MkDocs and its Material theme (Debian: package mkdocs-material)
	@command -v mkdocs >/dev/null || { echo 'make site needs MkDocs. On Debian: apt-get install mkdocs mkdocs-material' >&2; exit 1; }
	@go test -count=1 -run '^(TestLinks|TestEveryPageIsListed)$$' .
	@rm -rf '$(BIN)/site' && mkdir -p '$(BIN)/site'
	@tar -c *.md LICENSE docs api/openapi.yaml examples/*/*.go | tar -x -C '$(BIN)/site'
	mkdocs build --strict
	@echo 'To read it, run "python3 -m http.server --bind 127.0.0.1 --directory site", and open http://127.0.0.1:8000/.'

runbook: suite/runbook ## run the commands of README.md and docs/, or only those of PAGE=quick-start; needs Linux, bash, curl, python3 and openssl 3
	cd e2e/runbook && $(SUITE) $(if $(PAGE),-test.run '^TestPages$$/^$(PAGE)$$') $(TESTFLAGS)

stripe: build ## test the example shop with a real node and a mock of Stripe
	cd examples/stripe && go test -count=1 -v -timeout $(TIMEOUT) . $(TESTFLAGS)

openssl: ## verify documents by docs/internals/formats.md alone; needs openssl 3 and bash
	go test -tags=$(TAGS),openssl -count=1 -run OpenSSL -v ./fsm/signed ./cmd/licet/offline/signing

prometheus: ## check alert rules, dashboard and metrics; needs promtool (Debian: package prometheus)
	go test -tags=$(TAGS),promtool -count=1 -run Promtool -v ./internal/metrics

ldap: suite/interop/ldap ## sync from a real OpenLDAP and Samba; needs root (.ci/install lists Debian's packages)
	cd e2e/interop/ldap && $(SUITE) $(TESTFLAGS)

oidc: suite/interop/oidc ## sign in to the console at a real LemonLDAP::NG (.ci/install lists Debian's packages)
	cd e2e/interop/oidc && $(SUITE) $(TESTFLAGS)

slurm: suite/interop/slurm ## keep jobs pending in a real Slurm; needs root (Debian: packages slurmctld, slurmd, slurm-client and munge)
	cd e2e/interop/slurm && $(SUITE) $(TESTFLAGS)

haproxy: suite/interop/haproxy ## keep a seat through a real HAProxy with HTTP/2; needs /usr/sbin/haproxy (Debian: package haproxy)
	cd e2e/interop/haproxy && $(SUITE) $(TESTFLAGS)

squid: suite/interop/squid ## get a seat through a real Squid that wants a password or inspects TLS (Debian: package squid-openssl)
	cd e2e/interop/squid && $(SUITE) $(TESTFLAGS)

browser: suite/browser ## use the console in a real browser; needs chromium
	cd e2e/browser && $(SUITE) $(TESTFLAGS)

languages: suite/languages ## test the libraries for C, C++, Python, Java, C# and Node, and the Windows builds under Wine; .ci/install brings what it needs
	cd e2e/languages && $(SUITE) $(TESTFLAGS)

years: suite/years ## play two years of a vendor's sales and chores against a program of the first day; needs Linux
	cd e2e/years && $(SUITE) -test.timeout 45m $(TESTFLAGS)

console-picture: suite/browser ## retake the screenshots in docs; needs chromium
	cd e2e/browser && $(SUITE) -test.run '^TestBrowserWeek$$/^first_look$$' -readme ../../docs/console.png
	cd e2e/browser && $(SUITE) -test.run '^TestBrowserLogReport$$' -readme ../../docs/server-logs.png

upgrade: suite/upgrade ## upgrade nodes of each release to this build and back, under load; RELEASES=latest takes only the last; needs the git history
	.ci/upgrade $(SUITE) $(TESTFLAGS)

# The authorities that this machine trusts, as Debian, Red Hat, SUSE and Alpine keep them.
AUTHORITIES ?= $(or $(firstword $(wildcard /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem /etc/ssl/cert.pem)),$(error name a file with certificate authorities in AUTHORITIES))
image: build ## build the Docker image licet:dev: ./licet, and the certificate authorities of this machine or of AUTHORITIES
	@scratch=$$(mktemp -d) && trap 'rm -rf "$$scratch"' EXIT && cp licet deploy/Dockerfile "$$scratch" && mkdir "$$scratch/empty" && \
	install -m 644 '$(AUTHORITIES)' "$$scratch/ca-certificates.crt" && \
	DOCKER_BUILDKIT=0 docker build -q --build-arg VERSION="$$(./licet version | cut -d ' ' -f 2)" -t licet:dev "$$scratch"

docker-up: image ## start three nodes in containers; licet-docker/ keeps their data
	@deploy/containers up

docker-down: ## stop and remove those containers, and keep their data
	@deploy/containers down

docker-test: suite/containers image ## test nodes in containers, also as the pods of the Kubernetes files; needs root and Docker
	cd e2e/containers && $(SUITE) $(TESTFLAGS)

manifests: ## check the Kubernetes files against Kubernetes' own types
	cd tools/manifests && go test $(BRIEF) -count=1 .

package: build $(BIN)/package.stamp ## build the Debian package and the RPM of ./licet in dist/
	@NFPM=$(BIN)/nfpm deploy/package dist

dist: build $(BIN)/package.stamp ## build archives, packages and libraries into dist/; VERSION=1.2.3 names it, TARGETS='linux/amd64 …' chooses; needs python3 and javac
	@NFPM=$(BIN)/nfpm deploy/release dist $(TARGETS)

release: ## make dist for a commit on which `.ci/run all` has passed, and check that its build can be reproduced
	@.ci/releasable
	@$(MAKE) --no-print-directory reproducible dist

package-test: suite/packages package ## install and upgrade the package on three machines, as the Vagrantfile does, in containers that boot Debian; needs root, Docker, ruby and lintian
	lintian --allow-root --fail-on error --no-tag-display-limit dist/*.deb
	.ci/debian
	earlier=$$(RELEASES=latest .ci/earlier) && (cd "$$earlier" && NFPM=$(BIN)/nfpm deploy/package dist) && \
	cd e2e/packages && $(SUITE) $(TESTFLAGS) -package '$(CURDIR)/dist' -earlier "$$earlier/dist" -nfpm $(BIN)/nfpm

dist-test: build $(BIN)/package.stamp ## install and use what `dist` builds for this machine; needs root and Docker
	NFPM=$(BIN)/nfpm deploy/release '$(BIN)/dist' "linux/$$(go env GOARCH)"
	.ci/debian
	for check in versions rpm libraries services; do NFPM=$(BIN)/nfpm .ci/installs/$$check '$(BIN)/dist' || exit; done

reproducible: $(BIN)/package.stamp ## build program and package twice, in two directories and from an empty cache, and compare
	NFPM=$(BIN)/nfpm .ci/reproducible

vagrant-up: package ## start three machines with Vagrant
	@LICET=./licet deploy/make-secrets licet-vagrant/secrets $$(sed -n 's/^  "\(.*\)" => "\(.*\)",/\1=\2/p' Vagrantfile)
	vagrant up

ci: ## run the gate, which every change must pass; `bash .ci/run all` runs all checks
	bash .ci/run

# `test` and CI compile ahead of their tests. `go list -export` fills the cache and links nothing.
ahead-test:
	@$(ROOMY) go list -export -test ./... >/dev/null

clean: ## remove what was built
	rm -rf .bin licet dist site cover.out

# Tools are built from the modules in tools/, which pin them, and again when those change.
$(BIN)/tools.stamp: tools/go.mod tools/go.sum
	cd tools && go build -buildvcs=false $(BRIEF) -o $(BIN)/ tool
	@touch $@

# The linter runs for minutes.
$(BIN)/lint.stamp: BRIEF :=
$(BIN)/%.stamp: tools/%/go.mod tools/%/go.sum
	cd tools/$* && go build -buildvcs=false $(BRIEF) -o $(BIN)/ tool
	@touch $@
