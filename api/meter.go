package api

import (
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
)

// maxScrapes limits the number of concurrent scrapes.
const maxScrapes = 2

// Meter collects request metrics and renders all of the node's metrics. It must be safe for
// concurrent use.
type Meter interface {
	// Began counts a request as in flight until Served is called.
	Began()
	// Served records a finished request. route is the method and path pattern, or empty if no route
	// matched. status is 0 if no response was sent.
	Served(route string, status int, took time.Duration)
	// Refused counts a request, wait or connection that exceeded a limit. kind names the limit.
	Refused(kind string)
	// Text returns all metrics in the Prometheus text format (version 0.0.4).
	Text() ([]byte, error)
}

// noopMeter is a Meter that does nothing.
type noopMeter struct{}

func (noopMeter) Began()                            {}
func (noopMeter) Served(string, int, time.Duration) {}
func (noopMeter) Refused(string)                    {}
func (noopMeter) Text() ([]byte, error)             { return nil, nil }

// getMetrics serves a scrape. Only a few may run at once, because each one reads all pools.
func (s *service) getMetrics(*call) (*response, error) {
	select {
	case s.scrapeSlots <- struct{}{}:
		defer func() { <-s.scrapeSlots }()
	default:
		p := problems.Newf(apiv1.CodeOverloaded,
			"The node is already serving %d scrapes, which is the maximum.", maxScrapes)
		p.Next = "Use at most two scrapers for this node, each with an interval of at least 5 seconds."
		return nil, p
	}
	text, err := s.Meter.Text()
	if err != nil {
		return nil, err
	}
	return okResponse(encodedBody{"text/plain; version=0.0.4; charset=utf-8", text}), nil
}
