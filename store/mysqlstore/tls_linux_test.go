package mysqlstore

import (
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/store"
)

func TestFailedCheckOfACertificateNamesTheModeThatWorks(t *testing.T) {
	t.Parallel()
	certs, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	others, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	// The certificate lacks this address.
	srv := mysqltest.New(t, append(mysqltest.TLSArgs(certs), "--tls-version=TLSv1.2", "--bind-address=127.0.0.2")...)
	url := strings.Replace(srv.URL(), "127.0.0.1", "127.0.0.2", 1)
	for ca, mode := range map[string]string{certs.CA: "ssl-mode=VERIFY_CA", others.CA: "ssl-mode=REQUIRED"} {
		_, err := OpenURL(t.Context(), url+"?cacert="+ca)
		wantError(t, err, store.ErrInvalid, mode)
	}
	opened(t, url+"?ssl-mode=VERIFY_CA&cacert="+certs.CA)
	opened(t, url+"?ssl-mode=REQUIRED")
	_, err = OpenURL(t.Context(), url+"?ssl-mode=VERIFY_CA&cacert="+others.CA)
	wantError(t, err, store.ErrInvalid, "unknown authority")
	opened(t, url+`?ssl={"rejectUnauthorized":false}`)
	if st, err := OpenURL(t.Context(), url+`?ssl={"rejectUnauthorized":false,"minVersion":"TLSv1.3"}`); err == nil {
		t.Error("TLS 1.2 was accepted", st.Close())
	}
}
