package message

import (
	"slices"
	"strconv"

	"github.com/roboconf/workbench/model"
)

// Value returns the weight to publish. It is not set for a reset.
func (b *InstanceWeight) Value() model.Value {
	if b.Reset {
		return model.Value{}
	}
	return model.Text(strconv.Itoa(b.Weight))
}

// WithWeight returns exports in which each one with the local name "weight" has a value, if that value is set.
func WithWeight(exports []model.Variable, weight model.Value) []model.Variable {
	if !weight.Set {
		return exports
	}

	exports = slices.Clone(exports)
	for k := range exports {
		if _, local := model.SplitName(exports[k].Name); local == "weight" {
			exports[k].Value = weight
		}
	}

	return exports
}
