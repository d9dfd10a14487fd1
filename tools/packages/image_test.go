package main

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

// The image has all platforms, although they are built at the same time and in any order.
func TestImageHasEveryPlatform(t *testing.T) {
	t.Parallel()
	first, second := buildImage(t), buildImage(t)
	if !bytes.Equal(first, second) {
		t.Error("the same binaries make another image each time")
	}
	index := readIndex(t, first)
	if err := validate.Index(index); err != nil {
		t.Error(err)
	}
	top, err := index.IndexManifest()
	if err != nil {
		t.Fatal(err)
	}
	if len(top.Manifests) != 1 || top.Manifests[0].Annotations["org.opencontainers.image.ref.name"] != "1.2.3-dev.1.gabc" {
		t.Fatalf("want one entry, of the name 1.2.3-dev.1.gabc: %+v", top.Manifests)
	}
	platforms, err := index.ImageIndex(top.Manifests[0].Digest)
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := platforms.IndexManifest()
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, d := range manifest.Manifests {
		found = append(found, d.Platform.String()+d.ArtifactType)
		image, err := platforms.Image(d.Digest)
		if err != nil {
			t.Fatal(err)
		}
		checkImage(t, image, d.Platform.Architecture)
	}
	if !slices.Equal(found, []string{"linux/amd64", "linux/arm64"}) {
		t.Errorf("platforms: %v", found)
	}
}

func TestImageIsInDockersOwnFormatToo(t *testing.T) {
	t.Parallel()
	archive := buildImage(t)
	for _, arch := range []string{"amd64", "arm64"} {
		tag, err := name.NewTag("tenure:1.2.3-dev.1.gabc-" + arch)
		if err != nil {
			t.Fatal(err)
		}
		image, err := tarball.Image(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(archive)), nil }, &tag)
		if err != nil {
			t.Fatal(err)
		}
		checkImage(t, image, arch)
	}
}

// checkLayersAreComplete checks the padding and the trailer of each layer. Go's reader does not need them, but GNU tar does.
func checkLayersAreComplete(t *testing.T, image v1.Image) {
	t.Helper()
	layers, err := image.Layers()
	if err != nil {
		t.Fatal(err)
	}
	for _, layer := range layers {
		r, err := layer.Uncompressed()
		if err != nil {
			t.Fatal(err)
		}
		archive, err := io.ReadAll(r)
		if err := errors.Join(err, r.Close()); err != nil {
			t.Fatal(err)
		}
		const block = 512
		if len(archive)%block != 0 || !bytes.HasSuffix(archive, make([]byte, 2*block)) {
			t.Errorf("a layer of %d bytes does not end with whole blocks and a trailer", len(archive))
		}
	}
}

// checkImage checks the properties that the image shares with that of examples/container.
func checkImage(t *testing.T, image v1.Image, arch string) {
	t.Helper()
	config, err := image.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	if c := config.Config; config.Architecture != arch || c.User != "65532:65532" || !slices.Equal(c.Entrypoint, []string{"tenure"}) {
		t.Errorf("%s: %+v", arch, config)
	}
	checkLayersAreComplete(t, image)
	files := map[string]string{}
	r := tar.NewReader(mutate.Extract(image))
	for {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		files[strings.TrimSuffix(h.Name, "/")] = fmt.Sprintf("%o %d %.27s", h.Mode, h.Uid, text)
	}
	for name, want := range map[string]string{
		"usr/local/bin/tenure":              "755 0 binary for " + arch,
		"etc/ssl/certs/ca-certificates.crt": "644 0 -----BEGIN CERTIFICATE-----",
		"data":                              "755 65532 ",
		"tmp":                               "1777 0 ",

		"usr/share/doc/tenure/copyright":                "644 0 text of the license",
		"usr/share/doc/tenure/third-party-licenses.txt": "644 0 text of the notices\n===== /",
	} {
		if got := files[name]; got != want {
			t.Errorf("%s: %s is %q, want %q", arch, name, got, want)
		}
	}
}

func buildImage(t *testing.T) []byte {
	t.Helper()
	dir := t.TempDir()
	out := filepath.Join(dir, "image.tar")
	for _, file := range []string{"license", "notices"} {
		if err := os.WriteFile(filepath.Join(dir, file), []byte("text of the "+file), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var platforms sync.WaitGroup
	for _, arch := range []string{"arm64", "amd64"} {
		binary := filepath.Join(dir, arch)
		if err := os.WriteFile(binary, []byte("binary for "+arch), 0o600); err != nil {
			t.Fatal(err)
		}
		platforms.Go(func() {
			err := run(t.Context(), []string{
				"image", "-binary", binary, "-arch", arch, "-parts", filepath.Join(dir, "parts"), "-o", out,
				"-license", filepath.Join(dir, "license"), "-notices", filepath.Join(dir, "notices"),
				"-version", "1.2.3-dev.1+gabc", "-commit", "abc", "-date", time.Unix(1e9, 0).UTC().Format(time.RFC3339),
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	platforms.Wait()
	text, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// readIndex unpacks an OCI archive.
func readIndex(t *testing.T, archive []byte) v1.ImageIndex {
	t.Helper()
	dir := t.TempDir()
	r := tar.NewReader(bytes.NewReader(archive))
	for {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(dir, filepath.FromSlash(h.Name))
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	index, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		t.Fatal(err)
	}
	return index
}
