package repo_test

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var workspaceFolder = regexp.MustCompile(`(?m)^\t\./(.+)$`)

// "go get" and "go work sync" raise versions without asking for a reason.
func TestLibrariesRequireTheVersionsOfTheTable(t *testing.T) {
	t.Parallel()
	page := fileText(t, "MAINTAINING.md")
	for _, m := range workspaceFolder.FindAllStringSubmatch(fileText(t, "go.work"), -1) {
		folder := m[1]
		if top, _, _ := strings.Cut(folder, "/"); top == "cmd" || top == "examples" || top == "test" {
			continue
		}
		row := regexp.MustCompile("(?m)^\\| `" + folder + "` \\| `(\\S+ v\\S+)` \\|").FindStringSubmatch(page)
		if row == nil {
			t.Errorf("the table of versions in MAINTAINING.md lacks %s", folder)
		} else if !strings.Contains(fileText(t, folder+"/go.mod"), row[1]+"\n") {
			t.Errorf("%s/go.mod does not require %s: go back to it, or give the reason in MAINTAINING.md", folder, row[1])
		}
	}
}

var (
	releaseHeading = regexp.MustCompile(`(?m)^## \[(\d+\.\d+\.\d+[^\]]*)\] - (\d{4}-\d\d-\d\d)$`)
	releaseRow     = regexp.MustCompile("(?m)^\\| (\\d+\\.\\d+\\.\\d+) \\| `([0-9a-f]{7})` \\| (\\S+) \\|")
)

// A build without tags, and a client's folder without the rest of the clone, take their version from these lines.
func TestTheCodeKnowsTheLastReleaseOfTheChangelog(t *testing.T) {
	t.Parallel()
	heading := releaseHeading.FindStringSubmatch(fileText(t, "CHANGELOG.md"))
	if heading == nil {
		t.Fatal("CHANGELOG.md has no release")
	}
	last := heading[1]
	later := last + ".post"
	if dot := strings.LastIndexByte(last, '.'); !strings.Contains(last, "-") {
		patch, _ := strconv.Atoi(last[dot+1:]) // the pattern allows only digits
		later = last[:dot+1] + strconv.Itoa(patch+1) + "-dev"
	}
	for file, line := range map[string]string{
		"cmd/tenure/internal/cli/version.go": `const lastRelease = "` + last + `"`,
		"clients/node/package.json":          `"version": "` + later + `",`,
		"clients/python/setup.py":            `version = "` + later + `"`,
	} {
		if !strings.Contains(fileText(t, file), line+"\n") {
			t.Errorf("the last release in CHANGELOG.md is %s, so %s needs the line: %s", last, file, line)
		}
	}
}

// "make release" reads the table, and the tests of upgrades and of stored data read the list of commits.
func TestTheTableOfReleasesAgreesWithTheChangelogAndTheTools(t *testing.T) {
	t.Parallel()
	var table, commits, changelog []string
	for _, row := range releaseRow.FindAllStringSubmatch(fileText(t, "docs/upgrading.md"), -1) {
		table, commits = append(table, row[1]+" of "+row[3]), append(commits, row[2])
	}
	if list := strings.Fields(fileText(t, "tools/released/commits")); !slices.Equal(commits, list) {
		t.Errorf("docs/upgrading.md has the commits %q, and tools/released/commits has %q", commits, list)
	}
	text, previous := fileText(t, "CHANGELOG.md"), ""
	for _, heading := range slices.Backward(releaseHeading.FindAllStringSubmatch(text, -1)) {
		if strings.Contains(heading[1], "-") {
			continue
		}
		if steps := "### Upgrade from " + previous; previous != "" && !strings.Contains(text, "\n"+steps+"\n") {
			t.Errorf("CHANGELOG.md needs the steps to %s, under %q", heading[1], steps)
		}
		changelog, previous = append(changelog, heading[1]+" of "+heading[2]), heading[1]
	}
	if len(changelog) == 0 {
		t.Fatal("CHANGELOG.md has no release")
	}
	// The changelog omits the oldest releases. The table may lack the newest, because the commit of a release cannot name itself.
	first := slices.Index(table, changelog[0])
	if first < 0 || !slices.Equal(table[first:], changelog) && !slices.Equal(table[first:], changelog[:len(changelog)-1]) {
		t.Errorf("docs/upgrading.md has the releases %q, and CHANGELOG.md has %q", table, changelog)
	}
}

func TestTheChangelogIsSorted(t *testing.T) {
	t.Parallel()
	kinds := []string{"### Upgrade from", "### Safety", "### Other changes"}
	release, at := "", -1
	for line := range strings.SplitSeq(fileText(t, "CHANGELOG.md"), "\n") {
		switch {
		case strings.HasPrefix(line, "## "):
			release, at = line, -1
			if line != "## [Unreleased]" && !releaseHeading.MatchString(line) {
				t.Errorf("write %q as \"## [VERSION] - DATE\"", line)
			}
		case strings.HasPrefix(line, "### "):
			next := slices.Index(kinds, strings.TrimRight(strings.TrimSuffix(line, " or earlier"), " .0123456789"))
			if next <= at {
				t.Errorf("%s has %q: use the headings %q, in that order", release, line, kinds)
			}
			at = next
		case strings.HasPrefix(line, "- ") && at < 0:
			t.Fatalf("%s has an entry outside the headings %q: %s", release, kinds, line)
		}
	}
}

func fileText(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
