# `make help` lists the targets. To run, build and test you need Go and make;
# for race also a C compiler.

# Raft and memberlist send their metrics to github.com/hashicorp/go-metrics only with the first tag. The second keeps
# a Markdown renderer out of urfave/cli, which would slow down every start.
TAGS := hashicorpmetrics,urfave_cli_no_docs
# With the same flags everywhere, tests, tools and the program share what is compiled. Nothing here reads what they
# leave out, which is for debuggers; and `lint` vets.
export GOFLAGS := $(strip $(GOFLAGS) -tags=$(TAGS) -trimpath -gcflags=all=-dwarf=false -ldflags=-w -vet=off)
export CGO_ENABLED ?= 0
# What runs for a moment is compiled without inlining, which is faster.
BRIEF := -gcflags='all=-dwarf=false -l' -gcflags=std=-dwarf=false
# The compiler and the linker are faster if they collect their garbage less often. Tests must not see this.
ROOMY   := GOGC=400 GOMEMLIMIT=2GiB
UNROOMY := env -u GOGC -u GOMEMLIMIT
# The linter's cache holds paths, which would be wrong in another clone.
export GOLANGCI_LINT_CACHE := $(CURDIR)/.bin/lint-cache

VERSION ?= $(shell deploy/version)
BUILDFLAGS = -trimpath -buildvcs=$(if $(VERSION),false,auto) \
             -ldflags '-s -w $(if $(VERSION),-X main.release=$(VERSION))'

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
SLOWEST  = $(addprefix github.com/licet/licet/,cmd/licet-seat/internal/keeper api fsm/seats cluster fsm \
           e2e/rules cmd/licet/install cmd/licet)
# The subjects of `e2e`, and their harness.
PROCESSES = $(addprefix github.com/licet/licet/e2e/,harness program/%)
UNIT     = $(filter-out $(PROCESSES) %/e2e/rules %/e2e/sim,$(PACKAGES))
IN_PROCESS = $(SLOWEST) $(filter-out $(PROCESSES) $(SLOWEST),$(PACKAGES))
# Some packages mostly wait, so one more runs at a time than there are processors.
TEST     = $(ROOMY) go test -p $$(($$(getconf _NPROCESSORS_ONLN) + 1)) -parallel $(PARALLEL) -timeout $(TIMEOUT)
# Under -short, rapid tries a fifth of this number of cases. Without the variable, the number is 100.
FEW_CASES = $(if $(filter -short,$(TESTFLAGS)),RAPID_CHECKS=25)

BIN := $(CURDIR)/.bin

# A suite is a directory of e2e whose tests need more than Go, or much time. The build tag "suites" keeps it out of
# ./... A target names suite/DIR as its first prerequisite, which builds the tests of e2e/DIR. SUITE runs them against
# ./licet.
SUITE = '$(BIN)/$<.test' -program '$(CURDIR)/licet' -test.v -test.parallel $(PARALLEL) -test.timeout $(TIMEOUT)

.DEFAULT_GOAL := build
# Every target whose name has no slash is a command, and not a file.
.PHONY: $(shell sed -n 's/^\([a-z0-9-]*\):.*/\1/p' Makefile)

EVERYDAY := run demo build test e2e lint fmt generate manual ci
## list the targets
help:
	@awk -v everyday='$(EVERYDAY)' ' \
		/^## / { text = text (text ? sprintf("\n%20s", "") : "") substr($$0, 4); next } \
		text { sub(/:.*/, ""); order[n++] = $$0; line[$$0] = sprintf("  %-17s %s", $$0, text); text = "" } \
		END { print "Everyday targets:"; count = split(everyday, first); \
			for (i = 1; i <= count; i++) { print line[first[i]]; delete line[first[i]] } \
			print "\nOther targets:"; \
			for (i = 0; i < n; i++) if (order[i] in line) print line[order[i]] }' Makefile

## build licet and start three nodes on this machine; Ctrl-C stops them
run: build
	@./licet dev $(DEVFLAGS)

## start three nodes with a company of 150 people and a year of its history, or with
## DEVFLAGS=--vendor a vendor with buyers; Ctrl-C stops them
demo: build
	@go build -o $(BIN)/demo ./e2e/company/demo && $(BIN)/demo $(DEVFLAGS)

