package store

// PointKind is the Kind of points in statistics and exports.
const PointKind Kind = "point"

// Stats contains statistics about writing the history to a database.
type Stats struct {
	Up               bool              // the last attempt succeeded
	Written, Dropped map[string]uint64 // rows, by Kind
	Errors           uint64            // failed attempts
	Queue            float64           // fraction of the queue that is used, 0 to 1
	Used, Free       int64             // size of the database, and how much it can grow, in bytes; -1 if unknown
}
