//go:build unix

package test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/internal/testenv/natstest"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// dumpFormats says how the raw content of each kind of server gets into a file and back. No restore
// uses Tenure's code, so a change of a driver cannot hide a change of its format.
var dumpFormats = map[storeenv.Kind]struct {
	file    string
	dump    func(t *testing.T, s *storeenv.Store) []byte
	restore func(t *testing.T, dump []byte) (url string)
}{
	storeenv.SQLite:   {"sqlite.db", dumpSQLite, restoreSQLite},
	storeenv.Etcd:     {"etcd.json", dumpEtcd, restoreEtcd},
	storeenv.Postgres: {"postgres.sql", dumpPostgres, restorePostgres},
	storeenv.Redis:    {"redis.json", dumpRedis, restoreRedis},
	storeenv.NATS:     {"nats.json", dumpNATS, restoreNATS},
	storeenv.Consul:   {"consul.json", dumpConsul, restoreConsul},
	storeenv.Kube:     {"kube.json", dumpKube, restoreKube},
	storeenv.MySQL:    {"mysql.json", dumpMySQL, restoreMySQL},
	storeenv.S3:       {"s3.json", dumpS3, restoreS3},

	storeenv.RedisFull: {"redis-full.json", dumpRedisFull, restoreRedisFull},
}

// pulseTime matches the wall time in the pulse of a small store, and in a lease of the full Redis store.
var pulseTime = regexp.MustCompile(`(\b[A-Z2-7]{12}@)\d{13}$|^(\d+ )\d{13}(\.\w+)$`)

// justRenewed sets the time in a pulse to now, and leaves other values alone. With the time of the
// dump, readers would suspect that the holder is dead, and wait a TTL for the proof.
func justRenewed(value []byte) []byte {
	return pulseTime.ReplaceAll(value, fmt.Appendf(nil, "${1}${2}%d${3}", time.Now().UnixMilli()))
}

// rawValue is a value in a dump.
type rawValue struct {
	Value  string `json:"value,omitempty"`
	Base64 []byte `json:"base64,omitempty"` // instead of a value that is not UTF-8
}

func rawValueOf(b []byte) rawValue {
	if utf8.Valid(b) {
		return rawValue{Value: string(b)}
	}
	return rawValue{Base64: b}
}

func (v rawValue) bytes() []byte { return slices.Concat([]byte(v.Value), v.Base64) }

func indentedJSON(t testing.TB, value any) []byte {
	t.Helper()
	var text bytes.Buffer
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	testenv.Check(t, enc.Encode(value))
	return text.Bytes()
}

func parseJSON[T any](t testing.TB, text []byte) (value T) {
	t.Helper()
	testenv.Check(t, json.Unmarshal(text, &value))
	return value
}

// dumpSQLite copies a file that is in use. It changes the copy so that another host seems to have
// written it. Otherwise the leases would expire by this host's clock before a test opens the copy.
func dumpSQLite(t *testing.T, s *storeenv.Store) []byte {
	file := filepath.Join(t.TempDir(), "copy.db")
	sqlite := testenv.Program(t, "sqlite3", "sqlite3")
	for _, args := range [][]string{
		{sqlite, s.Server.(*storeenv.File).Path, ".backup " + file},
		{sqlite, file, "UPDATE state SET clock = 'another host'; UPDATE clocks SET name = 'another host', kernel = 'another kernel'; VACUUM"},
	} {
		if out, err := testenv.Command(args...).CombinedOutput(); err != nil {
			t.Fatalf("%q: %v: %s", args, err, out)
		}
	}
	return readFile(t, file)
}

func restoreSQLite(t *testing.T, dump []byte) string {
	s := storeenv.Own(t, storeenv.SQLite)
	testenv.Check(t, os.WriteFile(s.Server.(*storeenv.File).Path, dump, 0o600))
	return s.URL
}

func dumpEtcd(t *testing.T, s *storeenv.Store) []byte {
	return indentedJSON(t, etcdGateway{t, s.Server.(*etcdtest.Cluster).Endpoints()[0]}.dump())
}

func restoreEtcd(t *testing.T, dump []byte) string {
	s := storeenv.Own(t, storeenv.Etcd)
	etcdGateway{t, s.Server.(*etcdtest.Cluster).Endpoints()[0]}.restore(parseJSON[etcdDump](t, dump))
	return s.URL
}

