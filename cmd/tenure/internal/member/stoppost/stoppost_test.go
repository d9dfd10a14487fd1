package stoppost

import "testing"

// test/hosts has the tests under systemd.
func TestOnlyTheOwnServiceIsSelected(t *testing.T) {
	for _, c := range []struct{ unit, cgroups, want string }{
		{"a.service", "0::/system.slice/a.service\n", "/sys/fs/cgroup/system.slice/a.service"},
		{"a.service", "0::/a.service/.control\n", "/sys/fs/cgroup/a.service"},
		{"a.service", "2:cpu:/\n1:name=systemd:/a.service\n0::/a.service\n", "/sys/fs/cgroup/systemd/a.service"},
		{"a.service", "0::/data.service\n", ""},
		{"user@0.service", "0::/user@0.service/a.service\n", ""},
		{"session-1.scope", "0::/session-1.scope\n", ""},
		{"", "0::/\n", ""},
	} {
		if got := folderOf(c.unit, c.cgroups); got != c.want {
			t.Errorf("%q in %q: got %q, want %q", c.unit, c.cgroups, got, c.want)
		}
	}
}
