package benchmark

import (
	"bytes"
	"os"
	"strconv"
	"time"
)

// cpuMeter measures CPU usage from the time it was started.
type cpuMeter struct {
	process     time.Duration
	total, idle float64
}

func startCPUMeter() cpuMeter {
	var m cpuMeter
	m.process, _ = processCPU()
	m.total, m.idle, _ = hostTime()
	return m
}

// read returns the CPU usage since the meter was started: this process's CPU time (0 if unknown)
// and the utilisation of the whole host (nil if unknown).
func (m cpuMeter) read() (process time.Duration, hostBusy *float64) {
	if now, ok := processCPU(); ok {
		process = now - m.process
	}
	if total, idle, ok := hostTime(); ok && total > m.total {
		hostBusy = new(1 - (idle-m.idle)/(total-m.total))
	}
	return process, hostBusy
}

// hostTime returns the total and the idle CPU time of this host, in kernel
// ticks. Only Linux reports it.
func hostTime() (total, idle float64, ok bool) {
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, 0, false
	}
	line, _, _ := bytes.Cut(text, []byte("\n"))
	fields := bytes.Fields(line)
	if len(fields) < 6 || string(fields[0]) != "cpu" {
		return 0, 0, false
	}
	// Skip the guest columns at the end of the line, because user time already includes guest time.
	for i, f := range fields[1:min(len(fields), 9)] {
		n, err := strconv.ParseFloat(string(f), 64)
		if err != nil {
			return 0, 0, false
		}
		total += n
		if i == 3 || i == 4 { // the idle and iowait columns
			idle += n
		}
	}
	return total, idle, true
}
