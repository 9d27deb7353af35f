package simulator

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/timetable"
	"github.com/roboconf/workbench/simulator/visitor"
)

const (
	// maxCommandTime is how long Timetable waits for the end of a command.
	maxCommandTime = 4 * 24 * time.Hour
	// scheduleHeartbeat is long, because Timetable injects no faults, and commands may wait for hours.
	scheduleHeartbeat = time.Minute
)

// Timetable returns when the schedules of an application run, what its users lose by them, and their mistakes.
func Timetable(app *model.Application, o Options) timetable.Report {
	o.Heartbeat = scheduleHeartbeat
	commands := Commands(app.Scripts)

	return timetable.Analyze(timetable.Input{
		Jobs:    job.Of(app.Scripts),
		Begin:   Epoch,
		Changes: func(j job.Job) bool { return command.Changes(commands[j.Command], commands) },
		Play:    func(jobs []job.Job) (timetable.Outcome, bool) { return playJobs(app, o, jobs) },
	})
}

// playJobs deploys an application, runs the commands of some jobs in turn, and returns the outcome of the last one. It
// returns false if the application does not start, or a command does not end.
func playJobs(app *model.Application, o Options, jobs []job.Job) (outcome timetable.Outcome, known bool) {
	w := New(app, o)
	w.Do(manager.SetJob{Suspend: true})
	w.Do(manager.DeployAndStart{})
	w.Settle(time.Hour)

	all := services.Of(app)
	guest := w.Visit()
	guest.Follow(all, visitor.Unconnected(app.Graph, all, nil, func(string) bool { return false }))

	if seen := guest.Result(); seen != nil && seen.Interrupted {
		return outcome, false
	}

	running := w.runningPrograms()
	var downtime time.Duration
	for _, j := range jobs {
		began := w.now
		w.Do(manager.RunCommand{Command: j.Command})
		if !w.Settle(began+maxCommandTime) || w.abandoned {
			return outcome, false
		}

		outcome.Took = max(w.trace.At(w.trace.Len()-1).At-began, 0)

		guest.Check(w.now)
		if seen := guest.Result(); seen != nil {
			total := time.Duration(seen.Seconds * float64(time.Second))
			outcome.Downtime = total - downtime
			outcome.Down = seen.Lasting
			downtime = total
		}
	}

	left := w.runningPrograms()
	for _, path := range running {
		if !slices.Contains(left, path) {
			outcome.Stopped = append(outcome.Stopped, path)
		}
	}

	return outcome, true
}

// runningPrograms returns the sorted paths of the started instances that do not exit by themselves.
func (w *World) runningPrograms() (paths []string) {
	for _, i := range w.System().Instances {
		if i.State == lifecycle.DeployedStarted && w.keepsRunning(i) {
			paths = append(paths, i.Path)
		}
	}

	slices.Sort(paths)
	return paths
}

// checkSchedules returns a defect for the first schedule that is wrong in itself, or by which users lose time that they
// were not meant to lose.
func (w *World) checkSchedules() Defect {
	if d := WrongSchedule(w.files.Scripts); d.Text != "" {
		return d
	}

	for _, m := range Timetable(w.files, w.options).Mistakes {
		if m.Harmful {
			return Defect{Text: m.Text, Cure: m.Cure, Files: m.Files}
		}
	}

	return Defect{}
}
