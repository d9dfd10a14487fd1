//go:build unix

package languages

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// Each program gets the guide's SQL and some terms as JSON. It begins each term, and prints how many rows its fence changes.
const (
	fencePython = `
import json, os, re, sqlite3, sys, psycopg
job, lite = json.loads(sys.argv[1]), sys.argv[2] == "sqlite"
db = sqlite3.connect("app.db") if lite else psycopg.connect(os.environ["DATABASE_URL"])
def run(script, term):
    for sql in script.split(";")[:-1]:
        rows = db.execute(sql if lite else re.sub(r":(\w+)", r"%(\1)s", sql), term).rowcount
    db.commit()
    return rows
run(job["create"], {})
for term in job["terms"]:
    run(job["begin"], term)
    print(run(job["fence"], term), end="")
`
	fenceNode = `
import pg from "pg";
const job = JSON.parse(process.argv[1]), db = new pg.Client(process.env.DATABASE_URL);
await db.connect();
async function run(script, term) {
  let result;
  await db.query("BEGIN");
  for (const sql of script.split(";").slice(0, -1)) {
    const values = [];
    result = await db.query(sql.replace(/:(\w+)/g, (_, name) => "$" + values.push(term[name])), values);
  }
  await db.query("COMMIT");
  return result.rowCount;
}
await run(job.create, {});
for (const term of job.terms) {
  await run(job.begin, term);
  process.stdout.write(String(await run(job.fence, term)));
}
await db.end();
`
)

func TestTheSQLOfTheGuideRefusesEarlierCounts(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("../../docs/guide/fencing.md")
	testenv.Check(t, err)
	blocks := regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllStringSubmatch(string(guide), -1)
	blocks = slices.DeleteFunc(blocks, func(block []string) bool { return !strings.Contains(block[1], "tenure_fences") })
	if len(blocks) != 4 {
		t.Fatalf("the guide has %d blocks of SQL for tenure_fences, want 4", len(blocks))
	}
	var terms []map[string]any
	var want strings.Builder
	for _, c := range []struct {
		shard        string
		token, epoch int64
		rows         string
	}{
		{"3", 11, 0, "1"}, // of an agent that sends no epoch
		{"0", 13, 10, "1"},
		{"1", 12, 10, "1"},
		{"0", 1<<40 + 2, 1 << 40, "1"}, // the count has changed
		{"1", 12, 10, "0"},
		{"2", 14, 10, "0"}, // it has no row yet
		{"3", 11, 0, "0"},
		{"1", 1<<40 + 1, 1 << 40, "1"},
		{"0", 1<<40 + 1, 1 << 40, "0"},
	} {
		terms = append(terms, map[string]any{"shard": c.shard, "token": c.token, "epoch": c.epoch})
		want.WriteString(c.rows)
	}
	job, err := json.Marshal(map[string]any{"create": blocks[0][1], "begin": blocks[2][1], "fence": blocks[3][1], "terms": terms})
	testenv.Check(t, err)
	e := newExample(t, "node-timer")
	e.installNode()
	for name, line := range map[string][]string{
		"Python, SQLite":     {"python3", "-c", fencePython, string(job), "sqlite"},
		"Python, PostgreSQL": {"python3", "-c", fencePython, string(job), "postgres"},
		"Node, PostgreSQL":   {"node", "--input-type=module", "-e", fenceNode, string(job)},
	} {
		e.sql("DROP TABLE IF EXISTS tenure_fences")
		p := e.start(line...)
		testenv.Eventually(t, name+" ends", p.HasEnded)
		if err := p.Wait(); err != nil || p.out.String() != want.String() {
			t.Errorf("%s: changed rows %s, want %s: %v", name, p.out.String(), want.String(), err)
		}
	}
}
