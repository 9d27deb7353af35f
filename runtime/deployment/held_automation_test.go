package deployment_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/manager"
)

// newAutomated deploys an application with an accepted rule, and with the schedules "hourly" and "report".
func newAutomated(t *testing.T) *moving {
	d := newMoving(t, true)
	d.Write(fixture.Files{
		"commands/pause.commands":     "wait 1s\n",
		"rules.autonomic/rest.drl":    "rule \"rest\"\nwhen\n\tcalm\nthen\n\tpause\nend\n",
		"scheduler/hourly.properties": "job-name = hourly\ncommand-file-name = pause\ncron = 0 * * * *\n",
		"scheduler/report.properties": "job-name = report\ncommand-file-name = pause\ncron = 30 * * * *\n",
	})
	d.Up()
	d.Send(manager.SetRule{Do: manager.Accept})

	return d
}

// loseServer removes the deployment, and restores its backup on a host without machines.
func (d *moving) loseServer() {
	synctest.Wait()
	archive := d.backUp()
	d.Remove()

	d.changeHost()
	d.Must(d.restore(archive, true))
	d.Open()
	synctest.Wait()
}

func (d *moving) wantSuspended(want api.Suspended) {
	d.t.Helper()
	if diff := cmp.Diff(want, d.Status().Suspended); diff != "" {
		d.t.Errorf("suspended (-want +got):\n%s", diff)
	}
}

func TestRestoreResumesRulesAndSchedules(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newAutomated(t)
		d.Send(manager.SetJob{Name: "report", Suspend: true})
		d.loseServer()

		time.Sleep(2 * time.Hour)
		d.wantSuspended(api.Suspended{
			Rules: true, RulesResume: true, Jobs: []api.SuspendedJob{{Name: "hourly", Resumes: true}, {Name: "report"}},
		})

		d.Close()
		d.Up()
		d.wantSuspended(api.Suspended{Jobs: []api.SuspendedJob{{Name: "report"}}})

		d.Send(manager.Raise{Event: "calm", Path: "/web/site"})
		time.Sleep(time.Hour + time.Minute)

		got := d.Present().Automation
		if got.Rules[0].Last.IsZero() || got.Jobs[0].Last.IsZero() || !got.Jobs[1].Last.IsZero() {
			t.Errorf("only the rule and the first schedule should have run: %+v, %+v", got.Rules, got.Jobs)
		}
	})
}

func TestRestoreResumesWithoutAClient(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newAutomated(t)
		d.loseServer()
		d.loseServer() // this backup is made while everything is still suspended

		d.Request()
		time.Sleep(time.Minute)
		d.wantSuspended(api.Suspended{})
	})
}

func TestRestoreKeepsWhatAUserHasSuspended(t *testing.T) {
	for name, beforeBackup := range map[string]bool{"before the backup": true, "after the restore": false} {
		t.Run(name, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				d := newAutomated(t)
				if !beforeBackup {
					d.loseServer()
				}

				d.Send(manager.SetRule{Do: manager.Freeze}, manager.SetJob{Name: "hourly", Suspend: true})

				if beforeBackup {
					d.loseServer()
				}

				d.Up()
				d.wantSuspended(api.Suspended{Rules: true, Jobs: []api.SuspendedJob{{Name: "hourly"}}})
			})
		})
	}
}
