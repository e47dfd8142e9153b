package benchmark

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"time"
)

// cpuMeter measures CPU usage from the time it was started.
type cpuMeter struct {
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
	var m cpuMeter
	m.process, _ = processCPU()
	m.host, _ = readHostTime()
	return m
}

// read returns the CPU usage since the meter was started.
func (m cpuMeter) read() (usage cpuUsage) {
	if now, ok := processCPU(); ok {
		usage.process = now - m.process
	}
	if now, ok := readHostTime(); ok && now.total > m.host.total {
		usage.hostBusy = new(1 - (now.idle-m.host.idle)/(now.total-m.host.total))
		usage.hostCores = now.cores
	}
	return usage
}

// hostTime is the CPU time of all of this host's cores, in kernel ticks.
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
	return t, true
}

// runQueue averages the number of this host's threads that run or wait for a core. Once all cores are busy, only this
// number shows a further rise of the load.
type runQueue struct {
	loadavg          *os.File // nil except on Linux; it stays open, so that a sample costs one system call
	threads, samples int
}

func openRunQueue() *runQueue {
	loadavg, _ := os.Open("/proc/loadavg") // Without the file, the mean is unknown.
	return &runQueue{loadavg: loadavg}
}

func (q *runQueue) sample() {
	// The file has three load averages, and then the runnable and all threads: "0.20 0.18 0.12 1/80 11206".
	var text [96]byte
	n, _ := q.loadavg.ReadAt(text[:], 0) // The file is shorter than the buffer, so even a good read returns an error.

	var average float64
	var runnable int
	if _, err := fmt.Sscanf(string(text[:n]), "%f %f %f %d/", &average, &average, &average, &runnable); err == nil {
		q.threads += max(0, runnable-1) // The thread that reads the file is always running.
		q.samples++
	}
}

// close returns the mean of the samples, or nil if there are none.
func (q *runQueue) close() *float64 {
	_ = q.loadavg.Close() // It was only read.
	if q.samples == 0 {
		return nil
	}
	return new(float64(q.threads) / float64(q.samples))
}
