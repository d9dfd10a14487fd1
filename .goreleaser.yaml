# What a release consists of: "make packages" builds it, "make release" tags and publishes it.
version: 2
project_name: tenure
dist: dist/release

before:
  hooks:
    - tools/packages/files # man pages, completion scripts, units and licences, below dist/files

builds:
  - &build
    id: linux
    dir: cmd/tenure
    binary: tenure
    env: [CGO_ENABLED=0]
    goos: [linux]
    goarch: [amd64, arm64]
    flags: [-trimpath]
    ldflags: ["-s -w -X github.com/tenure-go/tenure/cmd/tenure/internal/cli.release=v{{ .Version }} -X github.com/tenure-go/tenure/cmd/tenure/internal/cli.commit={{ .FullCommit }}"]
    mod_timestamp: "{{ .CommitTimestamp }}"
    hooks:
      post: # each platform joins the image when its binary is there
        - >-
          dist/files/packages image -binary "{{ .Path }}" -arch {{ .Arch }} -parts dist/release/image
          -license LICENSE -notices dist/files/third-party-licenses.txt
          -version {{ .Version }} -commit {{ .FullCommit }} -date {{ .CommitDate }}
          -o dist/release/tenure_{{ .Version }}_linux_image.tar
  - <<: *build
    id: darwin
    goos: [darwin]
    hooks: {}

archives:
  - wrap_in_directory: true
    builds_info: {owner: root, group: root, mode: 0755, mtime: "{{ .CommitDate }}"}
    files:
      - {src: LICENSE, info: &info {owner: root, group: root, mode: 0644, mtime: "{{ .CommitDate }}"}}
      - {src: README.md, info: *info}
      - {src: dist/files/third-party-licenses.txt, strip_parent: true, info: *info}
      - {src: dist/files/completions/*, dst: completions, strip_parent: true, info: *info}
      - {src: dist/files/man/*, dst: man, strip_parent: true, info: *info}

nfpms:
  - package_name: tenure
    ids: [linux]
    formats: [deb, rpm]
    bindir: /usr/bin
    section: admin
    priority: optional
    maintainer: Tenure <https://github.com/tenure-go/tenure/issues>
    homepage: https://github.com/tenure-go/tenure
    license: Apache-2.0
    description: |-
      Leader election for programs
      Runs a program on one host at a time, and on another as soon as that one
      fails: over an etcd cluster, a file, or servers of its own.
    mtime: "{{ .CommitDate }}"
    rpm:
      summary: Leader election for programs
      buildhost: localhost
    scripts:
      postinstall: tools/packages/scripts/postinstall
      preremove: tools/packages/scripts/preremove
      postremove: tools/packages/scripts/postremove
    contents:
      - {dst: /etc/tenure, type: dir, file_info: {mode: 0755}}
      - {src: dist/files/units/tenure@.service, dst: /usr/lib/systemd/system/tenure@.service, file_info: &file {mode: 0644}}
      - {src: dist/files/units/tenure-unit@.service, dst: /usr/lib/systemd/system/tenure-unit@.service, file_info: *file}
      - {src: dist/files/units/tenure-address@.service, dst: /usr/lib/systemd/system/tenure-address@.service, file_info: *file}
      - {src: dist/files/units/tenure-address-keeper@.service, dst: /usr/lib/systemd/system/tenure-address-keeper@.service, file_info: *file}
      - {src: dist/files/units/tenure-cron@.service, dst: /usr/lib/systemd/system/tenure-cron@.service, file_info: *file}
      - {src: examples/systemd/tenure-stores.target, dst: /usr/lib/systemd/system/tenure-stores.target, file_info: *file}
      - {src: dist/files/units/tenure-serve.service, dst: /usr/lib/systemd/system/tenure-serve.service, file_info: *file}
      - {src: dist/files/man.gz/*, dst: /usr/share/man/man1/, file_info: *file}
      - {src: dist/files/completions/tenure.bash, dst: /usr/share/bash-completion/completions/tenure, file_info: *file}
      - {src: dist/files/completions/tenure.fish, dst: /usr/share/fish/vendor_completions.d/tenure.fish, file_info: *file}
      - {src: dist/files/completions/_tenure, dst: /usr/share/zsh/vendor-completions/_tenure, packager: deb, file_info: *file}
      - {src: dist/files/completions/_tenure, dst: /usr/share/zsh/site-functions/_tenure, packager: rpm, file_info: *file}
      - {src: README.md, dst: /usr/share/doc/tenure/README.md, file_info: *file}
      - {src: examples/systemd/README.md, dst: /usr/share/doc/tenure/systemd.md, file_info: *file}
      - {src: LICENSE, dst: /usr/share/doc/tenure/copyright, file_info: *file}
      - {src: dist/files/third-party-licenses.txt, dst: /usr/share/doc/tenure/third-party-licenses.txt, file_info: *file}

checksum:
  name_template: checksums.txt
  extra_files: &image
    - glob: dist/release/tenure_*_linux_image.tar

snapshot:
  version_template: "{{ .Env.SNAPSHOT_VERSION }}" # "make packages" sets it from tools/packages/version

changelog:
  disable: true # CHANGELOG.md has it: see tools/packages/release

release:
  github: {owner: tenure-go, name: tenure}
  prerelease: auto
  extra_files: *image
