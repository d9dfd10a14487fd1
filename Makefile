export GO ?= go

# The versions of the tools, here and nowhere else.
ACTIONLINT_VERSION   := v1.7.12
GOLANGCILINT_VERSION := v2.15.0
# Newer ones want a newer Go.
GORELEASER_VERSION   := v2.14.0

actionlint   := bin/actionlint-$(ACTIONLINT_VERSION)/actionlint
golangcilint := bin/golangci-lint-$(GOLANGCILINT_VERSION)/golangci-lint
goreleaser   := bin/goreleaser-$(GORELEASER_VERSION)/goreleaser

# Servers that tests run against. Their versions are those of the modules below
# tools, each of which is there to build one. They are not in go.work: what a
# server requires would choose the versions that everything else is built with.
pinned        = $(shell sed -n 's|^.*$(2) \(v[^ ]*\).*|\1|p' tools/$(1)/go.mod)
server        = bin/etcd-$(call pinned,$(1),go.etcd.io/etcd/server/v3)/etcd
etcd         := $(call server,etcd)
etcd-oldest  := $(call server,etcd-oldest)
etcd-guarded := $(call server,etcd-guarded)

kube-version := $(call pinned,kube,k8s.io/kubernetes)
# conda-forge has this one ready-made.
KUBE_PACKAGE := kubernetes-server=1.34.3
# Some tests need a newer PostgreSQL than Debian has.
POSTGRES_PACKAGE := postgresql=18.6
# Debian has MariaDB, but no MySQL. Garage is a server of S3 that Tenure must refuse.
MYSQL_PACKAGE  := mysql-server=9.6.0
GARAGE_PACKAGE := garage=2.2.0

consul := bin/consul-$(call pinned,consul,github.com/hashicorp/consul)/consul
nats   := bin/nats-server-$(call pinned,nats,github.com/nats-io/nats-server/v2)/nats-server

versitygw := bin/versitygw-$(call pinned,versitygw,github.com/versity/versitygw)/versitygw

# The benchmarks compare "tenure cron" with it.
supercronic := bin/supercronic-$(call pinned,supercronic,github.com/aptible/supercronic)/supercronic

# The commands of releases, which work beside that of today. "make test-all" needs the last one, and
# d661af1 for the tests that name it.
commands  = $(patsubst %,bin/tenure-%/tenure,$(1))
releases := $(shell cat tools/released/commits)
released := $(call commands,d661af1 $(lastword $(releases)))

.DEFAULT_GOAL := help

.PHONY: help
help: ## list the targets
	@sed -n 's/^\([a-z-]*\):.*## /\1	/p' $(MAKEFILE_LIST) | expand -t 12

.PHONY: test
test: ## virtual time, and the command over SQLite; needs Go alone, and a minute
	@tools/test quick

.PHONY: test-all
test-all: ## the rest: real servers, processes and the browser; "make servers" builds what they need
	@tools/test slow

.PHONY: race
race: ## the race detector on the library, the drivers' conformance and the command's main job; needs a C compiler
	@tools/test race

.PHONY: clients
clients: ## the clients for Python and Node: linters, tests, packages, examples and earlier releases; names the tools that it lacks
	@tools/clients

.PHONY: bench
bench: ## run every benchmark once
	$(GO) test -run '^$$' -bench . -benchmem -p 1 work

# A failure of one campaign does not end the others with "make -k long".
.PHONY: long
long: simulate model campaigns jobs shards outlast peers soak agents frameworks capacity failovers upgrades postgres-suite mysql-suite s3-suite race-all faults chaos outage scheduler raftkv fuzz systems-all ## the long campaigns; about four hours

.PHONY: race-all
race-all: servers ## the race detector on all tests, also those that only wait for processes
	@tools/test race-all

.PHONY: campaigns
campaigns: ## processes that are killed, stopped and told to stop; random schedules of the library
	$(GO) test -count=1 -v -timeout 60m -run '^TestCampaign$$' ./cmd/tenure/test -rounds 200
	$(GO) test -count=1 -v -timeout 60m -run '^TestShell' . -shell.schedules 20000
	$(GO) test -count=1 -v -timeout 60m -run '^TestNoLeaseEndsEarly$$' ./store/sqlitestore -sqlitestore.deaths 1000
	$(GO) test -count=1 -v -timeout 60m -run '^TestRemovalAtAnyMoment$$' ./store/sqlitestore -sqlitestore.removals 2000

