// App is a team's program in the tests of pods. It knows nothing of Tenure, and its image has no shell.
//
// It answers HTTP on port 8080, and reports its work to the test. $VARIANT chooses another behaviour:
//
//	exits    it fails at once
//	hangs    it neither works nor listens
//	client   it works while an agent says that it leads
//	witness  it only answers with the name of its pod, on port 8081, and outlives the other containers
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log" //nolint:depguard // this is a user's program
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
)

const (
	testAddress = "10.244.0.1:7000"
	tick        = 50 * time.Millisecond
	// finish is the time for which the work goes on after the order to stop. A successor that does not wait for the end overlaps with it.
	finish = 300 * time.Millisecond
)

func main() {
	variant := os.Getenv("VARIANT")
	switch variant {
	case "exits":
		log.Fatal("this release is broken")
	case "hangs":
		time.Sleep(time.Hour)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	switch variant {
	case "witness":
		serve(":8081")
		<-ctx.Done()
		time.Sleep(5 * time.Second)
	case "client":
		lead(ctx)
	default:
		serve(":8080")
		work(ctx, func() bool { return true })
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func serve(address string) {
	pod := must(os.Hostname())
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, pod) })
	http.HandleFunc("/eat", func(http.ResponseWriter, *http.Request) {
		var kept [][]byte
		for range 1024 { // far more than the container's limit
			kept = append(kept, make([]byte, 1<<20))
			for i := 0; i < 1<<20; i += 1 << 12 {
				kept[len(kept)-1][i] = 1
			}
		}
	})
	listener := must(net.Listen("tcp", address))
	go func() { log.Fatal(http.Serve(listener, nil)) }()
}

// work reports each tick while it is allowed, until a little after the end of ctx. A report has the time of the start too, so
// the next one makes up for a lost one.
func work(ctx context.Context, allowed func() bool) {
	test := must(new(net.Dialer).DialContext(context.WithoutCancel(ctx), "udp", testAddress))
	defer func() { _ = test.Close() }()
	namespace := must(os.ReadFile("/var/run/secrets/kubernetes.io/serviceaccount/namespace"))
	pod, begin := must(os.Hostname()), time.Now()
	log.Print("work begins")
	defer log.Print("work ends")
	for left := finish; left > 0 && allowed(); time.Sleep(tick) {
		_, _ = fmt.Fprintln(test, string(namespace), pod, os.Getenv("VARIANT"), begin.UnixNano(), time.Now().UnixNano()) // also if no test listens
		if ctx.Err() != nil {
			left -= tick
		}
	}
}

// lead works in the first term that the agent gives it, and ends the program with that term. It asks before each tick.
func lead(ctx context.Context) {
	agent := must(new(net.Dialer).DialContext(ctx, "unix", os.Getenv("TENURE_AGENT")))
	defer func() { _ = agent.Close() }()
	lines := json.NewDecoder(agent)
	var event struct {
		Ev    string
		Token int64
		Left  int64 `json:"left_ms"`
	}
	await := func(name string) bool {
		for lines.Decode(&event) == nil {
			if event.Ev == name {
				return true
			}
		}
		return false
	}
	must(fmt.Fprintln(agent, `{"op":"lead","v":1,"election":"web"}`))
	keep := context.AfterFunc(ctx, func() { _ = agent.Close() })
	if !await("elected") || !keep() {
		return
	}
	token := event.Token
	work(ctx, func() bool {
		must(fmt.Fprintf(agent, `{"op":"ask","token":%d}`+"\n", token))
		return await("valid") && event.Left > 0
	})
}