## build ./licet, one static file
build:
	@CGO_ENABLED=0 $(ROOMY) go build $(BUILDFLAGS) -o licet ./cmd/licet

## test all packages, with whole clusters in one process, but skip or shorten the long tests;
## ONLY=./fsm/seats tests a package in full, unless you add TESTFLAGS=-short
test: override TESTFLAGS := $(if $(ONLY),,-short) $(TESTFLAGS)
test: $(if $(ONLY),,ahead-test)
	@$(FEW_CASES) $(TEST) -exec '$(UNROOMY)' $(TESTFLAGS) $(or $(ONLY),$(IN_PROCESS))

## run in full the tests that `test` skips or shortens; ONLY=./fsm/seats chooses
test-long:
	@go build -o '$(BIN)/long' ./e2e/long
	@'$(BIN)/long' list $(or $(ONLY),$(IN_PROCESS)) >'$(BIN)/long-tests'
	@$(TEST) -exec '$(UNROOMY) "$(BIN)/long" exec' $(TESTFLAGS) $$(cut -d ' ' -f 1 '$(BIN)/long-tests' | uniq)

# Two subjects run at a time, and share PARALLEL.
## test the built program in real processes, with signals, kills and terminals; SUBJECT=cli chooses
## one of e2e/program; on Linux it needs perl and ps
e2e: build
	go test -p 2 -parallel $$((($(PARALLEL) + 1) / 2)) -timeout $(TIMEOUT) \
		./e2e/program/$(SUBJECT) -program '$(CURDIR)/licet' $(TESTFLAGS)

## test nodes with hosts, links and disks of their own, and some random runs; needs Linux, root,
## iproute2, nftables, e2fsprogs, strace, util-linux and /dev/fuse
faults: suite/faults
	cd e2e/faults && unshare --net --mount $(SUITE) $(TESTFLAGS)

## random runs of real faults, RUNS of them (200): an hour; SEED=n RUNS=1 repeats one
faults-all: suite/faults
	cd e2e/faults && unshare --net --mount $(SUITE) -test.run '^TestFaultRuns$$' -test.timeout 0 \
		-runs $(RUNS) -run-seed $(or $(SEED),$$(date +%s)) $(TESTFLAGS)

# The fault tests build a variant of the program where there is no network, so its modules must be there.
suite/%: build
	@go mod download
	@$(ROOMY) go test -c -tags $(TAGS),suites -o '$(BIN)/$@.test' ./e2e/$*

## compile the tests of all suites in e2e, and run none
suites:
	@$(ROOMY) go list -export -test -tags $(TAGS),suites ./e2e/... >/dev/null

## simulate clusters under faults with 20 seeds under all loads, and with those that once found a
## bug; SEED=n runs one until it fails, 20 times at most
sim:
	go test -run '^TestSim$$' -count=1 -v -timeout 1h ./e2e/sim \
		$(if $(SEED),-retry $(SEED),-failed -soak -seeds 20) $(SIMFLAGS)

## simulate with fresh seeds for HOURS, or SEEDS of them, on all processors
sim-soak:
	go test -run '^TestSim$$' -count=1 -v -timeout 0 ./e2e/sim -soak -from 0 \
		$(if $(SEEDS),-seeds $(SEEDS),-for $(HOURS)h) $(SIMFLAGS)

## run the model, and SEEDS simulations (10), on a build whose state machine has small bounds
bounds:
	go run ./e2e/sim/overlay -small $(BIN)/small
	go test -overlay $(BIN)/small/overlay.json -tags $(TAGS),smallbounds \
		-run '^TestSmallBounds$$' -count=1 -v -timeout 1h ./fsm
	go test -overlay $(BIN)/small/overlay.json -run '^TestSim$$' -count=1 -v -timeout 0 ./e2e/sim \
		-soak -load busy -seeds $(or $(SEEDS),10)

