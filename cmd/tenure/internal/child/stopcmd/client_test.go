package stopcmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/shellwords"
)

// forms returns line as a crontab has it and as the argument of a shell. If it needs no shell, forms also returns its words.
func forms(line string) [][]string {
	all := [][]string{{line}, {"/bin/sh", "-c", line}}
	if commands, _ := shellwords.Split(line); len(commands) == 1 && !strings.ContainsAny(line, "<>$`") {
		all = append(all, commands[0])
	}
	return all
}

func TestUnstoppableCommandsAreRefused(t *testing.T) {
	for program, lines := range map[string][]string{
		"docker": {
			"docker run app", "docker start -a app", "/usr/bin/docker exec db backup", "docker container run app", "docker compose up",
			"docker -H tcp://x:2375 --tlsverify run app", "docker --context build run app", "docker --log-level=warn run app",
			"docker compose -f a.yml --env-file .env --compatibility up -d", "docker compose run --rm job",
			"env -i -u X A=b docker run app", "env -S 'docker run' app", "timeout -k 5 --signal INT 1h nice -n 5 ionice -c3 docker run app",
			"flock -w 5 /run/lock docker run app", "flock /run/lock -c 'docker run app'", "setpriv --reuid app --init-groups docker run app",
			"su - app -c 'docker run app'", "su --command='docker run app' app", "runuser -u app -- docker run app", "sudo -Eu app docker run app",
			"bash -euo pipefail -c 'docker pull app && exec docker run app'", `sh -c '. ./env; exec "$@"' sh docker run app`,
			"cd /srv\n# don't build\ndocker \\\n run app", "if true; then docker run app; fi", "(docker run app) 2>&1 | tee log", ">log docker run app",
			"id=$(docker run -d app)", "docker wait `docker run -d app`", "$SUDO docker run app", "ls | xargs -n 1 docker start",
		},
		"podman":         {"podman run app", "podman --root /srv/c --remote pod start p", "podman compose up"},
		"docker-compose": {"docker-compose -p shop up"},
		"nerdctl":        {"nerdctl -n k8s.io run app"},
		"systemctl":      {"systemctl start app", "systemctl --user --wait start app", "systemctl -M box start app", "systemctl daemon-reload; systemctl start app"},
		"service":        {"service app start", "/usr/sbin/service app start"},
		"systemd-run":    {"systemd-run --wait work"},
		"kubectl":        {"kubectl exec pod -- work", "kubectl --kubeconfig k -n shop exec -it pod -- work"},
		"ssh": {
			"ssh host work", "ssh -tt -p22 -i key -o BatchMode=yes me@host 'cd /srv && work'", "ssh host -p 22 -- work", "sshpass -f pw ssh host work",
			"ssh -o RemoteCommand=work host", "tar c . | ssh host tar x",
		},
		"sudo": {"sudo work", "nice /usr/bin/sudo -n -u app A=b work", "cd /srv && sudo work", "sudo sh -c 'systemctl reload app; work'"},
		"doas": {"doas -u app work"},
	} {
		for _, line := range lines {
			for _, args := range forms(line) {
				got := fmt.Sprint(Options{}.checkStoppable(false, args))
				if !strings.Contains(got, "work that "+program+" starts") || !strings.Contains(got, "--stop-cmd none") {
					t.Errorf("%q: got %s, want a refusal of %s", args, got, program)
				}
				if err := (Options{}).checkStoppable(true, args); (err == nil) != (program == "sudo" || program == "doas") {
					t.Errorf("%q as root: %v", args, err)
				}
				for _, stop := range []string{none, "./stop"} {
					if err := (Options{Line: stop}).checkStoppable(false, args); err != nil {
						t.Errorf("%q with --stop-cmd %s: %v", args, stop, err)
					}
				}
			}
		}
	}
}

func TestLocksAndMentionsAreNotRefused(t *testing.T) {
	for _, line := range []string{
		"docker", "docker build -t app run", "docker logs up", "docker -D logs up", "docker compose -p up pull", "docker --context run push app",
		"docker system prune -f", "docker container ls", "docker restart app", "podman --root /srv/c build run",
		"systemctl restart app", "systemctl --user reload start", "service app restart", "./service app start", "systemd-run --scope work",
		"sudo systemctl restart app", "sudo -n docker build .", "sudo -v", "command -v sudo >/dev/null",
		"kubectl apply -f exec", "kubectl -n exec rollout restart deploy/app",
		"ssh host", "ssh -N -L 80:db:80 -o ExitOnForwardFailure=yes host", "ssh host -NR 80:db:80", "ssh -N host > log 2>&1", "ssh -V",
		"ssh -o RemoteCommand=none -N host", "rsync -e ssh a host:b", "ssh-agent work",
		"echo docker run app", "timeout 5 echo docker run app", "nice ./deploy sudo work", "sh deploy.sh docker run", "echo 'a; docker run app'",
		"logger 'next: systemctl start app' # ; ssh host work", "$HOME/bin/report docker run", "su docker -c 'run app'", "flock docker run",
	} {
		for _, args := range forms(line) {
			if err := (Options{}).checkStoppable(false, args); err != nil {
				t.Errorf("%q: %v", args, err)
			}
			if warning := (Options{}).Warning(args...); warning != "" {
				t.Errorf("%q: %s", args, warning)
			}
		}
	}
}

func TestOnlyATestedAndHarmlessStopCommandIsSuggested(t *testing.T) {
	const general = "; add a --stop-cmd that kills"
	for line, want := range map[string]string{
		"podman run secret":          "--stop-cmd 'podman rm -f -t 0 -i NAME'",
		"docker run secret":          "--stop-cmd 'docker rm -f NAME'",
		"docker compose up secret":   "--stop-cmd 'docker compose down -t 0'",
		"docker exec secret backup":  general,
		"docker start secret":        general,
		"docker compose run secret":  general,
		"podman compose up secret":   general,
		"nerdctl run secret":         general,
		"systemctl start secret":     "tenure run --unit",
		"ssh secret work --password": "run tenure where the work runs",
	} {
		if got := fmt.Sprint(Options{}.CheckStoppable(line)); !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("%s: got %q, want %q and no arguments", line, got, want)
		}
	}
}

func FuzzClient(f *testing.F) {
	f.Add("A=b sudo 'docker' run; ls")
	f.Add("sh -c '' \"\"; ssh -o; env -S; $ `$(")
	f.Fuzz(func(t *testing.T, line string) {
		if got := (Options{}).Client(line); got != "" && !listed(clients, got) {
			t.Errorf("got %q", got)
		}
		if (Options{}).Warning(line) != "" && (Options{}).CheckStoppable(line) == nil {
			t.Error("a job gets a warning, but a leader is not refused")
		}
	})
}

func TestWordsThatStartNoWorkAreNotRefused(t *testing.T) {
	const document = "cat <<'EOF' >notes\nssh db uptime\nEOF\n"
	for line, refused := range map[string]bool{
		"exec ssh -N $SSH_OPTS tunnel@db": false, "command -v systemd-run": false, document: false, document + "ssh db work": true,
	} {
		if err := (Options{}).CheckStoppable("sh", "-c", line); (err != nil) != refused {
			t.Errorf("%q: got %v, want a refusal: %v", line, err, refused)
		}
	}
}
