package pgstore

import (
	"maps"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
	"github.com/tenure-go/tenure/store/storeurl"
)

func TestURLsOfApplications(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	const plain, encrypted, verified = "plain", "encrypted", "verified"
	for _, c := range []struct{ url, variable, want string }{
		{url: "postgresql+psycopg2://u:a%20b@h/d", want: plain},
		{url: "postgresql+asyncpg://u:a%20b@h/d?ssl=verify-full&prepared_statement_cache_size=0", want: verified},
		{url: "postgis://u:a%20b@h/d?conn_max_age=600&ATOMIC_REQUESTS=true", want: plain},
		{url: "postgres://u:a%20b@h/d?pool=5&timeout=5000&schema_search_path=a&ssl=false", want: plain},
		{url: "postgres://u:a%20b@h/d?sslmode=no-verify", want: encrypted},
		{url: "postgres://u:a%20b@h/d", variable: "no-verify", want: encrypted},
		{url: "postgres://u:a%20b@h/d?sslmode=verify-full", variable: "no-verify", want: verified},
		{url: "postgres://u:a%20b@h/d?ssl=false", variable: "verify-full", want: verified},
		{url: "JDBC:postgresql://h/d?user=u&password=a+b&ssl=true&connectTimeout=10&targetServerType=primary", want: verified},
		{url: "jdbc:postgresql://h/d?user=u&password=a+b&ssl=true&sslmode=require", want: encrypted},
		{url: "jdbc:postgresql://h/d?user=u&password=a+b&ssl=true&sslfactory=org.postgresql.ssl.NonValidatingFactory", want: encrypted},
		{url: "jdbc:postgresql://h/d?sslfactory=com.example.Own", want: "cacert=FILE"},
		{url: "postgresql+psycopg://u@h/d?password=a+b&sslmode=require&ssl=1", want: encrypted},
		{url: "postgresql+psycopg://u@/d?host=a:5432&host=b:5432", want: "HOST:PORT,HOST:PORT"},
		{url: "postgres://h/d?sslmode=require&sslcert=ca.pem", want: "sslrootcert"},
		{url: "prisma+postgres://h/?api_key=k", want: "DIRECT_URL"},
		{url: "postgres://h/d", variable: "on", want: "PGSSLMODE"},
	} {
		t.Setenv("PGSSLMODE", c.variable)
		spelled, err := storeurl.Spell(c.url, Driver())
		conf, unparsed := dsn.Parse(spelled)
		if err == nil {
			err = unparsed
		}
		if err != nil {
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("%+v: %v", c, err)
			}
			continue
		}
		got, conn := verified, conf.ConnConfig
		if dsn.AllowsPlainText(&conn.Config) {
			got = plain
		} else if conn.TLSConfig.InsecureSkipVerify {
			got = encrypted
		}
		if got != c.want || conn.User+conn.Password+conn.Host+conn.Database != "ua bhd" || !maps.Equal(conn.RuntimeParams, map[string]string{"application_name": "tenure"}) {
			t.Errorf("%+v: %s, as %s with the settings %v", c, got, spelled, conn.RuntimeParams)
		}
	}
}
