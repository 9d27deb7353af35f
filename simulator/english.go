package simulator

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Problems returns the result of ProblemWords in English.
func (r *Report) Problems() []string { return i18n.Strings(r.ProblemWords()) }

// BrokenInvariant returns the result of BrokenInvariantWords in English.
func (w *World) BrokenInvariant() string { return w.BrokenInvariantWords().String() }

// Growth returns the result of GrowthWords in English.
func (w *World) Growth(from time.Duration) string { return w.GrowthWords(from).String() }

// LostData returns the result of LostDataWords in English.
func (w *World) LostData(components ...string) string { return w.LostDataWords(components...).String() }

// Recovery returns the result of RecoveryWords in English.
func (w *World) Recovery(during time.Duration, stop func() bool) string {
	return w.RecoveryWords(during, stop).String()
}
