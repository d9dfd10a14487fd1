//go:build unix

package languages

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

func (w *world) write(name string, content []byte) string {
	w.t.Helper()
	path := filepath.Join(w.dir, name)
	testenv.Check(w.t, os.WriteFile(path, content, 0o700))
	return path
}

// firstCode returns the first block of a page in the language.
func firstCode(t *testing.T, page, language string) string {
	t.Helper()
	text, err := os.ReadFile("../../" + page)
	testenv.Check(t, err)
	_, rest, _ := strings.Cut(string(text), "```"+language+"\n")
	code, _, _ := strings.Cut(rest, "```")
	return code
}

// installers install the client with or without the command, and return the command line of a README's program.
var installers = map[string]func(w *world, withCommand bool) []string{
	"pip": func(w *world, withCommand bool) []string {
		wheel, python := plainWheel, filepath.Join(w.dir, "venv/bin/python3")
		if withCommand {
			wheel = platformWheel
		}
		w.run("python3", "-m", "venv", "--without-pip", "venv")
		w.run("python3", "-m", "pip", "--python", python, "install", "--no-index", "--disable-pip-version-check", w.built(wheel))
		if withCommand {
			w.run(filepath.Join(w.dir, "venv/bin/tenure"), "version")
		}
		return []string{python, "-uc", firstCode(w.t, pythonPage, "python")}
	},
	"npm": func(w *world, withCommand bool) []string {
		w.write("package.json", []byte("{}"))
		install := []string{"npm", "install", "--offline", "--no-audit", "--no-fund", "--ignore-scripts", w.built(plainNpm)}
		if withCommand {
			w.run(append(install, w.built(platformNpm))...)
			w.run(filepath.Join(w.dir, "node_modules/.bin/tenure"), "version")
		} else {
			w.run(install...)
		}
		node := strings.TrimSpace(w.run("node", "-p", "process.execPath"))
		return []string{node, w.write("main.mjs", []byte(firstCode(w.t, nodePage, "js")))}
	},
}

func TestTheProgramsOfTheReadmesLeadAfterOneInstall(t *testing.T) {
	t.Parallel()
	for name, install := range installers {
		for _, withCommand := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ",command=", withCommand), func(t *testing.T) {
				t.Parallel()
				w := newWorld(t)
				line := install(w, withCommand)
				// The PATH has only the user's folder. A script there tells that it was chosen.
				w.env = []string{"PATH=" + w.dir, "HOME=" + w.dir, "TENURE_STORE=sqlite:tenure.db"}
				script := []byte("#!/bin/sh\n: >\"$HOME/chosen\"\nexec '" + os.Getenv("TENURE_BIN") + "' \"$@\"\n")
				leads := func(when string, wantScript bool) {
					t.Helper()
					p := w.start(line...)
					p.await("leading", 1)
					p.Kill()
					if chosen := os.Remove(filepath.Join(w.dir, "chosen")) == nil; chosen != wantScript {
						t.Errorf("%s: the script was chosen: %t, want %t", when, chosen, wantScript)
					}
				}
				if withCommand {
					leads("with nothing on the PATH", false)
				}
				w.write("tenure", script)
				leads("with tenure on the PATH", !withCommand)
				testenv.Check(t, os.Remove(filepath.Join(w.dir, "tenure")))
				w.env = append(w.env, "TENURE_BIN="+w.write("other", script))
				leads("with TENURE_BIN", true)
			})
		}
	}
}

// elfHeader returns the start of a program for Linux with one segment.
func elfHeader(machine uint16, segment byte) []byte {
	b := make([]byte, 120)
	copy(b, "\x7fELF\x02\x01\x01")
	binary.LittleEndian.PutUint16(b[18:], machine)
	b[32], b[54], b[56], b[64] = 64, 56, 1, segment
	return b
}

