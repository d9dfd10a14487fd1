package service_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/service"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestALeaderWithoutItsStoreStaysHealthyAndSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := faultstore.New(memstore.New())
		defer st.Close()
		svc := service.New(st, "job", service.Options{Member: tenure.Options{TTL: 2 * time.Minute, Heartbeat: 3 * time.Second}})
		stop := start(t, svc, idle)
		expect(t, svc.Handler(), "/v1/member", 200, `"heartbeat":"3s"}`)
		heal := st.Inject(faultstore.Fault{Kind: faultstore.Partition})
		time.Sleep(100 * time.Second) // virtual time
		expect(t, svc.Handler(), "/v1/member", 200, `"withoutStore":"1m40s"`)
		expect(t, svc.Handler(), "/healthz", 200, "true")
		expect(t, svc.Handler(), "/leader/job", 200, "true")
		heal()
		synctest.Wait()
		expect(t, svc.Handler(), "/v1/member", 200, `"heartbeat":"3s"}`)
		if err := stop(); err != nil {
			t.Error(err)
		}
	})
}
