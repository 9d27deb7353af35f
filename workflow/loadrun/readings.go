package loadrun

import (
	"context"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/simulator/capacity"
)

// samplePause is the pause between two queries for the usage. The manager repeats its answer for one second.
const samplePause = 1050 * time.Millisecond

// average is a mean of values that each hold for some time.
type average struct{ sum, seconds float64 }

func (a *average) add(value float64, period time.Duration) {
	a.sum += value * period.Seconds()
	a.seconds += period.Seconds()
}

func (a average) mean() float64 {
	if a.seconds == 0 {
		return 0
	}

	return a.sum / a.seconds
}

// series holds the averages of one machine or instance.
type series struct {
	cores, queued average
	limit         float64
}

// sampler averages the usage of a lab over a period.
type sampler struct {
	lab         Lab
	begin, last time.Time
	byPath      map[string]*series
	hostUsed    average
	hostCores   int
}

// startSampler begins a period. Agents report their use since the previous query, so its first answer is dropped.
func startSampler(ctx context.Context, lab Lab) (*sampler, error) {
	if err := retry.Sleep(ctx, samplePause); err != nil {
		return nil, err
	}

	usage, err := lab.Usage(ctx)
	if err != nil {
		return nil, err
	}

	if len(usage) == 0 {
		return nil, i18n.Errorf("the lab reports no use of CPU; it needs containers, and the agents of this version")
	}

	now := time.Now()
	return &sampler{lab: lab, begin: now, last: now, byPath: map[string]*series{}}, nil
}

// elapsed returns the length of the period so far.
func (s *sampler) elapsed() time.Duration { return s.last.Sub(s.begin) }

// sample waits, and then adds the usage since the last call.
func (s *sampler) sample(ctx context.Context) error {
	if err := retry.Sleep(ctx, samplePause); err != nil {
		return err
	}

	usage, err := s.lab.Usage(ctx)
	if err != nil {
		return err
	}

	now := time.Now()
	for path, figures := range usage {
		s.add(path, figures, now.Sub(s.last))
	}

	s.last = now
	return nil
}

func (s *sampler) add(path string, figures api.Figures, period time.Duration) {
	if figures.Load == nil {
		return
	}

	if s.byPath[path] == nil {
		s.byPath[path] = &series{}
	}

	own := s.byPath[path]
	own.cores.add(float64(figures.Load.MilliCPU)/1000, period)

	if p := figures.Pressure; p != nil {
		own.limit = float64(p.MilliCPULimit) / 1000
		own.queued.add(float64(p.Queued), period)
		s.hostCores = p.HostCores
		s.hostUsed.add(float64(p.HostMilliCPU)/1000, period)
	}
}

// readings returns the means of the machines and instances that have reported for at least half of the period.
func (s *sampler) readings() capacity.Readings {
	all := capacity.Readings{}
	for path, own := range s.byPath {
		if own.cores.seconds >= s.elapsed().Seconds()/2 {
			all[path] = capacity.Reading{Cores: own.cores.mean(), Limit: own.limit, Queued: own.queued.mean()}
		}
	}

	return all
}
