# The long runs. CI runs short forms of some, and the nightly workflow runs each part of "long" on a machine of its own.

gotest := $(CURDIR)/tools/gotest

long-parts := breadth simulate mutants model campaigns jobs shards outlast peers operator soak agents frameworks capacity failovers promotions switchovers upgrades \
	postgres-suite mysql-suite s3-suite race-all faults chaos outage scheduler raftkv fuzz systems-all \
	ordinary ordinary-recipes restarts restarts-mixed deployments recipes interop lowest vulnerabilities adoption etcdlines benchmarks-short deb serve-tasks hosts pods

# With "make -k long", a part that fails does not end the others.
.PHONY: long
long: $(long-parts) ## run all long campaigns; takes many hours

.PHONY: long-parts
long-parts: #: print the names of the parts of "long"
	@printf '%s\n' $(long-parts)

.PHONY: bench
bench: #: run every benchmark once
	$(GO) test -run '^$$' -bench . -benchmem -p 1 work

# CI runs costly tests on one store, setup or size. These parts run them on all: see testenv.Representative.
breadth race-all upgrades postgres-suite mysql-suite: export TENURE_BREADTH := full

.PHONY: breadth
breadth: servers $(call commands,$(releases)) #: "make test-all" on every store, setup, size and release
	@tools/test slow
	.ci/modules releases

.PHONY: race-all
race-all: servers $(call commands,$(releases)) #: the race detector on all tests, also those that only wait for processes
	@tools/test race-all

.PHONY: campaigns
campaigns: #: processes that are killed, stopped and told to stop; random schedules of the library
	$(gotest) -count=1 -v -timeout 60m -run '^TestCampaign$$' ./cmd/tenure/test -rounds 200
	$(gotest) -count=1 -v -timeout 60m -run '^TestShell' ./test/core -schedules 20000
	$(gotest) -count=1 -v -timeout 60m -run '^TestNoLeaseEndsEarly$$' ./store/sqlitestore -sqlitestore.deaths 1000
	$(gotest) -count=1 -v -timeout 60m -run '^TestRemovalAtAnyMoment$$' ./store/sqlitestore -sqlitestore.removals 2000

.PHONY: jobs
jobs: build servers #: three "tenure cron" with 200 jobs over PostgreSQL, and 30 over MySQL and S3, one of them killed
	$(gotest) -count=1 -timeout 60m -run '^TestSchedulersAndCallsUnderRandomFaultsInASmallStore$$' ./once -schedules 200
	$(gotest) -count=1 -v -run '^TestCronUnderLoad$$' ./cmd/tenure/test -cron-jobs 200 -cron-binary $(CURDIR)/tenure
	for store in mysql s3; do \
		$(gotest) -count=1 -v -run '^TestCronUnderLoad$$' ./cmd/tenure/test -cron-jobs 30 -cron-store $$store -cron-binary $(CURDIR)/tenure || exit; \
	done

.PHONY: shards
shards: etcd nats consul kube versitygw released #: groups of shards: random schedules, and 440 faults and orders among real processes of two releases
	$(gotest) -count=1 -v -timeout 60m -run '^TestSchedulesOfFaults$$' ./shard -schedules 10000
	$(gotest) -count=1 -v -timeout 60m -run '^TestShardCampaign$$' ./test/faults -strikes 440

.PHONY: outlast
outlast: servers #: a leader keeps its term through 110 s without its store, and a job runs once: every store, frozen, cut off, silent and restarted
	$(gotest) -count=1 -v -timeout 20m -run '^TestALeaderOutlastsAnOutage$$' ./test/faults -outlast
	$(gotest) -count=1 -v -timeout 20m -run '^TestAJobRunsOnceThroughAnOutage$$' ./test/faults -outlast

# So many: make peers STRIKES=100
STRIKES ?= 200

.PHONY: peers
peers: etcd kube #: members with peers on hosts of their own, which fail, freeze and are cut off, and outages of the store; needs root
	$(gotest) -count=1 -v -timeout 90m -run '^TestPeerCampaign$$' ./test/faults -peer-strikes $(STRIKES)

