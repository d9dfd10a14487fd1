// Package drill tests the shipped alerts with real incidents. Each incident must raise its alerts, which must last until the repair and
// then end. An ordinary event must raise none.
//
// Each scenario has a site of its own: a store, its hosts, "tenure ui", and a Prometheus that is installed as docs/guide/monitoring.md says.
// In a shared store, the members of one scenario would end the leases of another's dead members. In a shared Prometheus, one scenario
// could silence a rule for all others.
//
// The rules keep their real times, so all scenarios run side by side, for 15 to 20 minutes. The drill needs root on Linux, because each
// host has namespaces of its own. "make round ONLY=days" runs it. This runs one scenario, and keeps its logs:
//
//	TENURE_SCALE=1 go test ./test/drill -v -timeout 30m -artifacts -run Drill/a_rollout/etcd -tenure "$PWD/tenure"
//
// "make test" checks only that each alert has an incident or a reason, and a row in the guide.
package drill
