package cli

import (
	"cmp"
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"time"
)

// lastRelease is the newest release in CHANGELOG.md. It can't be taken from the build info, because a clone may have no tags.
const lastRelease = "0.11.0"

// Release builds set these with -ldflags; see .goreleaser.yaml.
var release, commit string

// Version returns the version, the commit and the platform of this build.
func Version() VersionJSON {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	version, revision := nameBuild(lastRelease, info)
	return VersionJSON{
		Version: cmp.Or(release, version), Commit: cmp.Or(commit, revision),
		Go: runtime.Version(), System: runtime.GOOS + "/" + runtime.GOARCH,
	}
}

// pseudoVersion matches the time and the commit in the version that Go gives to a commit without a tag.
var pseudoVersion = regexp.MustCompile(`[-.](\d{14})-([0-9a-f]{12})(?:\+dirty)?$`)

// nameBuild returns a build's version, and its commit if Go recorded one. The version has the same format that tools/packages/version
// prints, so a commit gets the same version however it was built.
func nameBuild(last string, info *debug.BuildInfo) (version, revision string) {
	var stamp string
	var modified bool
	pseudo := pseudoVersion.FindStringSubmatch(info.Main.Version)
	if pseudo != nil { // "go install" of a commit records no vcs settings
		stamp, revision = pseudo[1], pseudo[2]
	}
	for _, setting := range info.Settings {
		switch setting.Key {
		case "vcs.revision":
			revision = setting.Value
		case "vcs.modified":
			modified = setting.Value == "true"
		case "vcs.time":
			if at, err := time.Parse(time.RFC3339, setting.Value); err == nil {
				stamp = at.UTC().Format("20060102150405")
			}
		}
	}
	switch {
	case pseudo == nil && !modified && strings.HasPrefix(info.Main.Version, "v"):
		return info.Main.Version, revision
	case stamp == "":
		return versionAfter(last) + "+local", revision
	case modified:
		return versionAfter(last) + "." + stamp + "+local", revision
	}
	return fmt.Sprintf("%s.%s+g%.7s", versionAfter(last), stamp, revision), revision
}

// versionAfter returns a version that sorts after a release, and before every release that can follow it.
func versionAfter(last string) string {
	if strings.Contains(last, "-") {
		return "v" + last + ".post"
	}
	dot := strings.LastIndexByte(last, '.')
	patch, _ := strconv.Atoi(last[dot+1:]) // can't fail: a test checks lastRelease against the changelog
	return fmt.Sprintf("v%s.%d-dev", last[:dot], patch+1)
}

// VersionJSON is the JSON form of "tenure version".
type VersionJSON struct {
	Version string `json:"version"`
	Commit  string `json:"commit,omitempty"`
	Go      string `json:"go"`
	System  string `json:"system"`
}
