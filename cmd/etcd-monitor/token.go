package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

func addToken(app *kingpin.Application) command {
	cmd := app.Command("token", "Create and print a token for a program such as Prometheus. "+
		"The token is shown only once, because the tokens file (api.auth.tokens_file) stores only its hash.")
	name := cmd.Arg("NAME", "Name of the program. Bindings in api.auth.bindings refer to it as token:NAME.").Required().String()
	groups := cmd.Flag("group", "Add the token to a group, which bindings refer to as token:GROUP. Can be repeated.").NoEnvar().Strings()
	file := cmd.Flag("file", "Tokens file to add the hash to; created if it does not exist. "+
		"Without this flag, the line to add is printed to standard error.").NoEnvar().PlaceHolder("FILE").String()

	return command{name: cmd.FullCommand(), run: func(_ context.Context, stdout, stderr io.Writer) error {
		secret, line, err := config.NewToken(*name, *groups)
		if err != nil {
			return cli.UsageError(errors.New("a token name cannot be empty, contain spaces or begin with #, and a group cannot contain spaces or commas"))
		}

		show := func() error {
			_, err := fmt.Fprintln(stdout, secret.Reveal())
			return err
		}
		if *file != "" {
			return appendToken(*file, line, show)
		}
		fmt.Fprintf(stderr, "# Add this line to the tokens file (api.auth.tokens_file):\n%s\n", line)
		return show()
	}}
}

// appendToken appends a line to the tokens file, creating the file if necessary, and then calls show. If either
// step fails, it takes the line back: half a line would make the file invalid, and a token that nobody has seen
// would occupy its name.
func appendToken(name, line string, show func() error) (err error) {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() { // Opening a pipe could block.
		return fmt.Errorf("%s: not a regular file", name)
	}
	f, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	// Without the lock, two runs could add the same name, which would make the file invalid.
	disk.Lock(f)
	addition, err := tokenAddition(name, line)
	if err != nil {
		return err
	}
	before, err := f.Stat()
	if err != nil {
		return err
	}

	// A closed pipe must cause an error instead of ending the process.
	closedPipe := make(chan os.Signal, 1)
	signal.Notify(closedPipe, syscall.SIGPIPE)
	defer signal.Stop(closedPipe)

	_, err = f.WriteString(addition)
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = show()
	}
	if err != nil {
		undoErr := os.Truncate(name, before.Size())
		return errors.Join(fmt.Errorf("no token was added: %w", err), undoErr)
	}
	return nil
}

// tokenAddition returns the text that adds a line to the tokens file, or an error if the result would be invalid.
func tokenAddition(name, line string) (string, error) {
	text, err := textfile.ReadRegular(name, config.MaxFile)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", err
	}
	if raw, err := os.ReadFile(name); err == nil && !bytes.HasSuffix(raw, text) {
		return "", fmt.Errorf("cannot add the token to %s: save the file as UTF-8 first", name)
	}

	if len(text) > 0 && text[len(text)-1] != '\n' {
		line = "\n" + line
	}
	if _, err := config.ParseTokens(append(slices.Clip(text), line...)); err != nil {
		return "", fmt.Errorf("cannot add the token to %s: %w", name, err)
	}
	return line + "\n", nil
}
