version: "2"

run:
  timeout: 15m
  build-tags: [powershell, wine]

linters:
  default: none
  enable:
    - durationcheck
    - errcheck
    - errorlint
    - fatcontext
    - godot
    - govet
    - ineffassign
    - misspell
    - modernize
    - nilnesserr
    - nolintlint
    - revive
    - sloglint
    - staticcheck
    - unconvert
    - unused
    - usestdlibvars
  settings:
    errcheck:
      exclude-functions:
        # If a command cannot write its output, there is nowhere to report the error.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (*text/tabwriter.Writer).Flush
        # An error means that the client has disconnected.
        - (net/http.ResponseWriter).Write
        # An error from closing a reader loses no data.
        - (io.ReadCloser).Close
    misspell:
      # Allow both British and American spelling.
      mode: restricted
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: context-as-argument
        - name: error-naming
        - name: error-strings
        - name: exported
          arguments: [disableStutteringCheck]
        - name: file-length-limit
          arguments: [{max: 500, skipComments: true, skipBlankLines: true}]
        - name: function-length
          arguments: [50, 0] # limits statements, so blank lines and comments do not count
        - name: indent-error-flow
        - name: package-comments
        - name: receiver-naming
        - name: superfluous-else
        - name: unexported-return
        - name: unused-parameter
    sloglint:
      static-msg: true
      msg-style: lowercased
      key-naming-case: snake
      # Keys that every log line has; see internal/base/logging.
      forbidden-keys: [time, level, msg, caller]
  exclusions:
    presets: [std-error-handling]
    rules:
      # Tests need no package comments, and tables of test cases may be long.
      - path: _test\.go$
        linters: [revive]
        text: "exported|package-comments|unused-parameter|file-length-limit|function-length"
      - path: _test\.go$
        linters: [errcheck]

formatters:
  enable:
    - gofumpt
    - goimports
  settings:
    goimports:
      local-prefixes:
        - github.com/etcd-monitor/etcd-monitor

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
