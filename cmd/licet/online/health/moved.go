package health

import (
	"github.com/licet/licet/internal/health"
)

// These names have moved to internal/health.
const (
	ContactLate   = health.MaxContactAgeMs
	IfGoneForGood = health.IfGoneForGood
)

// These names have moved to internal/health.
var (
	AskAll     = health.QueryNodes
	QuorumLost = health.QuorumLost
	LostData   = health.LostData
)
