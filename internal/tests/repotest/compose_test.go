package repotest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// composeImage is what the Dockerfile of an image and the flags of its program say.
type composeImage struct {
	// owned is the directory that belongs to the image's user. A new volume anywhere else
	// belongs to root. It is empty if the image runs as root.
	owned string
	// setting is the flag or variable that tells the program where to write, if it needs one.
	setting string
}

var composeImages = map[string]composeImage{
	"gcr.io/etcd-development/etcd": {setting: "ETCD_DATA_DIR"},
	"prom/prometheus":              {owned: "/prometheus", setting: "--storage.tsdb.path"},
	"prom/alertmanager":            {owned: "/alertmanager", setting: "--storage.path"},
	"prom/pushgateway":             {owned: "/pushgateway", setting: "--persistence.file"},
	"grafana/grafana":              {owned: "/var/lib/grafana"},
}

type composeService struct {
	Image       string
	Command     []string
	Environment map[string]string
	Volumes     []string
}

// value returns the value of a flag or a variable.
func (s composeService) value(name string) string {
	for _, arg := range s.Command {
		if value, ok := strings.CutPrefix(arg, name+"="); ok {
			return value
		}
	}
	return s.Environment[name]
}

// No test starts the compose file, so at least its images must be pinned, its mounts must
// exist, and each program must write to a volume that its user may write to.
func TestComposePinsImagesAndHasWritableVolumes(t *testing.T) {
	var file struct{ Services map[string]composeService }
	if err := yaml.Unmarshal([]byte(read(t, "deploy/compose.yaml")), &file); err != nil || len(file.Services) == 0 {
		t.Fatalf("%d services: %v", len(file.Services), err)
	}

	for name, service := range file.Services {
		t.Run(name, func(t *testing.T) {
			volumes := namedVolumes(t, service)
			repository, tag, _ := strings.Cut(service.Image, ":")
			if strings.HasPrefix(tag, "${ETCD_MONITOR_VERSION") {
				if len(volumes) > 0 {
					t.Errorf("our image has no directory of its user, so it cannot write to %v", volumes)
				}
				return
			}

			if !regexp.MustCompile(`^v?\d+\.\d+\.\d+$`).MatchString(tag) {
				t.Errorf("%s is not pinned", service.Image)
			}
			image, known := composeImages[repository]
			if !known {
				t.Fatalf("read the Dockerfile of %q, and add it to composeImages", repository)
			}

			if image.owned != "" && !slices.Equal(volumes, []string{image.owned}) {
				t.Errorf("it has volumes at %v, but its user can write only to one at %s", volumes, image.owned)
			}
			path := service.value(image.setting)
			holdsPath := func(volume string) bool { return strings.HasPrefix(path+"/", volume+"/") }
			if image.setting != "" && !slices.ContainsFunc(volumes, holdsPath) {
				t.Errorf("%s is %q, which is on none of its volumes %v", image.setting, path, volumes)
			}
		})
	}
}

// namedVolumes returns where a service mounts Docker's volumes, and checks that the files which
// it mounts from this repository exist.
func namedVolumes(t *testing.T, service composeService) []string {
	t.Helper()
	var targets []string
	for _, volume := range service.Volumes {
		source, rest, _ := strings.Cut(volume, ":")
		target, _, _ := strings.Cut(rest, ":")
		if !strings.HasPrefix(source, ".") {
			targets = append(targets, target)
			continue
		}
		if _, err := os.Stat(filepath.Join("deploy", source)); err != nil {
			t.Errorf("a mounted file is missing: %v", err)
		}
	}
	return targets
}

// The demo must inhibit the same alerts as the bundled Alertmanager configuration.
func TestComposeInhibitRulesMatchBundledRules(t *testing.T) {
	section := regexp.MustCompile(`(?s)\ninhibit_rules:\n.*?\n(\n*#[^\n]*\n)*\n*[a-z]`)
	bundled := section.FindString(read(t, "rules/alertmanager.yml"))
	if got := section.FindString(read(t, "deploy/compose/alertmanager.yml")); bundled == "" || strings.TrimSpace(got) != strings.TrimSpace(bundled) {
		t.Error("inhibit_rules of deploy/compose/alertmanager.yml differ: copy the whole section from rules/alertmanager.yml")
	}
}
