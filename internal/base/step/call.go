package step

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// Format is the version of a step's data. It rises if an earlier binary would misread the data.
const Format = 2

const (
	program = "etcd-monitor"
	verb    = "ctl step"
)

// versioned is a step as it is printed.
type versioned struct {
	Format int `json:"format"`
	Step
}

// Call returns the command that runs the step: one line, which any POSIX shell reads in the same way.
func (s Step) Call() string { return program + " " + verb + " " + s.word() }

// word returns the step as JSON in single quotes. JSON's escapes replace what would end those, or mislead a reader.
func (s Step) word() string {
	text, err := json.Marshal(versioned{Format: Format, Step: s}, json.WithMarshalers(json.MarshalToFunc(writeRawName)))
	if err != nil {
		panic(err) // Every value of a Step has an encoding.
	}

	var word strings.Builder
	for _, r := range string(text) {
		if r != '\'' && textfile.Visible(string(r)) == string(r) {
			word.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&word, `\u%04x`, unit)
		}
	}
	return "'" + word.String() + "'"
}

// rawName is the JSON for a file name that is not UTF-8, which a string cannot hold.
type rawName struct {
	Bytes []byte `json:"base64"`
}

func writeRawName(encoder *jsontext.Encoder, name string) error {
	if utf8.ValidString(name) {
		return errors.ErrUnsupported // It gets the usual encoding.
	}
	return json.MarshalEncode(encoder, rawName{Bytes: []byte(name)})
}

func readRawName(decoder *jsontext.Decoder, name *string) error {
	if decoder.PeekKind() != '{' {
		return errors.ErrUnsupported
	}

	var raw rawName
	err := json.UnmarshalDecode(decoder, &raw)
	*name = string(raw.Bytes)
	return err
}

// Parse reads the data of a step. It rejects any field that it does not know, which might be a guard.
func Parse(data string) (Step, error) {
	var s versioned
	err := json.Unmarshal([]byte(data), &s, json.RejectUnknownMembers(true), json.WithUnmarshalers(json.UnmarshalFromFunc(readRawName)))
	switch {
	case s.Format != Format && (err == nil || s.Format != 0): // The format comes first, so it is read before any unknown field.
		return Step{}, fmt.Errorf("the step has format %d, but this etcd-monitor reads format %d: use the version that printed it", s.Format, Format)
	case err != nil:
		return Step{}, fmt.Errorf("the step is incomplete, or needs the version of etcd-monitor that printed it: %w", err)
	}
	return s.Step, nil
}

// IsCall reports whether command runs a step.
func IsCall(command string) bool { return strings.HasPrefix(command, program+" "+verb+" ") }

// AfterSuccess makes the call of a step fail if the shell's last command has failed, because a shell goes on with
// whatever was pasted. Other commands are returned unchanged.
func AfterSuccess(command string) string {
	if !IsCall(command) {
		return command
	}
	return strings.Replace(command, verb+" ", verb+" --after=$? ", 1)
}