## give the same random histories to this state machine and the latest release's, HISTORIES (300)
## at each revision of the rules
differential:
	copy=$$(mktemp -d) && trap 'rm -rf "$$copy"' EXIT && \
		git archive "$$(RELEASES=latest .ci/releases)" go.mod go.sum fsm | tar -x -C "$$copy" && \
		cp -r fsm/testdata/replay "$$copy" && go -C "$$copy" build -o '$(BIN)/replay' ./replay
	go test -tags $(TAGS),differential -run '^TestSameAsLatestRelease' -count=1 -v -timeout 1h ./fsm/seats \
		-replay '$(BIN)/replay' -rapid.checks $(or $(HISTORIES),300) $(TESTFLAGS)

## break licet and Raft in one way after the other, and fail unless simulations notice; prints a
## table
sim-mutations:
	go test -run '^TestMutations$$' -count=1 -v -timeout 0 ./e2e/sim -mutations 100 $(SIMFLAGS)

## make small mistakes in the licensing rules, drawn by SEED (1), and list those that no test
## notices; TESTFLAGS=-short asks only the short tests, and -help lists flags
mutations:
	$(FEW_CASES) go run ./e2e/mutation -dir '$(BIN)/mutation' -seed $(or $(SEED),1) $(TESTFLAGS)

# Nothing in these packages or their tests runs side by side.
SERIAL := github.com/licet/licet $(addprefix github.com/licet/licet/,api/apiv1 api/scim api/spec config \
          cmd/licet/offline/% e2e/cost e2e/history e2e/long e2e/mutation e2e/rules e2e/sim/overlay admin/pooldef \
          $(addprefix internal/,backup display/% humanize input/% report report/%))
# The long tests of these packages run nodes side by side. Elsewhere, long tests only add cases and sizes.
CONCURRENT := $(addprefix github.com/licet/licet/,cmd/licet/install cmd/licet/server cluster cluster/%)
RACING = $(filter-out %/fsm github.com/licet/licet/fsm/% $(SERIAL),$(UNIT))
# Without GORACE, every process that ends well waits for a second.
RACE = CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 go test -race -parallel $(PARALLEL) -timeout $(TIMEOUT)
# The state machine has no goroutines, so only its tests that read a view meanwhile can race.
## test with the race detector: the short tests, and the long ones of clusters; needs a C compiler
race: ahead-race
	$(RACE) -short $(TESTFLAGS) $(filter-out $(CONCURRENT),$(RACING))
	$(RACE) $(TESTFLAGS) $(filter $(CONCURRENT),$(RACING))
	$(RACE) -run '^TestView' $(TESTFLAGS) ./fsm
	$(RACE) $(TESTFLAGS) ./e2e/program/concurrent
	$(RACE) $(TESTFLAGS) ./e2e/sim

## check the code against .golangci.yml and .ci/new-code.yml, and messages against buf.yaml
lint: $(BIN)/lint.stamp $(BIN)/tools.stamp
	$(BIN)/buf lint
	$(BIN)/golangci-lint run --allow-serial-runners ./...
	$(BIN)/golangci-lint run --allow-serial-runners --config .ci/new-code.yml \
		--new-from-rev "$$(RELEASES=latest .ci/releases)" ./...
	cd examples/stripe && $(BIN)/golangci-lint run --allow-serial-runners
	cd examples/stripe && $(BIN)/golangci-lint run --allow-serial-runners --config ../../.ci/new-code.yml

## check C, C++, Python, Java, C#, JavaScript, PHP, shell scripts and the workflow; .ci/install
## brings the linters
lint-languages: $(BIN)/workflows.stamp
	PATH="$(BIN):$$PATH" .ci/lint-languages

## format the code as lint wants it
fmt: $(BIN)/lint.stamp
	$(BIN)/golangci-lint fmt ./...

## write generated code anew: protobuf, gRPC, api/openapi.yaml, API types
generate: $(BIN)/tools.stamp
	PATH="$(BIN):$$PATH" $(BIN)/buf generate
	PATH="$(BIN):$$PATH" $(BIN)/buf generate --template fsm/fsmpb/buf.gen.yaml --path fsm
	go run ./api/spec
	$(BIN)/oapi-codegen -config api/apiv1/oapi-codegen.yaml api/openapi.yaml

