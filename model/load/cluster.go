package load

import (
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/scalar"
)

// clusterKeyTypes are the types of the keys that describe a cluster, without references.
var clusterKeyTypes = map[string]properties.Type{
	model.KeyQuorum:         properties.Choice(model.Majority),
	model.KeyReplication:    properties.Choice(string(model.Synchronous), string(model.Asynchronous)),
	model.KeyFailoverTime:   properties.Duration(scalar.Seconds, time.Millisecond, model.MaxDuration, "30s"),
	model.KeyFailoverNeeds:  componentNameType,
	model.KeySwitchoverTime: properties.Duration(scalar.Seconds, time.Millisecond, model.MaxDuration, "5s"),
}

// ClusterValueProblem returns what is wrong with a value that a variable gives to a cluster key.
func ClusterValueProblem(key, value string) diag.Phrase {
	if _, invalid := clusterKeyTypes[key](value); invalid != nil {
		return invalid.Reason
	}

	return diag.Phrase{}
}

func componentNameType(value string) (string, *properties.Invalid) {
	if !model.IsID(value) {
		return "", &properties.Invalid{Reason: diag.Say("write the name of a component")}
	}

	return value, nil
}

// orReference returns a type that also accepts $(NAME).
func orReference(plain properties.Type) properties.Type {
	return func(value string) (string, *properties.Invalid) {
		if _, isReference := model.WholeReference(value); isReference {
			return value, nil
		}

		return plain(value)
	}
}

// clusterKeysOf returns the valid cluster keys of a recipe.
func clusterKeysOf(v *properties.Values) model.ClusterKeys {
	return model.ClusterKeys{
		Quorum:         v.Valid(model.KeyQuorum),
		Replication:    v.Valid(model.KeyReplication),
		FailoverTime:   v.Valid(model.KeyFailoverTime),
		FailoverNeeds:  v.Valid(model.KeyFailoverNeeds),
		SwitchoverTime: v.Valid(model.KeySwitchoverTime),
	}
}
