package explore

import (
	"iter"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

// shrink returns a story with the same kind of harm from which nothing more can be removed.
func (s *subject) shrink(kind Kind, st story) story {
	if st.claim != nil || kind == Release { // such a story only has what its expectation needs
		return st
	}

	for less := range st.simplerVariants(kind) {
		if _, harms := s.play(less, nil).verdicts[kind]; harms {
			return s.shrink(kind, less)
		}
	}

	return st
}

// simplerVariants yields the variants of a story that lack one part. For Recovery, episodes are kept whole, because an
// application cannot be blamed for a fault whose healing was removed.
func (st story) simplerVariants(kind Kind) iter.Seq[story] {
	return func(yield func(story) bool) {
		if short := st; st.long && kind != Growth {
			short.long = false
			if !yield(short) {
				return
			}
		}

		if winter := st; st.summer {
			winter.begin = 0
			winter.summer = false
			if !yield(winter) {
				return
			}
		}

		replace := func(k int, with ...episode) bool {
			less := st
			less.episodes = slices.Concat(st.episodes[:k], with, st.episodes[k+1:])

			if k == len(st.episodes)-1 {
				less.regrown = "" // the load does not return any more
			}

			return yield(less)
		}

		for k, e := range st.episodes {
			lasts := storyOf(e).duration() // what follows may depend on its time
			if !replace(k) || (len(e.steps) > 1 && lasts > 0 && !replace(k, pause(lasts))) {
				return
			}
		}

		for k, e := range st.episodes {
			for n := 0; kind != Recovery && len(e.steps) > 1 && n < len(e.steps); n++ {
				if !replace(k, episodeOf(slices.Concat(e.steps[:n], e.steps[n+1:])...)) {
					return
				}
			}
		}
	}
}

// confirm turns a story into a scenario, and plays that as roboconf sim does, without the shortcuts of play. It returns
// the finding, or nil if the scenario does not fail.
func (s *subject) confirm(kind Kind, st story) *Finding {
	out := s.play(st, nil)
	v, harms := out.verdicts[kind]
	if !harms {
		return nil
	}

	f := &Finding{Kind: kind, Text: v.Text, Steps: st.steps(), Story: &scenario.Story{}, Unrest: out.unrest}
	f.Sources = v.Files

	f.Fix = v.Cure
	if st.summer {
		f.Text = i18n.Textf("%s, once summer time has moved some schedules against the others", f.Text)
		f.Fix = "give these schedules the same time-zone, or keep them one more hour apart"
	}

	for _, step := range storyOf(episodeOf(slices.Concat(st.leadInSteps(), s.opening, f.Steps, v.check)...)).steps() {
		f.Story.Acts = append(f.Story.Acts, scenario.Act{Step: step})
	}

	o := s.simulation
	o.Scenario = f.Story

	again := simulator.Run(s.app, o)
	f.Trace = again.Trace
	if len(again.Failed) == 0 {
		return nil
	}

	return f
}
