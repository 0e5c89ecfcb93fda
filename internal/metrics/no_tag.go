//go:build !hashicorpmetrics

package metrics

// HasRaft is false, because Raft and memberlist report their metrics to nobody in this build.
const HasRaft = false
