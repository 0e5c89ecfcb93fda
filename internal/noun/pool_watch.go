package noun

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
)

// StaleServers has one warning for each monitored server that has stale pools, since it can have hundreds (rule O5). An
// operator who has stopped a pool knows of it.
func StaleServers(pools []apiv1.Pool) (list []Warning) {
	stale := map[string][]string{}
	for _, x := range pools {
		if x.Watch != nil && x.Watch.Stale && x.State == apiv1.PoolStateActive {
			stale[x.Watch.Server] = append(stale[x.Watch.Server], x.Definition.Name)
		}
	}
	for _, server := range sorted(stale) {
		list = append(list, Warning{
			fmt.Sprintf("monitored server %s has %s, where jobs get no seats: %s",
				server, Count(len(stale[server]), "stale pool"), Some(stale[server])),
			"Check the monitored server and the job that reports its status. " +
				"If the server no longer has a feature, delete that feature's pool.",
		})
	}
	return list
}

func watchedServer(x pool) any {
	if x.Watch == nil {
		return nil
	}
	return "server " + x.Watch.Server + either(x.Watch.Stale, " (stale)", "")
}

func lastSeen(x pool) any {
	if x.Watch == nil {
		return nil
	}
	return or(x.Watch.Seen, nil)
}
