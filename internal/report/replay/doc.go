// Package replay works out what would have happened in a pool with a different number of seats.
//
// A Demand groups a pool's events into Requests, and recognises which checkouts were only retries. A DenialCounter
// counts what really became of the requests. Demand.WhatIf replays them against a resized pool and returns a
// Scenario, which a Target accepts or rejects.
package replay
