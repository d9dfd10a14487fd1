# The long runs: the round, the parts of it that have settings of their own, and the runs that wait for a release.

gotest := $(CURDIR)/tools/gotest

# Some groups, with larger sizes: make round ONLY='faults days' SCALE=5
ONLY  ?=
SCALE ?= 1

.PHONY: round
round: ## run all long tests, in ten groups; needs root on Debian
	@SCALE=$(SCALE) .ci/round $(ONLY)

# As many as there is time for: make simulate SCALE=10. The seeds of an earlier run: make simulate TENURE_SEED=607
.PHONY: simulate
simulate: #: every simulation in its long form, from a new seed; and a sample of the mutants
	@TENURE_SCALE=$(SCALE) tools/test simulate

# "short" for less than a minute, "controls", or the name of a case.
MODEL ?=

.PHONY: model
model: #: the protocol in the model checker spin, and what it finds with each rule taken out
	test/model/run $(MODEL)

# Each for so long, or for so many inputs: make fuzz FUZZTIME=5m, FUZZTIME=1000x. FUZZ names the packages.
FUZZTIME ?= 1m
FUZZ     ?= work

.PHONY: fuzz
fuzz: #: every fuzz target of every module
	@tools/fuzz $(FUZZTIME) $(FUZZ)

# The pages that get measured tables. Only "make benchmarks" writes to MANUAL.
PAGE   ?= test/bench/README.md
MANUAL ?= docs/benchmarks.md

.PHONY: ordinary
ordinary: build supercronic etcd kube consul #: restarts, deployments and reboots, beside the tools that Tenure replaces; writes their tables; needs root
	$(gotest) -count=1 -v -timeout 1h -run '^TestOrdinaryDays$$' ./test/ordinary -tenure $(CURDIR)/tenure -page '$(abspath $(PAGE))'
	cd test/interop && GOWORK=off $(gotest) -count=1 -v -timeout 30m -run '^TestOrdinaryDays$$' . -tenure $(CURDIR)/tenure -page '$(abspath $(PAGE))'

# Some of the tests: make hosts HOSTS=TheWorkRunsOnOneHost/unit
# With a command that is already built: make hosts COMMAND=tenure
# Each system is built once, into HOSTS_CACHE. AT_ONCE tests run at a time; with many more, two cores starve the hosts.
HOSTS   ?= .
COMMAND ?=
AT_ONCE ?= 10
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
pods: $(etcd) kube-node released #: the image and every manifest on a real kubelet; writes the tables of pods; needs root on Debian
	test/pods/files $(IMAGE)
	$(gotest) -count=1 -v -timeout 60m -exec '$(CURDIR)/test/pods/cluster with' -run '$(PODS)' ./test/pods -files $(CURDIR)/dist/pods -page '$(abspath $(PAGE))'

# No round runs the following targets.

# Those of one package or file: make mutants ONLY=once/call_run_result.go. The scale makes the sample complete.
.PHONY: mutants
mutants: #: remove each safety check, and expect a quick test to fail
	TENURE_SCALE=1000 $(gotest) -count=1 -v -timeout 60m -run 'TestGuards/$(ONLY)' ./test/mutants $(FLAGS)

# One table, by the name in its marker: make benchmarks ONLY=stores
# With the logs of the slow days: make benchmarks ONLY=slow FLAGS='-artifacts -outputdir /tmp'
# Other sizes, into copies of the pages: make benchmarks MANUAL=/tmp/benchmarks.md PAGE=/tmp/README.md FLAGS='-samples 300 -candidates 100'
.PHONY: benchmarks
benchmarks: build etcd kube consul nats versitygw supercronic ## measure, and write the benchmarks' tables; needs root on an idle Linux
ifneq ($(ONLY),promotions)
	cd test/bench && GOWORK=off $(gotest) -count=1 -v -timeout 120m -run '^TestTables$$' . -page '$(abspath $(MANUAL))' -page '$(abspath $(PAGE))' -only '$(ONLY)' $(FLAGS)
endif
ifeq ($(filter-out promotions,$(ONLY)),)
	TENURE_SCALE=1 $(gotest) -count=1 -v -timeout 30m -parallel 4 -run '^TestTheCostOfASwitchover$$' ./cmd/tenure/test -page '$(abspath $(MANUAL))'
endif

.PHONY: bench
bench: #: run every benchmark once
	$(GO) test -run '^$$' -bench . -benchmem -p 1 work

# For so long: make soak SOAK=3m
SOAK ?= 30m

.PHONY: soak
soak: etcd kube #: idle members with peers lose 2 % of their packets, and no term ends; prints their traffic and processor time; needs root
	$(gotest) -count=1 -v -timeout 24h -run '^TestPeerSoak$$' ./test/faults -soak $(SOAK)

.PHONY: race-all
race-all: servers #: the race detector on all tests, also those that only wait for processes
	@tools/test race-all

# Its result changes with Go's public database, so the nightly workflow runs it.
.PHONY: vulnerabilities
vulnerabilities: $(govulncheck) #: govulncheck on each library at its minimum versions, and on the command; needs current pins
	tools/published tools/vulnerabilities/check $(govulncheck) $$(tools/lowest --list) cmd/tenure
