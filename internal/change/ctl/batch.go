package ctl

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/shellwords"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

const batchHelp = "Run the commands in a file, one per line. A quoted value may contain line breaks. " +
	"For each command, this prints its line number, result, text and output. " +
	"Quoting and comments work as in a shell. The batch stops at the first command that fails, unless --continue-on-error is given. " +
	"Exit codes: 0 all commands succeeded, 1 a command failed, 2 the file is invalid and nothing was run."

type batch struct {
	target          *target
	file            string
	continueOnError bool
}

func addBatch(cmd *kingpin.CmdClause, t *target) cli.Action {
	b := &batch{target: t}
	cmd.Arg("FILE", "File containing the commands; - for standard input.").Default("-").StringVar(&b.file)
	cmd.Flag("continue-on-error", "Continue after a command fails.").BoolVar(&b.continueOnError)
	return b.run
}

// BatchLine is one command in a batch, together with its result.
type BatchLine struct {
	Line     int      `json:"line"`
	Command  []string `json:"command"`
	ExitCode int      `json:"exit_code"`
	Seconds  float64  `json:"seconds"`
	Output   string   `json:"stdout"`
	Errors   string   `json:"stderr,omitempty"`
}

func (b *batch) run(ctx context.Context, stdout, stderr io.Writer) error {
	file, err := textfile.Await(ctx, b.read)
	if err != nil {
		return err
	}

	b.target.hasEtcdctlLogin = file.hasLogin // --local must know that before it chooses the endpoints.
	c, err := b.target.cluster(ctx)
	if err != nil {
		return err
	}

	var shared worker
	defer func() { _ = shared.stop() }() // Each line already has its exit code.

	failed, left := 0, file.count
	for l, err := range file.lines {
		if err != nil {
			return err
		}
		left--
		if ctx.Err() != nil {
			return cli.Interrupted(ctx, fmt.Errorf("interrupted before line %d", l.Line))
		}

		t := &target{file: b.target.file, output: "simple", batchCluster: &c, worker: &shared, loadedConfig: b.target.loadedConfig}
		var out, errs bytes.Buffer
		began := time.Now()
		l.ExitCode = t.run(ctx, l.Command, &out, &errs)
		l.Seconds, l.Output, l.Errors = time.Since(began).Seconds(), out.String(), errs.String()
		if err := l.print(stdout, b.target.output); err != nil {
			return errors.Join(l.failure(), fmt.Errorf("cannot write to standard output: %w", err))
		}

		if l.ExitCode == cli.ExitOK {
			l.forwardWarnings(stderr)
			continue
		}
		failed++
		if !b.continueOnError && left == 0 {
			return fmt.Errorf("line %d failed", l.Line)
		}
		if !b.continueOnError {
			return fmt.Errorf("line %d failed; %s skipped", l.Line, display.Count(left, "command"))
		}
	}

	if failed > 0 {
		return fmt.Errorf("%d of %d commands failed", failed, file.count)
	}
	return nil
}

// maxBatchBytes is the maximum size of a batch, in bytes. The whole batch is held in memory so that a mistake
// in the last command is found before the first command runs.
const maxBatchBytes = 64 << 20

// largeBatchBytes is the size from which the text of a batch dominates the memory.
const largeBatchBytes = 8 << 20

// batchFile is a batch that has been checked. It keeps only the text, which is far smaller than the parsed commands.
type batchFile struct {
	text     string
	count    int  // of commands
	hasLogin bool // whether a command has its own user or token
}

// read reads and checks the whole batch without running any command.
func (b *batch) read() (*batchFile, error) {
	name, from := b.file, b.target.stdin
	switch {
	case name != "-":
		f, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer func() { _ = f.Close() }()
		from = f
	case from == nil:
		return nil, cli.UsageError(errors.New("a batch inside a batch cannot read from standard input"))
	default:
		name = "standard input"
	}

	text, err := readBatchText(from)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if line, column, why := textfile.FindLookalikeInCommands(text); why != "" {
		return nil, cli.UsageError(fmt.Errorf("%s:%d:%d: %s, or quote the word if it is intentional", name, line, column, why))
	}

	file := &batchFile{text: text}
	for l, err := range file.lines {
		if err == nil {
			err = checkLine(l.Command)
		}
		if err != nil {
			return nil, cli.UsageError(fmt.Errorf("%s:%d: %w", name, l.Line, err))
		}
		file.count++
		file.hasLogin = file.hasLogin || hasLogin(flagsOverridingEnv(l.Command))
	}
	return file, nil
}

