package ordinary

import "time"

// An event is a row of the table. It happens to the database or to the hosts.
type event struct {
	name     string
	standby  bool                           // the database needs one
	database func(*database, time.Duration) // a rival has no database, so nothing happens to it
	outage   time.Duration                  // of the database
	hosts    func([]*host)                  // the first host has the runs; a rival has only that one

	endsRuns  bool          // so --retry lost matters
	fillsDisk bool          // of the host that has begun the run of this minute
	oldDelay  time.Duration // one host has missed a deployment, and its daily job is due so much later
	spared    []work        // Tenure must run it once, even if the rival does not
}

const rebootTime = 30 * time.Second

var events = []event{
	{name: restart5, database: (*database).restart, outage: 5 * time.Second},
	{name: restart15, database: (*database).restart, outage: 15 * time.Second},
	{name: restart60, database: (*database).restart, outage: 60 * time.Second, endsRuns: true},
	{name: promotion, database: (*database).promote, outage: 15 * time.Second, standby: true},
	{name: deployment, endsRuns: true, hosts: func(hosts []*host) {
		for _, h := range hosts {
			h.stop()
			h.start()
			h.awaitReady()
		}
	}},
	{name: kill, endsRuns: true, hosts: func(hosts []*host) {
		hosts[0].kill()
		hosts[0].start()
	}},
	{name: reboot, endsRuns: true, hosts: func(hosts []*host) {
		h := hosts[0]
		h.stop()
		sleepUntil(h.t.Context(), time.Now().Add(rebootTime))
		h.start()
	}},
	{name: fullDisk, fillsDisk: true, spared: []work{nextMinute}},
	{name: oldCrontab, oldDelay: time.Minute},
}
