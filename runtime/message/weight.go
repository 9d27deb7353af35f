package message

import (
	"slices"
	"strconv"

	"github.com/roboconf/workbench/model"
)

// Value returns the weight to publish. For a reset, it returns an unset value.
func (b *InstanceWeight) Value() model.Value {
	if b.Reset {
		return model.Value{}
	}
	return model.Text(strconv.Itoa(b.Weight))
}

// WithWeight returns exports with the value of each variable with the local name "weight" replaced by weight. If weight
// is unset, the exports are returned unchanged.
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
