package benchmark

import (
	"encoding/json"
	"math"
)

// MarshalJSON encodes unknown values as null, because JSON has no NaN.
func (f FigureChange) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Name                             string
		Before, After, Change, Low, High *float64
		Worse                            bool
	}{f.Name, finiteOrNil(f.Before), finiteOrNil(f.After), finiteOrNil(f.Change), finiteOrNil(f.Low), finiteOrNil(f.High), f.Worse})
}

// UnmarshalJSON decodes null as NaN.
func (f *FigureChange) UnmarshalJSON(text []byte) error {
	type withoutMethods FigureChange
	*f = newFigureChange("", nil, nil)
	return json.Unmarshal(text, (*withoutMethods)(f))
}

func finiteOrNil(v float64) *float64 {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return nil
	}
	return &v
}
