package app

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/draw"
	"image/png"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// browser is a tab of a real Chromium. Errors in its console fail the test.
type browser struct {
	t   *testing.T
	ctx context.Context
}

// openBrowser starts Chromium, or skips the test if it is not installed. Console messages in
// expected do not fail the test.
func openBrowser(t *testing.T, expected ...string) *browser {
	t.Helper()
	suite.Starts(t, "Chromium")

	path, err := exec.LookPath("chromium")
	if err != nil {
		t.Skip("*** NO CHROMIUM on PATH (apt-get install chromium): the pages are not tested ***")
	}
	ctx, stop := chromedp.NewExecAllocator(t.Context(), append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path), chromedp.NoSandbox, chromedp.WSURLReadTimeout(2*time.Minute), chromedp.UserDataDir(t.TempDir()),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1"), // it would call its makers
	)...)
	t.Cleanup(stop)
	ctx, closeTab := chromedp.NewContext(ctx)
	b := &browser{t: t, ctx: ctx}
	b.size(1200, 900)
	console := chromedp.Console(ctx)
	var listening sync.WaitGroup
	listening.Go(func() {
		for m, err := range console {
			if err != nil {
				return // the tab is closed
			}
			if slices.ContainsFunc(expected, func(text string) bool { return strings.Contains(m.Text, text) }) {
				continue
			}
			switch m.Type {
			case chromedp.ConsoleWarning, chromedp.ConsoleError, chromedp.ConsoleException:
				t.Errorf("error in the browser's console: %v (%s:%d)", m, m.URL, m.Line)
			}
		}
	})
	t.Cleanup(func() { closeTab(); listening.Wait() })
	return b
}

// tab opens another tab of the same browser, with the same cookies.
func (b *browser) tab() *browser {
	b.t.Helper()
	ctx, closeTab := chromedp.NewContext(b.ctx)
	b.t.Cleanup(closeTab)
	return &browser{t: b.t, ctx: ctx}
}

func (b *browser) do(what string, steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	if err := chromedp.Do(b.ctx, steps...); err != nil {
		b.t.Fatalf("%s: %v", what, err)
	}
}

func (b *browser) size(width, height int64) {
	b.t.Helper()
	b.do("size", chromedp.EmulateViewport(width, height))
}

func (b *browser) scheme(name string) {
	b.t.Helper()
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: name}},
	})
	etcdtest.OK(b.t, err)
}

func (b *browser) open(url string) {
	b.t.Helper()
	b.do(url, chromedp.Navigate(url))
}

// eval runs a script and returns its result.
func eval[T any](b *browser, script string) T {
	b.t.Helper()
	result, err := chromedp.Run(b.ctx, chromedp.Evaluate[T](script, chromedp.EvalAwaitPromise))
	if err != nil {
		b.t.Fatalf("%.100s: %v", script, err)
	}
	return result
}

// textOf is a script that returns the visible text at the selector.
func textOf(selector string) string {
	return fmt.Sprintf("document.querySelector(%q)?.innerText ?? ''", selector)
}

func (b *browser) text(selector string) string {
	b.t.Helper()
	return eval[string](b, textOf(selector))
}

// await waits until the text at the selector contains says, without a reload, and returns how
// long that took.
func (b *browser) await(selector, says string) time.Duration {
	b.t.Helper()
	began := time.Now()
	var text string
	found := false
	defer func() {
		if !found {
			b.t.Logf("%s says: %s", selector, text)
		}
	}()

	// The top of a page can show while the rest, which the caller looks at next, is still loading.
	script := "document.readyState === 'loading' ? '' : " + textOf(selector)
	etcdtest.Eventually(b.t, time.Minute, selector+" to say "+says, func() bool {
		var err error
		text, err = chromedp.Run(b.ctx, chromedp.Evaluate[string](script, chromedp.EvalAwaitPromise))
		found = err == nil && strings.Contains("\n"+text, says) // a script fails while the browser goes to another page
		return found
	})
	return time.Since(began)
}

// awaitTrue waits until a script returns true.
func (b *browser) awaitTrue(script string) {
	b.t.Helper()
	etcdtest.Eventually(b.t, time.Minute, script, func() bool {
		is, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](script))
		return err == nil && is // a script fails while the browser goes to another page
	})
}

// record collects each new value of an expression in the page's variable "recorded", however briefly it is shown.
func (b *browser) record(expression string) {
	b.t.Helper()
	eval[bool](b, `{
		const values = window.recorded = []
		const note = () => { const value = `+expression+`; if (value !== values.at(-1)) values.push(value) }
		new MutationObserver(note).observe(document, { subtree: true, childList: true, characterData: true, attributes: true })
		note()
		true
	}`)
}

// picture saves the whole page for docs/, or only the given number of pixels from its top. It
// does nothing unless the tests run for make pictures.
func (b *browser) picture(name string, height ...int) {
	b.t.Helper()
	out := os.Getenv("ETCD_MONITOR_PICTURES")
	if out == "" {
		return
	}
	shot, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
	etcdtest.OK(b.t, err)
	if len(height) > 0 {
		shot = top(b.t, shot, height[0])
	}
	path := filepath.Join(out, name+".png")
	etcdtest.OK(b.t, os.WriteFile(path, shot, 0o644))
	if _, err := exec.LookPath("pngquant"); err == nil { // a third of the size
		etcdtest.OK(b.t, suite.Command(b.t, "pngquant", "--force", "--ext", ".png", path).Run())
	}
}

// top returns the upper part of a picture.
func top(t *testing.T, picture []byte, height int) []byte {
	t.Helper()
	whole, err := png.Decode(bytes.NewReader(picture))
	etcdtest.OK(t, err)
	part := image.NewNRGBA(image.Rect(0, 0, whole.Bounds().Dx(), height))
	draw.Draw(part, part.Bounds(), whole, whole.Bounds().Min, draw.Src)
	var out bytes.Buffer
	etcdtest.OK(t, png.Encode(&out, part))
	return out.Bytes()
}
