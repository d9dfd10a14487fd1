package systemd

import "testing"

// test/hosts has the tests under systemd.
func TestOnlyTheOwnServiceIsSelected(t *testing.T) {
	for cgroups, want := range map[string]string{
		"0::/system.slice/a.service\n":                        "/system.slice/a.service",
		"0::/a.service/.control\n":                            "/a.service",
		"2:cpu:/\n1:name=systemd:/a.service\n0::/b.service\n": "/a.service",
		"0::/user@0.service/a.service\n":                      "/user@0.service/a.service",
		"0::/user@0.service/a.scope\n":                        "",
		"0::/session-1.scope\n":                               "",
		"0::/\n":                                              "",
	} {
		if got := serviceGroup(cgroups); got != want {
			t.Errorf("%q: got %q, want %q", cgroups, got, want)
		}
	}
}