// versionLines matches the lines of pg_dump that depend on its version: settings that other servers
// may lack, commands that other versions of psql may lack, and comments.
var versionLines = regexp.MustCompile(`(?m)^(SET |\\restrict |\\unrestrict |--).*\n+`)

func dumpPostgres(t *testing.T, s *storeenv.Store) []byte {
	server := s.Server.(*pgtest.Server)
	cmd := server.Tool(t.Context(), "pg_dump", "--no-owner", "--no-privileges", "--schema", s.Name, server.URL("postgres"))
	cmd.Env = append(os.Environ(), "PGOPTIONS=-c bytea_output=escape") // for people to read
	cmd.Stderr = t.Output()
	dump, err := cmd.Output()
	testenv.Check(t, err)
	return versionLines.ReplaceAll(dump, nil)
}

// restorePostgres uses a new database, because the dump names its schema.
func restorePostgres(t *testing.T, dump []byte) string {
	s := storeenv.Shared(t, storeenv.Postgres)
	server := s.Server.(*pgtest.Server)
	psql := func(database string, script []byte) {
		cmd := server.Tool(t.Context(), "psql", "--no-psqlrc", "--quiet", "--set", "ON_ERROR_STOP=1", server.URL(database))
		cmd.Stdin = bytes.NewReader(script)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("psql: %v: %s", err, out)
		}
	}
	psql("postgres", []byte("CREATE DATABASE "+s.Name))
	// The same as justRenewed. A pulse with bit 62 has the time above its lowest 20 bits.
	const renew = "UPDATE tenure.leases SET pulse = (1::bigint << 62) + (%d << 20) + (pulse & 1048575) WHERE pulse >> 62 = 1;"
	psql(s.Name, fmt.Appendf(slices.Clone(dump), renew, time.Now().UnixMilli()))
	if bytes.Contains(dump, []byte("origin_1")) { // hide the restore, or members would wait for the longest TTL
		psql(s.Name, []byte("UPDATE tenure.state SET timeline = tenure.timeline_1(timeline)"))
	}
	return server.URL(s.Name)
}

// redisDump has the fields of each hash.
type redisDump map[string]map[string]rawValue

func redisClient(t *testing.T, s *storeenv.Store) *redis.Client {
	client := redis.NewClient(&redis.Options{Addr: s.Server.(*redistest.Server).Addr(), ReadTimeout: patience})
	testenv.CloseAtEnd(t, client)
	return client
}

// redisKeys lists the keys of one type.
func redisKeys(t *testing.T, client *redis.Client, kind string) []string {
	keys, err := client.Keys(t.Context(), "*").Result()
	testenv.Check(t, err)
	return slices.DeleteFunc(keys, func(key string) bool { return client.Type(t.Context(), key).Val() != kind })
}

func dumpRedis(t *testing.T, s *storeenv.Store) []byte {
	client := redisClient(t, s)
	d := dumpHashes(t, client)
	expectAllKeys(t, client, len(d))
	return indentedJSON(t, d)
}

func expectAllKeys(t *testing.T, client *redis.Client, dumped int) {
	if n, err := client.DBSize(t.Context()).Result(); n != int64(dumped) || err != nil {
		t.Fatalf("the dump has %d of %d keys, error %v; add the missing type to it", dumped, n, err)
	}
}

func dumpHashes(t *testing.T, client *redis.Client) redisDump {
	d := redisDump{}
	for _, key := range redisKeys(t, client, "hash") {
		fields, err := client.HGetAll(t.Context(), key).Result()
		testenv.Check(t, err)
		d[key] = map[string]rawValue{}
		for name, value := range fields {
			d[key][name] = rawValueOf([]byte(value))
		}
	}
	return d
}

func restoreRedis(t *testing.T, dump []byte) string {
	s := storeenv.Own(t, storeenv.Redis)
	parseJSON[redisDump](t, dump).restore(t, redisClient(t, s))
	return s.URL
}

