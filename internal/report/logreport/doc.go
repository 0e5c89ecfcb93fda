// Package logreport reports on the log of another license server, such as FlexNet or RLM. It needs no cluster and no
// audit trail.
//
// Such a server calls its products features. Analyse converts each feature's lines into the events that a pool would
// have, and the packages stats, replay and recommend do the rest.
package logreport
