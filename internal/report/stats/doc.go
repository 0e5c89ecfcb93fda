// Package stats computes usage statistics, which contain no names of people.
//
// An Aggregator sums events up to Hours, for each pool, product and site. A DayWriter stores the Hours of a day in a
// file. Usage, WeekSums and Forecasts turn Hours into the results of reports.
package stats
