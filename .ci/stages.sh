# The part that .ci/run and .ci/round share. A script lists names in the array "stages", defines stage_NAME for each, and calls run_stages.
# shellcheck shell=bash
exec </dev/null

# A test that lacks a server, a program or a right fails, and so does the model without spin.
export TENURE_REQUIRE_STORES=all TENURE_REQUIRE_SPIN=1
# Only the toolchain that is installed: a module that wants a newer one is a mistake.
export GOTOOLCHAIN=local
# CI is short of processor time, not of memory. The compiler, the linker and the simulations spend much of it on garbage collection.
export GOGC=400
# Most of CI's time goes to the compiler, and a seventh of that to debug information. Stack traces don't need it.
GOFLAGS="$(go env GOFLAGS) -gcflags=all=-dwarf=false"
export GOFLAGS

# need PACKAGE... installs those of Debian's packages that are missing.
need() {
	local package missing=()
	command -v apt-get >/dev/null || return 0
	for package; do
		[ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
	done
	[ ${#missing[@]} -gt 0 ] || return 0
	# The package would start a web server on port 80, now and at each boot. Tests start their own.
	if [[ " ${missing[*]} " == *' nginx '* ]]; then
		mkdir -p /etc/systemd/system
		ln -sf /dev/null /etc/systemd/system/nginx.service
	fi
	apt-get update -qq
	DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
}

servers() {
	need postgresql pgbouncer redis-server mariadb-server-core mariadb-client-core prometheus curl groff-base systemd e2fsprogs iproute2 nftables sudo
	need nginx borgbackup # for the recipes of docs/guide/existing-programs.md
	if ! command -v micromamba >/dev/null; then # "make postgres-new" needs it; PostgreSQL's own packages do as well
		/usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y
		need postgresql-18
	fi
	make -j 2 servers
}

# Debian's packages are for /usr/bin/python3, which need not be the first on the PATH.
python_tools() {
	need postgresql python3-{venv,pip,build,setuptools,wheel,psycopg,gunicorn,gevent,eventlet,uvicorn,apscheduler} uwsgi-{core,plugin-python3}
	/usr/bin/python3 -m venv --clear --system-site-packages --without-pip "$scratch/python"
	PATH=$scratch/python/bin:$PATH
}

changes() { git --no-optional-locks status --porcelain; }
testlog() { GOWORK=off go run ./tools/testlog "$@"; }
row() { printf '%-12s %-7s %8s %8s %9s\n' "$@"; }
minutes() { awk -v seconds="$1" 'BEGIN { printf "%.1f", seconds / 60 }'; }

# run_stage NAME adds a row to the table. The first command that fails ends the stage.
run_stage() {
	local name=$1 start=$SECONDS before after result=passed
	before=$(changes)
	printf '\n=== %s\n' "$name"
	export TENURE_TEST_LOG=$logs/$name.json # every run of tools/gotest adds its events
	: >"$TENURE_TEST_LOG"
	set +e # "if (...)" would switch off "set -e" inside
	(
		set -e
		"stage_$name"
		after=$(changes)
		[ "$after" = "$before" ] || { printf 'files were left behind during this stage:\n%s\n' "$after"; exit 1; }
	) 2>&1 | tee "$logs/$name.log"
	# shellcheck disable=SC2181 # see "set +e"
	[ $? -eq 0 ] || result=FAILED failed+=("$name")
	set -e
	printf '=== %s: %s, %d s\n' "$name" $result $((SECONDS - start))
	# shellcheck disable=SC2046 # two counts
	table+=("$(row "$name" $result "$(minutes $((SECONDS - start)))" $(testlog counts <"$TENURE_TEST_LOG"))")
}

# The failures stand near the end, where readers of a long log look first.
report() {
	local name
	printf '\n=== summary\n'
	for name in "${stages[@]}"; do cat "$logs/$name.json"; done | testlog summary
	if [[ " ${stages[*]} " == *' clients '* ]]; then
		printf '\nSkipped by the test runners of Python and Node:\n'
		grep -aE ' \.\.\. skipped |^ *﹣ ' "$logs/clients.log" | sed 's/^ */  /' || echo '  none'
	fi
	for name in "${failed[@]}"; do
		printf '\n=== %s: its first failure\n' "$name"
		grep -a -m 1 -A 50 -E '^(--- FAIL|panic:|fatal error:|WARNING: DATA RACE|FAIL: |ERROR: |✖ failing tests)' "$logs/$name.log" ||
			tail -n 20 "$logs/$name.log"
	done
	printf '%s\n' '' "$(row name result minutes skipped repeated)" "${table[@]}"
}

# run_stages [--list | NAME...] runs every stage, also after one has failed. If LOGS names a folder, it keeps their output and events.
run_stages() {
	local name failed=() table=()
	if [ "${1:-}" = --list ]; then
		printf '%s\n' "${stages[@]}"
		return
	fi
	for name; do
		declare -F "stage_$name" >/dev/null || { echo "$0 has no \"$name\"; choose from: ${stages[*]}" >&2; return 2; }
	done
	[ $# -eq 0 ] || stages=("$@")

	scratch=$(mktemp -d)
	chmod 755 "$scratch" # some tests run Python as another user
	trap 'rm -rf "$scratch"' EXIT
	logs=$(realpath -m "${LOGS:-$scratch}")
	mkdir -p "$logs"
	for name in "${stages[@]}"; do run_stage "$name"; done
	report
	if [ ${#failed[@]} -gt 0 ]; then
		printf 'FAILED: %d of %d in %s minutes: %s\n' ${#failed[@]} ${#stages[@]} "$(minutes $SECONDS)" "${failed[*]}"
		return 1
	fi
	printf 'PASSED: %d of %d in %s minutes\n' ${#stages[@]} ${#stages[@]} "$(minutes $SECONDS)"
}
