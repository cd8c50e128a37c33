// Package matching solves the assignment problem, by the Hungarian method.
package matching

import (
	"math"
	"slices"
)

// Weights says how good each pair of a row and a column is. A pair with the weight 0 is not allowed.
type Weights [][]int64

// None stands for no row, or no column.
const None = -1

// Best returns the column of each row in an assignment with the highest total weight, and that total.
func (w Weights) Best() (columns []int, total int64) {
	if len(w) == 0 {
		return nil, 0
	}
	width := max(len(w), len(w[0])) // every row needs a column, if only one of the weight 0
	s := solver{weights: w, rowPrice: make([]int64, len(w)), columnPrice: make([]int64, width), rowOf: slices.Repeat([]int{None}, width)}
	for row := range w {
		s.add(row)
	}
	columns = slices.Repeat([]int{None}, len(w))
	for column, row := range s.rowOf {
		if row != None && w.at(row, column) > 0 {
			columns[row] = column
			total += w.at(row, column)
		}
	}
	return columns, total
}

// Needs reports whether every best assignment gives the row one of the columns that match.
func (w Weights) Needs(row int, match func(column int) bool) bool {
	without := slices.Clone(w)
	without[row] = slices.Clone(w[row])
	for column := range without[row] {
		if match(column) {
			without[row][column] = 0
		}
	}
	_, best := w.Best()
	_, rest := without.Best()
	return rest < best
}

// Allows reports whether some best assignment has this pair.
func (w Weights) Allows(row, column int) bool {
	favoured := slices.Clone(w)
	favoured[row] = slices.Clone(w[row])
	favoured[row][column]++
	_, best := w.Best()
	_, raised := favoured.Best()
	return w[row][column] > 0 && raised > best
}

func (w Weights) at(row, column int) int64 {
	if column >= len(w[row]) {
		return 0
	}
	return w[row][column]
}

// solver keeps prices so that no pair weighs more than its row and its column cost together. An assignment
// whose pairs all weigh exactly their price is a best one.
type solver struct {
	weights               Weights
	rowPrice, columnPrice []int64
	rowOf                 []int // by column
}

// add assigns one more row. It looks for the cheapest chain of moves that ends in a free column.
func (s *solver) add(newRow int) {
	// The least weight that is lost in reaching each column.
	slack := slices.Repeat([]int64{math.MaxInt64}, len(s.rowOf))
	previous := make([]int, len(s.rowOf)) // the column before each in its chain
	reached := make([]bool, len(s.rowOf))
	last := None
	for row := newRow; row != None; row = s.rowOf[last] {
		next := None
		for column := range s.rowOf {
			if reached[column] {
				continue
			}
			loss := s.rowPrice[row] + s.columnPrice[column] - s.weights.at(row, column)
			if loss < slack[column] {
				slack[column] = loss
				previous[column] = last
			}
			if next == None || slack[column] < slack[next] {
				next = column
			}
		}
		s.reprice(newRow, slack[next], reached, slack)
		reached[next] = true
		last = next
	}
	for ; previous[last] != None; last = previous[last] {
		s.rowOf[last] = s.rowOf[previous[last]]
	}
	s.rowOf[last] = newRow
}

// reprice moves an amount from the rows of the chains to their columns.
func (s *solver) reprice(newRow int, amount int64, reached []bool, slack []int64) {
	s.rowPrice[newRow] -= amount
	for column, row := range s.rowOf {
		if reached[column] {
			s.rowPrice[row] -= amount
			s.columnPrice[column] += amount
		} else {
			slack[column] -= amount
		}
	}
}