# So many: make operator NODES=3
NODES ?= 24

.PHONY: operator
operator: etcd kube #: an operator with peers, from its manifest: a minute without the API server, and failed nodes; needs root
	$(gotest) -count=1 -v -timeout 30m ./managerlead/examples/operator -rounds $(NODES)

# For so long: make soak SOAK=3m
SOAK ?= 30m

.PHONY: soak
soak: etcd kube #: idle members with peers lose 2 % of their packets, and no term ends; prints their traffic and processor time; needs root
	$(gotest) -count=1 -v -timeout 24h -run '^TestPeerSoak$$' ./test/faults -soak $(SOAK)

.PHONY: agents
agents: build etcd #: 300 changes of leader among Python, Node and Go members; hand-overs beside npm's etcd3 and redlock
	$(gotest) -count=1 -v -timeout 60m -run '^TestCampaign$$' ./test/clients -tenure $(CURDIR)/tenure -changes 300
	TENURE_BREADTH=full $(gotest) -count=1 -v -run '^TestEnds$$' ./test/clients -tenure $(CURDIR)/tenure
	peers=$$(mktemp -d) && trap 'rm -rf "$$peers"' EXIT && \
	npm install --prefix "$$peers" --ignore-scripts --no-audit --no-fund etcd3@1.1.2 redlock@5.0.0-beta.2 ioredis@6 && \
	$(gotest) -count=1 -v -timeout 60m -run '^TestComparison$$' ./test/clients -tenure $(CURDIR)/tenure -peers "$$peers"

.PHONY: frameworks
frameworks: build #: a job each second in gunicorn, uvicorn and NestJS, whose workers are killed and reloaded; no time runs twice
	packages=$$(mktemp -d) && trap 'rm -rf "$$packages"' EXIT && tools/packages/clients build v0.0.0 "$$packages" tenure && \
	TENURE_BIN=$(CURDIR)/tenure $(gotest) -count=1 -v -timeout 60m -run '^TestNoTimeRunsTwice$$' ./test/languages -packages "$$packages" -strikes 40

# So many: make deployments DEPLOYMENTS=3
DEPLOYMENTS ?= 20
deploy      := $(gotest) -count=1 -v -timeout 60m -run '^TestDeployments' ./test/languages -deployments $(DEPLOYMENTS)
# The control: this release repeats a job that finishes during a shutdown.
repeater    := 27be66d

.PHONY: deployments
deployments: build $(call commands,$(repeater)) #: gunicorn, NestJS, node-cron and APScheduler restart with SIGTERM to all processes; no time runs twice or never
	packages=$$(mktemp -d) && trap 'rm -rf "$$packages"' EXIT && tools/packages/clients build v0.0.0 "$$packages" tenure && \
	TENURE_BIN=$(CURDIR)/tenure $(deploy) -packages "$$packages"
	old=$$(mktemp -d) && trap 'rm -rf "$$old"' EXIT && export TENURE_BIN=$(CURDIR)/$(call commands,$(repeater)) && \
	tools/released/unpack $(repeater) "$$old" && git -C "$$old" init -q && git -C "$$old" add clients && \
	"$$old"/tools/packages/clients build v0.0.0 "$$old/dist" "$$TENURE_BIN" && $(deploy) -packages "$$old/dist" -control

# With the command, the clients and the manual of a release, which changes no page: make ordinary RELEASE=COMMIT
RELEASE  ?=
ordinary := $(gotest) -count=1 -v -timeout 30m ./test/ordinary

.PHONY: ordinary
ordinary: supercronic $(if $(RELEASE),$(call commands,$(RELEASE)),build) #: restarts, deployments and reboots, beside the tools that Tenure replaces; writes their table; needs root
ifeq ($(RELEASE),)
	$(ordinary) -run '^TestOrdinaryDays$$' -tenure $(CURDIR)/tenure -page '$(abspath $(PAGE))'
