package top

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/gdamore/tcell/v3"
	"github.com/gdamore/tcell/v3/color"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// refreshInterval is how often the reports are refreshed.
const refreshInterval = 2 * time.Second

// Run shows the reports that fetchReports returns, refreshed every two seconds, until the user quits or ctx
// ends. It then restores the terminal. It returns an error if there is no usable terminal. It uses tcell,
// which adds 0.7 MB to the binary but handles all terminals, including those on Windows.
func Run(ctx context.Context, fetchReports func(context.Context) []diagnose.Report) error {
	screen, err := tcell.NewScreen()
	if err != nil {
		return fmt.Errorf("terminal: %w", err)
	}
	if err := screen.Init(); err != nil {
		return fmt.Errorf("terminal: %w", err)
	}
	defer screen.Fini()
	ctx, cancel := context.WithCancel(ctx)
	var looking sync.WaitGroup
	defer looking.Wait()
	defer cancel()
	news := make(chan []diagnose.Report)
	looking.Go(func() {
		for {
			next := time.Now().Add(refreshInterval)
			select {
			case news <- fetchReports(ctx):
			case <-ctx.Done():
				return
			}
			background.Sleep(ctx, time.Until(next))
		}
	})

	model := Model{Now: time.Now()}
	for goOn := true; goOn; {
		draw(screen, model)
		select {
		case <-ctx.Done():
			return nil
		case reports := <-news:
			model = model.With(reports, time.Now())
		case event := <-screen.EventQ():
			switch e := event.(type) {
			case *tcell.EventKey:
				model, goOn = model.Press(cmp.Or(specialKeyBindings[e.Key()], letterBindings[e.Str()]))
			case *tcell.EventResize:
				screen.Sync()
			}
		}
	}
	return nil
}

// specialKeyBindings and letters map special keys and letter keys to their actions.
var (
	specialKeyBindings = map[tcell.Key]Key{
		tcell.KeyCtrlC: Quit, tcell.KeyUp: Up, tcell.KeyDown: Down, tcell.KeyEnter: Open, tcell.KeyRight: Open,
		tcell.KeyEscape: Back, tcell.KeyLeft: Back, tcell.KeyBackspace: Back,
	}
	letterBindings = map[string]Key{"q": Quit, "k": Up, "j": Down}
)

func draw(screen tcell.Screen, m Model) {
	screen.Clear()
	width, height := screen.Size()
	for y, line := range m.Screen(width, height) {
		screen.PutStrStyled(0, y, line.Text, style(line))
	}
	screen.Show()
}

var colours = map[cluster.HealthState]color.Color{
	cluster.Healthy: color.Green, cluster.Degraded: color.Olive, cluster.HealthUnknown: color.Purple, cluster.Unhealthy: color.Maroon,
}

func style(l Line) tcell.Style {
	return tcell.StyleDefault.Reverse(l.Selected).Bold(l.Health == cluster.Unhealthy).Foreground(colours[l.Health])
}
