// Package report answers who has seats, why somebody got none, and how many seats are needed. Source.Answer runs a
// report. This package finds and caches the data, and limits it to what the user may see. The calculations are in
// these packages, each of which imports only earlier ones:
//
//   - core has the types and the arithmetic that all of them share.
//   - events turns audit entries into events, such as checkouts and denials.
//   - stats sums events up to hourly statistics, usage and forecasts.
//   - dayrecord stores each day's events, by pool.
//   - replay groups events into requests, and replays them with other numbers of seats.
//   - recommend turns statistics and replays into a recommendation.
//   - logreport puts the log of a FlexNet or RLM server through the same steps.
//
// A node keeps two kinds of derived files beside its audit trail, so that reports rarely read audit entries. The
// hourly statistics name nobody, and are kept for five years. Day records contain names, and are deleted with the
// audit entries.
//
// The package contacts no cluster, and takes all times from its Source and the audit trail. A report's memory grows
// with the active leases, the requests of one pool, the days without a stored record, and the length of the answer.
// Only HourlyStats is safe for concurrent use.
package report