else
	old=$$(mktemp -d) && trap 'rm -rf "$$old"' EXIT && tools/released/unpack $(RELEASE) "$$old" && \
	$(ordinary) -run '^TestOrdinaryDays$$' -tenure $(CURDIR)/$(call commands,$(RELEASE)) -tree "$$old"
endif

# Some cells, which changes no page: make ordinary-recipes CELLS='killed/client-go'
CELLS ?=

.PHONY: ordinary-recipes
ordinary-recipes: build etcd kube consul #: outages, a rollout and a kill, for an operator and the recipes of docs/coming-from beside their originals; writes their table
	cd test/interop && GOWORK=off $(gotest) -count=1 -v -timeout 30m -run '^TestOrdinaryDays$$/$(CELLS)' . -tenure $(CURDIR)/tenure -page '$(abspath $(PAGE))'

# So many, and other ones: make restarts RESTARTS=5 SEED=7
RESTARTS     ?= 30
SEED         ?= 1
restarts     := $(ordinary) -run '^TestRestartsAndPromotions$$' -tenure $(CURDIR)/tenure -outages $(RESTARTS) -seed $(SEED)
last-release := $(call commands,$(lastword $(releases)))

.PHONY: restarts
restarts: build #: restarts and promotions of PostgreSQL under jobs; no finished run is repeated, and none overlap; needs root
	$(restarts)

.PHONY: restarts-mixed
restarts-mixed: build $(last-release) #: the same, with members of the last release in each fleet
	$(restarts) -beside $(CURDIR)/$(last-release)

.PHONY: recipes
recipes: build #: the guide's installs, and its recipes for frameworks, pytest and vitest; needs Celery with Redis, Django with psycopg2, and pytest
	packages=$$(mktemp -d) && trap 'rm -rf "$$packages"' EXIT && \
	for kind in wheel npm; do tools/packages/clients $$kind $$(tools/packages/version) "$$packages" tenure || exit; done && \
	TENURE_BREADTH=full TENURE_BIN=$(CURDIR)/tenure $(gotest) -count=1 -v -timeout 60m -run '^TestRecipe' ./test/languages -packages "$$packages" -recipes

.PHONY: capacity
capacity: servers #: a month of jobs in Redis and in a small store; Redis with Sentinel and as a cluster
	$(gotest) -count=1 -v -timeout 60m -run '^TestCapacity$$' ./store/redisstore -capacity 10000 -capacity-jobs 1000
	$(gotest) -count=1 -v -timeout 60m ./internal/capacity -capacity.days 30
	$(gotest) -count=1 -v -run '^Test(ARedisCluster|TheContractHoldsWithReplicas)$$' ./store/redisstore -replicated

# For so many: make failovers FAILOVERS=3
FAILOVERS ?= 30

.PHONY: failovers
failovers: #: planned failovers of Sentinel, a Redis Cluster and PostgreSQL, under short terms and a job that must not run twice
	$(gotest) -count=1 -v -timeout 60m -parallel 3 -run '^TestPlannedFailovers$$' ./cmd/tenure/test -failovers $(FAILOVERS)

# So many on each store, and so many at a time: make promotions PROMOTIONS=4 LANES=2
PROMOTIONS ?= 30
LANES      ?= 4

.PHONY: promotions
promotions: released #: promotions of PostgreSQL, MariaDB and Redis, half of which lose commits, under members of two releases with peers
	$(gotest) -count=1 -v -timeout 90m -parallel $(LANES) -run '^TestPromotions' ./cmd/tenure/test -promotions $(PROMOTIONS)

.PHONY: switchovers
switchovers: #: the cost of a promotion at a TTL of 120 s; prints the table "Promotions" of docs/benchmarks.md
	$(gotest) -count=1 -v -timeout 30m -parallel $(LANES) -run '^TestTheCostOfASwitchover$$' ./cmd/tenure/test -switchovers

.PHONY: upgrades
upgrades: servers $(call commands,$(releases)) #: the data of every release and the rolling upgrade from it, on each of its stores; its clients and its agent
	$(gotest) -count=1 -v -timeout 60m -run '^Test(ARollingUpgrade.*|DataOfEveryReleaseOpens)$$' ./cmd/tenure/test
	tools/clients releases

