package sequence

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Lab deploys the project. An error is a failure that the user would see.
type Lab interface {
	// Up deploys the files, and waits until everything is started. See Step.Delay.
	Up(delay int) error
	// InterruptUp begins to deploy the files, and loses its client after a delay.
	InterruptUp(delay int)
	// Back rolls back to the last good release, and waits until everything is started.
	Back() error
	// KillContainer kills the container of a service, if it has one.
	KillContainer(service string)
	// KillManager kills the manager, if one is running. The next command starts another one.
	KillManager()
	// Down removes the lab.
	Down()
	// Values returns the variable VALUES of the program that Web or Worker runs.
	Values(service string) string
}

// Player plays sequences on one lab. Each sequence begins where the previous one has ended.
type Player struct {
	project *Project
	lab     Lab

	submitted []variables // the variables of all deployments so far, and so of all releases
	// mayRollBack is set from a deployment that may fail until the next success. rolledBackAt is the length of RunsFile
	// at the last moment at which a rollback was possible.
	mayRollBack  bool
	rolledBackAt int
	history      []string
}

// NewPlayer returns a player for a lab of a project.
func NewPlayer(project *Project, lab Lab) *Player { return &Player{project: project, lab: lab} }

// Play executes the steps, and fails the test if a command wrongly reports success. Then it repairs the job, after
// which the files must be deployable.
func (p *Player) Play(t testing.TB, steps []Step) {
	t.Helper()

	for _, step := range slices.Concat(steps, []Step{{Action: RepairJob}}) {
		p.history = append(p.history, step.String())
		p.execute(t, step)
	}

	// The first command may join a rollout whose job has already failed or was killed.
	p.history = append(p.history, "final up")
	if p.up(t, 0) == nil {
		return
	}

	if err := p.up(t, 0); err != nil {
		p.fail(t, "the files cannot be deployed: %v", err)
	}
}

// execute performs one step, which edits the project, deploys it, rolls it back, kills a process or takes the lab down.
// A deployment that reports its failure does not fail the test.
func (p *Player) execute(t testing.TB, step Step) {
	t.Helper()

	switch step.Action {
	case SetVariable:
		p.project.setVariable(step.Subject)
	case UndoEdit:
		p.project.undoEdit()
	case AddMigration:
		p.project.addMigration()
	case BreakJob:
		p.project.write(FailFile, "")
	case RepairJob:
		p.project.repairJob()
	case Up:
		_ = p.up(t, step.Delay) // It may fail, as long as it reports the failure.
	case InterruptedUp:
		p.submitted = append(p.submitted, p.project.variables)
		p.mayRollBack = true
		p.lab.InterruptUp(step.Delay)
	case Back:
		p.rollBack(t)
	case KillContainer:
		p.lab.KillContainer(step.Subject)
	case KillManager:
		p.lab.KillManager()
	case Down:
		p.lab.Down()
	}
}

// up deploys the files, and checks the lab if that succeeds.
func (p *Player) up(t testing.TB, delay int) error {
	t.Helper()

	wanted := p.project.variables
	p.submitted = append(p.submitted, wanted)
	if p.mayRollBack {
		p.rolledBackAt = len(p.project.runs())
	}

	err := p.lab.Up(delay)
	p.noteResult(err)
	p.mayRollBack = err != nil
	if err != nil {
		return err
	}

	for _, service := range []string{Web, Worker} {
		if got := p.lab.Values(service); got != wanted.valuesOf(service) {
			p.fail(t, "up succeeded, but %s runs with %s instead of %s", service, got, wanted.valuesOf(service))
		}
	}

	p.checkJob(t)

	return nil
}

// checkJob requires that the last run of the job has succeeded with the present files. An earlier run is enough if a
// rollback may have restored the job since its last run, because a rollback runs no job again.
func (p *Player) checkJob(t testing.TB) {
	t.Helper()

	runs := p.project.runs()
	success := fmt.Sprintf("end %s %d", p.project.variables.valuesOf(Job), p.project.migrations)

	counted := runs
	if p.rolledBackAt != len(runs) {
		counted = runs[len(runs)-1:]
	}

	if !slices.Contains(counted, success) {
		p.fail(t, "up succeeded, but the job has not finished with %q", success)
	}
}

// rollBack rolls back and, if that succeeds, checks that all services have the values of one release.
func (p *Player) rollBack(t testing.TB) {
	t.Helper()

	err := p.lab.Back()
	p.noteResult(err)
	p.mayRollBack = true
	if err != nil {
		return
	}

	web := p.lab.Values(Web)
	worker := p.lab.Values(Worker)
	runs := p.project.runs()
	isDeployed := func(v variables) bool {
		finished := func(run string) bool { return strings.HasPrefix(run, "end "+v.valuesOf(Job)+" ") }

		return v.valuesOf(Web) == web && v.valuesOf(Worker) == worker && slices.ContainsFunc(runs, finished)
	}

	if !slices.ContainsFunc(p.submitted, isDeployed) {
		p.fail(t, "back succeeded, but no release whose job has finished has %s for web and %s for worker", web, worker)
	}
}

func (p *Player) noteResult(err error) {
	result := "success"
	if err != nil {
		result = err.Error()
	}

	p.history = append(p.history, "  "+result)
}

func (p *Player) fail(t testing.TB, format string, args ...any) {
	t.Helper()

	t.Fatalf("%s\nsteps:\n%s\nruns of the job:\n%s", fmt.Sprintf(format, args...),
		strings.Join(p.history, "\n"), strings.Join(p.project.runs(), "\n"))
}