// restore loads the hashes as if this server had written them. Otherwise members would see a restart, and wait.
func (d redisDump) restore(t *testing.T, client *redis.Client) {
	info := client.InfoMap(t.Context())
	testenv.Check(t, info.Err())
	for key, fields := range d {
		for name, value := range fields {
			data := justRenewed(value.bytes())
			if slices.Contains([]string{"#master", "master", "process"}, name) {
				data = regexp.MustCompile(`[0-9a-f]{40}:`).ReplaceAllLiteral(data, []byte(info.Item("Server", "run_id")+":"))
				data = regexp.MustCompile(`[0-9a-f]{40}$`).ReplaceAllLiteral(data, []byte(info.Item("Replication", "master_replid")))
			}
			testenv.Check(t, client.HSet(t.Context(), key, name, data).Err())
		}
	}
}

// redisFullDump has the keys of a full store, by their types.
type redisFullDump struct {
	Hashes     redisDump                     `json:"hashes"`
	SortedSets map[string]map[string]float64 `json:"sorted_sets"` // the score of each member
	Streams    map[string][]redisEntry       `json:"streams"`
}

type redisEntry struct {
	ID     string              `json:"id"`
	Fields map[string]rawValue `json:"fields"`
}

func dumpRedisFull(t *testing.T, s *storeenv.Store) []byte {
	client := redisClient(t, s)
	d := redisFullDump{dumpHashes(t, client), map[string]map[string]float64{}, map[string][]redisEntry{}}
	for _, key := range redisKeys(t, client, "zset") {
		members, err := client.ZRangeWithScores(t.Context(), key, 0, -1).Result()
		testenv.Check(t, err)
		d.SortedSets[key] = map[string]float64{}
		for _, m := range members {
			d.SortedSets[key][m.Member.(string)] = m.Score
		}
	}
	for _, key := range redisKeys(t, client, "stream") {
		entries, err := client.XRange(t.Context(), key, "-", "+").Result()
		testenv.Check(t, err)
		for _, e := range entries {
			fields := map[string]rawValue{}
			for name, value := range e.Values {
				fields[name] = rawValueOf([]byte(value.(string)))
			}
			d.Streams[key] = append(d.Streams[key], redisEntry{e.ID, fields})
		}
	}
	expectAllKeys(t, client, len(d.Hashes)+len(d.SortedSets)+len(d.Streams))
	return indentedJSON(t, d)
}

func restoreRedisFull(t *testing.T, dump []byte) string {
	s := storeenv.Own(t, storeenv.RedisFull)
	client, d := redisClient(t, s), parseJSON[redisFullDump](t, dump)
	d.Hashes.restore(t, client)
	for key, members := range d.SortedSets {
		for member, score := range members {
			testenv.Check(t, client.ZAdd(t.Context(), key, redis.Z{Score: score, Member: member}).Err())
		}
	}
	for key, entries := range d.Streams {
		for _, e := range entries {
			fields := map[string]any{}
			for name, value := range e.Fields {
				fields[name] = value.bytes()
			}
			testenv.Check(t, client.XAdd(t.Context(), &redis.XAddArgs{Stream: key, ID: e.ID, Values: fields}).Err())
		}
	}
	return s.URL
}

// natsDump is a stream with its messages, the oldest first.
type natsDump struct {
	Stream   jetstream.StreamConfig `json:"stream"`
	Messages []natsMessage          `json:"messages"`
}

type natsMessage struct {
	Subject string      `json:"subject"`
	Header  nats.Header `json:"header,omitempty"`
	rawValue
}

func natsClient(t *testing.T, s *storeenv.Store) jetstream.JetStream {
	conn, err := nats.Connect(s.Server.(*natstest.Server).URL(), nats.Timeout(patience))
	testenv.Check(t, err)
	t.Cleanup(conn.Close)
	client, err := jetstream.New(conn, jetstream.WithDefaultTimeout(patience))
	testenv.Check(t, err)
	return client
}