# As many as there is time for: make simulate SCHEDULES=50000
SCHEDULES ?= 1000000

.PHONY: simulate
simulate: #: random schedules of the protocol, a million and half as many that break the assumptions; and of all that is built on it
	$(gotest) -count=1 -v -timeout 60m -run '^TestSchedules$$' ./internal/protocol -schedules $(SCHEDULES)
	$(gotest) -count=1 -timeout 60m -run '^TestSchedules$$' ./cluster -schedules $$(($(SCHEDULES) / 200))
	$(gotest) -count=1 -timeout 60m -run '^TestSchedules$$' ./internal/peer -schedules $$(($(SCHEDULES) / 100))
	$(gotest) -count=1 -timeout 60m -run '^TestShell$$' ./test/core -schedules $$(($(SCHEDULES) / 160))
	$(gotest) -count=1 -timeout 60m -run '^TestSchedulesOfFaults$$' ./shard -schedules $$(($(SCHEDULES) / 1250))
	$(gotest) -count=1 -timeout 60m -run '^TestSchedules$$' ./raftlead -schedules $$(($(SCHEDULES) / 500))
	$(gotest) -count=1 -timeout 60m -run '^Test(AnElectionMovesWhileItRuns|ElectionsOverAStoreThatGoesBack|LateRepliesAndLaggingWatchesAreNoLoss)$$' \
		./move ./store/internal/revisions -schedules $$(($(SCHEDULES) / 800))
	$(gotest) -count=1 -timeout 60m -run '^TestSchedules$$' ./store/internal/failoversim -schedules $$(($(SCHEDULES) / 5000))

.PHONY: mutants
mutants: #: break each rule that a handle keeps after a failover; the schedules must notice
	$(gotest) -count=1 -v -timeout 30m -run '^TestMutants$$' ./store/internal/failoversim -mutants 200

# "short" for less than a minute, or the name of a case.
MODEL ?=

.PHONY: model
model: #: the protocol in the model checker spin, and what it finds with each rule taken out
	test/model/run $(MODEL)

# One table, by the name in its marker: make benchmarks ONLY=stores
# Other sizes, into a copy of the page: make benchmarks PAGE=/tmp/copy.md FLAGS='-samples 300 -candidates 100'
ONLY ?=
PAGE ?= docs/benchmarks.md

# The tables of ordinary days have another page.
ordinary ordinary-recipes hosts pods: PAGE = docs/comparison.md

.PHONY: benchmarks
benchmarks: etcd kube consul nats versitygw supercronic ## measure, and write docs/benchmarks.md; needs an idle Linux
	cd test/bench && GOWORK=off $(gotest) -count=1 -v -timeout 120m -run '^TestTables$$' . -page '$(abspath $(PAGE))' -only '$(ONLY)' $(FLAGS)

.PHONY: benchmarks-short
benchmarks-short: servers supercronic #: every table of the benchmarks with a few samples, into a copy of the page
	cd test/bench && GOWORK=off $(gotest) -count=1 -timeout 30m .

.PHONY: year
year: #: the hand-overs of a year over an embedded server, compressed into minutes
	$(gotest) -count=1 -v -timeout 60m -run '^TestYear$$' ./embedded -embedded.year 525600

# For so long: make outage OUTAGE=5m
OUTAGE ?= 60s

.PHONY: outage
outage: etcd #: all etcd servers killed for a minute; nobody leads twice, and all work again soon after
	$(gotest) -count=1 -v -timeout 60m -run '^TestElectionsOutliveAnOutage$$' ./store/etcdstore -etcdstore.outage $(OUTAGE)

.PHONY: interop
interop: #: with what others have: managers of controller-runtime, and what docs/coming-from says of others
	cd test/interop && GOWORK=off $(gotest) -timeout 20m ./...

