# The servers and the last release, which tests run against.

# "go install" builds these. The tests read the versions from these lines.
nats        := bin/nats-server-v2.15.2/nats-server
versitygw   := bin/versitygw-v1.8.0/versitygw
supercronic := bin/supercronic-v0.2.48/supercronic
install      = GOBIN=$(CURDIR)/$(@D) $(GO) install $(1)@$(patsubst bin/$(@F)-%,%,$(@D))

# "go install" refuses modules with replace directives, so a module below tools pins each of the other servers.
# Those modules are not in go.work, where they would choose the versions for everything else.
pinned        = $(shell sed -n 's|^.*$(2) \(v[^ ]*\).*|\1|p' tools/$(1)/go.mod)
server        = bin/etcd-$(call pinned,$(1),go.etcd.io/etcd/server/v3)/etcd
etcd         := $(call server,etcd)
etcd-oldest  := $(call server,etcd-oldest)
etcd-guarded := $(call server,etcd-guarded)

kube-version := $(call pinned,kube,k8s.io/kubernetes)
# conda-forge has these ready-made.
KUBE_PACKAGE    := kubernetes-server=1.34.3
KUBECTL_PACKAGE := $(subst server,client,$(KUBE_PACKAGE))
# Debian's Prometheus cannot discover pods.
NODE_PACKAGES := $(KUBE_PACKAGE) $(KUBECTL_PACKAGE) $(subst server,node,$(KUBE_PACKAGE)) prometheus=2.34.0
# Some tests need a newer PostgreSQL than Debian has.
POSTGRES_PACKAGE := postgresql=18.6
# Debian has MariaDB, but no MySQL. Garage is a server of S3 that Tenure must refuse.
MYSQL_PACKAGE  := mysql-server=9.6.0
GARAGE_PACKAGE := garage=2.2.0
# Consul takes minutes to build, so CI tests with this old one, and the round with the pinned one.
CONSUL_PACKAGE := consul=1.7.3
# Debian 12 has no "docker compose".
COMPOSE_PACKAGE := docker-compose=2.26.1
# Debian 12's FastAPI has no lifespan.
WEB_PACKAGES := python=3.12 fastapi-core=0.136.3 uvicorn=0.54.0 flask=3.1.3 apscheduler=3.11.2
# CI tests the client with Debian's Python, and the round also with the newest one.
NEW_PYTHON_PACKAGE := python=3.15.1

consul := bin/consul-$(call pinned,consul,github.com/hashicorp/consul)/consul

# The command of the last release, which must work side by side with the current one.
released := bin/tenure-$(shell tail -n 1 tools/released/commits)/tenure

.PHONY: servers
servers: released versitygw $(if $(shell command -v micromamba),consul-old,consul) etcd nats kube postgres-new ## build the servers and the last release for tests, into ./bin

.PHONY: etcd
etcd: $(etcd) $(etcd)-faulty #: build the etcd servers that tests run against into ./bin

.PHONY: etcd-old
etcd-old: $(etcd-oldest) $(etcd-guarded) #: the same for two releases of etcd 3.5; tests need them with TENURE_BREADTH=full

$(etcd): tool := etcd
$(etcd-oldest): tool := etcd-oldest
$(etcd-guarded): tool := etcd-guarded
$(etcd) $(etcd-oldest) $(etcd-guarded):
	cd tools/$(tool) && GOWORK=off $(GO) build -o $(CURDIR)/$@ go.etcd.io/etcd/server/v3

.PHONY: consul
consul: $(consul) #: build the Consul server that tests run against into ./bin; takes minutes

$(consul):
	cd tools/consul && GOWORK=off $(GO) build -ldflags '-s -w' -o $(CURDIR)/$@ github.com/hashicorp/consul

.PHONY: nats
nats: $(nats) #: build the NATS server that tests run against into ./bin

$(nats):
	$(call install,github.com/nats-io/nats-server/v2)

.PHONY: versitygw
versitygw: $(versitygw) #: build the S3 server that tests run against into ./bin

$(versitygw):
	$(call install,-ldflags '-s -w' github.com/versity/versitygw/cmd/versitygw)

.PHONY: supercronic
supercronic: $(supercronic) #: build supercronic into ./bin, to compare "tenure cron" with it

$(supercronic):
	$(call install,github.com/aptible/supercronic)

.PHONY: kube
kube: bin/kube-apiserver bin/kubectl #: get the API server of Kubernetes and kubectl into ./bin: in seconds with micromamba, else they are built in minutes

