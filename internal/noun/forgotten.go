package noun

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
)

// ScheduledBackups says where a forgotten name outlasts the backups that the cluster lists. Today's settings can't rule
// these out, as a node may have had others.
const ScheduledBackups = "Scheduled backups keep the name, on each server and in the directory that it copies them to. " +
	"They go after five weeks, as long as the server writes new ones. Copies that its copy command made stay until you delete them."

// KeptMachine says where the machine of a forgotten person stays.
func KeptMachine(x apiv1.KeptMachine) string {
	return fmt.Sprintf("Their machine %s stays in %s %s, because it may decide who gets a seat. Take it out there if you no longer need it. "+
		"The audit trail keeps it in the changes of that %[2]s.", x.Machine, x.Kind, x.Name)
}
