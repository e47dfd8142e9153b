package store

// ring keeps the last max values. Its buffer grows as needed, so a short history
// takes little memory. A ring with only max set is empty and ready to use.
type ring[T any] struct {
	max  int
	buf  []T
	head int // index of the oldest
	n    int
}

// push adds a value. If the ring is full, it drops the oldest one.
func (r *ring[T]) push(v T) {
	if r.n == len(r.buf) && r.n < r.max {
		grown := make([]T, min(max(2*r.n, 8), r.max))
		copy(grown, r.all())
		r.buf, r.head = grown, 0
	}
	if r.n == len(r.buf) {
		r.pop()
	}
	r.buf[(r.head+r.n)%len(r.buf)] = v
	r.n++
}

// pop drops the oldest value.
func (r *ring[T]) pop() {
	var zero T
	r.buf[r.head] = zero
	r.head = (r.head + 1) % len(r.buf)
	r.n--
}

// resize changes how many values are kept. It drops the oldest if there are too
// many.
func (r *ring[T]) resize(limit int) {
	for r.n > limit {
		r.pop()
	}
	r.buf, r.head, r.max = r.all(), 0, limit
}

// at returns the i-th value; 0 is the oldest.
func (r *ring[T]) at(i int) *T { return &r.buf[(r.head+i)%len(r.buf)] }

// all returns a copy of the values, oldest first.
func (r *ring[T]) all() []T {
	list := make([]T, r.n)
	for i := range list {
		list[i] = *r.at(i)
	}
	return list
}
