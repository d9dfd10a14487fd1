export GO ?= go

# The versions of the tools, here and nowhere else.
ACTIONLINT_VERSION   := v1.7.12
GOLANGCILINT_VERSION := v2.16.0
GOVULNCHECK_VERSION  := v1.11.0
GORELEASER_VERSION   := v2.20.7

actionlint   := bin/actionlint-$(ACTIONLINT_VERSION)/actionlint
golangcilint := bin/golangci-lint-$(GOLANGCILINT_VERSION)/golangci-lint
goreleaser   := bin/goreleaser-$(GORELEASER_VERSION)/goreleaser
govulncheck  := bin/govulncheck-$(GOVULNCHECK_VERSION)/govulncheck

.DEFAULT_GOAL := help

include tools/servers.mk tools/long.mk

# A comment with "##" lists a target in "make help", and one with "#:" in "make help-all".
.PHONY: help
help:
	@sed -n 's/^\([a-z0-9-]*\):.* ## /\1	/p' $(MAKEFILE_LIST) | expand -t 12

.PHONY: help-all
help-all: ## list all targets, with each server and each long run
	@for file in $(MAKEFILE_LIST); do \
		printf '\n%s\n' $$file; sed -n 's/^\([a-z0-9-]*\):.* #[#:] /  \1	/p' $$file | expand -t 20; \
	done

.PHONY: build
build: ## build the command, as ./tenure
	$(GO) build -o tenure ./cmd/tenure

.PHONY: test
test: ## test the library, the jobs and the command; needs only Go
	@tools/test quick

.PHONY: test-all
test-all: ## test the rest, with real servers and processes; run "make servers" first
	@tools/test slow

.PHONY: race
race: ## test with the race detector
	@tools/test race

.PHONY: clients
clients: ## check and test the clients for Python and Node
	@tools/clients

# To serve it below a path: make site SITE_BASE=/tenure/
.PHONY: site
site: ## build the manual as a static site, into dist/site; needs Node 26
	@tools/site/build

# For other machines too: make npm PLATFORMS='darwin-arm64 linux-amd64'
PLATFORMS ?= $(shell $(GO) env GOOS)-$(shell $(GO) env GOARCH)

.PHONY: wheel
wheel: dist/commands ## build the client for Python, into dist/wheel
	rm -rf dist/wheel
	tools/packages/clients wheel $$(cat $</version) dist/wheel $</tenure-*
	rm dist/wheel/*-any.whl

.PHONY: npm
npm: dist/commands ## build the client for Node, into dist/npm
	rm -rf dist/npm
	tools/packages/clients npm $$(cat $</version) dist/npm $</tenure-*

.PHONY: dist/commands
dist/commands:
	rm -rf $@ && mkdir -p $@ && tools/packages/version >$@/version
	for platform in $(PLATFORMS); do \
		GOOS=$${platform%-*} GOARCH=$${platform#*-} CGO_ENABLED=0 $(GO) build -trimpath -o $@/tenure-$$platform \
			-ldflags "-s -w -X github.com/tenure-go/tenure/cmd/tenure/internal/cli.release=$$(cat $@/version)" ./cmd/tenure || exit; \
	done

# Tags of other modules are no versions to goreleaser. Without a remote it takes the tree for one without commits.
.PHONY: packages
packages: $(goreleaser) ## build archives, .deb, .rpm and an image, into dist/release
	n=$${GIT_CONFIG_COUNT:-0}; export GIT_CONFIG_COUNT=$$((n + 1)) \
		"GIT_CONFIG_KEY_$$n=remote.origin.url" "GIT_CONFIG_VALUE_$$n=https://github.com/tenure-go/tenure" \
		"GORELEASER_CURRENT_TAG=$$(git describe --tags --match 'v*' --abbrev=0 2>/dev/null || echo v0.0.0)"; \
	version=$$(tools/packages/version) && SNAPSHOT_VERSION=$${version#v} $(goreleaser) release --snapshot --clean

# make release VERSION=v0.12.0; with FLAGS=--skip=publish nothing leaves this machine. A past release needs no goreleaser.
.PHONY: release
release: $(if $(VERSION),$(if $(shell tools/released/commit '$(VERSION)'),,$(goreleaser))) ## tag and publish VERSION: see MAINTAINING.md
	tools/packages/release $(goreleaser) '$(VERSION)' $(FLAGS)

.PHONY: cli
cli: ## write docs/cli.md from the help of the commands
	$(GO) test -count=1 -run '^TestCLIPage$$' ./cmd/tenure/internal/command -update

# Review the diff: a line that is dropped breaks users, and needs an upgrade step in the changelog.
.PHONY: api
api: ## update the lists of names and flags in test/api
	$(GO) test -count=1 ./test/api -update
	$(GO) test -count=1 -run '^TestOffers' ./cmd/tenure/internal/command -update

# Without go.work, because Go cannot load a workspace whose pins are wrong.
.PHONY: pin
pin: ## for maintainers, on main: make all modules require each other at the last commit
	GOWORK=off $(GO) run ./tools/pin

.PHONY: check
check: fmt repo lint scripts workflows ## run gofmt, the linters and test/repo

.PHONY: repo
repo: #: test the rules for imports, tests and pages
	$(GO) test -count=1 ./test/repo

.PHONY: fmt
fmt: #: fail if gofmt would change a file
	@files=$$(gofmt -l $(filter-out bin/ dist/,$(wildcard */ *.go))) && if [ -n "$$files" ]; then printf 'not formatted:\n%s\n' "$$files" >&2; exit 1; fi