.PHONY: jobs
jobs: build servers ## three "tenure cron" with 200 jobs over PostgreSQL, and 30 over MySQL and S3, one of them killed; idle connections on every store
	$(GO) test -count=1 -v -run '^TestCronUnderLoad$$' ./cmd/tenure/test -cron-jobs 200 -cron-binary $(CURDIR)/tenure
	for store in mysql s3; do \
		$(GO) test -count=1 -v -run '^TestCronUnderLoad$$' ./cmd/tenure/test -cron-jobs 30 -cron-store $$store -cron-binary $(CURDIR)/tenure || exit; \
	done
	$(GO) test -count=1 ./cmd/tenure/internal/stores -all-servers

.PHONY: shards
shards: etcd nats consul kube versitygw released ## groups of shards: random schedules, and 440 faults and orders among real processes of two releases
	$(GO) test -count=1 -v -timeout 60m -run '^TestSchedulesOfFaults$$' ./shard -schedules 10000
	$(GO) test -count=1 -v -timeout 60m -run '^TestShardCampaign$$' ./test/faults -strikes 440

.PHONY: outlast
outlast: servers ## a leader keeps its term through 110 s without its store: every store, frozen, cut off, silent and restarted
	$(GO) test -count=1 -v -timeout 20m -run '^TestALeaderOutlastsAnOutage$$' ./test/faults -outlast

# So many: make peers STRIKES=100
STRIKES ?= 200

.PHONY: peers
peers: etcd kube ## members with peers on hosts of their own, which fail, freeze and are cut off, and outages of the store; needs root
	$(GO) test -count=1 -v -timeout 90m -run '^TestPeerCampaign$$' ./test/faults -peer-strikes $(STRIKES)

# For so long: make soak SOAK=3m
SOAK ?= 30m

.PHONY: soak
soak: etcd kube ## idle members with peers lose 2 % of their packets, and no term ends; prints their traffic and processor time; needs root
	$(GO) test -count=1 -v -timeout 24h -run '^TestPeerSoak$$' ./test/faults -soak $(SOAK)

.PHONY: agents
agents: build etcd ## 300 changes of leader among Python, Node and Go members; hand-overs beside npm's etcd3 and redlock
	$(GO) test -count=1 -v -timeout 60m -run '^TestCampaign$$' ./test/clients -tenure $(CURDIR)/tenure -changes 300
	peers=$$(mktemp -d) && trap 'rm -rf "$$peers"' EXIT && \
	npm install --prefix "$$peers" --ignore-scripts --no-audit --no-fund etcd3@1.1.2 redlock@5.0.0-beta.2 ioredis@6 && \
	$(GO) test -count=1 -v -timeout 60m -run '^TestComparison$$' ./test/clients -tenure $(CURDIR)/tenure -peers "$$peers"

.PHONY: frameworks
frameworks: build ## a job each second in gunicorn, uvicorn and NestJS, whose workers are killed and reloaded; no time runs twice
	packages=$$(mktemp -d) && trap 'rm -rf "$$packages"' EXIT && tools/packages/clients build v0.0.0 "$$packages" tenure && \
	TENURE_BIN=$(CURDIR)/tenure $(GO) test -count=1 -v -timeout 60m -run '^TestNoTimeRunsTwice$$' ./test/languages -packages "$$packages" -strikes 40

.PHONY: capacity
capacity: servers ## a month of jobs in Redis and in a small store; Redis with Sentinel and as a cluster; moves from each small store to Redis
	$(GO) test -count=1 -v -timeout 60m -run '^TestCapacity$$' ./store/redisstore -capacity 10000 -capacity-jobs 1000
	$(GO) test -count=1 -v -timeout 60m ./internal/capacity -capacity.days 30
	$(GO) test -count=1 -v -run '^Test(ARedisCluster|TheContractHoldsWithReplicas)$$' ./store/redisstore -replicated
	$(GO) test -count=1 -v -run '^TestASmallStoreOfAReleaseMovesToRedis$$' ./cmd/tenure/test -all-moves