// machoHeader returns the start of a program for macOS 12.
func machoHeader(cpu uint32) (b []byte) {
	for _, word := range []uint32{0xfeedfacf, cpu, 0, 2, 1, 24, 0, 0, 0x32, 24, 1, 12 << 16, 12 << 16, 0} {
		b = binary.LittleEndian.AppendUint32(b, word)
	}
	return b
}

// Headers stand in for the binaries, because cross-compiling takes minutes.
func TestInstallersChooseTheBinaryOfTheirPlatform(t *testing.T) {
	t.Parallel()
	const load = 1
	platforms := []struct {
		os, cpu string
		binary  []byte
		pip     []string
	}{
		{"linux", "x64", elfHeader(62, load), []string{"manylinux2014_x86_64", "musllinux_1_1_x86_64"}},
		{"linux", "arm64", elfHeader(183, load), []string{"manylinux_2_17_aarch64", "musllinux_1_1_aarch64"}},
		{"darwin", "x64", machoHeader(0x1000007), []string{"macosx_13_0_x86_64"}},
		{"darwin", "arm64", machoHeader(0x100000c), []string{"macosx_12_0_arm64"}},
		{"win32", "x64", nil, []string{"win_amd64"}},
	}
	w := newWorld(t)
	tool, err := filepath.Abs("../../tools/packages/clients")
	testenv.Check(t, err)
	build := []string{tool, "build", "v1.2.3", "dist"}
	for _, p := range platforms[:4] {
		build = append(build, w.write(p.os+p.cpu, p.binary))
	}
	w.run(build...)
	// npm takes the optional dependencies from the files, in place of a registry.
	var overrides []string
	for _, p := range platforms[:4] {
		overrides = append(overrides, fmt.Sprintf(`"@tenure-client/%s-%s": "file:%s/dist/tenure-client-%[1]s-%[2]s-1.2.3.tgz"`, p.os, p.cpu, w.dir))
	}
	check := func(pattern string, want []byte) {
		t.Helper()
		files, err := filepath.Glob(filepath.Join(w.dir, pattern))
		if err != nil || len(files) != min(len(want), 1) {
			t.Fatalf("%s matches %q: %v", pattern, files, err)
		}
		for _, file := range files {
			got, err := os.ReadFile(file)
			testenv.Check(t, err)
			info, err := os.Stat(file)
			testenv.Check(t, err)
			if !slices.Equal(got, want) || info.Mode()&0o100 == 0 {
				t.Errorf("%s is another platform's binary, or cannot run: %v", file, info.Mode())
			}
		}
	}
	for _, p := range platforms {
		for _, tag := range p.pip {
			w.run("python3", "-m", "pip", "install", "--no-index", "--disable-pip-version-check", "--no-compile", "--find-links", "dist",
				"--only-binary", ":all:", "--platform", tag, "--target", tag, "tenure-client")
			check(tag+"/tenure/bin/tenure", p.binary)
		}
		folder := "npm-" + p.os + p.cpu
		testenv.Check(t, os.Mkdir(filepath.Join(w.dir, folder), 0o700))
		w.write(folder+"/package.json", []byte(`{"overrides": {`+strings.Join(overrides, ",")+`}}`))
		w.run("npm", "install", "--offline", "--no-audit", "--no-fund", "--prefix", folder, "--os", p.os, "--cpu", p.cpu, w.dir+"/dist/tenure-client-1.2.3.tgz")
		check(folder+"/node_modules/@tenure-client/*/bin/tenure", p.binary)
	}

	for want, binaries := range map[string][]string{
		"is no program for Linux or macOS": {w.write("riscv", elfHeader(243, load))},
		"is the second binary":             {"linuxx64", "linuxx64"},
	} {
		p := w.start(append([]string{tool, "npm", "v1.2.3", "refused"}, binaries...)...)
		p.await(want, 1)
		if p.Wait() == nil {
			t.Errorf("%s: the build has succeeded", want)
		}
	}
}
