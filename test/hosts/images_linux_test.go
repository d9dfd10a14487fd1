package hosts

import (
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestAJobInARunningContainerStops(t *testing.T) { onEachSystem(t, aJobInARunningContainerStops) }

func aJobInARunningContainerStops(t *testing.T, g *guest) {
	g.run("/mnt/your-image docker")
	g.follow("exec script")
	g.run("stop-job web report; docker run -d --name web -v /srv/app:/data your-image sleep 1000; stop-job web report")
	g.write("your-crontab", fromManual(t, "exec job"))
	g.follow("cron")
	// Runs fail until the first stop command has succeeded, and a busy Docker can need several tries.
	var request *testenv.Process
	g.eventually("a run by hand works", func() bool {
		if request == nil || request.HasEnded() {
			request = testenv.Run(t, g.tenure("jobs", "shop/report", "--run", "--wait"))
		}
		return len(g.log.lines()) > 0
	})
	g.awaitWork("guest")
	g.run("pgrep -ox report >/run/old")
	g.signal("tenure-cron@shop", "KILL")
	g.await("systemctl show -p NRestarts tenure-cron@shop | grep -x NRestarts=1")
	g.run("docker exec web true; ! kill -0 $(cat /run/old)")
}

func TestTheImages(t *testing.T) { onEachSystem(t, theImages) }

func theImages(t *testing.T, g *guest) {
	g.run("/mnt/your-image docker")
	g.step("of a release", func() {
		g.run("docker load -i /mnt/image.tar; docker run --rm tenure:0.0.0-amd64 run n --store local -- tenure version")
	})
	g.step("of the example, with Compose", func() {
		const works = "cd examples/container; docker compose logs --since 3s worker | grep 'works, token'"
		g.run("/mnt/base-images; cp -r /mnt/examples .; mkdir -p cmd/tenure")
		g.follow("example up")
		g.await(works)
		g.run("cd examples/container\n" + fromManual(t, "example kill"))
		g.await(works)
		g.run("cd examples/container; [ $(docker compose ps -q worker | wc -l) = 2 ]; docker compose kill")
	})
	g.step("of the example, with its default command", func() {
		g.run("docker run -d --name default -e TENURE_STORE=local tenure-example")
		g.await("docker logs default | grep 'works, token'")
	})
	g.step("of the guide to cron", func() {
		g.write("cron/Dockerfile", "FROM your-image\n"+fromManual(t, "cron image"))
		g.write("cron/crontab", "@every 2s echo I am $((6 * 7))")
		g.run("cp /mnt/tenure cron; docker build -t cron cron; docker run -d --name cron -e TENURE_STORE=etcd://" + storeAddress + " cron")
		g.await("docker logs cron | grep 'I am 42'")
	})
}