# Some of them: make lowest LIBRARIES=store/pgstore
LIBRARIES ?= $(filter-out cmd/% examples/% test/%,$(shell sed -n 's|^[[:space:]]*\./||p' go.work))

.PHONY: lowest
lowest: servers #: the tests of each library with the third-party versions of its own go.mod
	@status=0; for library in $(LIBRARIES); do tools/lowest $$library -count=1 -timeout 30m ./... || status=1; done; exit $$status

.PHONY: vulnerabilities
vulnerabilities: $(govulncheck) #: govulncheck on each library at its minimum versions, and on the command; needs current pins
	tools/published tools/vulnerabilities/check $(govulncheck) $(LIBRARIES) cmd/tenure

.PHONY: adoption
adoption: etcd kube #: programs with old dependencies get HEAD from git; prints the upgrades that this forces
	tools/published $(gotest) -count=1 -v -timeout 30m ./test/adoption -commit $$(git rev-parse HEAD)

# "make test-all" runs the tests of 3.7.
.PHONY: etcdlines
etcdlines: #: in programs that embed an etcd server of 3.5 or 3.6
	@cd test/etcdlines && export GOWORK=off && for line in 3.5 3.6; do \
		$(GO) list -modfile=$$line.mod -m go.etcd.io/etcd/server/v3 go.etcd.io/etcd/client/v3 && \
		$(GO) mod tidy -modfile=$$line.mod -diff && \
		$(gotest) -modfile=$$line.mod -timeout 20m ./... || exit; \
	done

# Each for so long, or for so many inputs: make fuzz FUZZTIME=5m, FUZZTIME=1000x. One that fails with
# "context deadline exceeded" and nothing else has met go.dev/issue/75804, which Go 1.27 has mended.
# FUZZ names the packages.
FUZZTIME ?= 1m
FUZZ     ?= work

.PHONY: fuzz
fuzz: #: every fuzz target of every module, one after the other
	@list=$$($(GO) test -vet=off -list '^Fuzz' $(FUZZ)) || { echo "$$list"; exit 1; }; \
	echo "$$list" | awk '/^Fuzz/ { f[n++] = $$1 } /^ok/ { while (n) print $$2, f[--n] }' | \
	while read -r package target; do \
		echo "--- $$target"; \
		$(GO) test -vet=off -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 1s -parallel 1 $$package </dev/null || exit; \
	done

# Each cell so often: make faults REPEAT=1
REPEAT ?= 3

.PHONY: faults
faults: etcd nats consul kube versitygw #: every row of "What fails" on every store, also with replicas; prints the times without a leader
	$(gotest) -count=$(REPEAT) -v -timeout 90m -run '^TestFaults$$' ./test/faults -long
	TENURE_FAULTS_HANDLES=1 $(gotest) -count=1 -v -timeout 40m ./test/faults -long -run \
		'^TestHandlesConform$$|^TestFaults$$/^(failover.*|primary-demoted|slot-moves|reply-lost|connections-silent|server-restarts)$$/^(postgres|redis-full|redis-cluster|kube)'

# For so long: make chaos CHAOS=3m; CHAOS=short for nine of the faults, in a minute
CHAOS ?= 30m

.PHONY: chaos
chaos: etcd #: real etcd servers and processes, and everything that can go wrong with them
	cd test/chaos && $(GO) run . $(if $(filter short,$(CHAOS)),-short -for 45s -seed 1,-for $(CHAOS))

# For so many: make scheduler KILLS=10
KILLS ?= 100

.PHONY: scheduler
scheduler: #: examples/scheduler, with its processes killed at random; the job count adds up
	$(gotest) -count=1 -v -timeout 60m -run '^TestNoJobIsLost$$' ./examples/scheduler -kills $(KILLS)

# For so many: make raftkv ROUNDS=4
ROUNDS ?= 40

.PHONY: raftkv
raftkv: #: examples/raftkv, whose leader is cut off; its work stops before that of the next one begins
	$(gotest) -count=1 -v -timeout 60m -run '^TestPartitions$$' ./examples/raftkv -rounds $(ROUNDS)

