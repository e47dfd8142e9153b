package sql

// queue holds the items to be written, in order. If there is no room, the oldest
// are dropped.
type queue[T any] struct {
	capacity int           // maximum total size of the items
	size     func(*T) int  // returns the size of an item
	drop     func(item *T) // called for each dropped item
	items    []T
	used     int
	first    uint64 // sequence number of items[0], counting all items ever added
}

func (q *queue[T]) push(item T) {
	size := q.size(&item)
	if size > q.capacity {
		q.drop(&item)
		return
	}
	for q.used+size > q.capacity {
		q.drop(&q.items[0])
		q.removeBefore(q.first + 1)
	}
	q.items = append(q.items, item)
	q.used += size
}

// head returns a copy of the first n items, or of all if there are fewer, and the sequence number that follows them.
func (q *queue[T]) head(n int) (items []T, next uint64) {
	n = min(n, len(q.items))
	return append([]T(nil), q.items[:n]...), q.first + uint64(n)
}

// removeBefore removes the items whose sequence number is less than next.
func (q *queue[T]) removeBefore(next uint64) {
	var zero T
	for q.first < next && len(q.items) > 0 {
		q.used -= q.size(&q.items[0])
		q.items[0] = zero
		q.items = q.items[1:]
		q.first++
	}
	if len(q.items) == 0 {
		q.items = nil // release the memory
	}
}

// end returns the sequence number that the next item will get.
func (q *queue[T]) end() uint64 { return q.first + uint64(len(q.items)) }
