package peers

import (
	"errors"
	"net"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster/internal/logfilter"
)

// Refusals logs the connections that this node refuses on its port. A refused node retries every
// second, so each host gets one warning. It gets another if the reason changes or it has stayed
// away for a minute. Refusals is safe for concurrent use.
type Refusals struct {
	log    hclog.Logger
	Filter *logfilter.Filter
}

// NewRefusals returns a Refusals that writes to log.
func NewRefusals(log hclog.Logger) *Refusals {
	return &Refusals{log: log, Filter: logfilter.NewFilter(time.Now)}
}

// LogIncoming logs a refused incoming connection. Use it as transport.Options.OnRejected. remote is nil if Accept
// itself failed.
func (r *Refusals) LogIncoming(remote net.Addr, err error) {
	host := ""
	if address, ok := remote.(*net.TCPAddr); ok {
		host = address.IP.String()
	}
	level := r.Filter.RecordAndChooseLevel(host, err.Error())
	if remote != nil && errors.Is(err, net.ErrClosed) {
		// The node is stopping, so this is not a real refusal.
		level = hclog.Debug
	}
	r.log.Log(level, "rejected an incoming connection", "remote", remote, "reason", err)
}

// LogOutgoing logs an outgoing connection that failed because one end didn't accept the other as a
// node of its cluster. Use it as a transport.RefusalHandler.
func (r *Refusals) LogOutgoing(address string, err error) {
	level := r.Filter.RecordAndChooseLevel(address, err.Error())
	r.log.Log(level, "can't connect to node", "address", address, "reason", err)
}
