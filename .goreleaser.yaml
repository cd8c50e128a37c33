# For `make release`, which sets the environment, writes the notices and gathers the files: see scripts/release.sh.
version: 2
project_name: captf-runner
dist: dist/release
snapshot:
  version_template: "{{ .Env.VERSION }}"
builds:
  - &command
    id: captf-runner
    binary: captf-runner
    main: ./cmd/captf-runner
    targets: [linux_amd64, linux_arm64, darwin_amd64, darwin_arm64]
    env: [CGO_ENABLED=0]
    flags: [-trimpath]
    ldflags: ["-s -w -funcalign=16 -buildid= -X main.version=v{{ .Version }} -X main.commit={{ .Env.COMMIT }}"]
  - <<: *command
    id: statesrv
    binary: statesrv
    main: ./cmd/statesrv
  - <<: *command
    id: captf
    binary: captf
    main: ./cmd/captf
    targets: [linux_amd64, linux_arm64, darwin_amd64, darwin_arm64, windows_amd64]
archives:
  - id: all
    allow_different_binary_count: true
    format_overrides: &zip
      - {goos: windows, formats: [zip]}
    files:
      - &notices {src: dist/THIRD_PARTY_NOTICES, strip_parent: true}
      - {src: dist/_files, dst: .}
  - id: plugin # krew takes an archive with one command
    ids: [captf]
    name_template: "kubectl-captf_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    format_overrides: *zip
    files: [*notices]
checksum:
  name_template: checksums.txt
release:
  github: {owner: captf, name: captf-runner}
krews:
  - name: captf
    ids: [plugin]
    url_template: "https://github.com/captf/captf-runner/releases/download/v{{ .Version }}/{{ .ArtifactName }}"
    homepage: https://github.com/captf/captf-runner
    short_description: Run Terraform or OpenTofu in Jobs
    description: Runs Terraform or OpenTofu in Jobs, and shows and repairs their states and locks.
    skip_upload: true
