package etcdlog

import (
	"bytes"
	"slices"
)

// These constants limit the memory for the names of programs that run etcd.
const maxServerPrograms, maxProgramBytes = 64, 256

// isNamedLikeServer reports whether a program's name in syslog suggests etcd, and not one of the tools around it.
func isNamedLikeServer(program []byte) bool {
	has := func(word string) bool { return bytes.Contains(program, []byte(word)) }
	return has("etcd") && !slices.ContainsFunc([]string{"etcdctl", "etcd-monitor", "backup", "defrag"}, has)
}

// isLauncher reports whether a name in syslog belongs to a shell, a wrapper or a container, which could run anything.
func isLauncher(program []byte) bool {
	const shortIDLength = 12
	isContainerID := len(program) >= shortIDLength && len(bytes.Trim(program, "0123456789abcdef")) == 0
	launchers := []string{"sh", "bash", "env", "nice", "ionice", "chrt", "taskset", "numactl", "docker", "podman"}
	return isContainerID || slices.Contains(launchers, string(program))
}

// rememberProgram notes that the program of the current line runs etcd, as k3s does.
func (r *reader) rememberProgram() {
	if isNamedLikeServer(r.wrapper.program) {
		r.serverPID = append(r.serverPID[:0], r.wrapper.pid...)
	}

	hasRoom := len(r.serverPrograms) < maxServerPrograms && len(r.wrapper.program) <= maxProgramBytes
	if hasRoom && !r.entry.NoLevel && !r.mayBeServer() {
		r.serverPrograms = append(r.serverPrograms, string(r.wrapper.program))
	}
}

// mayBeServer reports whether the current line may come from etcd's process. In the journal of a whole host, only
// the program's name or process ID tells a panic of etcd from that of any other Go program.
func (r *reader) mayBeServer() bool {
	program := r.wrapper.program
	if len(program) == 0 || isNamedLikeServer(program) {
		return true
	}

	// etcd can write to the journal under its own name, while its panic bears that of the script that started it.
	if len(r.serverPID) > 0 && bytes.Equal(r.wrapper.pid, r.serverPID) {
		return true
	}
	return slices.Contains(r.serverPrograms, string(program)) || (r.counts.Etcd > 0 && isLauncher(program))
}
