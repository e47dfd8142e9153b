package drill

import (
	"regexp"
	"strings"
)

// section is the text below a heading of a runbook, up to the next heading of any level.
type section struct {
	anchor string
	blocks [][]string // the commands of each sh block
}

var (
	notInAnchor     = regexp.MustCompile(`[^a-z0-9 -]`)
	shellBlockStart = regexp.MustCompile("^ *(?:\\d+\\. |\\* )?```sh$")
)

// sections returns those sections of a runbook that contain commands.
func sections(page string) []section {
	var all []section
	var anchor string
	var block *strings.Builder // nil outside of sh blocks
	for line := range strings.Lines(page) {
		line = strings.TrimSuffix(line, "\n")
		switch {
		case block == nil && shellBlockStart.MatchString(line):
			block = &strings.Builder{}
		case block == nil && strings.HasPrefix(line, "#"):
			heading := strings.ToLower(strings.TrimLeft(line, "# "))
			anchor = strings.ReplaceAll(notInAnchor.ReplaceAllString(heading, ""), " ", "-")
		case block == nil:
		case strings.TrimSpace(line) != "```":
			block.WriteString(line + "\n")
		default:
			if len(all) == 0 || all[len(all)-1].anchor != anchor {
				all = append(all, section{anchor: anchor})
			}
			last := &all[len(all)-1]
			last.blocks = append(last.blocks, splitCommands(block.String()))
			block = nil
		}
	}
	return all
}

var functionHead = regexp.MustCompile(`^\w+\(\) \{`)

// splitCommands splits a script into commands. Each line is one command, unless it ends in a backslash, a pipe or &&,
// or starts a function definition.
func splitCommands(script string) []string {
	var commands []string
	var open string
	for line := range strings.Lines(script) {
		line = strings.TrimSpace(line)
		if open == "" && (line == "" || line[0] == '#') {
			continue
		}

		open += line + "\n"
		continued := strings.HasSuffix(line, `\`) || strings.HasSuffix(line, "|") || strings.HasSuffix(line, "&&")
		inFunction := functionHead.MatchString(open) && !strings.HasSuffix(line, "}")
		if !continued && !inFunction {
			commands = append(commands, strings.TrimSpace(open))
			open = ""
		}
	}
	return commands
}

var printedCommand = regexp.MustCompile(`(?m)^\s*(?:\$ )?((?:\[ |\{ |sh -c |export |[A-Z_]+=|(?:etcd-monitor|etcdctl|etcdutl|systemctl|journalctl|crictl|openssl|iostat|vmstat|ping|df|mv|cp|chown|mkdir) ).*)$`)

// PrintedCommands extracts the commands from a program's output, in order.
func PrintedCommands(output string) []string {
	var commands []string
	for _, m := range printedCommand.FindAllStringSubmatch(output, -1) {
		commands = append(commands, m[1])
	}
	return commands
}

// Step is a numbered step, as `repair quorum` and `snapshot restore` print it.
type Step struct {
	Text     string
	Commands []string // as printed for a shell
}

var stepNumber = regexp.MustCompile(`(?m)^# \d+\. `)

// Steps parses the numbered steps in a program's output.
func Steps(output string) []Step {
	var steps []Step
	for _, part := range stepNumber.Split(output, -1)[1:] {
		text, script, _ := strings.Cut(part, "\n")
		steps = append(steps, Step{text, splitCommands(script)})
	}
	return steps
}
