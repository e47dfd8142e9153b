package filecheck

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
)

func TestHungTemplateTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		err := runTemplate(func(io.Writer) error {
			<-t.Context().Done()
			return nil
		})
		if !errors.Is(err, errRunaway) || err.Error() != "the template exceeds the limit of 10s" {
			t.Error(err)
		}
	})
}