// readBatchText decodes like [textfile.Text], but holds only one copy of the text.
func readBatchText(from io.Reader) (string, error) {
	tooLarge := fmt.Errorf("the batch is larger than %d MiB: split it into several batches", maxBatchBytes>>20)
	var size int64 // 0 for a pipe
	if f, isFile := from.(*os.File); isFile {
		if info, err := f.Stat(); err == nil {
			size = info.Size()
		}
	}
	if size > maxBatchBytes {
		return "", tooLarge
	}

	var text strings.Builder
	text.Grow(int(size))
	limited := &io.LimitedReader{R: from, N: maxBatchBytes + 1}
	decoded := textfile.NewReader(limited)
	_, err := io.CopyN(&text, decoded, largeBatchBytes)
	if err == nil {
		debug.SetGCPercent(20) // Garbage would otherwise grow as large as the text.
		if size < largeBatchBytes {
			text.Grow(maxBatchBytes - text.Len()) // For a pipe. Growing in steps would take several times the size.
		}
		_, err = io.Copy(&text, decoded)
	}

	switch {
	case limited.N == 0:
		return "", tooLarge
	case err != nil && !errors.Is(err, io.EOF):
		return "", err
	case strings.Contains(text.String(), "\x00"):
		return "", errors.New("no argument can contain a NUL byte: save the file as UTF-8")
	case !strings.Contains(text.String(), "\n"): // With CR line endings, a first comment would hide all commands.
		return strings.ReplaceAll(text.String(), "\r", "\n"), nil
	}
	return text.String(), nil
}

// lines yields the commands. A syntax error comes with the number of its line, and ends them.
func (f *batchFile) lines(yield func(BatchLine, error) bool) {
	for rest, n := f.text, 1; rest != ""; {
		words, length, err := shellwords.Split(rest)
		next := n + strings.Count(rest[:length], "\n")
		if err != nil {
			yield(BatchLine{Line: next}, err)
			return
		}
		if len(words) > 0 && !yield(BatchLine{Line: n, Command: words}, nil) {
			return
		}
		rest, n = rest[length:], next
	}
}

// failure returns the command's error, for use if its result cannot be printed. It is nil if the command succeeded.
func (l BatchLine) failure() error {
	if l.ExitCode == cli.ExitOK {
		return nil
	}
	return cli.UnfinishedError(fmt.Errorf("line %d failed: %s", l.Line, strings.TrimSpace(l.Errors)))
}

// forwardWarnings copies the warnings of a successful command to stderr. They would otherwise be lost, because
// the text result of a successful command shows only its standard output.
func (l BatchLine) forwardWarnings(stderr io.Writer) {
	for line := range strings.Lines(l.Errors) {
		if text, is := strings.CutPrefix(strings.TrimPrefix(line, "# "), cli.WarningPrefix); is {
			_, _ = fmt.Fprintf(stderr, "%sline %d: %s", cli.WarningPrefix, l.Line, text)
		}
	}
}

func (l BatchLine) print(w io.Writer, form string) error {
	if form == "json" {
		return json.NewEncoder(w).Encode(l)
	}
	how, printed := "ok", l.Output
	if l.ExitCode != cli.ExitOK {
		how, printed = fmt.Sprintf("exit code %d", l.ExitCode), l.Output+l.Errors
	}
	oneLine := strings.NewReplacer("\n", `\n`, "\t", `\t`, "\r", `\r`)
	_, err := fmt.Fprintf(w, "%d\t%s\t%s\t%s\n", l.Line, how, oneLine.Replace(strings.Join(l.Command, " ")), oneLine.Replace(strings.TrimSpace(printed)))
	return err
}
