package config

import "strconv"

// didYouMean returns a suggestion in parentheses, or "" if there is no word to suggest.
func didYouMean(word string) string {
	if word == "" {
		return ""
	}
	return " (did you mean " + strconv.Quote(word) + "?)"
}

// ClosestMatch returns the word that is most similar to s, or "" if none is similar enough.
func ClosestMatch(s string, words []string) string {
	if len(s) > 64 { // not a typo, and comparing is expensive
		return ""
	}
	best, bestDistance := "", min(len(s)/2, 4)+1
	for _, w := range words {
		if d := editDistance(s, w); d < bestDistance {
			best, bestDistance = w, d
		}
	}
	return best
}

// editDistance returns the Levenshtein distance between a and b.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			diagonal, row[j+1] = row[j+1], min(row[j+1]+1, row[j]+1, diagonal+cost)
		}
	}
	return row[len(b)]
}
