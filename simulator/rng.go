package simulator

import "time"

// timeResolution is the unit of virtual time. Every delay is a multiple of it, so the text of a trace shows exact
// times.
const timeResolution = time.Millisecond

// rng is a seeded source of random numbers (splitmix64). Each entity has its own source, derived from the seed of the
// run, so that the events of one machine do not change the random numbers of another.
type rng uint64

// newRNG derives the random source of an entity from the seed of the run.
func newRNG(seed uint64, kind, entity string) rng {
	h := uint64(14695981039346656037) // FNV-1a
	for _, s := range [...]string{kind, "\x00", entity} {
		for i := range len(s) {
			h = (h ^ uint64(s[i])) * 1099511628211
		}
	}
	return rng(mix(seed+0x9e3779b97f4a7c15) ^ h)
}

// mix distributes each bit of x over the whole result.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func (r *rng) next() uint64 {
	*r += 0x9e3779b97f4a7c15
	return mix(uint64(*r))
}

// intN returns a random number from 0 to n-1, or 0 if n is not positive.
func (r *rng) intN(n int) int {
	if n <= 1 {
		return 0
	}
	return int(r.next() % uint64(n))
}

// happens returns true with the given probability. It draws no number if the result is certain.
func (r *rng) happens(rate float64) bool {
	switch {
	case rate <= 0:
		return false
	case rate >= 1:
		return true
	}
	return float64(r.next()>>11)/(1<<53) < rate
}

// durationBetween returns a random multiple of timeResolution between low and high, inclusive.
func (r *rng) durationBetween(low, high time.Duration) time.Duration {
	low = low.Round(timeResolution)
	steps := int64((high - low) / timeResolution)
	if steps <= 0 {
		return max(low, 0)
	}

	return low + time.Duration(r.next()%uint64(steps+1))*timeResolution
}
