package console

import "github.com/licet/licet/internal/console/pages/reportpages"

// RenewalOf has moved.
type RenewalOf = reportpages.RenewalOf

// Renewal has moved.
var Renewal = reportpages.Renewal

// LogReport has moved.
var LogReport = reportpages.LogReport

// ErrNoProducts has moved.
var ErrNoProducts = reportpages.ErrNoProducts