.PHONY: postgres-suite
postgres-suite: postgres-new released #: all tests of pgstore on that PostgreSQL
	export PATH="$(CURDIR)/bin/postgres-new/bin:$$PATH"; $(gotest) -count=1 -timeout 30m ./store/pgstore

.PHONY: mysql-suite
mysql-suite: mysql #: all tests of mysqlstore on MariaDB with Galera, and then on MySQL
	$(gotest) -count=1 -timeout 30m ./store/mysqlstore -galera
	TENURE_MYSQLD=$(CURDIR)/bin/mysql/bin/mysqld $(gotest) -count=1 -timeout 30m ./store/mysqlstore

.PHONY: s3-suite
s3-suite: versitygw garage #: the refusal of Garage; hand-overs and jobs over a slow bucket
	$(gotest) -count=1 -v -timeout 30m -run 'TestGarage|TestSlowBucket' ./store/s3store -s3store.long

.PHONY: systems-all
systems-all: $(golangcilint) #: go vet and staticcheck for macOS and Windows, on all packages
	@for system in darwin windows; do \
		echo "--- $$system"; GOOS=$$system $(golangcilint) run --enable-only govet,staticcheck $$($(GO) list -m -f '{{.Dir}}/...') || exit; \
	done

.PHONY: deb
deb: #: build the .deb as a release does; as root, also install it and let two members take turns
	.ci/packages

.PHONY: serve-tasks
serve-tasks: build released #: the commands of docs/stores/serve.md on three servers with TLS, and 100 random strikes, under a leader and a crontab; needs root
	$(gotest) -count=1 -v -timeout 20m -run '^Test(TheTasksOfThreeServers|OneServerGrowsAndMoves|AnInsecureServerSaysWhereItListens|TheRemediesOfAServersWarnings)$$' ./test/hosts -tenure $(CURDIR)/tenure
	$(gotest) -count=1 -v -timeout 60m -run '^TestServeCampaign$$' ./cmd/tenure/test -schedules 20 -serve-binary $(CURDIR)/tenure

# Some of the tests: make hosts HOSTS=TheWorkRunsOnOneHost/unit
# With a command that is already built: make hosts COMMAND=tenure
# Each system is built once, into HOSTS_CACHE. AT_ONCE tests run at a time.
HOSTS   ?= .
COMMAND ?=
AT_ONCE ?= 24
export HOSTS_CACHE ?= $(or $(TMPDIR),/tmp)/tenure-hosts

.PHONY: hosts
hosts: compose #: the .deb and the manual's recipes under systemd 252 and 257, Docker and Podman; needs root on Debian for amd64
	@for program in mmdebstrap systemd-nspawn qemu-system-x86_64 mke2fs ip nft curl openssl; do command -v $$program >/dev/null || { \
		echo "$$program is missing: apt-get install mmdebstrap systemd-container qemu-system-x86 e2fsprogs iproute2 nftables curl openssl" >&2; exit 1; }; done
	printf '%s\n' 'image bookworm' 'image trixie' 'vm image' 'files $(COMMAND)' | xargs -P 4 -I SCRIPT sh -c test/hosts/SCRIPT
	$(gotest) -count=1 -v -timeout 40m -parallel $(AT_ONCE) -run '$(HOSTS)' ./test/hosts -files $(CURDIR)/dist/hosts -images $(HOSTS_CACHE) -page '$(abspath $(PAGE))'

# Some of the tests: make pods PODS=Manifests/cron
# With the image that "make packages" has built: make pods IMAGE=dist/release/tenure_VERSION_linux_image.tar
PODS  ?= .
IMAGE ?=

.PHONY: pods
pods: $(etcd) kube-node $(last-release) #: the image and every manifest on a real kubelet; writes the tables of pods; needs root on Debian
	test/pods/files $(IMAGE)
	$(gotest) -count=1 -v -timeout 60m -exec '$(CURDIR)/test/pods/cluster with' -run '$(PODS)' ./test/pods -files $(CURDIR)/dist/pods -page '$(abspath $(PAGE))'
