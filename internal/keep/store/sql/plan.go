package sql

import (
	"context"
	"slices"
	"time"
)

const (
	// maxGaps limits the number of queries for the gaps in one level.
	maxGaps = 20
	// edgeTolerance is how many seconds may be without data at either end of a span before longer steps are tried.
	edgeTolerance = 300
)

// planRead returns the segments that contain the history of a span, oldest first. They come from the configured
// level with the index chosen, except where other levels have more: because that level is not rolled up yet, or
// was not configured at the time. Only the series in guides are examined.
func (h *History) planRead(ctx context.Context, chosen int, guides []int64, span period) ([]segment, error) {
	levels, err := h.storedLevels(ctx)
	if err != nil {
		return nil, err
	}
	cover, err := h.coverOf(ctx, levels, chosen, guides, span)
	if err != nil {
		return nil, err
	}

	// A step that reaches beyond the span can only be compared with the finer rows over its whole length.
	if wider := widenBareEnds(span, cover, levels); wider != span {
		if cover, err = h.coverOf(ctx, levels, chosen, guides, wider); err != nil {
			return nil, err
		}
	}

	// Between the segments, the chosen level may have rows of series other than the guides.
	var plan []segment
	add := func(l *rollupLevel, from, to int64) {
		within := period{from: max(from, stepStart(span.from, l.step)), to: min(to, span.to)}
		if within.from < within.to {
			plan = append(plan, segment{period: within, level: l})
		}
	}
	preferred, next := &h.levels[chosen], span.from
	for _, part := range cover {
		add(preferred, next, stepStart(part.from, preferred.step))
		add(part.level, part.from, part.to)
		next = part.to
	}
	add(preferred, next, span.to)
	return plan, nil
}

// coverOf returns the best cover of a span from all levels.
func (h *History) coverOf(ctx context.Context, levels []rollupLevel, chosen int, guides []int64, span period) ([]segment, error) {
	var all []piece
	usual := h.levels[:chosen+1]

	// The other levels are read first, so that a concurrent rollup cannot make them look more complete.
	for i, l := range slices.Backward(levels) {
		if slices.Contains(usual, l) {
			continue
		}
		whole := period{from: span.from, to: stepStart(span.to, l.step)}
		pieces, err := readPieces(ctx, h.db, &levels[i], len(usual)+i, guides, whole)
		if err != nil {
			return nil, err
		}
		all = append(all, slices.DeleteFunc(pieces, func(p piece) bool { return p.values == 0 })...)
	}

	// Finer levels have many rows, so they are read only where the previous one has gaps.
	gaps := []period{span}
	for i := range slices.Backward(usual) {
		var remaining []period
		for _, gap := range gaps {
			pieces, err := readPieces(ctx, h.db, &usual[i], chosen-i, guides, gap)
			if err != nil {
				return nil, err
			}
			all = append(all, pieces...)
			if hasFiner := i > 0; hasFiner {
				remaining = append(remaining, gapsIn(gap, pieces)...)
			}
		}

		gaps = remaining
		if len(gaps) > maxGaps {
			gaps = []period{{from: gaps[0].from, to: gaps[len(gaps)-1].to}}
		}
	}
	return bestCover(all), nil
}

// gapsIn returns the parts of a span that the pieces of one level leave open. They include the pieces next to
// each gap, which may be incomplete.
func gapsIn(span period, pieces []piece) []period {
	var gaps []period
	from := span.from
	for i, p := range pieces {
		joinsPrevious := p.from == span.from || i > 0 && pieces[i-1].to == p.from
		joinsNext := p.to >= span.to || i+1 < len(pieces) && pieces[i+1].from == p.to
		if !joinsPrevious || !joinsNext {
			continue
		}

		if from < p.from {
			gaps = append(gaps, period{from: from, to: p.from})
		}
		from = p.to
	}

	if from < span.to {
		gaps = append(gaps, period{from: from, to: span.to})
	}
	return gaps
}

// widenBareEnds extends the ends of a span that the cover does not reach to whole steps of every level.
func widenBareEnds(span period, cover []segment, levels []rollupLevel) period {
	bareStart := len(cover) == 0 || cover[0].from > span.from+edgeTolerance
	bareEnd := len(cover) == 0 || cover[len(cover)-1].to < span.to-edgeTolerance

	wider := span
	for _, l := range levels {
		if bareStart {
			wider.from = min(wider.from, stepStart(span.from, l.step))
		}
		if bareEnd {
			wider.to = max(wider.to, stepStart(span.to-1, l.step)+l.step)
		}
	}
	return wider
}

// stepFor returns the step of a result. It is longer than wanted if a part of the plan exists only in longer steps.
func stepFor(plan []segment, chosen *rollupLevel, wanted time.Duration) time.Duration {
	longest := chosen.step
	for _, part := range plan {
		longest = max(longest, part.level.step)
	}
	if longest == chosen.step {
		return wanted
	}

	unit := time.Duration(longest) * time.Second
	return max(unit, (wanted + unit - 1).Truncate(unit))
}