bin/kube-apiserver: package := $(KUBE_PACKAGE)
bin/kubectl: package := $(KUBECTL_PACKAGE)
bin/kube-apiserver bin/kubectl: tools/kube/go.mod
	rm -f $@
	if command -v micromamba >/dev/null && micromamba create -y -q -p $(CURDIR)/$@-conda -c conda-forge $(package); then \
		cp $@-conda/$@ $@ && rm -r $@-conda; \
	else \
		cd tools/kube && GOWORK=off $(GO) build -ldflags '-s -w -X k8s.io/component-base/version.gitVersion=$(kube-version)' \
			-o $(CURDIR)/$@ k8s.io/kubernetes/cmd/$(@F); \
	fi

.PHONY: postgres-new
postgres-new: bin/postgres-new/bin/initdb #: get a new PostgreSQL into ./bin, with micromamba

.PHONY: mysql
mysql: bin/mysql/bin/mysqld #: get MySQL into ./bin, with micromamba; only "make round" needs it

.PHONY: garage
garage: bin/garage/bin/garage #: the same for Garage

.PHONY: consul-old
consul-old: bin/consul-old/bin/consul #: the same for an old Consul; tests use it unless "make consul" has run

.PHONY: compose
compose: bin/compose/bin/docker-compose #: the same for Docker Compose

.PHONY: python-web
python-web: bin/python-web/bin/uvicorn #: the same for FastAPI, uvicorn and Flask

.PHONY: python-new
python-new: bin/python-new/bin/python3 #: the same for the newest Python

.PHONY: kube-node
kube-node: bin/kube-node/bin/kubelet #: the same for the kubelet, kubectl and the rest of a cluster

bin/postgres-new/bin/initdb: package := $(POSTGRES_PACKAGE)
bin/postgres-new/bin/initdb: title := PostgreSQL 17 or newer
# The tests also find a PostgreSQL of the system, so "make servers" goes on without this one.
bin/postgres-new/bin/initdb: optional := yes
bin/mysql/bin/mysqld: package := $(MYSQL_PACKAGE)
bin/mysql/bin/mysqld: title := MySQL
bin/garage/bin/garage: package := $(GARAGE_PACKAGE)
bin/garage/bin/garage: title := Garage
bin/consul-old/bin/consul: package := $(CONSUL_PACKAGE)
bin/consul-old/bin/consul: title := Consul
bin/compose/bin/docker-compose: package := $(COMPOSE_PACKAGE)
bin/compose/bin/docker-compose: title := Docker Compose
bin/python-web/bin/uvicorn: package := $(WEB_PACKAGES)
bin/python-web/bin/uvicorn: title := FastAPI
bin/python-new/bin/python3: package := $(NEW_PYTHON_PACKAGE)
bin/python-new/bin/python3: title := the newest Python
bin/kube-node/bin/kubelet: package := $(NODE_PACKAGES)
bin/kube-node/bin/kubelet: title := the kubelet
# The files lie outside the clone, because tests of root run a server as the user nobody, who may not be allowed into it.
bin/postgres-new/bin/initdb bin/mysql/bin/mysqld bin/garage/bin/garage bin/compose/bin/docker-compose bin/python-web/bin/uvicorn \
bin/python-new/bin/python3 bin/kube-node/bin/kubelet bin/consul-old/bin/consul:
	if command -v micromamba >/dev/null; then \
		folder=$$(mktemp -d) && chmod 755 "$$folder" && micromamba create -y -q -p "$$folder/files" -c conda-forge $(package) && \
		mkdir -p bin && ln -sfn "$$folder/files" $(@D:/bin=); \
	else \
		echo 'cannot get $(title) without micromamba: install micromamba, and run make again' >&2; [ '$(optional)' ]; \
	fi

# Debian 12's runsc is too old. That of Debian 13 is linked statically, so it runs on both. The sources and their checks are this machine's.
.PHONY: runsc
runsc: bin/runsc-trixie/runsc #: get gVisor from Debian 13 into ./bin, with mmdebstrap; only "make round" needs it

bin/runsc-trixie/runsc:
	@command -v mmdebstrap >/dev/null || { echo 'mmdebstrap is missing: apt-get install mmdebstrap' >&2; exit 1; }
	folder=$$(mktemp -d) && trap 'rm -rf --one-file-system "$$folder"' EXIT && chmod 755 "$$folder" && \
	apt-get indextargets --format 'deb $$(REPO_URI) trixie main' 'Label: Debian' 'Identifier: Packages' | sort -u | \
		mmdebstrap --variant=extract --include=runsc --aptopt="$$(apt-config dump | grep '^Acquire::Check-' || echo //)" trixie "$$folder/root" - && \
	install -D "$$folder/root/usr/bin/runsc" $@

.PHONY: released
released: $(released) #: build the command of the last release from git's history into ./bin, for tests of upgrades

$(released):
	tools/released/build $(patsubst bin/tenure-%,%,$(@D)) $@

$(etcd)-faulty: tools/etcd/faulty tools/etcd/testdata/skew.go tools/etcd/testdata/stall.go
	tools/etcd/faulty $@