func dumpNATS(t *testing.T, s *storeenv.Store) []byte {
	stream, err := natsClient(t, s).Stream(t.Context(), "KV_"+s.Name)
	testenv.Check(t, err)
	info := stream.CachedInfo()
	d := natsDump{Stream: info.Config}
	d.Stream.Metadata = nil // the version of the server
	for next := info.State.FirstSeq; uint64(len(d.Messages)) < info.State.Msgs; {
		m, err := stream.GetMsg(t.Context(), next, jetstream.WithGetMsgSubject(">")) // or the first one after next
		testenv.Check(t, err)
		// These headers were the conditions of the write.
		maps.DeleteFunc(m.Header, func(name string, _ []string) bool { return strings.HasPrefix(name, "Nats-Expected-") })
		d.Messages = append(d.Messages, natsMessage{m.Subject, m.Header, rawValueOf(m.Data)})
		next = m.Sequence + 1
	}
	return indentedJSON(t, d)
}

func restoreNATS(t *testing.T, dump []byte) string {
	s := storeenv.Own(t, storeenv.NATS)
	client, d := natsClient(t, s), parseJSON[natsDump](t, dump)
	_, err := client.CreateStream(t.Context(), d.Stream)
	testenv.Check(t, err)
	for _, m := range d.Messages {
		_, err := client.PublishMsg(t.Context(), &nats.Msg{Subject: m.Subject, Header: m.Header, Data: justRenewed(m.bytes())})
		testenv.Check(t, err)
	}
	return s.URL
}

// consulKey is a key as "consul kv export" prints it.
type consulKey struct {
	Key   string `json:"key"`
	Flags uint64 `json:"flags"`
	Value []byte `json:"value"`
}

func consulKV(t *testing.T, s *storeenv.Store, method, path string, body []byte) []byte {
	url := "http://" + s.Server.(*consultest.Server).Addr() + "/v1/kv/" + path
	answer, err := testenv.Request{Method: method, URL: url, Body: string(body)}.Do(t.Context())
	testenv.Check(t, err)
	return []byte(answer.Body)
}

func dumpConsul(t *testing.T, s *storeenv.Store) []byte {
	return indentedJSON(t, parseJSON[[]consulKey](t, consulKV(t, s, http.MethodGet, "?recurse&consistent", nil)))
}

func restoreConsul(t *testing.T, dump []byte) string {
	s := storeenv.Own(t, storeenv.Consul)
	for _, key := range parseJSON[[]consulKey](t, dump) {
		consulKV(t, s, http.MethodPut, fmt.Sprintf("%s?flags=%d", key.Key, key.Flags), justRenewed(key.Value))
	}
	return s.URL
}

// kubeLease is a Lease without the fields that the API server sets.
type kubeLease struct {
	Metadata struct {
		Name        string            `json:"name"`
		Labels      map[string]string `json:"labels"`
		Annotations map[string]string `json:"annotations"`
	} `json:"metadata"`
	Spec json.RawMessage `json:"spec"`
}

func kubeLeases(namespace string) string {
	return "/apis/coordination.k8s.io/v1/namespaces/" + namespace + "/leases"
}

func dumpKube(t *testing.T, s *storeenv.Store) []byte {
	list, err := s.Server.(*kubetest.Server).Do(t.Context(), http.MethodGet, kubeLeases("default"), "")
	testenv.Check(t, err)
	return indentedJSON(t, parseJSON[struct{ Items []kubeLease }](t, []byte(list)).Items)
}

// restoreKube uses a new namespace, because the dump names its objects.
func restoreKube(t *testing.T, dump []byte) string {
	s := storeenv.Shared(t, storeenv.Kube)
	create := func(path, object string) {
		_, err := s.Server.(*kubetest.Server).Do(t.Context(), http.MethodPost, path, object)
		testenv.Check(t, err)
	}
	create("/api/v1/namespaces", fmt.Sprintf(`{"metadata": {"name": %q}}`, s.Name))
	for _, lease := range parseJSON[[]kubeLease](t, dump) {
		const annotation = "tenure-go.github.io/value" // a random text, and the value in base64
		random, text, _ := strings.Cut(lease.Metadata.Annotations[annotation], " ")
		value, err := base64.StdEncoding.DecodeString(text)
		testenv.Check(t, err)
		lease.Metadata.Annotations[annotation] = random + " " + base64.StdEncoding.EncodeToString(justRenewed(value))
		create(kubeLeases(s.Name), string(indentedJSON(t, lease)))
	}
	return strings.Replace(s.URL, "default/"+s.Name, s.Name+"/tenure", 1)
}
