//go:build hashicorpmetrics

package metrics

// HasRaft is true if Raft and memberlist report to hashicorp/go-metrics, which takes a build tag.
const HasRaft = true
