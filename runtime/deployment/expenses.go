package deployment

import (
	"context"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
)

// priceOf returns the bill of the machine that a step creates, or nil for other steps. A machine is created by its
// start step.
func (c Plan) priceOf(kind plan.Kind, path string) *price.Bill {
	if b := c.bills[path]; kind == plan.Start && len(b.Lines) > 0 {
		return &b
	}
	return nil
}

// withPrice adds the total of a bill to the line of a step. b may be nil.
func withPrice(line planline.Line, b *price.Bill) planline.Line {
	if b == nil {
		return line
	}
	return line.With(b.Sum())
}

// expenseLines describes what the machines cost, and which limits they come close to.
func (c Plan) expenseLines() (lines []i18n.Text) {
	e := c.Expenses
	if e == nil {
		return nil
	}

	lines = []i18n.Text{e.Bill.Until(c.timeLeft)}
	if e.Bill.Unknown > 0 {
		lines = append(lines, c.priceAdvice...)
	}

	lines = slices.Concat(lines, []i18n.Text{e.Warning, e.Elastic}, e.Limits, e.Unread)
	return slices.DeleteFunc(lines, func(line i18n.Text) bool {
		return line == "" || slices.Contains(e.Ample, line) || slices.Contains(e.Refused, line)
	})
}

// Costs returns what the existing machines cost, with advice on how to obtain missing prices.
func (s *Running) Costs(ctx context.Context) (b price.Bill, advice []i18n.Text, err error) {
	estimator := s.capabilities.Estimator
	if estimator == nil {
		return b, nil, nil
	}

	app := s.Present()
	f := s.Current()

	var machines []map[string]string
	for _, st := range app.Statuses {
		if st.MachineID != "" {
			m := machineOf(st)
			m.Properties = app.Requested[st.Path] // The model may have chosen its size.
			machines = append(machines, s.provider.Properties(m, nil))
		}
	}

	if b, err = estimator.Bill(ctx, f.settingsDir(), machines); b.Unknown > 0 {
		advice = f.priceAdvice(s.provider)
	}

	return b, advice, err
}

// datedBill is a cached result of RecentCosts.
type datedBill struct {
	price.Bill
	computedAt time.Time
}

// RecentCosts is a cached form of Costs for frequent callers, because Costs may query a cloud. The bill is up to five
// minutes old, and is empty after an error.
func (s *Running) RecentCosts(ctx context.Context) price.Bill {
	if last := s.cachedBill.Load(); last != nil && time.Since(last.computedAt) < 5*time.Minute {
		return last.Bill
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
	defer cancel()

	b, _, err := s.Costs(ctx)
	if err != nil {
		b = price.Bill{}
	}

	s.cachedBill.Store(&datedBill{b, time.Now()})
	return b
}

// priceAdvice tells the user how to obtain prices for the clouds of the environment.
func (f *Record) priceAdvice(provider platform.Provider) (lines []i18n.Text) {
	for _, p := range target.Each(f.Target) {
		name := platform.HandlerOf(p)
		if _, fetches := target.As[target.PriceFetcher](provider.Handler(), p); fetches {
			lines = appendNew(lines, []i18n.Text{
				i18n.Textf("to fetch prices, run roboconf env prices %s", f.Environment),
			})
		} else if about, _ := targetkeys.Find(name); about.IsCloud() {
			lines = appendNew(lines, []i18n.Text{
				i18n.Textf("write the missing prices into %s", config.Path(config.Prices, name)),
			})
		}
	}

	return lines
}

// timeLeft returns the time until the last machine expires, or 0 if a machine never expires. Once the deployment
// exists, the time is rounded up to hours, so that a plan reads the same when it is shown and when it is applied.
func (p *planner) timeLeft(isFirstPlan bool, now time.Time) (left time.Duration) {
	for _, properties := range target.Each(p.Target) {
		life, err := target.Lifetime(properties[target.Expires])
		if err != nil {
			return 0
		}

		if !isFirstPlan {
			life = min(life, (p.expiryTime(properties).Sub(now) + time.Hour - 1).Truncate(time.Hour))
		}

		left = max(left, life)
	}

	return left
}

// blockedError returns an error if blockers or exceeded limits prevent the plan from being applied.
func (c Plan) blockedError() error {
	return api.Plan{Lines: c.refusalLines(), Blockers: c.Blockers, Expenses: c.Expenses}.Blocked()
}
