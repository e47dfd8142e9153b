package collector

var logDropped = counter("etcd_monitor_log_dropped_lines_total",
	"Log lines lost because the reader of the log had stalled or the write failed.")

// ShowLog registers the counter for lost log lines. It does nothing if the argument is nil. Call it at most
// once.
func (e *Exporter) ShowLog(lost func() uint64) {
	if lost == nil {
		return
	}
	e.selfRegistry.MustRegister(&selfCollector{[]*family{logDropped}, func(add addFunc) { add(logDropped, float64(lost())) }})
}
