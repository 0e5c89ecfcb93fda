// Package recommend decides how many seats of a product to buy, move or drop, and explains why.
//
// The caller fills a PoolUsage with each pool's hourly statistics. PoolUsage.Simulate replays the pool's requests to
// find the fewest seats that meet the target. ProductUsage.Recommend then combines a product's pools into a
// Recommendation.
package recommend
