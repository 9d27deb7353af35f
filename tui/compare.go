package tui

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue/harden"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/simulator/compare"
	"github.com/roboconf/workbench/simulator/compare/designs"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/workflow/loadrun"
)

// comparisonController shows the price of the working files, and compares them with another design.
type comparisonController struct {
	*shared
	jobs *jobRunner
	apps *appController
}

// comparisonRequest says what the working files are compared with, and how.
type comparisonRequest struct {
	other       string // a folder or a git revision
	environment string // "" for the lab
	rate        float64
}

var comparisonRoles = map[compare.Style]theme.Role{
	compare.Heading: theme.Strong, compare.Faint: theme.Muted, compare.Good: theme.Good, compare.Bad: theme.Warning,
}

// actions returns the global actions about prices and comparisons.
func (cc *comparisonController) actions() []pane.Action {
	const compareKeywords = "side by side, difference, alternative, git, branch, revision, folder, better"
	off := cc.jobs.whyBusy()

	price := newAction("design.price", "", "Price of this design", off, cc.showPrice)
	price.Keywords = "cost, prices, pricing, budget, bill, money, estimate, monthly, how much, expensive, cheap"

	commit := newAction("design.compare-commit", "", "Compare this design with the last commit", off, func() {
		cc.compare(comparisonRequest{other: designs.LastCommit})
	})
	commit.Keywords = compareKeywords

	other := newAction("design.compare", "", "Compare two designs", off, func() {
		cc.askForOther(comparisonRequest{})
	})
	other.Keywords = compareKeywords

	return []pane.Action{price, other, commit}
}

func (cc *comparisonController) askForOther(r comparisonRequest) {
	cc.dispatch(pane.Ask{
		Title: "Compare with",
		Hint:  "a git revision such as HEAD~1, or a folder",
		Text:  r.other,
		Then: func(answer string) []pane.Intent {
			r.other = cmp.Or(strings.TrimSpace(answer), designs.LastCommit)
			cc.compare(r)
			return nil
		},
	})
}

func (cc *comparisonController) askForRate(r comparisonRequest) {
	cc.dispatch(pane.Ask{
		Title: "How many requests a second must it serve?",
		Hint:  "such as 500",
		Then: func(answer string) []pane.Intent {
			rate, err := loadrun.ParseRate(answer)
			if err != nil {
				cc.askForRate(r)
				return []pane.Intent{errorStatus(err)}
			}

			r.rate = rate
			cc.compare(r)

			return nil
		},
	})
}

// compare analyses both designs in the background, and shows the result. The working files include unsaved changes.
func (cc *comparisonController) compare(r comparisonRequest) {
	ws := cc.ws
	project := designs.Project{Dir: ws.Dir(), Files: cc.snap.FS, Base: cc.apps.projectDir()}
	o := designs.Options{Environment: r.environment, Seed: cc.cfg.Seed, MaxInstances: maxAnalyzed}
	o.Capacity.Rate = r.rate
	o.ReadLimits = cc.cfg.ReadLimits
	o.Prices = cc.cfg.PricesIn

	var c *compare.Comparison
	cc.jobs.start("comparing the designs", func(ctx context.Context, _ func(i18n.Text)) (err error) {
		c, err = project.Compare(ctx, r.other, "", o)
		return err
	}, func(err error) {
		switch {
		case cc.ws != ws: // the user has opened another application meanwhile
		case err != nil:
			cc.showFailure(r, err)
		default:
			cc.pushOverlay(overlay.NewReport("Two designs", comparisonLayout(c), cc.reportActions(r)...))
		}
	})
}

func (cc *comparisonController) showFailure(r comparisonRequest, err error) {
	cc.dispatch(pane.Choose{
		Title: "The designs cannot be compared",
		Lines: []i18n.Text{i18n.FromError(err)},
		Options: []pane.Action{
			newAction("compare.retry", "o", "Compare with another revision or folder", "", func() { cc.askForOther(r) }),
			newAction("compare.close", "n", "Close", "", func() {}),
		},
	})
}

// reportActions returns the actions that repeat a comparison in another way.
func (cc *comparisonController) reportActions(r comparisonRequest) []pane.Action {
	actions := []pane.Action{
		newAction("compare.other", "o", "Other design", "", func() { cc.askForOther(r) }),
		newAction("compare.rate", "r", "[[requests]]Rate", "", func() { cc.askForRate(r) }),
	}

	places := append([]string{""}, config.Names(cc.snap.FS, config.Environments)...)
	if len(places) == 1 {
		return actions
	}

	next := r
	next.environment = places[(slices.Index(places, r.environment)+1)%len(places)]

	return append(actions, newAction("compare.place", "e", "Next environment", "", func() { cc.compare(next) }))
}

// comparisonLayout puts the verdict first, because the table may need scrolling.
func comparisonLayout(c *compare.Comparison) overlay.ReportLayout {
	return func(width int, translate func(i18n.Text) string) (lines []overlay.ReportLine) {
		l := compare.Layout{Width: width, Wrap: cell.Wrap, Measure: cell.Width}
		l.Translate = func(text i18n.Text) string { return sanitize.Plain(translate(text)) }

		for _, line := range compare.Sections(l.Names(c), l.Verdict(c), l.Table(c), l.Notes(c)) {
			lines = append(lines, overlay.ReportLine{Text: line.Text, Role: comparisonRoles[line.Style]})
		}

		return lines
	}
}

// showPrice shows what the working files cost in each environment, or else estimates from the stored prices.
func (cc *comparisonController) showPrice() {
	snap, dir, cfg := cc.snap, cc.ws.Dir(), cc.cfg

	var machines int
	var prices []weak.Price
	cc.jobs.start("working out the price", func(ctx context.Context, _ func(i18n.Text)) error {
		s, err := harden.Subject(snap, weak.Options{Seed: cfg.Seed})
		if err != nil {
			return err
		}

		machines = s.MachineCount()
		if cfg.Prices != nil {
			prices = cfg.Prices(dir, s, &weak.Report{Capacities: s.Capacities(ctx)})
		}

		return ctx.Err()
	}, func(err error) {
		if err != nil {
			cc.message = errorStatus(err)
			return
		}

		cc.pushOverlay(overlay.NewPage("Price of this design", priceLines(machines, prices)))
	})
}

func priceLines(machines int, prices []weak.Price) []overlay.Line {
	lines := []overlay.Line{{Text: i18n.Plural(machines, "It has %d machine.", "It has %d machines."), Heading: true}}
	if prices == nil {
		return append(lines, overlay.Line{Text: "Its price is unknown."}, overlay.Line{Text: weak.NoPriceAdvice("")})
	}

	for _, p := range prices {
		lines = append(lines, overlay.Line{Text: p.Words()})
	}

	source := i18n.Textf("The prices are those of %s, from .roboconf/prices. Traffic is not included.", prices[0].Date)
	return append(lines, overlay.Line{}, overlay.Line{Text: source, Off: true})
}
