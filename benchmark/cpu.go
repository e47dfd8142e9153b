package benchmark

import (
	"bytes"
	"os"
	"strconv"
	"time"
)

// cpuMeter measures CPU usage from the time it was started.
type cpuMeter struct {
	started time.Time
	process time.Duration
	host    hostTime
}

// cpuUsage is what a cpuMeter has measured.
type cpuUsage struct {
	process   time.Duration // this process's CPU time, or 0 if unknown
	hostBusy  *float64      // the fraction of this host's CPU in use, or nil if unknown
	hostCores int           // 0 if unknown
}

func startCPUMeter() cpuMeter {
	m := cpuMeter{started: time.Now()}
	m.process, _ = processCPU()
	m.host, _ = readHostTime()
	return m
}

// read returns the CPU usage since the meter was started.
func (m cpuMeter) read() (usage cpuUsage) {
	if now, ok := processCPU(); ok {
		usage.process = now - m.process
	}

	// The kernel only samples busy time at its ticks, which a load with a fixed rate can hit or miss. So the busy time
	// is taken to be the elapsed time less the idle time. That helps only with kernels that measure short idle spells.
	if now, ok := readHostTime(); ok && now.total > m.host.total {
		capacity := time.Since(m.started).Seconds() * ticksPerSecond * float64(now.cores)
		usage.hostBusy = new(max(0, 1-(now.idle-m.host.idle)/capacity))
		usage.hostCores = now.cores
	}
	return usage
}

// ticksPerSecond is Linux's USER_HZ, which is the same on all architectures that Go supports.
const ticksPerSecond = 100

// hostTime is the CPU time of all of this host's cores, in units of 1/ticksPerSecond.
type hostTime struct {
	total, idle float64
	cores       int
}

// readHostTime succeeds only on Linux.
func readHostTime() (t hostTime, ok bool) {
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return hostTime{}, false
	}
	line, _, _ := bytes.Cut(text, []byte("\n"))
	fields := bytes.Fields(line)
	if len(fields) < 6 || string(fields[0]) != "cpu" {
		return hostTime{}, false
	}

	// Skip the guest columns at the end of the line, because user time already includes guest time.
	for i, f := range fields[1:min(len(fields), 9)] {
		n, err := strconv.ParseFloat(string(f), 64)
		if err != nil {
			return hostTime{}, false
		}
		t.total += n
		if i == 3 || i == 4 { // the idle and iowait columns
			t.idle += n
		}
	}

	t.cores = bytes.Count(text, []byte("\ncpu"))
	return t, t.cores > 0
}
