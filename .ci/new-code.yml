# `make lint` applies these rules only to the lines that have changed since the latest release.
version: "2"

run:
  build-tags: [hashicorpmetrics, openssl, smallbounds, differential, suites]
  relative-path-mode: gomod

linters:
  default: none
  enable: [lll]
  settings:
    lll:
      line-length: 120
      tab-width: 4
  exclusions:
    generated: strict
    rules:
      # A long string is easier to search for in one piece.
      - linters: [lll]
        source: '^([^"`]|"(\\.|[^"\\])*"|`[^`]*`)*("(\\.|[^"\\]){80,}"|`[^`]{80,})'
      # A directive can't be continued on the next line.
      - linters: [lll]
        source: '//(nolint|go):'

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
