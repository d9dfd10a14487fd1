package fence_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/fence"
)

// A leader is paused, by its host for example. Another one is elected, and writes a report. Then the first wakes up.
// It does not know yet that its term is over, and writes its own report.
func Example() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	name := filepath.Join(dir, "report.txt")
	paused := fence.Term{Election: "billing", Token: 4}
	leader := fence.Term{Election: "billing", Token: 7}
	show := func(what string, errs ...error) {
		report, err := os.ReadFile(name)
		fmt.Println(what, string(report), errors.Join(append(errs, err)...))
	}

	// The accident.
	err1 := os.WriteFile(name, []byte("new"), 0o644)
	err2 := os.WriteFile(name, []byte("old"), 0o644)
	show("without a fence:", err1, err2)

	err1 = fence.WriteFile(ctx, name, strings.NewReader("new"), 0o644, leader)
	err2 = fence.WriteFile(ctx, name, strings.NewReader("old"), 0o644, paused)
	show("with a fence:", err1)
	fmt.Println("the paused leader is refused:", errors.Is(err2, fence.ErrStale))
	// Output:
	// without a fence: old <nil>
	// with a fence: new <nil>
	// the paused leader is refused: true
}

// A leader sends a payment, and is paused before the request leaves its host. The next leader pays. Then the first
// wakes up, and its request arrives.
func ExampleGate_Handler() {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	pay := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "paid\n") })
	gate, err := fence.NewGate(fence.FileMarks(dir), fence.GateOptions{Elections: []string{"payments"}})
	if err != nil {
		log.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/open/pay", pay)
	mux.Handle("/fenced/pay", gate.Handler(pay))
	server := httptest.NewServer(mux)
	defer server.Close()

	for _, path := range []string{"/open/pay", "/fenced/pay"} {
		fmt.Println(path)
		for _, token := range []tenure.Token{7, 4} { // that of the paused leader comes last
			mine := fence.Term{Election: "payments", Token: token}
			client := &http.Client{Transport: fence.Transport(nil, mine)}
			resp, err := client.Post(server.URL+path, "", nil)
			if err != nil {
				log.Fatal(err)
			}
			answer, err := io.ReadAll(resp.Body)
			_ = resp.Body.Close()
			fmt.Print(resp.StatusCode, " ", string(answer))
			if err != nil {
				log.Fatal(err)
			}
		}
	}
	// Output:
	// /open/pay
	// 200 paid
	// 200 paid
	// /fenced/pay
	// 200 paid
	// 412 fence: a newer leader has written: "payments" is at token 7, and token 4 is refused
}
