package setup_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
)

const (
	prodFile = ".roboconf/environments/prod.properties"
	prodText = `# The machines come from .roboconf/targets/prod.properties.
target = prod

# The target provides one server.
one-server = true
# Our name.
domain = shop.example.org
backup = sftp://me@vault/backups
env.GREETING = hello
protected = true
`
)

func newUserWithServer(t *testing.T) user {
	u := newUser(t)
	u.put(prodFile, prodText)
	u.put(".roboconf/targets/prod.properties", "handler = embedded\nembedded.ip = me@old.example.org\n")

	return u
}

// planMove plans the move of prod to a server in a cloud.
func (u user) planMove() setup.MovePlan {
	u.t.Helper()

	d, answers, err := u.MoveDraft("prod", setup.Kinds()[0])
	if err != nil {
		u.t.Fatal(err)
	}

	p, err := u.PlanMove("prod", u.Propose(u.t.Context(), d, answers))
	if err != nil {
		u.t.Fatal(err)
	}

	return p
}

func (u user) must(err error) {
	u.t.Helper()
	if err != nil {
		u.t.Fatal(err)
	}
}

func TestAMoveKeepsTheKeysOfAnEnvironment(t *testing.T) {
	u := newUserWithServer(t)
	before, _ := environment.Read(u.Dir, "prod")

	p := u.planMove()
	if len(u.files()) != 2 {
		t.Errorf("the plan has written files: %v", u.files())
	}

	u.must(u.BeginMove(p))

	moved, err := environment.Read(u.Dir, "prod")
	u.must(err)
	old, err := environment.Read(u.Dir, "prod-old")
	u.must(err)

	if !moved.Manager.InCloud() || !moved.Protected || moved.Move.From != "prod-old" || moved.Server["expires"] != "" {
		t.Errorf("the new place is %+v", moved)
	}
	if old.Manager != before.Manager || old.DeployedName() != "prod" || old.PlaceName() != before.PlaceName() {
		t.Errorf("the old place is %+v", old)
	}
	if moved.PlaceName() == before.PlaceName() {
		t.Error("what was recorded about the old server would apply to the new one")
	}

	u.must(u.FinishMove("prod"))

	text := u.files()[prodFile]
	contains(t, text, "targets/prod-ec2.properties.\ntarget = prod-ec2\n", "# Our name.\ndomain = shop.example.org\n",
		"env.GREETING = hello\n", "moved = ")
	if strings.Contains(text, "moving-from") || strings.Count(text, "one-server") != 1 {
		t.Errorf("the file is:\n%s", text)
	}

	if again := u.planMove(); again.Old != "prod-old-2" {
		t.Errorf("the next move takes the name %s", again.Old)
	}

	if _, _, err := u.MoveDraft("prod-old", setup.Kinds()[0]); err == nil {
		t.Error("the old place can be moved")
	}
}

func TestAnUndoRestoresTheFiles(t *testing.T) {
	u := newUserWithServer(t)
	before := u.files()

	u.must(u.BeginMove(u.planMove()))
	u.must(u.UndoMove("prod"))

	after := u.files()
	delete(after, priceFile)

	if !maps.Equal(after, before) {
		t.Errorf("the files are %v", after)
	}
}

func TestAnInterruptedSwitchLeavesNoExtraFiles(t *testing.T) {
	u := newUserWithServer(t)

	u.must(u.BeginMove(u.planMove()))
	complete := u.files()

	u.put(prodFile, prodText) // The last write has not happened.
	u.must(u.BeginMove(u.planMove()))

	if len(u.files()) != len(complete) {
		t.Errorf("the files are %v", u.files())
	}
}
