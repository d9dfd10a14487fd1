package hosts

import (
	"testing"

	"github.com/tenure-go/tenure/internal/testenv/round"
)

func TestAnInsecureServerSaysWhereItListens(t *testing.T) {
	round.Also(t, "failovers/namespaces")
	const serve = "tenure serve --data data --client store:2379 --peer store:2380"
	const throughLoopback = "tenure status --store etcd://127.0.0.1/"
	h := newSite(t).add("a")
	h.run("echo 10.0.0.1 store >/etc/hosts")
	h.expect(serve, 2, "all interfaces", "insecure")

	log := newsOf(h)
	h.background(serve + " --insecure")
	log.await("a serves")
	log.once("WARN.*0.0.0.0:2379.*all interfaces.*--listen-client", "WARN.*0.0.0.0:2380.*all interfaces.*--listen-peer")
	h.run(throughLoopback)
	h.expect("tenure serve --name b --data b --insecure --join store:2379 --client 10.0.0.9:2479 --peer store:2480", 1, "an address of this host")

	h.powerOff()
	h.powerOn()
	log = newsOf(h)
	h.background(serve + " --insecure --listen-client 10.0.0.1:2379 --listen-peer 10.0.0.1:2380")
	log.await("a serves")
	log.once("WARN.*clients at 10.0.0.1:2379", "WARN.*peers at 10.0.0.1:2380")
	h.expect(throughLoopback, 1)
	h.background("tenure serve --name b --data b --insecure --join store:2379 --client 10.0.0.1:2479 --peer store:2480")
	log.await("b serves")
}

func TestTheRemediesOfAServersWarnings(t *testing.T) {
	round.Also(t, "failovers/namespaces")
	s := newSite(t)
	a, b := s.add("a"), s.add("b")
	restart := func(h *host, script, logs string) *news {
		h.powerOff()
		h.powerOn()
		log := newsOf(h)
		h.background(script)
		log.await(logs)
		return log
	}
	const serve = "tenure serve --data data --insecure "
	const first = serve + "--peer 10.0.0.1:2380 --listen-client 10.0.0.1:2379"
	restart(a, first, "does not serve.*--client must be")
	restart(a, first+" --client 10.0.0.1:2379", "a serves")
	restart(b, serve+"--peer 10.0.0.2:2380 --client 10.0.0.2:2379 --join 10.0.0.1:2379", "b serves")

	const proxied = "HTTP_PROXY=http://127.0.0.1:3128 " + first + " --client 10.0.0.1:2379"
	restart(a, proxied, "NO_PROXY.*10.0.0.2")
	if log := restart(a, "NO_PROXY=10.0.0.2 "+proxied, "a serves"); log.count("NO_PROXY") > 0 {
		t.Error("the server still warns of the proxy")
	}
}
