package main

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// user is the UID that the image runs as, the same as in examples/container. It has no /etc/passwd entry, because nothing looks it up.
const user = 65532

// certificatesNotice is the license notice for the CA certificates, the image's only third-party content outside the binary.
const certificatesNotice = `
===== /etc/ssl/certs/ca-certificates.crt

These root certificates come from Mozilla's NSS, under the Mozilla Public License 2.0 (https://mozilla.org/MPL/2.0/).
Their source is lib/ckfw/builtins/certdata.txt at https://hg.mozilla.org/projects/nss.
`

// licenses holds Tenure's license and the notices for the third-party content in the image.
type licenses struct{ own, thirdParty []byte }

func readLicenses(license, notices string) (licenses, error) {
	own, err := os.ReadFile(license)
	if err != nil {
		return licenses{}, err
	}
	thirdParty, err := os.ReadFile(notices)
	if err != nil {
		return licenses{}, err
	}
	return licenses{own, append(thirdParty, certificatesNotice...)}, nil
}

// addPart copies one architecture's binary into the directory parts. The architectures are built concurrently by independent processes.
// Each process then writes an image from all the parts that exist so far, so the last one writes the complete image.
func addPart(parts, arch, binary string) error {
	if err := os.MkdirAll(parts, 0o755); err != nil {
		return err
	}
	text, err := os.ReadFile(binary)
	if err != nil {
		return err
	}
	unlock, err := lock(parts)
	if err != nil {
		return err
	}
	defer unlock()
	return os.WriteFile(filepath.Join(parts, arch), text, 0o755)
}

// lock takes an exclusive flock on dir, waiting for other processes to release it.
func lock(dir string) (unlock func(), err error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", dir, err), f.Close())
	}
	return func() { _ = f.Close() }, nil // closing releases the lock
}

// writeImage writes an OCI archive with an image for each platform whose binary is in parts.
func writeImage(out, parts string, texts licenses, r release, date time.Time) error {
	unlock, err := lock(parts)
	if err != nil {
		return err
	}
	defer unlock()
	binaries, err := os.ReadDir(parts) // sorted by name
	if err != nil {
		return err
	}
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	tag := strings.ReplaceAll(r.Version, "+", ".") // tags cannot contain "+"; the npm packages make the same substitution
	var forDocker tarball.Manifest
	for _, b := range binaries {
		image, err := platformImage(filepath.Join(parts, b.Name()), b.Name(), texts, r, date)
		if err != nil {
			return fmt.Errorf("image for %s: %w", b.Name(), err)
		}
		entry, err := dockerEntry(image, "tenure:"+tag+"-"+b.Name())
		if err != nil {
			return err
		}
		forDocker = append(forDocker, entry)
		platform := v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: b.Name()}}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: runnable{image}, Descriptor: platform})
	}
	dir, err := os.MkdirTemp(filepath.Dir(out), ".image-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }() // best-effort cleanup of temporary files
	// When given no image name, container tools expect the archive to have a single entry. So nest the multi-platform index under one.
	name := map[string]string{
		"org.opencontainers.image.ref.name": tag,
		"io.containerd.image.name":          "docker.io/library/tenure:" + tag, // the form that "docker load" needs
	}
	files := filepath.Join(dir, "layout")
	l, err := layout.Write(files, mutate.IndexMediaType(empty.Index, types.OCIImageIndex))
	if err != nil {
		return err
	}
	if err := l.AppendIndex(index, layout.WithAnnotations(name)); err != nil {
		return err
	}
	manifest, err := json.Marshal(forDocker)
	if err != nil {
		return err
	}
	if err := l.WriteFile("manifest.json", manifest, 0o644); err != nil {
		return err
	}
	archive := filepath.Join(dir, "archive")
	if err := writeArchive(archive, files, date); err != nil {
		return err
	}
	return os.Rename(archive, out)
}

// runnable wraps an image to omit the artifact type from its index entry. An artifact type would mark the entry as not runnable.
type runnable struct{ v1.Image }

func (runnable) ArtifactType() (string, error) { return "", nil }

