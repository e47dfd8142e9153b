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
	}{f.Name, finite(f.Before), finite(f.After), finite(f.Change), finite(f.Low), finite(f.High), f.Worse})
}

// UnmarshalJSON decodes null as NaN.
func (f *FigureChange) UnmarshalJSON(text []byte) error {
	type withoutMethods FigureChange
	*f = newFigureChange("", nil, nil)
	return json.Unmarshal(text, (*withoutMethods)(f))
}

func finite(v float64) *float64 {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return nil
	}
	return &v
}