# These modules have code, and are not in go.work.
outside := test/bench test/interop tools/packages

.PHONY: lint
lint: $(golangcilint) #: golangci-lint on every module; it includes go vet and staticcheck
	$(golangcilint) run $$($(GO) list -m -f '{{.Dir}}/...')
	@for module in $(outside); do \
		echo "--- $$module"; (cd $$module && export GOWORK=off && $(GO) mod tidy -diff && $(CURDIR)/$(golangcilint) run ./...) || exit; \
	done

.PHONY: scripts
scripts: #: shellcheck on every file with the name or the first line of a shell script
	@command -v shellcheck >/dev/null || { echo 'shellcheck is missing: apt-get install shellcheck' >&2; exit 1; }
	{ git ls-files -co --exclude-standard '*.sh' '*.bash'; git grep --untracked -InE '^#!.*[/ ](ba|da)?sh( |$$)' | sed -n 's/:1:#!.*//p'; } | \
		sort -u | xargs shellcheck

.PHONY: workflows
workflows: $(actionlint) #: actionlint on the workflows of GitHub
	$(actionlint) .github/workflows/*.yml

.PHONY: systems
systems: #: for macOS and Windows: the types of all packages, and go vet on those with files for these systems that link no server
	@packages=$$($(GO) list -f '{{if .IgnoredGoFiles}}{{.ImportPath}} {{.Deps}} {{.TestImports}}{{end}}' work | \
		grep -vE 'k8s\.io/|etcd/server/|/cmd/tenure/test |/test/browser ' | cut -d' ' -f1) && \
	for system in darwin windows; do \
		echo "--- $$system"; $(GO) run -exec "env GOOS=$$system" ./tools/typecheck work && GOOS=$$system $(GO) vet $$packages || exit; \
	done

.PHONY: tools
tools: $(golangcilint) $(actionlint) #: install the linters into ./bin

$(actionlint):
	GOBIN=$(CURDIR)/$(@D) $(GO) install github.com/rhysd/actionlint/cmd/actionlint@$(ACTIONLINT_VERSION)

$(golangcilint):
	GOBIN=$(CURDIR)/$(@D) $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$(GOLANGCILINT_VERSION)

$(govulncheck):
	GOBIN=$(CURDIR)/$(@D) $(GO) install golang.org/x/vuln/cmd/govulncheck@$(GOVULNCHECK_VERSION)

$(goreleaser):
	GOBIN=$(CURDIR)/$(@D) $(GO) install github.com/goreleaser/goreleaser/v2@$(GORELEASER_VERSION)