## run every fuzz target for FUZZTIME (5s)
fuzz:
	.ci/fuzz $(FUZZTIME)

## run every fuzz target for ten minutes
fuzz-long:
	.ci/fuzz 10m

## compare licet with etcd for nine minutes, on a machine that does nothing else;
## BENCHFLAGS='-beside COMMIT' adds an earlier release, -far has long lines, -help lists flags
bench:
	cd e2e/bench && go run . $(BENCHFLAGS)

## run the loads of bench for a moment each, and check that every acknowledged checkout is there;
## ignore its rates
bench-quick:
	cd e2e/bench && go vet ./... && go test ./... && go run . -quick && go run . -quick -far

## measure parts: the state machine, snapshots, failover; BENCH='Snapshot|Restore' UNIT=./fsm
## chooses
microbench: build
	go test -run '^$$' -bench '$(BENCH)' -benchtime $(BENCHTIME) -timeout 60m $(UNIT)
	go test -run '^$$' -bench '$(BENCH)' -benchtime $(DEATHS)x -timeout 60m ./e2e/program/... \
		-program '$(CURDIR)/licet'

# Callgrind needs the symbols that `go test` would strip.
## count what frequent requests cost a node, and compare that with e2e/cost/testdata/costs.txt;
## TESTFLAGS=-update records it; needs valgrind
instructions:
	go test -ldflags='-w -s=false' -count 1 -timeout $(TIMEOUT) -run TestCosts -v ./e2e/cost \
		-instructions $(TESTFLAGS)

# Optimising would take longer than the test, and doesn't change the steps.
## count the steps of requests in a company at two sizes, and compare their growth with
## e2e/cost/testdata/growth.txt
growth:
	go run ./e2e/cost/steps/overlay '$(BIN)/steps'
	go test -overlay '$(BIN)/steps/overlay.json' -gcflags='github.com/licet/licet/...=-dwarf=false -N -l' \
		-count 1 -timeout 1h -run '^TestGrowth' -v ./e2e/cost -growth $(TESTFLAGS)

## measure a well-behaved client beside hostile ones; for a machine that does nothing else
hostile:
	go test -run '^TestHostileClients$$' -count=1 -v ./e2e/program/concurrent -timed

## measure three nodes with a million live leases: minutes, and about 8 GB of memory
million:
	go test -run '^(TestManyLeases|TestConsoleSize)$$' -count=1 -v -timeout 60m ./e2e/program/concurrent \
		-leases $(LEASES) -quiet 60s

## measure a week and thirteen months of a company's history, and a company ten times as big;
## PART=Week, Year, Fetch, Tenfold, Console or Hosted chooses
size: suite/size
	cd e2e/size && $(SUITE) -test.run '^TestSize$(PART)' -test.timeout 60m $(SIZEFLAGS)

## run the short and the long tests with coverage, across packages, into cover.out
cover:
	go test -timeout $(TIMEOUT) -coverpkg=./... -coverprofile=cover.out $(UNIT)
	go tool cover -func=cover.out | tail -1

## look dependencies up in the Go vulnerability database; VULNDB=file:///… is a copy
vuln: $(BIN)/vuln.stamp
	$(BIN)/govulncheck $(if $(VULNDB),-db $(VULNDB)) ./...

## check that no stored or spoken format of the past was changed
formats: $(BIN)/tools.stamp
	BUF=$(BIN)/buf .ci/formats

## check that programs written for a release still work with the Go packages and the HTTP
## interface; needs the git history
promises: $(BIN)/promises.stamp
	PATH="$(BIN):$$PATH" .ci/promises

## generate a client from api/openapi.yaml as other people do, and take a seat with it
generated-client: build $(BIN)/tools.stamp
	$(BIN)/oapi-codegen -generate types,client -package generated -o tools/generated/client.gen.go api/openapi.yaml
	cd tools/generated && go test -count=1 .

MANUAL := api api/spec config internal/metrics \
          $(addprefix cmd/licet/,. command offline/flexnet offline/signing online/history)
## regenerate the parts of the manual that come from the code
manual:
	UPDATE_MANUAL=1 go test -count=1 -run '^TestManual' $(addprefix ./,$(MANUAL))

