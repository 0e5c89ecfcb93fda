# The Debian package and the RPM, which `make package` builds. deploy/package sets the variables.
name: licet
arch: ${PACKAGE_ARCH}
version: ${PACKAGE_VERSION}
version_schema: none
section: admin
priority: optional
maintainer: The licet authors <licet@licet.example>
description: |
  clustered floating-license server
  Nodes at several sites replicate the license data with Raft, so no seat is
  granted twice or lost, even when a node fails. A single program is the
  server, the administration tool and the client.
license: Apache-2.0
recommends: [systemd]
suggests: [bash-completion]
overrides:
  deb:
    depends: [passwd]
  rpm:
    depends: [/bin/sh, coreutils, shadow-utils]
rpm:
  summary: Clustered floating-license server
  group: System Environment/Daemons
  # The default is the name of this machine, which would make builds differ.
  buildhost: licet.example
contents:
  - {src: "${PACKAGE_PROGRAM}", expand: true, dst: /usr/bin/licet, file_info: {mode: 0755}}
  - {src: "deploy/systemd/*", dst: /usr/lib/systemd/system/, file_info: {mode: 0644}}
  # rpm would give this directory back to root during each upgrade, so for the RPM only postinst creates it.
  - {packager: deb, dst: /etc/licet, type: dir, file_info: {mode: 0700}}
  - {src: deploy/make-secrets, dst: /usr/share/licet/make-secrets, file_info: {mode: 0755}}
  - {src: deploy/configure-node, dst: /usr/share/licet/configure-node, file_info: {mode: 0755}}
  - {src: deploy/prometheus/scrape.yaml, dst: /usr/share/licet/prometheus/scrape.yaml, file_info: {mode: 0644}}
  - {src: deploy/prometheus/alerts.yaml, dst: /usr/share/licet/prometheus/alerts.yaml, file_info: {mode: 0644}}
  - {src: deploy/grafana/licet.json, dst: /usr/share/licet/grafana/licet.json, file_info: {mode: 0644}}
  - {packager: deb, src: deploy/debian/copyright, dst: /usr/share/doc/licet/copyright, file_info: {mode: 0644}}
  - {packager: deb, src: deploy/debian/lintian-overrides, dst: /usr/share/lintian/overrides/licet,
     file_info: {mode: 0644}}
  - {src: README.md, dst: /usr/share/doc/licet/README.md, file_info: {mode: 0644}}
  - {src: "docs/*.*", dst: /usr/share/doc/licet/docs/, file_info: {mode: 0644}}
  - {src: "docs/reference/*", dst: /usr/share/doc/licet/docs/reference/, file_info: {mode: 0644}}
  - {src: "docs/internals/*", dst: /usr/share/doc/licet/docs/internals/, file_info: {mode: 0644}}
  - {src: "${PACKAGE_FILES}/changelog.gz", expand: true, dst: /usr/share/doc/licet/changelog.gz, file_info: {mode: 0644}}
  - {src: "${PACKAGE_FILES}/licet.1.gz", expand: true, dst: /usr/share/man/man1/licet.1.gz, file_info: {mode: 0644}}
  - {src: "${PACKAGE_FILES}/licet.8.gz", expand: true, dst: /usr/share/man/man8/licet.8.gz, file_info: {mode: 0644}}
  - {src: "${PACKAGE_FILES}/licet.yaml", expand: true, dst: /usr/share/doc/licet/licet.yaml, file_info: {mode: 0644}}
  - {src: "${PACKAGE_FILES}/completion.bash", expand: true, dst: /usr/share/bash-completion/completions/licet, file_info: {mode: 0644}}
  - {packager: rpm, src: "${PACKAGE_FILES}/completion.zsh", expand: true,
     dst: /usr/share/zsh/site-functions/_licet, file_info: {mode: 0644}}
  - {packager: deb, src: "${PACKAGE_FILES}/completion.zsh", expand: true,
     dst: /usr/share/zsh/vendor-completions/_licet, file_info: {mode: 0644}}
  - {src: "${PACKAGE_FILES}/completion.fish", expand: true, dst: /usr/share/fish/vendor_completions.d/licet.fish, file_info: {mode: 0644}}
  - {packager: rpm, src: LICENSE, dst: /usr/share/licenses/licet/LICENSE, type: license, file_info: {mode: 0644}}
  # rpm removes only the directories that a package lists.
  - {packager: rpm, dst: /usr/share/licenses/licet, type: dir, file_info: {mode: 0755}}
  - {packager: rpm, dst: /usr/share/licet, type: dir, file_info: {mode: 0755}}
  - {packager: rpm, dst: /usr/share/licet/grafana, type: dir, file_info: {mode: 0755}}
  - {packager: rpm, dst: /usr/share/licet/prometheus, type: dir, file_info: {mode: 0755}}
  - {packager: rpm, dst: /usr/share/doc/licet, type: dir, file_info: {mode: 0755}}
  - {packager: rpm, dst: /usr/share/doc/licet/docs, type: dir, file_info: {mode: 0755}}
  - {packager: rpm, dst: /usr/share/doc/licet/docs/internals, type: dir, file_info: {mode: 0755}}
  - {packager: rpm, dst: /usr/share/doc/licet/docs/reference, type: dir, file_info: {mode: 0755}}
scripts:
  postinstall: deploy/hooks/postinst
  preremove: deploy/hooks/prerm
  postremove: deploy/hooks/postrm