# For so many: make failovers FAILOVERS=3
FAILOVERS ?= 30

.PHONY: failovers
failovers: ## planned failovers of Sentinel, a Redis Cluster and PostgreSQL, under short terms and a job that must not run twice
	$(GO) test -count=1 -v -timeout 60m -parallel 3 -run '^TestPlannedFailovers$$' ./cmd/tenure/test -failovers $(FAILOVERS)

.PHONY: upgrades
upgrades: servers $(call commands,$(releases)) ## the rolling upgrade from every release, on each of its stores
	$(GO) test -count=1 -v -timeout 60m -run '^TestARollingUpgrade$$' ./cmd/tenure/test -older-releases

# As many as there is time for: make simulate SCHEDULES=50000
SCHEDULES ?= 1000000

.PHONY: simulate
simulate: ## random schedules of the protocol, a million and half as many that break the assumptions; and of all that is built on it
	$(GO) test -count=1 -v -timeout 60m -run '^TestSchedules$$' ./internal/protocol -schedules $(SCHEDULES)
	$(GO) test -count=1 -v -timeout 60m -run '^TestSchedules$$' ./cluster -cluster.schedules $$(($(SCHEDULES) / 200))
	$(GO) test -count=1 -v -timeout 60m -run '^TestSchedules$$' ./internal/peer -schedules $$(($(SCHEDULES) / 100))
	$(GO) test -count=1 -timeout 60m -run '^TestShell$$' . -shell.schedules $$(($(SCHEDULES) / 160))
	$(GO) test -count=1 -timeout 60m -run '^TestSchedulesOfFaults$$' ./shard -schedules $$(($(SCHEDULES) / 1250))
	$(GO) test -count=1 -timeout 60m -run '^TestSchedules$$' ./raftlead -raftlead.schedules $$(($(SCHEDULES) / 500))
	$(GO) test -count=1 -timeout 60m -run '^Test(AnElectionMovesWhileItRuns|ElectionsOverAStoreThatGoesBack|LateRepliesAndLaggingWatchesAreNoLoss)$$' \
		./move ./store/internal/revisions -schedules $$(($(SCHEDULES) / 800))

# "short" for less than a minute, or the name of a case.
MODEL ?=

.PHONY: model
model: ## the protocol in the model checker spin, and what it finds with each rule taken out
	test/model/run $(MODEL)

# One table, by the name in its marker: make benchmarks ONLY=stores
# Other sizes, into a copy of the page: make benchmarks PAGE=/tmp/copy.md FLAGS='-samples 300 -candidates 100'
ONLY ?=
PAGE ?= docs/benchmarks.md

.PHONY: benchmarks
benchmarks: etcd kube consul nats versitygw supercronic ## measure, and write the tables of docs/benchmarks.md; for a quiet machine with Linux
	cd test/bench && GOWORK=off $(GO) test -count=1 -v -timeout 60m -run '^TestTables$$' . -page '$(abspath $(PAGE))' -only '$(ONLY)' $(FLAGS)

.PHONY: year
year: ## the hand-overs of a year over an embedded server, compressed into minutes
	$(GO) test -count=1 -v -timeout 60m -run '^TestYear$$' ./embedded -embedded.year 525600

# For so long: make outage OUTAGE=5m
OUTAGE ?= 60s

.PHONY: outage
outage: etcd ## all etcd servers killed for a minute; nobody leads twice, and all work again soon after
	$(GO) test -count=1 -v -timeout 60m -run '^TestElectionsOutliveAnOutage$$' ./store/etcdstore -etcdstore.outage $(OUTAGE)

.PHONY: interop
interop: ## with what others have: managers of controller-runtime, and what docs/coming-from says of others
	cd test/interop && GOWORK=off $(GO) test -vet=off -timeout 20m ./...

# "make test-all" runs the tests of 3.7.
.PHONY: etcdlines
etcdlines: ## in programs that embed an etcd server of 3.5 or 3.6
	@cd test/etcdlines && export GOWORK=off && for line in 3.5 3.6; do \
		$(GO) list -modfile=$$line.mod -m go.etcd.io/etcd/server/v3 go.etcd.io/etcd/client/v3 && \
		$(GO) mod tidy -modfile=$$line.mod -diff && \
		$(GO) test -modfile=$$line.mod -vet=off -timeout 20m ./... || exit; \
	done

