package pgerr

import "testing"

func TestAFailedLoginNamesEachCauseOnce(t *testing.T) {
	t.Parallel()
	const head = "failed to connect to `user=u database=d`:"
	const refused = "\n\t10.0.0.1:1 (db): dial error: dial tcp 10.0.0.1:1: connect: connection refused"
	const plain = "\n\t[::1]:1 (::1): tls error: server refused TLS connection"
	for text, want := range map[string]string{
		head + refused + refused: "db at 10.0.0.1:1: connection refused",
		head + plain:             "[::1]:1: tls error: server refused TLS connection",
		head + plain + "\n\t[::1]:1 (::1): server error: FATAL: bad parameter":                           "[::1]:1: bad parameter",
		head + plain + "\n" + head + refused:                                                             "[::1]:1: tls error: server refused TLS connection; db at 10.0.0.1:1: connection refused",
		head + "\n\thostname resolving error: no such host\n\tno such host":                              "no such host",
		head + "\n\t[::1]:1 (::1): tls error: read tcp [::1]:2->[::1]:1: read: connection reset by peer": "[::1]:1: connection reset by peer",
		"another\n\terror": "another error",
	} {
		if got := withoutRepeats(text); got != want {
			t.Errorf("%s:\n got %s\nwant %s", text, got, want)
		}
	}
}
