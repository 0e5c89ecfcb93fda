# Rules for golangci-lint, whose version tools/lint/go.mod pins; run `make lint`.
# Every exclusion says why it is there. A single place is excused with
# `//nolint:name // reason`; the reason and the name are required.
version: "2"

run:
  build-tags: [hashicorpmetrics, openssl, smallbounds, differential, suites]

linters:
  default: none
  enable:
    # Errors that are lost, or compared in a way that wrapping breaks.
    - errcheck
    - errorlint
    - nilerr
    - bodyclose
    - noctx
    # What is surely or most likely wrong.
    - govet
    - staticcheck
    - ineffassign
    - unused
    - unparam
    - unconvert
    - wastedassign
    - durationcheck
    - copyloopvar
    - makezero
    - gosec
    - gocritic
    - bidichk
    # What the design forbids.
    - depguard
    - forbidigo
    - gomoddirectives
    # What keeps code readable.
    - revive
    - funlen
    - cyclop
    - gocognit
    - nakedret
    - dupword
    - misspell
    - usetesting
    - nolintlint

  settings:
    errcheck:
      check-type-assertions: false
      check-blank: false
      exclude-functions:
        # They can't fail: the writer is memory.
        - (*strings.Builder).WriteString
        - (*strings.Builder).WriteByte
        - (*strings.Builder).WriteRune
        - (*bytes.Buffer).WriteString
        - (hash.Hash).Write
        # If a reader has gone, there is nobody to tell.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        # A body that was only read has nothing left to lose.
        - (io.ReadCloser).Close

    govet:
      enable-all: true
      disable:
        # Fields stand in the order in which they are read; nothing here is big enough for padding to matter.
        - fieldalignment
        # `if err := …` inside a function that has an err is how Go is written.
        - shadow

    staticcheck:
      checks:
        - all
        # Package comments are revive's, which says it once per package.
        - -ST1000
        # Embedded fields named in full tell the reader where they come from.
        - -QF1008
        # De Morgan's law does not always make a condition easier to read.
        - -QF1001

    gocritic:
      enabled-tags: [diagnostic, performance]
      disabled-checks:
        # Options are passed once, at start, and are values so that nobody else can change them later.
        - hugeParam
        # Ranging over rows of tens of words is not what costs time here.
        - rangeValCopy
        # Revive says it too.
        - deferInLoop
        # A method that changes nothing can be called in a return.
        - evalOrder
        # It takes prose in parentheses, and units after values, for code.
        - commentedOutCode

    revive:
      rules:
        - name: exported
          # A type may carry its package's name: config.Config, transport.Options.
          arguments: [disableStutteringCheck]
        - name: package-comments
        - name: blank-imports
        - name: bool-literal-in-expr
        - name: constant-logical-expr
        - name: context-as-argument
          arguments: [{allowTypesBefore: "*testing.T,testing.TB,*testing.B,*testscript.TestScript"}]
        - name: context-keys-type
        - name: defer
          arguments: [[call-chain, loop, return]]
        - name: dot-imports
          arguments: [{allowedPackages: [github.com/licet/licet/internal/testsupport/fsmtest, github.com/licet/licet/e2e/harness]}]
        - name: early-return
        - name: error-naming
        - name: error-return
        - name: errorf
        - name: identical-branches
        - name: increment-decrement
        - name: indent-error-flow
        - name: range
        - name: receiver-naming
        - name: string-of-int
        - name: superfluous-else
        - name: time-equal
        - name: time-naming
        - name: unconditional-recursion
        - name: unexported-return
        - name: unreachable-code
        - name: useless-break
        - name: var-declaration
        - name: waitgroup-by-value

    funlen:
      lines: 80
      statements: 60
      ignore-comments: true
    cyclop:
      max-complexity: 15
    gocognit:
      min-complexity: 25
    nakedret:
      max-func-lines: 5

    misspell:
      locale: UK
      # British English, except for the words of licet's API, HTTP, systemd and terminals, and a package name.
      ignore-rules: [license, licenses, licensed, licensing, unauthorized, analyze, color, humanize]

    nolintlint:
      require-explanation: true
      require-specific: true
      allow-unused: false

    gomoddirectives:
      replace-local: false
      tool-forbidden: true

    forbidigo:
      analyze-types: true
      exclude-godoc-examples: false
      forbid:
        # A file that the user names may be a link, a device or a pipe.
        - pattern: ^os\.(Create|WriteFile)$
          msg: "it replaces devices, or writes half a file: use Save or OpenOutput of cmd/licet/command/save.go"
        - pattern: ^rand\.(N|(Int|Uint|Float|Perm|Shuffle|Norm|Exp)\w*)$
          pkg: ^math/rand/v2$
          msg: "a failure could not be repeated: draw from seed.Rand of e2e/seed"
        - pattern: ^(fsm\.(View|State)\.(\w+Table|Declare|SetMetaAndRules|Meta|Counters|Checksum)|store\.(Table|Index|Ordered)\b.*)$
          msg: "only the packages of fsm may use its tables: call a query of the view"
        - pattern: ^(pools|leases|queue)\.State\.Store(Pool|Lease|Holding|Ticket)$
          msg: "this would forget the counts and the queues: use a Put function of package seats"
        - pattern: ^raft\.Raft\.ReloadConfig$
          msg: "two callers would undo each other's changes: use package raftconfig"
        # Everywhere.
        - pattern: ^time\.Sleep$
          msg: "a sleep hopes that something has happened: wait for the condition itself, or for a context"
        - pattern: ^(print|println)$
          msg: "built-in print is for debugging: use the log or the streams that were passed in"
        - pattern: ^os\.Exit$
          msg: "only main ends the process; return an error or an exit code"

    # imports_test.go says which package may import which; staticcheck refuses deprecated packages.
    depguard:
      rules:
        replaced:
          list-mode: lax
          files: [$all]
          deny:
            - {pkg: math/rand$, desc: "use math/rand/v2, or crypto/rand for what must not be guessed"}

  exclusions:
    # Code that says it is generated is not linted.
    generated: strict
    warn-unused: false
    rules:
      # Bounds come in pairs and share a line and a comment.
      - linters: [revive]
        text: should have its own declaration
      # Package cluster calls Core.Cancel when the node stops.
      - linters: [gosec]
        text: G118
        path: ^cluster/internal/core/core\.go$
      # Only the program writes files that the user names.
      - linters: [forbidigo]
        text: it replaces devices
        path-except: ^cmd/licet/
      - linters: [forbidigo]
        text: it replaces devices
        path: (cmd/licet/command/(save|commandtest/.*)|_test)\.go$
      - linters: [forbidigo]
        text: may use its tables
        path: ^(fsm|internal/testsupport/fsmtest)/
      - linters: [forbidigo]
        text: use a Put function
        path: ^fsm/(seats/put|leases/class|queue/(index|invitation)|.*_test)\.go$
      - linters: [forbidigo]
        text: use package raftconfig
        path: ^cluster/internal/raftconfig/
      # The example shop is a module of its own, and builds with the licet beside it.
      - linters: [gomoddirectives]
        path: ^examples/stripe/go\.mod$
        text: "replacement are not allowed: github.com/licet/licet$"
      # It is Stripe's spelling.
      - linters: [misspell]
        path: ^examples/stripe/
        text: trialing
      # The harness of the state machine is test code.
      - linters: [gocognit, gocritic, gosec]
        path: ^internal/testsupport/fsmtest/
      # So is the harness of the end-to-end tests. See the rules for tests below.
      - linters: [cyclop, gocritic, noctx, unparam]
        path: ^e2e/harness/
      # Only tests need numbers that repeat.
      - linters: [forbidigo]
        text: could not be repeated
        path-except: (_test\.go$|^e2e/)
      # The process ends in main, and in the main of a test binary.
      - linters: [forbidigo]
        text: only main ends
        path: (^cmd/|^e2e/sim/overlay/|_test\.go$)
      # A test is as long as its story, and its table as its cases.
      - linters: [funlen, cyclop, gocognit]
        path: _test\.go$
      # Tests write, run and sign what they made themselves, and nobody else runs them.
      - linters: [gosec]
        path: (_test\.go$|^e2e/)
      # Files that the command line or the configuration names. Whoever starts the program chooses them, and it has their rights.
      - linters: [gosec]
        text: G304
        path: ^(cmd/licet|config|internal/input/text)/
      # Files below node.data_dir, whose names licet makes, and files that the configuration names. No request, backup or message of another node names one.
      - linters: [gosec]
        text: G304
        path: ^(cluster|internal/audit|transport)/
      # What a test leaves open ends with the test.
      - linters: [errcheck]
        path: (_test\.go$|^e2e/harness/)
        text: \.(Close|RemoveAll)`? is not checked
      # Neighbouring cells of a table in a comment may be equal.
      - linters: [dupword]
        source: '^\s*//\t.*  '
      # What a test types or expects may repeat words.
      - linters: [dupword]
        path: _test\.go$
      # Building a request or a dialler for a test needs no deadline of its own: the test has one.
      - linters: [noctx]
        path: _test\.go$
      # Helpers take parameters that all present callers agree on.
      - linters: [unparam]
        path: _test\.go$
      # A table that is ranged over by value reads better than one that is not.
      - linters: [gocritic]
        path: _test\.go$

formatters:
  # goimports would start the go command for each file, which times out on a busy machine.
  enable: [gofumpt, gci]
  settings:
    gofumpt:
      module-path: github.com/licet/licet
    gci:
      sections: [standard, default, localmodule]
  exclusions:
    generated: strict

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
