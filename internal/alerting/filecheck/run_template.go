package filecheck

import (
	"errors"
	"fmt"
	htmltemplate "html/template"
	"io"
	texttemplate "text/template"
	"time"
)

// These limits apply to one run of one template.
const (
	templateTimeout = 10 * time.Second
	maxOutputBytes  = 32 << 20
)

var errRunaway = errors.New("the template exceeds the limit")

// runTemplate calls execute with a capped writer, and waits for it until the deadline. A template cannot be
// interrupted, so a late one keeps running until the command exits.
func runTemplate(execute func(io.Writer) error) error {
	done := make(chan error, 1)
	go func() { done <- execute(new(cappedWriter)) }()

	select {
	case err := <-done:
		return err
	case <-time.After(templateTimeout):
		return fmt.Errorf("%w of %s", errRunaway, templateTimeout)
	}
}

// cappedWriter counts and discards a template's output.
type cappedWriter struct{ written int }

// Write implements io.Writer.
func (w *cappedWriter) Write(p []byte) (int, error) {
	w.written += len(p)
	if w.written > maxOutputBytes {
		return 0, fmt.Errorf("%w of %d MiB of output", errRunaway, maxOutputBytes>>20)
	}
	return len(p), nil
}

// definedTemplates holds the templates that a receiver can call.
type definedTemplates struct {
	text *texttemplate.Template
	html *htmltemplate.Template
}

// execute expands a receiver's template. Alertmanager's own methods for this take no writer.
func (d definedTemplates) execute(out io.Writer, source string, isHTML bool, data any) error {
	functions := new(budget).functions()

	if isHTML {
		t, err := d.html.Clone()
		if err != nil {
			return err
		}
		if t, err = t.New("").Funcs(functions).Option("missingkey=zero").Parse(source); err != nil {
			return err
		}
		return t.Execute(out, data)
	}

	t, err := d.text.Clone()
	if err != nil {
		return err
	}
	if t, err = t.New("").Funcs(functions).Option("missingkey=zero").Parse(source); err != nil {
		return err
	}
	return t.Execute(out, data)
}
