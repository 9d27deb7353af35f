package weak

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
)

// Prediction describes a loss in one conditional sentence about the service that it hits, without a final full stop.
// If aboutData is set, the sentence is about the data that would be lost, and otherwise about the users.
func (l Loss) Prediction(aboutData bool) i18n.Text {
	effect, isGuess := l.predictedOutage(), l.isEffectGuessed()
	if aboutData {
		effect, isGuess = l.predictedDataLoss()
	}

	text := i18n.Textf("If it crashed, %s", effect)
	switch {
	case l.Kind == Machine && l.Role == Primary:
		text = i18n.Textf("If the machine of its primary were lost, %s", effect)
	case l.Kind == Machine:
		text = i18n.Textf("If its machine were lost, %s", effect)
	case l.Role == Primary:
		text = i18n.Textf("If its primary crashed, %s", effect)
	}

	if isGuess {
		return i18n.Textf("%s (a guess)", text)
	}

	return text
}

// predictedOutage returns what Words says, in the conditional.
func (o Outcome) predictedOutage() i18n.Text {
	switch {
	case o.Split:
		return "its data would be split between the replicas"
	case o.Visitors == Down && o.Lasting:
		return "the site would be down until you act"
	case o.Visitors == Down:
		return i18n.Textf("the site would be down for about %s", Span(o.Seconds))
	case o.Lasting:
		return "some requests would fail until you act"
	case o.Visitors == Partial:
		return i18n.Textf("some requests would fail for about %s", Span(o.Seconds))
	case o.Stopped != nil:
		return "it would stay down until you act"
	case o.Visitors == Unknown:
		return "the effect on users would be unknown"
	}

	return "users would not notice"
}

// predictedDataLoss returns the worst that would happen to data, and whether that is a guess.
func (l Loss) predictedDataLoss() (text i18n.Text, isGuess bool) {
	isGone := func(d Data) bool { return d.Fate == Lost || d.Unsaved == RedisNoDumps }
	if at := slices.IndexFunc(l.Data, isGone); at >= 0 {
		return i18n.Textf("the data of %s would be gone", l.Data[at].Service), l.Data[at].Guessed
	}

	isRecent := func(d Data) bool { return d.Fate == SinceSave || d.Fate == SinceReplication }
	if at := slices.IndexFunc(l.Data, isRecent); at >= 0 {
		return i18n.Textf("recent writes to %s would be gone", l.Data[at].Service), l.Data[at].Guessed
	}

	return "no data would be lost", false
}
