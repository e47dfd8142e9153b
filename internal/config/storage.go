package config

import (
	"slices"
	"strings"
	"time"
)

// Storage configures persistent history.
type Storage struct {
	Path       string      `key:"path,file"` // SQLite database file; "" for none
	PostgreSQL *PostgreSQL // nil for none; cannot be combined with Path
	Prometheus *Prometheus // if set, metrics are read from Prometheus instead of being stored

	// These fields are the retention periods for each kind of record.
	Metrics    time.Duration `key:"retention.metrics"`
	Alerts     time.Duration `key:"retention.alerts"`
	Events     time.Duration `key:"retention.events"`
	Audit      time.Duration `key:"retention.audit"`
	Benchmarks time.Duration `key:"retention.benchmarks"`
	Backups    time.Duration `key:"retention.backups"`

	Rollups []time.Duration // rollup intervals, in ascending order
	Batch   int             `key:"batch.size"`           // maximum number of rows per write
	Flush   time.Duration   `key:"batch.flush_interval"` // maximum time before a row is written
}

// PostgreSQL configures the connection to the database.
type PostgreSQL struct {
	Timescale      bool   // require the TimescaleDB extension
	Host           string `key:"host"`
	Port           int    `key:"port"`
	Database       string `key:"database"`
	User           string `key:"user"`
	Password       Secret `key:"password"`
	PasswordFile   string `key:"password_file,file"` // read again for each connection
	SSLMode        string `key:"ssl_mode"`
	SSLRootCert    string `key:"ssl_root_cert,file"`
	DSNFile        string `key:"dsn_file,file"` // file with a connection string that overrides the other fields; "" for none
	MaxConnections int    `key:"max_connections"`
}

// Prometheus configures the connection to Prometheus or to a server with a compatible API.
type Prometheus struct {
	URL          string `key:"url"`
	Tenant       string `key:"tenant"` // "" for none
	Username     string `key:"username"`
	PasswordFile string `key:"password_file,file"`
	TokenFile    string `key:"token_file,file"`
	CAFile       string `key:"ca_file,file"`
}

// HasDatabase reports whether history is written to a database.
func (s *Storage) HasDatabase() bool { return s.Path != "" || s.PostgreSQL != nil }

// Storage returns the configuration of persistent history.
func (f *File) Storage() Storage {
	d := f.c.doc
	s := decode[Storage](d, "storage")
	s.Rollups = d.rollups()
	if s.Path == "" && get[bool](d, "storage.enabled") {
		s.PostgreSQL = new(decode[PostgreSQL](d, "storage.postgresql"))
		s.PostgreSQL.Timescale = get[string](d, "storage.type") == "timescaledb"
	}
	if d.hasValue("storage.prometheus.url") {
		s.Prometheus = new(decode[Prometheus](d, "storage.prometheus"))
	}
	return s
}

// checkStorage checks that the keys in the storage section are consistent and that the files they refer to
// are readable.
func (d *document) checkStorage() {
	path, enabled := d.settings["storage.path"], d.settings["storage.enabled"]
	if path.value != nil && path.value != "" && enabled.value == true {
		d.fail(enabled.origin, "storage.enabled", `cannot be combined with "path" (%s): history is kept either in PostgreSQL or in a file`, path.origin.location())
	}

	for _, name := range []string{
		"postgresql.password_file", "postgresql.ssl_root_cert", "postgresql.dsn_file",
		"prometheus.password_file", "prometheus.token_file", "prometheus.ca_file",
	} {
		before := len(d.problems)
		d.readReferencedFile("storage." + name)
		if enabled.value != true && strings.HasPrefix(name, "postgresql.") { // PostgreSQL is disabled, so only warn
			for _, p := range d.problems[before:] {
				d.warn(p.Origin, p.Key, "%s", p.Message)
			}
			d.problems = d.problems[:before]
		}
	}

	d.checkRollups()

	const prom = "storage.prometheus."
	d.checkRequiredKeys(prom, "password_file", "username")
	if s := d.settings[prom+"token_file"]; d.hasValue(prom+"token_file") && d.hasValue(prom+"username") {
		d.fail(s.origin, prom+"token_file", "cannot be combined with %susername", prom)
	}
}

// rollups returns the rollup intervals in ascending order, without duplicates.
func (d *document) rollups() []time.Duration {
	var steps []time.Duration
	for _, text := range get[[]string](d, "storage.rollups") {
		if step, err := ParseDuration(text); err == nil { // an invalid interval has already been reported
			steps = append(steps, step)
		}
	}
	slices.Sort(steps)
	return slices.Compact(steps)
}

// checkRollups checks that each rollup interval is a multiple of the next shorter one, from which it is
// aggregated. The shortest must be a whole number of seconds, because intervals are stored in seconds.
func (d *document) checkRollups() {
	const key = "storage.rollups"
	at, before := d.settings[key].origin, time.Second
	for _, step := range d.rollups() {
		if step%before != 0 {
			d.fail(at, key, "%s is not a multiple of %s: each rollup is computed from the next shorter interval",
				FormatDuration(step), FormatDuration(before))
		}
		before = step
	}
}