# Each for so long, or for so many inputs: make fuzz FUZZTIME=5m, FUZZTIME=1000x. One that fails with
# "context deadline exceeded" and nothing else has met go.dev/issue/75804, which Go 1.27 has mended.
# FUZZ names the packages.
FUZZTIME ?= 1m
FUZZ     ?= work

.PHONY: fuzz
fuzz: ## every fuzz target of every module, one after the other
	@list=$$($(GO) test -vet=off -list '^Fuzz' $(FUZZ)) || { echo "$$list"; exit 1; }; \
	echo "$$list" | awk '/^Fuzz/ { f[n++] = $$1 } /^ok/ { while (n) print $$2, f[--n] }' | \
	while read -r package target; do \
		echo "--- $$target"; \
		$(GO) test -vet=off -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 1s -parallel 1 $$package </dev/null || exit; \
	done

# Each cell so often: make faults REPEAT=1
REPEAT ?= 3

.PHONY: faults
faults: etcd nats consul kube versitygw ## every row of "What fails" on every store, also with replicas; prints the times without a leader
	$(GO) test -count=$(REPEAT) -v -timeout 90m -run '^TestFaults$$' ./test/faults -long

# For so long: make chaos CHAOS=3m; CHAOS=short for nine of the faults, in a minute
CHAOS ?= 30m

.PHONY: chaos
chaos: etcd ## real etcd servers and processes, and everything that can go wrong with them
	cd test/chaos && $(GO) run . $(if $(filter short,$(CHAOS)),-short -for 45s -seed 1,-for $(CHAOS))

# For so many: make scheduler KILLS=10
KILLS ?= 100

.PHONY: scheduler
scheduler: ## examples/scheduler, with its processes killed at random; the job count adds up
	$(GO) test -count=1 -v -timeout 60m -run '^TestNoJobIsLost$$' ./examples/scheduler -kills $(KILLS)

# For so many: make raftkv ROUNDS=4
ROUNDS ?= 40

.PHONY: raftkv
raftkv: ## examples/raftkv, whose leader is cut off; its work stops before that of the next one begins
	$(GO) test -count=1 -v -timeout 60m -run '^TestPartitions$$' ./examples/raftkv -rounds $(ROUNDS)

.PHONY: build
build: ## build the command, as ./tenure
	$(GO) build -o tenure ./cmd/tenure

.PHONY: wheel
wheel: dist/tenure ## the client for Python with the command for this machine, in dist/wheel
	rm -rf dist/wheel
	tools/packages/clients wheel v0.0.0 dist/wheel $<
	rm dist/wheel/*-any.whl dist/wheel/*.tar.gz

.PHONY: npm
npm: dist/tenure ## the client for Node with the command for this machine, in dist/npm
	rm -rf dist/npm
	tools/packages/clients npm v0.0.0 dist/npm $<

.PHONY: dist/tenure
dist/tenure:
	CGO_ENABLED=0 $(GO) build -trimpath -ldflags '-s -w' -o $@ ./cmd/tenure

# Tags of other modules are no versions to goreleaser. Without a remote it takes the tree for one without commits.
.PHONY: packages
packages: $(goreleaser) ## archives, .deb, .rpm and container image of the tree as it is, in dist/release
	n=$${GIT_CONFIG_COUNT:-0}; export GIT_CONFIG_COUNT=$$((n + 1)) \
		"GIT_CONFIG_KEY_$$n=remote.origin.url" "GIT_CONFIG_VALUE_$$n=https://github.com/tenure-go/tenure" \
		"GORELEASER_CURRENT_TAG=$$(git describe --tags --match 'v*' --abbrev=0 2>/dev/null || echo v0.0.0)"; \
	$(goreleaser) release --snapshot --clean

# make release VERSION=v0.5.0; with FLAGS=--skip=publish nothing leaves this machine
.PHONY: release
release: $(goreleaser) ## tag all modules with VERSION, and publish it: see CONTRIBUTING.md
	tools/packages/release $(goreleaser) '$(VERSION)' $(FLAGS)

.PHONY: cli
cli: ## write docs/cli.md, which is what the commands say of themselves
	$(GO) test -count=1 -run '^TestCLIPage$$' ./cmd/tenure/internal/command -update

# A feature that is gone has to come back: a line is never dropped.
.PHONY: api
api: ## add to the files in test/api what is new for users
	$(GO) test -count=1 ./test/api -update
	$(GO) test -count=1 -run '^TestOffers' ./cmd/tenure/internal/command -update

# Without go.work, because Go cannot load a workspace whose pins are wrong.
.PHONY: pin
pin: ## after the last commit of a piece of work: one commit that makes all modules require each other at it
	GOWORK=off $(GO) run ./tools/pin

.PHONY: check
check: fmt lint workflows ## all that reads code without running it

.PHONY: fmt
fmt: ## fail if gofmt would change a file
	@files=$$(gofmt -l $(filter-out bin/ dist/,$(wildcard */ *.go))) && if [ -n "$$files" ]; then printf 'not formatted:\n%s\n' "$$files" >&2; exit 1; fi