# The site has the layout of the repository, so that the same links work in both. MkDocs doesn't check links to
# headings.
## build the manual as a website in site/; needs MkDocs and its Material theme (Debian: package
## mkdocs-material)
site:
	@command -v mkdocs >/dev/null || \
		{ echo 'make site needs MkDocs. On Debian: apt-get install mkdocs mkdocs-material' >&2; exit 1; }
	@go test -count=1 -run '^(TestLinks|TestEveryPageIsListed)$$' .
	@rm -rf '$(BIN)/site' && mkdir -p '$(BIN)/site'
	@tar -c *.md LICENSE docs api/openapi.yaml examples/*/*.go | tar -x -C '$(BIN)/site'
	mkdocs build --strict
	@echo 'To read it, run "python3 -m http.server --bind 127.0.0.1 --directory site",' \
		'and open http://127.0.0.1:8000/.'

## run the commands of README.md and docs/, or only those of PAGE=quick-start; needs Linux, bash,
## curl, python3 and openssl 3
runbook: suite/runbook
	cd e2e/runbook && $(SUITE) $(if $(PAGE),-test.run '^TestPages$$/^$(PAGE)$$') $(TESTFLAGS)

## test the example shop with a real node and a mock of Stripe
stripe: build
	cd examples/stripe && go test -count=1 -v -timeout $(TIMEOUT) . $(TESTFLAGS)

## verify documents by docs/internals/formats.md alone; needs openssl 3 and bash
openssl:
	go test -tags=$(TAGS),openssl -count=1 -run OpenSSL -v ./fsm/signed ./cmd/licet/offline/signing

## check alert rules, dashboard and metrics; needs promtool (Debian: package prometheus)
prometheus:
	go test -tags=$(TAGS),promtool -count=1 -run Promtool -v ./internal/metrics

## sync from a real OpenLDAP and Samba; needs root (.ci/install lists Debian's packages)
ldap: suite/interop/ldap
	cd e2e/interop/ldap && $(SUITE) $(TESTFLAGS)

## sign in to the console at a real LemonLDAP::NG (.ci/install lists Debian's packages)
oidc: suite/interop/oidc
	cd e2e/interop/oidc && $(SUITE) $(TESTFLAGS)

## keep jobs pending in a real Slurm; needs root (Debian: packages slurmctld, slurmd, slurm-client
## and munge)
slurm: suite/interop/slurm
	cd e2e/interop/slurm && $(SUITE) $(TESTFLAGS)

## keep a seat through a real HAProxy with HTTP/2; needs /usr/sbin/haproxy (Debian: package
## haproxy)
haproxy: suite/interop/haproxy
	cd e2e/interop/haproxy && $(SUITE) $(TESTFLAGS)

## get a seat through a real Squid that wants a password or inspects TLS (Debian: package
## squid-openssl)
squid: suite/interop/squid
	cd e2e/interop/squid && $(SUITE) $(TESTFLAGS)

## use the console in a real browser; needs chromium
browser: suite/browser
	cd e2e/browser && $(SUITE) $(TESTFLAGS)

## test the libraries for C, C++, Python, Java, C# and Node, and the Windows builds under Wine;
## .ci/install brings what it needs
languages: suite/languages
	cd e2e/languages && $(SUITE) $(TESTFLAGS)

## play two years of a vendor's sales and chores against a program of the first day, and replace and
## rebuild a cluster with two years of history; needs Linux
years: suite/years
	cd e2e/years && $(SUITE) -test.timeout 45m $(TESTFLAGS)
	go test -count 1 -timeout $(TIMEOUT) -run '^TestThePastSurvives$$' ./e2e/program/reports \
		-program '$(CURDIR)/licet' -months 24

## retake the screenshots in docs; needs chromium
console-picture: suite/browser
	cd e2e/browser && $(SUITE) -test.run '^TestBrowserWeek$$/^first_look$$' -readme ../../docs/console.png
	cd e2e/browser && $(SUITE) -test.run '^TestBrowserLogReport$$' -readme ../../docs/server-logs.png

## upgrade nodes of the latest release and roll them back, under load, and upgrade stopped clusters
## of the older ones; RELEASES=latest leaves those out; needs the git history
upgrade: suite/upgrade
	.ci/upgrade $(SUITE) $(TESTFLAGS)

# The authorities that this machine trusts, as Debian, Red Hat, SUSE and Alpine keep them.
BUNDLES := /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem /etc/ssl/cert.pem
AUTHORITIES ?= $(or $(firstword $(wildcard $(BUNDLES))),$(error set AUTHORITIES to a file of certificate authorities))
## build the Docker image licet:dev: ./licet, and the certificate authorities of this machine or of
## AUTHORITIES
image: build
	@scratch=$$(mktemp -d) && trap 'rm -rf "$$scratch"' EXIT && \
	cp licet deploy/Dockerfile "$$scratch" && mkdir "$$scratch/empty" && \
	install -m 644 '$(AUTHORITIES)' "$$scratch/ca-certificates.crt" && \
	DOCKER_BUILDKIT=0 docker build -q --build-arg VERSION="$$(./licet version | cut -d ' ' -f 2)" \
		-t licet:dev "$$scratch"

## start three nodes in containers; licet-docker/ keeps their data
docker-up: image
	@deploy/containers up

## stop and remove those containers, and keep their data
docker-down:
	@deploy/containers down

## test nodes in containers, also as the pods of the Kubernetes files; needs root and Docker
docker-test: suite/containers image
	cd e2e/containers && $(SUITE) $(TESTFLAGS)

## check the Kubernetes files against Kubernetes' own types
manifests:
	cd tools/manifests && go test $(BRIEF) -count=1 .

## build the Debian package and the RPM of ./licet in dist/
package: build $(BIN)/package.stamp
	@NFPM=$(BIN)/nfpm deploy/package dist

## build archives, packages and libraries into dist/; VERSION=1.2.3 names it, TARGETS='linux/amd64
## …' chooses; needs python3 and javac
dist: build $(BIN)/package.stamp
	@NFPM=$(BIN)/nfpm deploy/release dist $(TARGETS)

## make dist for a commit on which `.ci/run all` has passed, and check that its build can be
## reproduced
release:
	@.ci/releasable
	@$(MAKE) --no-print-directory reproducible dist

## install and upgrade the package on three machines, as the Vagrantfile does, in containers that
## boot Debian; needs root, Docker, ruby and lintian
package-test: suite/packages package
	lintian --allow-root --fail-on error --no-tag-display-limit dist/*.deb
	.ci/debian
	earlier=$$(RELEASES=latest .ci/earlier) && (cd "$$earlier" && NFPM=$(BIN)/nfpm deploy/package dist) && \
	cd e2e/packages && $(SUITE) $(TESTFLAGS) -package '$(CURDIR)/dist' -earlier "$$earlier/dist" -nfpm $(BIN)/nfpm

## install and use what `dist` builds for this machine; needs root and Docker
dist-test: build $(BIN)/package.stamp
	NFPM=$(BIN)/nfpm deploy/release '$(BIN)/dist' "linux/$$(go env GOARCH)"
	.ci/debian
	for check in versions rpm libraries services; do \
		NFPM=$(BIN)/nfpm .ci/installs/$$check '$(BIN)/dist' || exit; \
	done

## build program and package twice, in two directories and from an empty cache, and compare
reproducible: $(BIN)/package.stamp
	NFPM=$(BIN)/nfpm .ci/reproducible

## start three machines with Vagrant
vagrant-up: package
	@LICET=./licet deploy/make-secrets licet-vagrant/secrets \
		$$(sed -n 's/^  "\(.*\)" => "\(.*\)",/\1=\2/p' Vagrantfile)
	vagrant up

## run the gate, which every change must pass; `bash .ci/run all` runs all checks
ci:
	bash .ci/run

# `test` and CI compile ahead of their tests. `go list -export` fills the cache and links nothing.
ahead-test:
	@$(ROOMY) go list -export -test ./... >/dev/null

ahead-race:
	@CGO_ENABLED=1 $(ROOMY) go list -race -export -test $(RACING) ./fsm ./e2e/program/concurrent ./e2e/sim >/dev/null

## remove what was built
clean:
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
