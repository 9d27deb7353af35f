package sorting

import (
	"slices"
	"testing"
)

// Equal elements too get the order that slices gives them, so that a caller can change between the two.
func TestSameOrderAsSlices(t *testing.T) {
	byLastDigit := func(a, b int) int { return a%10 - b%10 }
	var numbers []int
	for n := range 300 {
		all, stable := slices.Values(numbers), slices.Clone(numbers)
		SortStableFunc(stable, byLastDigit)
		if !slices.Equal(SortedFunc(all, byLastDigit), slices.SortedFunc(all, byLastDigit)) ||
			!slices.Equal(stable, slices.SortedStableFunc(all, byLastDigit)) {
			t.Fatalf("the orders of %v differ", numbers)
		}
		numbers = append(numbers, n*7919%1009)
	}
}
