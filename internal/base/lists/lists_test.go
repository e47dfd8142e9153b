package lists

import (
	"reflect"
	"strconv"
	"testing"
)

func TestOperations(t *testing.T) {
	numbers := []int{1, 2, 3, 4}
	isEven := func(n int) bool { return n%2 == 0 }
	isNegative := func(n int) bool { return n < 0 }
	_, foundEven := Find(numbers, isEven)
	_, foundNegative := Find(numbers, isNegative)

	for _, c := range []struct {
		name      string
		got, want any
	}{
		{name: "Map", got: Map(numbers, strconv.Itoa), want: []string{"1", "2", "3", "4"}},
		{name: "Map of an empty list", got: Map([]int{}, strconv.Itoa), want: []string(nil)},
		{name: "MapNonNil of no list", got: MapNonNil(nil, strconv.Itoa), want: []string{}},
		{name: "Filter", got: Filter(numbers, isEven), want: []int{2, 4}},
		{name: "Filter without a match", got: Filter(numbers, isNegative), want: []int(nil)},
		{name: "Find", got: foundEven, want: true},
		{name: "Find without a match", got: foundNegative, want: false},
		{name: "First", got: First(numbers, isEven), want: 2},
		{name: "First without a match", got: First(numbers, isNegative), want: 0},
		{name: "FirstInPlace", got: FirstInPlace(numbers, func(n *int) bool { return isEven(*n) }) == &numbers[1], want: true},
		{name: "FirstInPlace without a match", got: FirstInPlace(numbers, func(n *int) bool { return isNegative(*n) }), want: (*int)(nil)},
		{name: "Count", got: Count(numbers, isEven), want: 2},
		{name: "Sum", got: Sum(numbers, func(n int) float64 { return float64(n) / 4 }), want: 2.5},
		{name: "AppendNew", got: AppendNew(numbers, 5), want: []int{1, 2, 3, 4, 5}},
		{name: "AppendNew of a duplicate", got: AppendNew(numbers, 2), want: []int{1, 2, 3, 4}},
	} {
		if !reflect.DeepEqual(c.got, c.want) {
			t.Errorf("%s: got %#v, want %#v", c.name, c.got, c.want)
		}
	}
}