// platformImage returns the image for one architecture.
func platformImage(binary, arch string, texts licenses, r release, date time.Time) (v1.Image, error) {
	rootfs, err := rootFiles(binary, texts, date)
	if err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(rootfs)), nil
	}, tarball.WithMediaType(types.OCILayer))
	if err != nil {
		return nil, err
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err := mutate.Append(base, mutate.Addendum{
		Layer: layer, MediaType: types.OCILayer,
		History: v1.History{Created: v1.Time{Time: date}, CreatedBy: "tenure " + r.Version},
	})
	if err != nil {
		return nil, err
	}
	config, err := image.ConfigFile()
	if err != nil {
		return nil, err
	}
	config = config.DeepCopy()
	config.OS, config.Architecture, config.Created = "linux", arch, v1.Time{Time: date}
	config.Config = v1.Config{
		Entrypoint: []string{"tenure"},
		User:       fmt.Sprintf("%d:%d", user, user),
		// Set HOME to a writable directory, because the store "local" is created there.
		Env: []string{"PATH=/usr/local/bin:/usr/bin:/bin", "HOME=/data"},
		Labels: map[string]string{
			"org.opencontainers.image.title":    "tenure",
			"org.opencontainers.image.version":  r.Version,
			"org.opencontainers.image.revision": r.FullCommit,
			"org.opencontainers.image.source":   "https://github.com/tenure-go/tenure",
			"org.opencontainers.image.licenses": "Apache-2.0",
		},
	}
	return mutate.ConfigFile(image, config)
}

// rootFiles returns the image's root file system as a tar archive: the binary, the CA certificates, the licenses, and the writable
// directories.
func rootFiles(binary string, texts licenses, date time.Time) ([]byte, error) {
	program, err := os.ReadFile(binary)
	if err != nil {
		return nil, err
	}
	var authorities bytes.Buffer
	for root := range bundle.Roots() {
		if root.Constraint != nil {
			continue // this root is trusted only with constraints, which a PEM bundle cannot express
		}
		if err := pem.Encode(&authorities, &pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}); err != nil {
			return nil, err
		}
	}
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, f := range []struct {
		name  string
		mode  int64
		owner int
		text  []byte
	}{
		{name: "data/", mode: 0o755, owner: user},
		{name: "etc/", mode: 0o755},
		{name: "etc/ssl/", mode: 0o755},
		{name: "etc/ssl/certs/", mode: 0o755},
		{name: "etc/ssl/certs/ca-certificates.crt", mode: 0o644, text: authorities.Bytes()},
		{name: "tmp/", mode: 0o1777},
		{name: "usr/", mode: 0o755},
		{name: "usr/local/", mode: 0o755},
		{name: "usr/local/bin/", mode: 0o755},
		{name: "usr/local/bin/tenure", mode: 0o755, text: program},
		{name: "usr/share/", mode: 0o755},
		{name: "usr/share/doc/", mode: 0o755},
		{name: "usr/share/doc/tenure/", mode: 0o755},
		{name: "usr/share/doc/tenure/copyright", mode: 0o644, text: texts.own},
		{name: "usr/share/doc/tenure/third-party-licenses.txt", mode: 0o644, text: texts.thirdParty},
	} {
		h := &tar.Header{Name: f.name, Mode: f.mode, Uid: f.owner, Gid: f.owner, Size: int64(len(f.text)), ModTime: date}
		if err := w.WriteHeader(h); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.text); err != nil {
			return nil, err
		}
	}
	err = w.Close() // pads the last file and adds the trailer, so it must precede b.Bytes
	return b.Bytes(), err
}

// writeArchive packs dir into a tar archive. The output is reproducible.
func writeArchive(name, dir string, date time.Time) (err error) {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	w := tar.NewWriter(f)
	err = fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, path))
		if err != nil {
			return err
		}
		if err := w.WriteHeader(&tar.Header{Name: path, Mode: 0o644, Size: int64(len(text)), ModTime: date}); err != nil {
			return err
		}
		_, err = w.Write(text)
		return err
	})
	if err != nil {
		return err
	}
	return w.Close()
}
