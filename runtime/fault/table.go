package fault

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/codec/phrase"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/operation"
)

// Table returns the phrase table with which faults are parsed and formatted.
var Table = sync.OnceValue(func() *phrase.Table {
	return phrase.New(argumentKinds(),
		phrase.Form{
			Text:  "halt {Machine}",
			Value: Stop{},
			Does:  "the agent stops: it finishes its work and says goodbye",
		},
		phrase.Form{Text: "kill {Machine}", Value: Kill{}, Does: "the agent dies; the machine goes on"},
		phrase.Form{
			Text:  "crash {Machine}",
			Value: Crash{},
			Does:  "the machine dies; its disk stays. The target cannot tell. For a service: its process is killed",
		},
		phrase.Form{Text: "pause {Machine}", Value: Pause{}, Does: "everything on the machine is suspended"},
		phrase.Form{
			Text:  "destroy {Machine}",
			Value: Destroy{},
			Does:  "the machine and its disk are lost. The target knows when asked",
		},
		phrase.Form{
			Text:  "evict {Machine}",
			Value: Evict{},
			Does:  "the machine stops its instances, and comes back with an empty disk. In simulations and clusters",
		},
		phrase.Form{
			Text:  "wipe {Machine}",
			Value: Wipe{},
			Does:  "the machine dies, and comes back with an empty disk. In simulations only",
		},
		phrase.Form{
			Text:  "split {Machine}",
			Value: Split{},
			Does:  "an empty copy replaces the machine, which is cut off until heal. In simulations only",
		},
		phrase.Form{
			Text:  "partition [{Machine}]",
			Value: Partition{},
			Does:  "no message passes; all wait. Without a machine: the broker is unreachable",
		},
		phrase.Form{
			Text:  "reset [{Machine}]",
			Value: Reset{},
			Does:  "the connection breaks once. Without a machine: all connections",
		},
		phrase.Form{
			Text:  "broker restart [{Away}]",
			Value: RestartBroker{},
			Does:  "the broker ends, and starts again at once or after a delay",
		},
		phrase.Form{Text: "broker stop", Value: StopBroker{}, Does: "the broker ends until it is started"},
		phrase.Form{Text: "broker start", Value: StartBroker{}, Does: "the broker starts again"},
		phrase.Form{
			Text:  "drop {Machine} {Rate:percent}",
			Value: Drop{},
			Does:  "messages are lost, and sent again a second later",
		},
		phrase.Form{
			Text:  "delay {Machine} {:delay}",
			Value: Delay{},
			Does:  "every message takes this much longer, in each direction",
		},
		phrase.Form{Text: "limit {Machine} {Rate:bytes}", Value: Limit{}, Does: "limits the rate, in each direction"},
		phrase.Form{
			Text:  "duplicate {Machine} {Rate:percent}",
			Value: Duplicate{},
			Does:  "messages arrive twice. In simulations only",
		},
		phrase.Form{
			Text:  "fail {Op} {Path} {Times:times}",
			Value: Fail{},
			Does:  "the next N runs of a recipe fail; a start is tried again after that. In simulations only",
		},
		phrase.Form{
			Text:  "slow {Path} {Factor:factor}",
			Value: Slow{},
			Does:  "the recipes of an instance, or all recipes on a machine, take three times as long for x3; x1 ends it",
		},
		phrase.Form{
			Text:  "heal [{Machine}]",
			Value: Heal{},
			Does:  "ends all faults of a machine: it starts again or goes on, its link works. Without a machine: ends all faults",
		},
	)
})

// Read parses a line such as "kill /vm" into a fault.
func Read(line string) (Fault, error) {
	f, err := Table().Read(line)
	if err != nil {
		return nil, i18n.Errorf("%s: %w", line, err)
	}
	return f.(Fault), nil
}

// formatLine returns the scenario line of a fault, or the name of its type if the table has no form for it.
func formatLine(f Fault) string {
	text, known := Table().Write(f)
	if !known {
		return fmt.Sprintf("%T", f)
	}
	return text
}

// argumentKinds returns the kinds of arguments that fault lines can have.
func argumentKinds() phrase.Kinds {
	return operation.Kinds.With(phrase.Kinds{
		"times": phrase.Number(1, 1_000_000),
		"percent": phrase.Of("a rate is needed here, from 0% to 100%", func(text string) (float64, bool) {
			digits, marked := strings.CutSuffix(text, "%")
			rate, err := strconv.ParseFloat(digits, 64)
			return rate / 100, marked && err == nil && rate >= 0 && rate <= 100
		}, func(rate float64) string { return strconv.FormatFloat(rate*100, 'g', -1, 64) + "%" }),
		"factor": phrase.Of("a factor is needed here, from x1 to x1000", func(text string) (float64, bool) {
			digits, marked := strings.CutPrefix(text, "x")
			factor, err := strconv.ParseFloat(digits, 64)
			return factor, marked && err == nil && factor >= 1 && factor <= 1000
		}, func(factor float64) string { return "x" + strconv.FormatFloat(factor, 'g', -1, 64) }),
		"bytes": phrase.Of("a rate is needed here, like 500B/s or 64kB/s", readBytes, writeBytes),
		"delay": phrase.Compound(phrase.Several(
			"DURATION", "a duration is needed here, like 2s, or a range, like 50ms..200ms",
			false, readDelay, writeDelay,
		)),
	})
}

func readBytes(text string) (int, bool) {
	text, marked := strings.CutSuffix(text, "B/s")
	digits, thousands := strings.CutSuffix(text, "k")
	rate, err := strconv.Atoi(digits)
	if !marked || err != nil || rate < 1 || rate > 1_000_000 {
		return 0, false
	}

	if thousands {
		rate *= 1000
	}

	return rate, true
}

func writeBytes(rate int) string {
	if rate%1000 == 0 {
		return strconv.Itoa(rate/1000) + "kB/s"
	}
	return strconv.Itoa(rate) + "B/s"
}

// readDelay parses a duration, or a range of two durations such as 1s..3s, into f.By and f.Most, rounded to
// milliseconds. f.Most is 0 for a fixed delay. It returns false and leaves f unchanged if the text is invalid or
// exceeds phrase.Longest.
func readDelay(f *Delay, text string) bool {
	minimum, maximum, ranged := strings.Cut(text, "..")
	if !ranged {
		maximum = minimum
	}

	by, err := scalar.Duration(minimum)
	to, problem := scalar.Duration(maximum)
	if err != nil || problem != nil || to < by || to > phrase.Longest {
		return false
	}

	f.By = by.Round(time.Millisecond)
	f.Most = to.Round(time.Millisecond)
	if f.Most == f.By {
		f.Most = 0
	}

	return true
}

func writeDelay(f Delay) string {
	if f.Most > f.By {
		return f.By.String() + ".." + f.Most.String()
	}
	return f.By.String()
}
