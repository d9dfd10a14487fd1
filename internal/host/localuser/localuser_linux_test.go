package localuser

import (
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// eachAddress runs test with a listener on each kind of loopback address, and with the host and port that reach it.
func eachAddress(t *testing.T, test func(t *testing.T, accept func() net.Conn, host, port string)) {
	for name, host := range map[string]string{"IPv4": "127.0.0.1", "IPv6": "::1", "IPv4 from an IPv6 socket": "::ffff:127.0.0.1"} {
		t.Run(name, func(t *testing.T) {
			if _, err := os.Stat("/proc/net/tcp6"); err != nil && name != "IPv4" {
				t.Skip("needs IPv6:", err)
			}
			l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", net.JoinHostPort(host, "0"))
			if err != nil && name == "IPv6" {
				t.Skip("needs the address ::1:", err)
			}
			testenv.Check(t, err)
			defer l.Close()
			_, port, _ := net.SplitHostPort(l.Addr().String())
			test(t, func() net.Conn {
				conn, err := l.Accept()
				testenv.Check(t, err)
				t.Cleanup(func() { _ = conn.Close() })
				return conn
			}, host, port)
		})
	}
}

func TestCheckAcceptsTheOwnUser(t *testing.T) {
	eachAddress(t, func(t *testing.T, accept func() net.Conn, host, port string) {
		client, err := new(net.Dialer).DialContext(t.Context(), "tcp", net.JoinHostPort(host, port))
		testenv.Check(t, err)
		defer client.Close()
		testenv.Check(t, Check(accept()))
	})
}

// A client can send a request and close its socket before the server looks. The kernel may then list that socket as root's.
func TestCheckRefusesAnotherUserEvenAfterItHasClosed(t *testing.T) {
	if os.Geteuid() != 0 {
		testenv.Missing(t, "root", "run the tests as root, who may change the user")
	}
	bash := testenv.Program(t, "bash", "bash")
	eachAddress(t, func(t *testing.T, accept func() net.Conn, host, port string) {
		client := exec.CommandContext(t.Context(), bash, "-c", `exec 3<>"/dev/tcp/$0/$1" && echo connected && read -r <&3`, host, port)
		client.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
		client.Dir, client.Stderr = "/", t.Output()
		out, err := client.StdoutPipe()
		testenv.Check(t, err)
		testenv.Check(t, client.Start())
		_, err = out.Read(make([]byte, 64)) // otherwise accept could wait forever
		testenv.Check(t, err)
		conn := accept()
		if err := Check(conn); err == nil || !strings.Contains(err.Error(), "user 65534 may not connect") {
			t.Errorf("got %v, want a refusal of user 65534", err)
		}
		_, err = io.WriteString(conn, "\n")
		testenv.Check(t, err)
		testenv.Check(t, client.Wait())
		if Check(conn) == nil {
			t.Error("the closed socket is accepted")
		}
	})
}
