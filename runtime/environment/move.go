package environment

import (
	"cmp"

	"github.com/roboconf/workbench/internal/config"
)

// Move is what the file of an environment says about its moves.
type Move struct {
	// ID identifies the last move, or the open one. It is "" for an environment that is still at its first place.
	ID string
	// From is the environment for the old place while the move is open, and "" otherwise.
	From string
	// DeployedAs is set in the environment for an old place. It is the name that the deployment has there.
	DeployedAs string
}

func moveOf(file config.Environment) Move {
	return Move{
		ID:         file.Map[config.KeyMoved],
		From:       file.Map[config.KeyMovingFrom],
		DeployedAs: file.Valid(config.KeyDeployedAs),
	}
}

// DeployedName returns the name by which the manager and the provider know the environment.
func (e Environment) DeployedName() string { return cmp.Or(e.Move.DeployedAs, e.Name) }

// PlaceName returns a name that changes with each move, and stays the same for the old place. What a computer has
// recorded about that place then does not apply to the new one.
func (e Environment) PlaceName() string {
	if e.Move.ID == "" {
		return e.DeployedName()
	}

	return e.DeployedName() + "@" + e.Move.ID
}