# These modules have code, and are not in go.work.
outside := test/bench test/interop tools/packages

.PHONY: lint
lint: $(golangcilint) ## golangci-lint on every module; it includes go vet and staticcheck
	$(golangcilint) run $$($(GO) list -m -f '{{.Dir}}/...')
	@for module in $(outside); do \
		echo "--- $$module"; (cd $$module && export GOWORK=off && $(GO) mod tidy -diff && $(CURDIR)/$(golangcilint) run ./...) || exit; \
	done

.PHONY: workflows
workflows: $(actionlint) ## actionlint on the workflows of GitHub
	$(actionlint) .github/workflows/*.yml

.PHONY: systems
systems: ## for macOS and Windows: the imports of all packages, and go vet on those with files for these systems that link no server
	@packages=$$($(GO) list -f '{{if .IgnoredGoFiles}}{{.ImportPath}} {{.Deps}} {{.TestImports}}{{end}}' work | \
		grep -vE 'k8s\.io/|etcd/server/|/cmd/tenure/test |/test/browser ' | cut -d' ' -f1) && \
	for system in darwin windows; do \
		echo "--- $$system"; GOOS=$$system $(GO) list -deps -test work >/dev/null && GOOS=$$system $(GO) vet $$packages || exit; \
	done

.PHONY: systems-all
systems-all: $(golangcilint) ## go vet and staticcheck for macOS and Windows, on all packages
	@for system in darwin windows; do \
		echo "--- $$system"; GOOS=$$system $(golangcilint) run --enable-only govet,staticcheck $$($(GO) list -m -f '{{.Dir}}/...') || exit; \
	done

.PHONY: tools
tools: $(golangcilint) $(actionlint) ## install the linters into ./bin

$(actionlint):
	GOBIN=$(CURDIR)/$(@D) $(GO) install github.com/rhysd/actionlint/cmd/actionlint@$(ACTIONLINT_VERSION)

$(golangcilint):
	GOBIN=$(CURDIR)/$(@D) $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$(GOLANGCILINT_VERSION)

$(goreleaser):
	GOBIN=$(CURDIR)/$(@D) $(GO) install github.com/goreleaser/goreleaser/v2@$(GORELEASER_VERSION)

.PHONY: servers
servers: etcd nats consul kube versitygw postgres-new released ## build all servers and earlier releases that tests need into ./bin

.PHONY: etcd
etcd: $(etcd) $(etcd)-faulty $(etcd-oldest) $(etcd-guarded) ## build the etcd servers that tests run against into ./bin

# "go install" refuses modules with replace directives.
$(etcd): tool := etcd
$(etcd-oldest): tool := etcd-oldest
$(etcd-guarded): tool := etcd-guarded
$(etcd) $(etcd-oldest) $(etcd-guarded):
	cd tools/$(tool) && GOWORK=off $(GO) build -o $(CURDIR)/$@ go.etcd.io/etcd/server/v3

.PHONY: consul
consul: $(consul) ## build the Consul server that tests run against into ./bin; takes minutes

$(consul):
	cd tools/consul && GOWORK=off $(GO) build -ldflags '-s -w' -o $(CURDIR)/$@ github.com/hashicorp/consul

.PHONY: nats
nats: $(nats) ## build the NATS server that tests run against into ./bin

$(nats):
	cd tools/nats && GOWORK=off $(GO) build -o $(CURDIR)/$@ github.com/nats-io/nats-server/v2

.PHONY: versitygw
versitygw: $(versitygw) ## build the S3 server that tests run against into ./bin

$(versitygw):
	cd tools/versitygw && GOWORK=off $(GO) build -ldflags '-s -w' -o $(CURDIR)/$@ github.com/versity/versitygw/cmd/versitygw

.PHONY: supercronic
supercronic: $(supercronic) ## build supercronic into ./bin, for the benchmarks

$(supercronic):
	cd tools/supercronic && GOWORK=off $(GO) build -o $(CURDIR)/$@ github.com/aptible/supercronic

.PHONY: kube
kube: bin/kube-apiserver ## get the API server of Kubernetes into ./bin: in seconds with micromamba, else it is built in minutes

bin/kube-apiserver: tools/kube/go.mod
	rm -f $@
	if command -v micromamba >/dev/null && micromamba create -y -q -p $(CURDIR)/bin/conda-kubernetes -c conda-forge $(KUBE_PACKAGE); then \
		cp bin/conda-kubernetes/bin/kube-apiserver $@ && rm -r bin/conda-kubernetes; \
	else \
		cd tools/kube && GOWORK=off $(GO) build -ldflags '-s -w -X k8s.io/component-base/version.gitVersion=$(kube-version)' \
			-o $(CURDIR)/$@ k8s.io/kubernetes/cmd/kube-apiserver; \
	fi

.PHONY: postgres-new
postgres-new: bin/postgres-new/bin/initdb ## get a new PostgreSQL into ./bin, with micromamba

.PHONY: mysql
mysql: bin/mysql/bin/mysqld ## get MySQL into ./bin, with micromamba; only "make long" needs it

.PHONY: garage
garage: bin/garage/bin/garage ## the same for Garage

bin/postgres-new/bin/initdb: package := $(POSTGRES_PACKAGE)
bin/postgres-new/bin/initdb: title := PostgreSQL 17 or newer
bin/mysql/bin/mysqld: package := $(MYSQL_PACKAGE)
bin/mysql/bin/mysqld: title := MySQL
bin/garage/bin/garage: package := $(GARAGE_PACKAGE)
bin/garage/bin/garage: title := Garage
# The files lie outside the clone, because tests of root run a server as the user nobody, who may not be allowed into it.
bin/postgres-new/bin/initdb bin/mysql/bin/mysqld bin/garage/bin/garage:
	if command -v micromamba >/dev/null; then \
		folder=$$(mktemp -d) && chmod 755 "$$folder" && micromamba create -y -q -p "$$folder/files" -c conda-forge $(package) && \
		mkdir -p bin && ln -sfn "$$folder/files" $(@D:/bin=); \
	else \
		echo 'some tests need $(title): install it, or micromamba' >&2; \
	fi

.PHONY: postgres-suite
postgres-suite: postgres-new released ## all tests of pgstore on that PostgreSQL
	export PATH="$(CURDIR)/bin/postgres-new/bin:$$PATH"; $(GO) test -count=1 -timeout 30m ./store/pgstore

.PHONY: mysql-suite
mysql-suite: mysql ## all tests of mysqlstore on MariaDB with Galera, and then on MySQL
	$(GO) test -count=1 -timeout 30m ./store/mysqlstore -galera
	TENURE_MYSQLD=$(CURDIR)/bin/mysql/bin/mysqld $(GO) test -count=1 -timeout 30m ./store/mysqlstore

.PHONY: s3-suite
s3-suite: versitygw garage ## the refusal of Garage; hand-overs and jobs over a slow bucket
	$(GO) test -count=1 -v -timeout 30m -run 'TestGarage|TestSlowBucket' ./store/s3store -s3store.long

.PHONY: released
released: $(released) ## build the commands of recent releases from git's history into ./bin, for tests of upgrades

bin/tenure-%/tenure:
	tools/released/build $* $@

$(etcd)-faulty: tools/etcd/faulty tools/etcd/testdata/skew.go tools/etcd/testdata/stall.go
	tools/etcd/faulty $@
