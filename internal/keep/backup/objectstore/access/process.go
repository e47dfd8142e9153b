package access

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os/exec"
	"runtime"
	"strings"
	"time"
	"unicode"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// processSource returns a source that runs the credential_process command and reads the keys from its output. As in
// the AWS CLI, no shell is involved.
func processSource(command setting) (source, error) {
	if !command.isSet() {
		return nil, nil
	}
	words, closed := splitCommand(command.value, runtime.GOOS == "windows")
	switch {
	case !closed:
		return nil, command.errorf("has an unclosed quote or ends with a backslash")
	case len(words) == 0:
		return nil, command.errorf("is empty")
	}

	return withValidation(command, func(ctx context.Context, _ *http.Client) (credentials.Value, error) {
		output, err := runProgram(ctx, words)
		if err != nil {
			return credentials.Value{}, err
		}
		return keysInOutput(output)
	}), nil
}

// splitCommand splits a command into words and reports whether all quotes are closed. On Windows, single
// quotes are not special, and a backslash is literal unless a double quote follows it.
func splitCommand(command string, windows bool) (words []string, closed bool) {
	var word []rune
	var quote rune
	begun := false

	text := []rune(command + " ")
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '\\' && escapes(quote, text[i+1], windows):
			i++
			word, begun = append(word, text[i]), true
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\'' && !windows):
			quote, begun = c, true
		case quote != 0 || !unicode.IsSpace(c):
			word, begun = append(word, c), true
		case begun:
			words, word, begun = append(words, string(word)), nil, false
		}
	}
	return words, !begun
}

// escapes reports whether a backslash escapes the next character. quote is the enclosing quote character, or
// 0 outside quotes.
func escapes(quote, next rune, windows bool) bool {
	if windows {
		return next == '"'
	}
	return quote == 0 || quote == '"' && (next == '"' || next == '\\')
}

// runProgram runs a program and returns its standard output. Errors include neither the command nor its output, as
// both may contain secrets.
func runProgram(ctx context.Context, words []string) ([]byte, error) {
	var output limitedOutput
	cmd := exec.CommandContext(ctx, expandHome(words[0]), words[1:]...)
	cmd.Stdout = &output
	cmd.WaitDelay = time.Second // a background agent started by the program may keep the pipe open
	err := cmd.Run()

	if failed, ok := errors.AsType[*exec.Error](err); ok {
		return nil, fmt.Errorf("the program cannot be started: %w", failed.Err)
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, fmt.Errorf("the program cannot be started: %w", failed.Err)
	}
	switch {
	case output.exceeded:
		return nil, fmt.Errorf("the program printed more than %d bytes", maxResponseSize)
	case err == nil || errors.Is(err, exec.ErrWaitDelay):
		return output.data, nil
	case ctx.Err() != nil:
		return nil, fmt.Errorf("the program was stopped: %w", context.Cause(ctx))
	}
	return nil, fmt.Errorf("the program failed (%w): run it manually to see why; its output is not shown because it may contain secrets", err)
}

// limitedOutput keeps at most maxResponseSize bytes.
type limitedOutput struct {
	data     []byte
	exceeded bool
}

func (o *limitedOutput) Write(p []byte) (int, error) {
	o.exceeded = len(o.data)+len(p) > maxResponseSize
	if o.exceeded {
		return 0, errors.New("too much output")
	}
	o.data = append(o.data, p...)
	return len(p), nil
}

// keysInOutput returns the keys in the output of a program.
func keysInOutput(output []byte) (credentials.Value, error) {
	var printed struct {
		Version                                                int
		AccessKeyID, SecretAccessKey, SessionToken, Expiration string
	}
	text, err := textfile.Text(output)
	if err != nil || json.Unmarshal(text, &printed) != nil || printed.Version != 1 {
		return credentials.Value{}, errors.New(`the program must print nothing but a JSON object with "Version": 1, AccessKeyId and SecretAccessKey`)
	}

	keys := credentials.Value{AccessKeyID: printed.AccessKeyID, SecretAccessKey: printed.SecretAccessKey, SessionToken: printed.SessionToken}
	if printed.Expiration == "" {
		return keys, nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05Z0700"} {
		if keys.Expiration, err = time.Parse(layout, strings.Replace(printed.Expiration, " ", "T", 1)); err == nil {
			return keys, nil
		}
	}
	return credentials.Value{}, errors.New("the Expiration field must be a timestamp such as 2030-01-31T12:00:00Z")
}
